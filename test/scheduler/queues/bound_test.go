package queues

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	scheduling "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/podcharge"
	"muster.sh/muster/test/testcluster"
)

// agent is a DaemonSet, which is not charged to any queue.
const agent = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent, namespace: default}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      schedulerName: muster
      containers: [{name: main, image: simulated, resources: {requests: {cpu: "1"}}}]
`

// TestABoundNamespaceIsLimitedByItsQueue runs pods that name no queue, or a different queue, in a namespace that is
// bound to a queue.
func TestABoundNamespaceIsLimitedByItsQueue(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 2, Shape: "cpu=4,memory=64Gi", Config: "queues: {bindNamespaces: true}\n",
	})
	s := &fixture{t: t, ctx: ctx, c: c}
	for _, name := range []string{"own", "other"} {
		s.createQueue(name, "", "")
	}
	s.patch(queues.Resource, "own", `{"spec":{"capability":{"cpu":"2"}}}`)
	s.create(testcluster.PodGroup{Name: "stray", Members: 1, CPUs: 1, Queue: "other"})
	s.awaitEvent("stray", "GangBarred", "namespace default may not use queue other. Use another queue")
	s.patch("namespaces", testcluster.Namespace, `{"metadata":{"labels":{"muster.sh/queue":"own"}}}`)
	s.create(testcluster.PodGroup{Name: "strays", Members: 1, CPUs: 1, Queue: "other"})
	s.awaitEvent("strays", "GangBarred", "namespace default may not use queue other. Omit the queue to use the default queue own")

	daemons, err := testcluster.Objects(agent, "DaemonSet")
	s.must(err)
	s.must(c.Apply(ctx, daemons...))
	for i := range 3 {
		s.must(c.CreatePod(ctx, c.Pod(fmt.Sprintf("single-%d", i), 1, 0)))
	}
	s.run("agent-", 2)
	s.run("single-", 2)
	s.awaitEvent("single-", "GangOverQuota", "1 CPU in queue own. 2 of the queue's 2 are in use")
	s.status("own", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Running: 2, Pending: 1, Allocated: cpus(2)}, "")

	s.must(c.Outage(ctx, testcluster.MusterComponent)) // The restarted scheduler charges the running pods.
	first := c.Pods.List(testcluster.And(has("single-"), testcluster.Running))[0]
	if got := podcharge.Of(first); got != "own" {
		t.Errorf("the published queue is %q, want own", got)
	}
	s.must(wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) { // Policies load in the background.
		_, err := c.Client().CoreV1().Pods(first.Namespace).Patch(ctx, first.Name, types.MergePatchType,
			[]byte(`{"metadata":{"annotations":null}}`), metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
		return apierrors.IsForbidden(err), nil
	}))
	s.must(c.Client().CoreV1().Pods(first.Namespace).Delete(ctx, first.Name, *metav1.NewDeleteOptions(0)))
	s.await("the third pod replaces the first", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, testcluster.And(has("single-"), testcluster.Running)) == 2 && testcluster.Count(pods, has("single-")) == 2
	})
	s.status("own", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Running: 2, Allocated: cpus(2)}, "")

	// Running pods stay in their queue, although the namespace loses its access.
	s.patch("namespaces", testcluster.Namespace, `{"metadata":{"labels":{"muster.sh/queue":"other"}}}`)
	s.run("stray", 2)
	s.await("the running pods show their queue", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, func(p *corev1.Pod) bool { return jobview.PodQueue(p) == "own" }) == 2
	})
	s.must(c.Outage(ctx, testcluster.MusterComponent))
	s.must(c.CreatePod(ctx, c.Pod("single-3", 1, 0)))
	s.status("other", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Running: 3, Allocated: cpus(3)}, "")
	s.status("own", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Running: 2, Allocated: cpus(2)}, "")

	pinned := c.Pod("pinned", 0, 0)
	pinned.Spec.NodeName, pinned.Labels = first.Spec.NodeName, map[string]string{"muster.sh/queue": "own"}
	s.must(c.CreatePod(ctx, pinned))
	s.await("a pod without a Binding shows the queue that is charged instead of a barred queue", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, func(p *corev1.Pod) bool { return p.Name == "pinned" && podcharge.Of(p) == "other" }) == 1
	})

	s.must(c.Dynamic.Resource(queues).Delete(ctx, "own", metav1.DeleteOptions{}))
	s.status("other", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Running: 6, Allocated: cpus(5)}, "")
	s.await("the pods of a deleted queue show the queue that pays for them now", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, func(p *corev1.Pod) bool { return podcharge.Of(p) == "own" }) == 0
	})
	c.RequireNoFault(t, 0)
}
