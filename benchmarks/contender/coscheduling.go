package contender

import (
	"context"
	_ "embed"
	"path/filepath"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// coschedulingPlugins continues a profile with the configuration from the plugin's README.
const coschedulingPlugins = `  plugins:
    multiPoint:
      enabled: [{name: Coscheduling}]
    queueSort:
      enabled: [{name: Coscheduling}]
      disabled: [{name: "*"}]
`

//go:embed coscheduling.yaml
var coschedulingRBAC []byte

// coschedulingGroups is the plugin's PodGroup resource.
var coschedulingGroups = schema.GroupVersionResource{Group: "scheduling.x-k8s.io", Version: "v1alpha1", Resource: "podgroups"}

// coscheduling returns kube-scheduler with the coscheduling plugin, built from the scheduler-plugins module.
func coscheduling() Contender {
	const name, module = "coscheduling", "sigs.k8s.io/scheduler-plugins"
	return Contender{
		Name: name, About: "kube-scheduler 1.33 with the coscheduling plugin of scheduler-plugins v0.33.5",
		Tool:       toolchain.Coscheduling,
		Components: []string{name}, Users: []string{kubeScheduler}, SchedulerName: corev1.DefaultSchedulerName,
		Setup: func(ctx context.Context, cluster *localcluster.Spec, s scenario.Scenario, dir string) error {
			paths, err := toolchain.Build(ctx, nil, toolchain.Coscheduling)
			if err != nil {
				return err
			}
			source, err := toolchain.ModuleDir(ctx, toolchain.Coscheduling, module)
			if err != nil {
				return err
			}
			config := kubeSchedulerConfig + coschedulingPlugins
			if s.Mode == scenario.Trace {
				config += binPacking
			}
			cluster.Schedulers = append(cluster.Schedulers, localcluster.SchedulerSpec{
				Name: name, Binary: paths.Program(toolchain.Coscheduling, "scheduler"), Config: config,
			})
			cluster.Manifests = append(cluster.Manifests, filepath.Join(source, "manifests", "coscheduling", "crd.yaml"))
			return writeManifest(cluster, dir, "coscheduling.yaml", coschedulingRBAC)
		},
		Groups: coschedulingGroups,
		Declare: func(g Gang) *unstructured.Unstructured {
			u := &unstructured.Unstructured{Object: map[string]any{
				"spec": map[string]any{"minMember": int64(g.Size), "scheduleTimeoutSeconds": int64(300)},
			}}
			u.SetGroupVersionKind(coschedulingGroups.GroupVersion().WithKind("PodGroup"))
			u.SetNamespace(g.Namespace)
			u.SetName(g.Name)
			return u
		},
		Join: func(p *corev1.Pod, g Gang) { p.Labels["scheduling.x-k8s.io/pod-group"] = g.Name },
	}
}
