// Package queues tests that gangs are charged to tenants' queues.
package queues

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	scheduling "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const (
	guide           = "../../../docs/concepts/queues.md"
	preemptionGuide = "../../../docs/concepts/preemption.md"
)

var (
	queues    = scheduling.SchemeGroupVersion.WithResource("queues")
	podGroups = scheduling.SchemeGroupVersion.WithResource("podgroups")
	events    = eventsv1.SchemeGroupVersion.WithResource("events")
)

func TestGangsAreChargedToTheirQueues(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 4, Shape: "cpu=4,memory=64Gi"})
	s := &fixture{t: t, ctx: ctx, c: c}

	s.apply(guide, "Queue")
	for _, job := range testcluster.Examples(t, guide, "Job") { // The first Job gets all of its pods before the second is created.
		if err := c.Apply(ctx, job); err != nil {
			t.Fatal(err)
		}
		s.await(job.GetName()+" has its pods", func(pods []*corev1.Pod) bool { return testcluster.Count(pods, has(job.GetName()+"-")) == 4 })
	}
	s.run("train-", 4)
	s.awaitEvent("scan", "GangOverQuota", "4 CPUs in queue research. 4 of the queue's 6 are in use")
	s.status("nlp", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Running: 1, Allocated: cpus(4)}, "")
	s.status("vision", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Pending: 1}, "")
	s.status("research", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Allocated: cpus(4)}, "")
	s.create(testcluster.PodGroup{Name: "free", Members: 2, CPUs: 1})
	s.run("free-", 2)

	if err := c.Outage(ctx, testcluster.MusterComponent); err != nil {
		t.Fatal(err)
	}
	s.create(testcluster.PodGroup{Name: "later", Members: 2, CPUs: 1}) // Once this gang runs, the restarted scheduler has recovered its state.
	s.run("later-", 2)
	if n := testcluster.Count(c.Pods.List(has("scan-")), testcluster.Bound); n != 0 {
		t.Errorf("%d pods of scan are bound after a restart of the scheduler", n)
	}
	s.patch(queues.Resource, "research", `{"spec":{"capability":{"cpu":"8"}}}`)
	s.run("scan-", 4)

	s.create(testcluster.PodGroup{Name: "foreign", Members: 1, CPUs: 1, Queue: "ops"})
	s.awaitEvent("foreign", "GangBarred", "queue ops doesn't exist")
	s.createQueue("ops", "", "elsewhere")
	s.awaitEvent("foreign", "GangBarred", "namespace default may not use queue ops")
	s.patch("namespaces", testcluster.Namespace, `{"metadata":{"labels":{"muster.sh/queue":"ops"}}}`)
	s.run("foreign-", 1)

	s.createQueue("lost", "nowhere", "")
	const lost = "spec.parent nowhere does not exist; create it, or use another queue"
	s.awaitEvent("lost", "QueueRefused", lost)
	s.status("lost", scheduling.QueueStatus{State: scheduling.QueueStateUnknown}, lost)
	s.createQueue("nowhere", "lost", "")
	const circle = "spec.parent forms a cycle: lost > nowhere > lost; change one of them"
	s.status("lost", scheduling.QueueStatus{State: scheduling.QueueStateUnknown}, circle)
	s.patch(queues.Resource, "nowhere", `{"spec":{"parent":"root"}}`)
	s.awaitEvent("lost", "QueueAccepted", "valid again")
	s.status("lost", scheduling.QueueStatus{State: scheduling.QueueStateOpen}, "")

	s.aJobGoesAndItsPodGroupStays()

	c.Gangs = func(tl *audit.Timeline) []audit.Gang {
		var gangs []audit.Gang
		for _, job := range []string{"train", "scan"} {
			gangs = append(gangs, audit.Select(tl, testcluster.Namespace, job, 4, func(p *audit.Pod) bool { return strings.HasPrefix(p.Name, job+"-") }))
		}
		return gangs
	}
	c.RequireNoFault(t, 0)
}

// left is a Job whose pods are members of a PodGroup that it doesn't own.
const left = `
apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: left, namespace: default, annotations: {muster.sh/below-minimum-timeout: 1h}}
spec: {minMember: 2, queue: small}
---
apiVersion: batch/v1
kind: Job
metadata: {name: left, namespace: default}
spec:
  parallelism: 2
  completions: 2
  template:
    metadata: {annotations: {scheduling.k8s.io/group-name: left, muster.sh/runtme: 2h}}
    spec:
      schedulerName: muster
      restartPolicy: Never
      containers: [{name: main, image: simulated, resources: {requests: {cpu: "1"}}}]
`

