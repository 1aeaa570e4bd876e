package placement

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/audit"
	"muster.sh/muster/test/testcluster"
)

const (
	guide = "../../../docs/concepts/consolidation.md"
	// webs is the number of pods of a Deployment that is spread over three nodes. trains is the number of pods of a Job
	// that needs two whole nodes.
	webs, trains = 3, 2
)

func TestTheGuidesExampleConsolidatesPods(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 3, Shape: "cpu=4,memory=64Gi",
		Config: "placement: {strategy: Spread}\nconsolidation: {enabled: true, after: 1s, cooldown: 1s, timeout: 5m}\n",
	})
	if err := c.Apply(ctx, testcluster.Examples(t, guide, "PodDisruptionBudget", "Deployment")...); err != nil {
		t.Fatal(err)
	}
	await(ctx, t, c, "the Deployment runs on all nodes", webs, func(pods []*corev1.Pod) bool { return len(nodesOf(pods, "web-")) == 3 })
	first := names(c.Pods.List(running("web-")))
	if err := c.Apply(ctx, testcluster.Examples(t, guide, "Job")...); err != nil {
		t.Fatal(err)
	}
	await(ctx, t, c, "the Job runs and all pods of the Deployment are on the third node", webs, func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, running("train-")) == trains && len(nodesOf(pods, "web-")) == 1
	})

	moved := 0
	for name := range names(c.Pods.List(running("web-"))) {
		if !first[name] {
			moved++
		}
	}
	if moved != webs-1 {
		t.Errorf("%d pods of the Deployment are new, want %d", moved, webs-1)
	}
	awaitEvents(ctx, t, c)
	c.Gangs = func(tl *audit.Timeline) []audit.Gang {
		return []audit.Gang{gangOf(tl, "web-", 1), gangOf(tl, "train-", trains)}
	}
	c.RequireNoFault(t, 0)
}

// await waits until the given number of the Deployment's pods run and a condition holds.
func await(ctx context.Context, t *testing.T, c *testcluster.Cluster, what string, webs int, holds func([]*corev1.Pod) bool) {
	t.Helper()
	err := c.Pods.Await(ctx, what, func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, running("web-")) == webs && holds(pods)
	})
	if err != nil {
		t.Fatal(err)
	}
}

func running(prefix string) func(*corev1.Pod) bool {
	return func(p *corev1.Pod) bool {
		return strings.HasPrefix(p.Name, prefix) && p.DeletionTimestamp == nil && testcluster.Running(p)
	}
}

func nodesOf(pods []*corev1.Pod, prefix string) map[string]bool {
	nodes := map[string]bool{}
	for _, p := range pods {
		if running(prefix)(p) {
			nodes[p.Spec.NodeName] = true
		}
	}
	return nodes
}

func names(pods []*corev1.Pod) map[string]bool {
	out := map[string]bool{}
	for _, p := range pods {
		out[p.Name] = true
	}
	return out
}

func gangOf(tl *audit.Timeline, prefix string, minimum int) audit.Gang {
	return audit.Select(tl, testcluster.Namespace, strings.TrimSuffix(prefix, "-"), minimum, func(p *audit.Pod) bool {
		return strings.HasPrefix(p.Name, prefix)
	})
}

// awaitEvents waits for the events that the guide describes.
func awaitEvents(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	waits, moved := 0, 0
	err := c.AwaitAll(ctx, corev1.SchemeGroupVersion.WithResource("events"), "they report the moves", func(all []unstructured.Unstructured) bool {
		waits, moved = 0, 0
		for _, e := range all {
			about, _, _ := unstructured.NestedString(e.Object, "involvedObject", "name")
			switch note, _ := e.Object["message"].(string); {
			case e.Object["reason"] == "GangMakingRoom" && about == "train" && strings.Contains(note, "2 pods of web-"):
				waits++
			case e.Object["reason"] == "Evicted" && strings.HasPrefix(about, "web-") && strings.Contains(note, "to free capacity for train"):
				moved++
			}
		}
		return waits >= 1 && moved >= webs-1
	})
	if err != nil || waits != 1 || moved != webs-1 {
		t.Errorf("got %d events for the Job and %d for moved pods: %v", waits, moved, err)
	}
}
