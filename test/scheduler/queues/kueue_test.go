package queues

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	scheduling "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// TestKueuePodGroupsAreGangsWithinQuota uses the labels that SkyPilot sets.
func TestKueuePodGroupsAreGangsWithinQuota(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 2, Shape: "cpu=4,memory=64Gi", Config: "queues: {bindNamespaces: true}\ngangs: {kueuePodGroups: true}\n",
	})
	s := &fixture{t: t, ctx: ctx, c: c}
	for _, name := range []string{"own", "other"} {
		s.createQueue(name, "", "")
	}
	s.patch(queues.Resource, "own", `{"spec":{"capability":{"cpu":"3"}}}`)
	s.patch("namespaces", testcluster.Namespace, `{"metadata":{"labels":{"muster.sh/queue":"own"}}}`)
	create := func(group, queue string, size int, indexes ...int) {
		for _, i := range indexes {
			pod := c.Pod(fmt.Sprintf("%s-%d", group, i), 1, 0)
			pod.Labels = map[string]string{"kueue.x-k8s.io/pod-group-name": group, "kueue.x-k8s.io/queue-name": queue}
			metav1.SetMetaDataAnnotation(&pod.ObjectMeta, "kueue.x-k8s.io/pod-group-total-count", fmt.Sprint(size))
			s.must(c.CreatePod(ctx, pod))
		}
	}
	create("stray", "other", 1, 0)
	s.awaitEvent("stray-", "GangBarred", "may not use queue other")
	create("first", "own", 2, 0)
	s.awaitEvent("first-", "GangCollecting", "")
	create("first", "own", 2, 1)
	s.run("first-", 2)
	create("second", "own", 2, 0, 1) // One of the two pods would fit.
	s.awaitEvent("second-", "GangOverQuota", "queue own")

	pods := c.Client().CoreV1().Pods(testcluster.Namespace)
	_, err := pods.Patch(ctx, "first-0", types.MergePatchType, []byte(`{"metadata":{"labels":null}}`), metav1.PatchOptions{})
	s.must(err)
	s.must(c.Outage(ctx, testcluster.MusterComponent))
	create("third", "own", 1, 0)
	s.run("third-", 1)
	s.await("the second group has no bound pod", func(all []*corev1.Pod) bool {
		return testcluster.Count(all, testcluster.And(has("second-"), testcluster.Bound)) == 0
	})
	for _, name := range []string{"first-0", "first-1", "third-0"} {
		s.must(pods.Delete(ctx, name, *metav1.NewDeleteOptions(0)))
	}
	s.run("second-", 2)
	s.status("own", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Running: 1, Allocated: cpus(2)}, "")
}
