package contender

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
)

// kubeScheduler is the default user name of schedulers in a local cluster.
const kubeScheduler = "system:kube-scheduler"

const (
	kubeSchedulerConfig = `apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
leaderElection: {leaderElect: false}
profiles:
- schedulerName: default-scheduler
`
	// binPacking continues a profile. By default, kube-scheduler prefers empty nodes, which leaves none for large gangs.
	binPacking = `  pluginConfig:
  - name: NodeResourcesFit
    args: {scoringStrategy: {type: MostAllocated, resources: [{name: ` + scenario.GPU + `, weight: 1}]}}
`
)

// kubeSchedulerFor returns a kube-scheduler that packs GPUs if the scenario has any.
func kubeSchedulerFor(s scenario.Scenario) localcluster.SchedulerSpec {
	spec := localcluster.DefaultScheduler()
	if s.Mode == scenario.Trace {
		spec.Config = kubeSchedulerConfig + binPacking
	}
	return spec
}

// plain returns an unmodified kube-scheduler, without gang scheduling.
func plain() Contender {
	spec := localcluster.DefaultScheduler()
	return Contender{
		Name: "kube-scheduler", About: "kube-scheduler 1.37 with default settings; plain pods only",
		Components: []string{spec.Name}, Users: []string{kubeScheduler}, SchedulerName: corev1.DefaultSchedulerName, PlainOnly: true, Spark: true,
		Setup: func(_ context.Context, cluster *localcluster.Spec, _ scenario.Scenario, _ string) error {
			cluster.Schedulers = append(cluster.Schedulers, spec)
			return nil
		},
	}
}

// native returns kube-scheduler with its built-in gang scheduling, which needs a feature gate and its API.
func native() Contender {
	spec := localcluster.DefaultScheduler()
	return Contender{
		Name: "kube-scheduler-gang", About: "kube-scheduler 1.37 with its own gang scheduling (feature gate GenericWorkload)",
		Components: []string{spec.Name}, Users: []string{kubeScheduler}, SchedulerName: corev1.DefaultSchedulerName,
		Setup: func(_ context.Context, cluster *localcluster.Spec, s scenario.Scenario, _ string) error {
			cluster.Schedulers = append(cluster.Schedulers, kubeSchedulerFor(s))
			cluster.FeatureGates = map[string]bool{"GenericWorkload": true}
			cluster.RuntimeConfig = map[string]string{schedulingv1beta1.SchemeGroupVersion.String(): "true"}
			return nil
		},
		Groups: schedulingv1beta1.SchemeGroupVersion.WithResource("podgroups"),
		Declare: func(g Gang) *unstructured.Unstructured {
			spec := map[string]any{"schedulingPolicy": map[string]any{"gang": map[string]any{"minCount": int64(g.Size)}}}
			if g.Priority != "" {
				// Preempting one pod evicts its whole gang.
				spec["priorityClassName"], spec["disruptionMode"] = g.Priority, map[string]any{"all": map[string]any{}}
			}
			u := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
			u.SetGroupVersionKind(schedulingv1beta1.SchemeGroupVersion.WithKind("PodGroup"))
			u.SetNamespace(g.Namespace)
			u.SetName(g.Name)
			return u
		},
		Join: func(p *corev1.Pod, g Gang) {
			p.Spec.SchedulingGroup = &corev1.PodSchedulingGroup{PodGroupName: &g.Name}
		},
	}
}