// aJobGoesAndItsPodGroupStays checks that deleting a Job releases its gang's quota. If the scheduler waited for
// replacement members, it would hold the quota past the test's timeout.
func (s *fixture) aJobGoesAndItsPodGroupStays() {
	s.t.Helper()
	s.createQueue("small", "", "")
	s.patch(queues.Resource, "small", `{"spec":{"capability":{"cpu":"2"}}}`)
	objects, err := testcluster.Objects(left, "PodGroup", "Job")
	if err != nil {
		s.t.Fatal(err)
	}
	if err := s.c.Apply(s.ctx, objects...); err != nil {
		s.t.Fatal(err)
	}
	s.run("left-", 2)
	s.awaitEvent("left", "SettingIgnored", "did you mean muster.sh/runtime?")
	s.create(testcluster.PodGroup{Name: "next", Members: 1, CPUs: 2, Queue: "small"})
	background := metav1.DeletePropagationBackground
	if err := s.c.Client().BatchV1().Jobs(testcluster.Namespace).Delete(s.ctx, "left", metav1.DeleteOptions{PropagationPolicy: &background}); err != nil {
		s.t.Fatal(err)
	}
	s.run("next-", 1)
	err = s.c.Await(s.ctx, podGroups, "left", "none of its pods runs", func(u *unstructured.Unstructured) bool {
		running, _, _ := unstructured.NestedInt64(u.Object, "status", "running")
		phase, _, _ := unstructured.NestedString(u.Object, "status", "phase")
		return running == 0 && phase == string(scheduling.PodGroupInqueue)
	})
	if err != nil {
		s.t.Fatal(err)
	}
	s.patch(queues.Resource, "small", `{"metadata":{"annotations":{"muster.sh/namespace":"elsewhere"}}}`)
	s.awaitEvent("small", "SettingIgnored", "did you mean muster.sh/namespaces?")
}

// TestAQueueReclaimsLentCapacity runs two gangs in a queue whose share fits one gang, and then a gang in the queue that
// lent the capacity.
func TestAQueueReclaimsLentCapacity(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Config: "reclaim: {budgetsFor: 6s}", Nodes: 2, Shape: "cpu=4,memory=64Gi"})
	s := &fixture{t: t, ctx: ctx, c: c}

	s.apply(preemptionGuide, "Queue")
	s.create(testcluster.PodGroup{Name: "first", Members: 4, CPUs: 1, Queue: "night"})
	s.run("first-", 4)
	s.create(testcluster.PodGroup{Name: "second", Members: 4, CPUs: 1, Queue: "night"})
	s.run("second-", 4)
	s.create(testcluster.PodGroup{Name: "owner", Members: 3, CPUs: 1, Queue: "day"})
	s.run("owner-", 3)
	// Both gangs have run for about the same time, so either may be evicted.
	leaves, stays := "first", "second"
	if testcluster.Count(c.Pods.List(has("first-")), testcluster.Running) == 4 {
		leaves, stays = stays, leaves
	}
	s.awaitEvent(leaves, "GangLeaving", "queue day is reclaiming capacity for owner. 4 pods")

	s.create(testcluster.PodGroup{Name: "more", Members: 2, CPUs: 1, Queue: "day"})
	s.awaitEvent("more", "GangNoRoom", "2 pods with 1 CPU each. 1 fits now. Checked 2 nodes: 2 not enough CPU")
	if n := testcluster.Count(c.Pods.List(has(stays+"-")), testcluster.Running); n != 4 {
		t.Errorf("%d pods of %s run, although it no longer borrows capacity", n, stays)
	}
	c.RequireNoFault(t, 0)
	s.reasons()
}

// TestANonPreemptibleGangDoesNotGiveWay runs two gangs in a queue whose share fits one gang, and lets another queue
// reclaim its share. The first gang would be evicted if it were preemptible.
func TestANonPreemptibleGangDoesNotGiveWay(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 2, Shape: "cpu=4,memory=64Gi"})
	s := &fixture{t: t, ctx: ctx, c: c}
	claim := map[string]string{v1alpha1.NonPreemptibleAnnotation: "true"}

	for _, name := range []string{"day", "night"} {
		s.createQueue(name, "", "")
		s.patch(queues.Resource, name, `{"spec":{"deserved":{"cpu":"4"}}}`)
	}
	s.patch(queues.Resource, "night", `{"metadata":{"annotations":{"muster.sh/max-non-preemptible":"much"}}}`)
	s.awaitEvent("night", "QueueRefused", `the annotation muster.sh/max-non-preemptible="much" is not a list of resources, each once; set it to one such as cpu=10, memory=40Gi`)
	s.patch(queues.Resource, "night", `{"metadata":{"annotations":{"muster.sh/max-non-preemptible":"cpu=4"}}}`)

	s.create(testcluster.PodGroup{Name: "kept", Members: 4, CPUs: 1, Queue: "night", Annotations: claim})
	s.run("kept-", 4)
	s.create(testcluster.PodGroup{Name: "lent", Members: 4, CPUs: 1, Queue: "night"})
	s.run("lent-", 4)
	s.create(testcluster.PodGroup{Name: "owner", Members: 3, CPUs: 1, Queue: "day"})
	s.run("owner-", 3)
	s.awaitEvent("lent", "GangLeaving", "queue day is reclaiming capacity for owner. 4 pods")
	s.create(testcluster.PodGroup{Name: "more", Members: 2, CPUs: 1, Queue: "night", Annotations: claim})
	s.awaitEvent("more", "GangOverQuota", "queue night, non-preemptible. 4 of the queue's 4")
	if n := testcluster.Count(c.Pods.List(has("kept-")), testcluster.Running); n != 4 {
		t.Errorf("%d pods of the gang with the claim run", n)
	}
	c.RequireNoFault(t, 0)
}

