// Package operator compares SparkApplication operators. Each operator submits many applications on its own cluster with
// simulated nodes and drivers. It is measured from outside, using watches, the API server's audit log, and the resource
// usage of its processes.
package operator

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"muster.sh/muster/internal/dev/localcluster"
)

// Operator describes an operator under comparison.
type Operator struct {
	Name string
	// About describes the operator and its version in one sentence.
	About string
	// Component is the operator's component name in the cluster.
	Component string
	// Users lists the operator's Kubernetes user names.
	Users []string
	// Setup adds the operator's components and manifests to a cluster spec. It writes any files to dir.
	Setup func(ctx context.Context, spec *localcluster.Spec, dir string) error
	// Ready is an optional function that is called once the cluster is running. It writes to dir the files that can be
	// created only with a running cluster.
	Ready func(ctx context.Context, cluster *localcluster.Cluster, dir string) error
}

// all lists the operators; sparkHome is where spark-operator finds spark-submit.
func all(sparkHome string) []Operator {
	return []Operator{muster(), sparkOperator(sparkHome)}
}

// Find returns the named operator. sparkHome is where spark-operator finds spark-submit.
func Find(name, sparkHome string) (Operator, error) {
	var names []string
	for _, o := range all(sparkHome) {
		if o.Name == name {
			return o, nil
		}
		names = append(names, o.Name)
	}
	return Operator{}, fmt.Errorf("unknown operator %q: use one of %v", name, names)
}

// muster returns this checkout's muster-operators. It prefers a standalone binary next to the current executable,
// because muster-local also links all of Kubernetes.
func muster() Operator {
	return Operator{
		Name: "muster", About: "muster-operators as it is in this checkout, default settings",
		Component: localcluster.OperatorsComponent, Users: []string{localcluster.OperatorsComponent},
		Setup: func(_ context.Context, spec *localcluster.Spec, _ string) error {
			self, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find the current executable: %w", err)
			}
			spec.Operators = &localcluster.OperatorsSpec{}
			if program := filepath.Join(filepath.Dir(self), localcluster.OperatorsComponent); exists(program) {
				spec.Operators.Binary = program
			}
			return nil
		},
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// writeManifest writes a manifest to dir and adds it to the cluster spec.
func writeManifest(spec *localcluster.Spec, dir, name, content string) error {
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		return fmt.Errorf("write a manifest: %w", err)
	}
	spec.Manifests = append(spec.Manifests, path)
	return nil
}
