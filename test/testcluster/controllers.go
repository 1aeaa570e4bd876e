package testcluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// Controller is an operator from another project. An operator without a name runs inside another
// operator's binary.
type Controller struct {
	tool, name, module, definitions string
	Args                            []string
}

// The operators that tools/peers builds.
var (
	KubeRay = Controller{
		tool: toolchain.JobOperators, name: "kuberay",
		module: "github.com/ray-project/kuberay/ray-operator", definitions: "config/crd/bases/ray.io_rayclusters.yaml",
	}
	TrainingOperator = Controller{
		tool: toolchain.JobOperators, name: "training",
		module: "github.com/kubeflow/training-operator", definitions: "manifests/base/crds/kubeflow.org_pytorchjobs.yaml",
	}
	MPIOperator = Controller{
		tool: toolchain.MPIOperator, name: "mpi-operator",
		module: "github.com/kubeflow/mpi-operator", definitions: "manifests/base/kubeflow.org_mpijobs.yaml",
	}
	JobSet = Controller{
		tool: toolchain.Trainer, module: "sigs.k8s.io/jobset", definitions: "config/components/crd/bases/*.yaml",
	}
	Trainer = Controller{
		tool: toolchain.Trainer, name: "trainer",
		module: "github.com/kubeflow/trainer/v2", definitions: "manifests/base/crds/trainer.kubeflow.org_*.yaml",
	}
)

// mayAll grants an operator all permissions, because its RBAC rules are not under test.
const mayAll = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: %[1]s}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: %[1]s}]
`

// Programs builds the operators, and returns their specs and the manifests that they need.
func Programs(ctx context.Context, t *testing.T, operators ...Controller) (run []localcluster.ProgramSpec, manifest []byte) {
	t.Helper()
	for _, o := range operators {
		paths, err := toolchain.Build(ctx, nil, o.tool) // This also downloads the module.
		if err != nil {
			t.Fatal(err)
		}
		for _, definition := range o.Files(ctx, t, o.definitions) {
			manifest = append(append(manifest, "\n---\n"...), definition...)
		}
		if o.name == "" {
			continue
		}
		run = append(run, localcluster.ProgramSpec{
			Name: o.name, User: o.name, Binary: paths.Program(o.tool, o.name),
			Args: append([]string{"--health-probe-bind-address=$HOST:$HEALTH"}, o.Args...), Env: []string{"KUBECONFIG=$KUBECONFIG"},
			Ports: []string{"HEALTH"}, Ready: "http://$HOST:$HEALTH/readyz",
		})
		manifest = append(manifest, fmt.Sprintf("\n---"+mayAll, o.name)...)
	}
	return run, manifest
}

// Files returns the contents of the files in the operator's module that match a pattern.
func (o *Controller) Files(ctx context.Context, t *testing.T, pattern string) (contents [][]byte) {
	t.Helper()
	dir, err := toolchain.ModuleDir(ctx, o.tool, o.module)
	if err != nil {
		t.Fatal(err)
	}
	names, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(names) == 0 {
		t.Fatalf("%s has no %s: %v", o.module, pattern, err)
	}
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		contents = append(contents, content)
	}
	return contents
}