// TestAGangThatEndsInTimeIsBackfilled queues two gangs behind a gang that waits for capacity. One of them will finish
// before that capacity is free, and the other declares no runtime.
func TestAGangThatEndsInTimeIsBackfilled(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 2, Shape: "cpu=4,memory=64Gi"})
	s := &fixture{t: t, ctx: ctx, c: c}
	lasting := func(d string) map[string]string { return map[string]string{v1alpha1.RuntimeAnnotation: d} }

	s.create(testcluster.PodGroup{Name: "long", Members: 4, CPUs: 1, Annotations: lasting("2h")})
	s.run("long-", 4)
	s.create(testcluster.PodGroup{Name: "short", Members: 3, CPUs: 1, Annotations: lasting("1h")})
	s.run("short-", 3)
	s.create(testcluster.PodGroup{Name: "first", Members: 4, CPUs: 1})
	s.awaitEvent("first", "GangNoRoom", "4 pods with 1 CPU each. 1 fits now")
	s.create(testcluster.PodGroup{Name: "late", Members: 1, CPUs: 1})
	pass := func(name string) {
		s.create(testcluster.PodGroup{Name: name, Members: 1, CPUs: 1, Runs: time.Second, Annotations: lasting("1m")})
		s.await(name+" has ended", func(pods []*corev1.Pod) bool {
			return testcluster.Count(pods, testcluster.And(has(name+"-"), testcluster.Succeeded)) == 1
		})
	}
	pass("in-time")
	if err := c.Outage(ctx, testcluster.MusterComponent); err != nil { // The scheduler has not stored the booking.
		t.Fatal(err)
	}
	pass("after-a-restart")
	for _, prefix := range []string{"late-", "first-"} {
		if n := testcluster.Count(c.Pods.List(has(prefix)), testcluster.Bound); n != 0 {
			t.Errorf("%d pods of %s were bound too early", n, prefix)
		}
	}
	if err := c.Dynamic.Resource(podGroups).Namespace(testcluster.Namespace).Delete(ctx, "short", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, p := range c.Pods.List(has("short-")) {
		if err := c.Client().CoreV1().Pods(p.Namespace).Delete(ctx, p.Name, *metav1.NewDeleteOptions(0)); err != nil {
			t.Fatal(err)
		}
	}
	s.run("first-", 4)
	if n := testcluster.Count(c.Pods.List(has("late-")), testcluster.Bound); n != 0 {
		t.Error("a gang without a declared runtime was backfilled")
	}
	c.RequireNoFault(t, 0)
}

// TestASingleServiceIsChargedToItsQueue runs the guide's Deployment, whose pods are each a separate gang, in a queue
// that cannot fit all of them.
func TestASingleServiceIsChargedToItsQueue(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 2, Shape: "cpu=4,memory=64Gi"})
	s := &fixture{t: t, ctx: ctx, c: c}

	s.createQueue("shop", "", "")
	s.patch(queues.Resource, "shop", `{"spec":{"capability":{"cpu":"2"},"deserved":{"cpu":"1"}}}`)
	s.createQueue("batch", "", "")
	s.patch(queues.Resource, "batch", `{"spec":{"deserved":{"cpu":"7"}}}`)
	s.apply(guide, "Deployment")
	s.run("shop-", 2)
	s.await("one pod waits and reports why", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, testcluster.And(has("shop-"), func(p *corev1.Pod) bool {
			return slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
				return c.Type == corev1.PodScheduled && strings.Contains(c.Message, "waiting for quota: 1 CPU in queue shop")
			})
		})) == 1
	})
	s.status("shop", scheduling.QueueStatus{State: scheduling.QueueStateOpen, Running: 2, Pending: 1, Allocated: cpus(2)}, "")
	s.patch(queues.Resource, "shop", `{"spec":{"capability":{"cpu":"3"}}}`)
	s.run("shop-", 3)

	s.create(testcluster.PodGroup{Name: "owner", Members: 7, CPUs: 1, Queue: "batch"}) // This gang preempts exactly one of the service's pods.
	s.run("owner-", 7)
	if n := testcluster.Count(c.Pods.List(has("shop-")), testcluster.Running); n != 1 {
		t.Errorf("%d pods of the service run, want 1, its deserved share", n)
	}
	c.RequireNoFault(t, 0)
}

