package contender

import (
	"cmp"
	"context"
	_ "embed"
	"path/filepath"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
)

//go:embed kai.yaml
var kaiObjects []byte

// kaiGroups is KAI's PodGroup resource.
var kaiGroups = schema.GroupVersionResource{Group: "scheduling.run.ai", Version: "v2alpha2", Resource: "podgroups"}

// kaiAt returns KAI's scheduler, with its default actions and plugins, and KAI's binder. The benchmark creates the
// PodGroups, so KAI's pod grouper is not needed. KAI's webhooks and the controllers that only report usage do not run.
//
// The scheduling period keeps its default. KAI writes events for waiting pods in every cycle, so a shorter period
// multiplies the load on the API server.
func kaiAt(source string) Contender {
	const name, scheduler, binder = "kai", "kai-scheduler", "kai-binder"
	files := []string{
		filepath.Join(source, "bin", "scheduler"), filepath.Join(source, "bin", "binder"),
		filepath.Join(source, "deployments", "kai-scheduler", "crds"),
	}
	c := Contender{
		Name: name, About: "KAI Scheduler and its binder from --kai-dir, without consolidation; gangs only",
		Components: []string{scheduler, binder}, Users: []string{name}, SchedulerName: scheduler, GangsOnly: true,
		Setup: func(_ context.Context, cluster *localcluster.Spec, _ scenario.Scenario, dir string) error {
			cluster.Manifests = append(cluster.Manifests, files[2])
			cluster.Programs = append(cluster.Programs,
				localcluster.ProgramSpec{
					Name: scheduler, User: name, Binary: files[0],
					Env: []string{"KUBECONFIG=$KUBECONFIG", "GOGC=400"}, // KAI's operator sets this GOGC
					Args: []string{
						"--listen-address=$HOST:$METRICS", "--plugin-server-port=$PLUGINS", "--qps=10000", "--burst=10000",
						"--v=0", // like the other schedulers; by default, KAI logs every decision
						// Consolidation moves pods by evicting them, and the benchmark does not recreate evicted pods.
						// KAI's scale tests also disable consolidation.
						"--max-consolidation-preemptees=0",
					},
					Ports: []string{"METRICS", "PLUGINS"}, Ready: "http://$HOST:$METRICS/metrics",
				},
				localcluster.ProgramSpec{
					Name: binder, User: name, Binary: files[1], Env: []string{"KUBECONFIG=$KUBECONFIG"},
					Args: []string{
						"--metrics-bind-address=$HOST:$METRICS", "--health-probe-bind-address=0", "--qps=10000", "--burst=10000",
						"--max-concurrent-reconciles=100", // as in KAI's scale tests
						"--zap-log-level=error",
					},
					Ports: []string{"METRICS"}, Ready: "http://$HOST:$METRICS/metrics",
				})
			return writeManifest(cluster, dir, "kai.yaml", kaiObjects)
		},
		Groups: kaiGroups, Declare: declareKAI, Tenants: kaiTenants,
		Join: func(p *corev1.Pod, g Gang) { p.Annotations = map[string]string{"pod-group-name": g.Name} },
	}
	return c.locatedBy("--kai-dir", source, "a checkout of KAI Scheduler with the binaries bin/scheduler and bin/binder", files...)
}

// declareKAI returns a preemptible PodGroup. By default, a gang with a priority of 100 or more is never preempted and
// cannot exceed its queue's quota.
func declareKAI(g Gang) *unstructured.Unstructured {
	spec := map[string]any{"minMember": int64(g.Size), "queue": cmp.Or(g.Queue, "default"), "preemptibility": "preemptible"}
	if g.Priority != "" {
		spec["priorityClassName"] = g.Priority
	}
	u := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	u.SetGroupVersionKind(kaiGroups.GroupVersion().WithKind("PodGroup"))
	u.SetNamespace(g.Namespace)
	u.SetName(g.Name)
	return u
}

// kaiTenants returns one queue per tenant, with a quota and no limit. KAI's quotas are in millicores and megabytes.
func kaiTenants(part corev1.ResourceList, names []string) []*unstructured.Unstructured {
	quota := func(n int64) map[string]any {
		return map[string]any{"quota": n, "limit": int64(-1), "overQuotaWeight": int64(1)}
	}
	var queues []*unstructured.Unstructured
	for _, name := range names {
		u := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"resources": map[string]any{
			"cpu": quota(part.Cpu().MilliValue()), "memory": quota(part.Memory().ScaledValue(resource.Mega)), "gpu": quota(0),
		}}}}
		u.SetGroupVersionKind(schema.GroupVersionKind{Group: kaiGroups.Group, Version: "v2", Kind: "Queue"})
		u.SetName(name)
		queues = append(queues, u)
	}
	return queues
}
