package quarantine

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/dev/metricsdoc"
	"muster.sh/muster/internal/kube/nodequarantine"
	"muster.sh/muster/operators/quarantine/plan"
)

func TestMetricsAreDocumented(t *testing.T) {
	metricsdoc.Require(t, "../../docs/reference/metrics.md", "metrics of the quarantine", nodesByState)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// endPods reports a pod in each of three namespaces that ends and is deleted at once.
func endPods(l *runLog, node string, phase corev1.PodPhase, code int32, now time.Time) {
	for _, namespace := range []string{"team-a", "team-b", "team-c"} {
		end := metav1.NewTime(now)
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "p", UID: types.UID(namespace + node), CreationTimestamp: end},
			Spec:       corev1.PodSpec{NodeName: node},
			Status: corev1.PodStatus{Phase: phase, ContainerStatuses: []corev1.ContainerStatus{{
				State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, FinishedAt: end}},
			}}},
		}
		l.observe(pod, false, now)
		pod.DeletionTimestamp = &end
		l.observe(pod, true, now)
	}
}

func TestEvidenceAndProbesSurviveRestarts(t *testing.T) {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "bad"}, Spec: corev1.NodeSpec{Taints: []corev1.Taint{{Key: "gpu"}}}}
	api, settings, now := fake.NewClientBuilder().WithObjects(node).Build(), config.NewOperatorsConfiguration().Quarantine, time.Unix(1e9, 0)
	settings.Probe.Command = []string{"probe"}
	runs := &runLog{runs: map[types.UID]*plan.Run{}}
	var probes corev1.PodList
	// step makes one decision with a new controller, and then lets an hour pass.
	step := func(effect corev1.TaintEffect, result nodequarantine.ProbeResult, pods int) {
		t.Helper()
		c := &controller{
			config: &settings, cache: api, client: api, runs: runs, store: store{client: api, namespace: "muster"},
			events: &events.FakeRecorder{},
			prober: prober{config: &settings.Probe, namespace: "muster", cache: api, client: api},
		}
		must(t, c.sync(t.Context(), now))
		must(t, api.Get(t.Context(), client.ObjectKeyFromObject(node), node))
		must(t, api.List(t.Context(), &probes))
		s := nodequarantine.Read(node)
		if s.Effect != effect || s.LastProbe != result || len(probes.Items) != pods || node.Spec.Taints[0].Key != "gpu" || strings.Contains(node.String(), "team-") {
			t.Fatalf("there are %d probes, and the node is %v", len(probes.Items), node)
		}
		clear(runs.runs)
		now = now.Add(time.Hour)
	}
	endPods(runs, "bad", corev1.PodFailed, 1, now)
	step(nodequarantine.Suspected, "", 0)
	endPods(runs, "good", corev1.PodSucceeded, 0, now)
	step(nodequarantine.Quarantined, "", 0)
	step(nodequarantine.Quarantined, "", 1)
	step(nodequarantine.Quarantined, nodequarantine.ProbeTimedOut, 1)
	step(nodequarantine.Quarantined, nodequarantine.ProbeTimedOut, 1)
	probes.Items[0].Status.Phase = corev1.PodSucceeded
	must(t, api.Status().Update(t.Context(), &probes.Items[0]))
	step("", nodequarantine.ProbeSucceeded, 1)
	step("", nodequarantine.ProbeSucceeded, 0)
}