// fixture is the cluster of one test.
type fixture struct {
	t   *testing.T
	ctx context.Context
	c   *testcluster.Cluster
}

// apply creates the objects of the given kinds from a guide.
func (s *fixture) apply(guide string, kinds ...string) {
	s.t.Helper()
	if err := s.c.Apply(s.ctx, testcluster.Examples(s.t, guide, kinds...)...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *fixture) create(groups ...testcluster.PodGroup) {
	s.t.Helper()
	if err := s.c.CreatePodGroups(s.ctx, groups...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *fixture) createQueue(name, parent, namespaces string) {
	s.t.Helper()
	q := &unstructured.Unstructured{}
	q.SetAPIVersion(scheduling.SchemeGroupVersion.String())
	q.SetKind("Queue")
	q.SetName(name)
	q.SetAnnotations(map[string]string{"muster.sh/namespaces": namespaces})
	if parent != "" {
		q.Object["spec"] = map[string]any{"parent": parent}
	}
	if err := s.c.Apply(s.ctx, q); err != nil {
		s.t.Fatal(err)
	}
}

// status waits until a Queue's status has the given counts, CPUs and problem. An empty problem means that the queue is
// valid.
func (s *fixture) status(name string, want scheduling.QueueStatus, problem string) {
	s.t.Helper()
	type status struct {
		scheduling.QueueStatus `json:",inline"`
		Conditions             []metav1.Condition `json:"conditions,omitempty"`
	}
	err := s.c.AwaitGlobal(s.ctx, queues, name, "it has the expected status", func(u *unstructured.Unstructured) bool {
		var q struct {
			Status status `json:"status"`
		}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &q); err != nil {
			s.t.Fatal(err)
		}
		got, accepted := q.Status, meta.FindStatusCondition(q.Status.Conditions, "Accepted")
		return accepted != nil && strings.TrimPrefix(accepted.Message, "invalid: ") == problem && (accepted.Status == metav1.ConditionTrue) == (problem == "") &&
			got.State == want.State && got.Running == want.Running && got.Pending == want.Pending &&
			got.Allocated.Cpu().Cmp(*want.Allocated.Cpu()) == 0
	})
	if err != nil {
		s.t.Fatal(err)
	}
}

func cpus(n int64) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: *resource.NewQuantity(n, resource.DecimalSI)}
}

// patch patches a cluster-scoped object.
func (s *fixture) patch(resource, name, patch string) {
	s.t.Helper()
	kind := queues
	if resource != kind.Resource {
		kind = corev1.SchemeGroupVersion.WithResource(resource)
	}
	if _, err := s.c.Dynamic.Resource(kind).Patch(s.ctx, name, types.MergePatchType, []byte(patch), metav1.PatchOptions{}); err != nil {
		s.t.Fatal(err)
	}
}

// run waits until the given number of pods with a name prefix run.
func (s *fixture) run(prefix string, pods int) {
	s.t.Helper()
	s.await(prefix+" runs", func(all []*corev1.Pod) bool {
		return testcluster.Count(all, testcluster.And(has(prefix), testcluster.Running)) == pods
	})
}

// await waits until the pods satisfy a condition.
func (s *fixture) await(what string, is func([]*corev1.Pod) bool) {
	s.t.Helper()
	if err := s.c.Pods.Await(s.ctx, what, is); err != nil {
		s.t.Fatal(err)
	}
}

// awaitEvent waits for an event with the given reason and text, on a gang's owner or on a pod with that name prefix.
func (s *fixture) awaitEvent(owner, reason, note string) {
	s.t.Helper()
	err := s.c.AwaitAll(s.ctx, events, owner+" has the event "+reason+": "+note, func(list []unstructured.Unstructured) bool {
		for _, e := range list {
			name, _, _ := unstructured.NestedString(e.Object, "regarding", "name")
			if e.Object["reason"] == reason && (name == owner || strings.HasSuffix(owner, "-") && strings.HasPrefix(name, owner)) && strings.Contains(fmt.Sprint(e.Object["note"]), note) {
				return true
			}
		}
		return false
	})
	if err != nil {
		s.t.Fatal(err)
	}
}

func has(prefix string) func(*corev1.Pod) bool {
	return func(p *corev1.Pod) bool { return strings.HasPrefix(p.Name, prefix) }
}
