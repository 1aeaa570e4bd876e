package localcluster

import (
	"fmt"
	"os"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	chart "muster.sh/muster/charts/muster"
)

// chartArgs returns the arguments that the Helm chart passes to a Muster binary. It also writes the configuration file
// that the arguments refer to: the chart's configuration merged with overrides. Callers append flags for local settings
// such as addresses, which take precedence over the file.
func (b *blueprint) chartArgs(program, component string, overrides ...string) ([]string, error) {
	defaults := chart.Programs()[program]
	args := []string{"--kubeconfig=" + b.paths.kubeconfig(component)}
	file := b.paths.configFile(component)
	for _, arg := range defaults.Args {
		args = append(args, strings.ReplaceAll(arg, defaults.File, file))
	}
	settings := map[string]any{}
	if err := yaml.Unmarshal([]byte(defaults.Config), &settings); err != nil {
		return nil, fmt.Errorf("the chart's configuration of %s: %w", program, err)
	}
	// A local cluster has no Helm release namespace.
	overwrite(settings, map[string]any{"leaderElection": map[string]any{"resourceNamespace": metav1.NamespaceSystem}})
	for _, override := range overrides {
		var values map[string]any
		if err := yaml.Unmarshal([]byte(override), &values); err != nil {
			return nil, fmt.Errorf("configuration of %s: %w", component, err)
		}
		overwrite(settings, values)
	}
	data, err := yaml.Marshal(settings)
	if err == nil {
		err = os.WriteFile(file, data, 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("write configuration of %s: %w", component, err)
	}
	return args, nil
}

// overwrite merges src into dst as Helm does: maps are merged recursively, and all other values are replaced.
func overwrite(dst, src map[string]any) {
	for key, value := range src {
		old, isMapping := dst[key].(map[string]any)
		if values, srcIsMapping := value.(map[string]any); isMapping && srcIsMapping {
			overwrite(old, values)
			continue
		}
		dst[key] = value
	}
}
