package chartrender

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// Process describes how a Deployment runs its program.
type Process struct {
	Args []string
	// Files holds the contents of the files in ConfigDir, by name.
	Files map[string]string
	// Access lists the service account and its cluster-wide permissions. It is empty if the program has no token.
	Access []*unstructured.Unstructured
}

// ConfigDir is the directory in which the chart's pods find their configuration.
const ConfigDir = "/etc/muster/"

// ProcessOf returns the process of the Deployment with the given name.
func ProcessOf(objects []*unstructured.Unstructured, name string) (p Process) {
	for _, o := range objects {
		if o.GetName() != name {
			continue
		}
		switch o.GetKind() {
		case "ConfigMap":
			p.Files, _, _ = unstructured.NestedStringMap(o.Object, "data")
		case "Secret":
			p.Files, _, _ = unstructured.NestedStringMap(o.Object, "stringData")
		case "Deployment":
			p.Args = argsOf(o)
		case "ServiceAccount", "ClusterRole", "ClusterRoleBinding":
			p.Access = append(p.Access, o)
		}
	}
	return p
}

func argsOf(workload *unstructured.Unstructured) []string {
	containers, _, _ := unstructured.NestedSlice(workload.Object, "spec", "template", "spec", "containers")
	args, _, _ := unstructured.NestedStringSlice(containers[0].(map[string]any), "args")
	return args
}

// ReplaceSetup replaces the chart's setup Jobs and their permissions with the objects that the Jobs apply.
func ReplaceSetup(objects []*unstructured.Unstructured) ([]*unstructured.Unstructured, error) {
	var kept, applied []*unstructured.Unstructured
	for _, o := range objects {
		if o.GetLabels()["app.kubernetes.io/component"] != "setup" {
			kept = append(kept, o)
		} else if o.GetKind() == "Job" {
			var argument struct {
				Resources []struct{ Objects []*unstructured.Unstructured }
			}
			if err := yaml.Unmarshal([]byte(argsOf(o)[0]), &argument); err != nil {
				return nil, fmt.Errorf("decode the argument of the Job %s: %w", o.GetName(), err)
			}
			for _, resource := range argument.Resources {
				applied = append(applied, resource.Objects...)
			}
		}
	}
	return append(kept, applied...), nil
}
