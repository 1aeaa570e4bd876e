// Package podgroups tests that the members of a Volcano PodGroup start all-or-nothing. Gangs that can never start must
// not block others, and a failed volume must not leave a gang partly bound.
package podgroups

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// There are 21 gangs of four members, and the cluster fits 20 members. A scheduler that binds pods individually would
// leave many partial gangs.
const (
	gangs   = 21
	members = 4
	room    = 20
	runs    = time.Second
	nodes   = 4
	cpus    = 11 // of each node
)

func spec(scheduler string) testcluster.Spec {
	return testcluster.Spec{Scheduler: scheduler, Nodes: nodes, Shape: fmt.Sprintf("cpu=%d,memory=64Gi", cpus)}
}

func groups(runs time.Duration) []testcluster.PodGroup {
	var groups []testcluster.PodGroup
	for i := range gangs {
		groups = append(groups, testcluster.PodGroup{Name: fmt.Sprintf("g%02d", i), Members: members, CPUs: 2, Runs: runs})
	}
	return groups
}

// naming sets a pod's scheduler name, as KubeRay and mpi-operator do regardless of their templates.
func naming(scheduler string) func(*corev1.Pod) {
	return func(p *corev1.Pod) { p.Spec.SchedulerName = scheduler }
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestMusterStartsEachGroupWholeOrNotAtAll(t *testing.T) {
	spec := spec(testcluster.Muster)
	spec.Config = "podGroups: {empty: Enqueue}\nadditionalSchedulerNames: [volcano]\n"
	ctx, c := testcluster.Start(t, spec)
	hopeless(ctx, t, c)
	groups := groups(runs)
	for i := range groups {
		if i%3 == 0 {
			groups[i].Change = naming("volcano")
		}
	}
	must(t, c.CreatePodGroups(ctx, groups...))
	anOwnerThatWaitsForItsGroupIsLetOn(ctx, t, c)
	must(t, c.Pods.Await(ctx, "all members that can start have ended", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, testcluster.Ended) == (gangs+1)*members
	}))
	requireWarnings(ctx, t, c)
	must(t, createClass(ctx, c.Client()))
	made := aVolumeThatFails(ctx, t, c)
	t.Run("a slow volume blocks no other gang", func(t *testing.T) { aVolumeThatTakesLong(ctx, t, c) })
	t.Run("members share an unbound claim", func(t *testing.T) { aSharedClaim(ctx, t, c) })
	t.Run("a member with a scheduling gate does not count", func(t *testing.T) { aGateThatIsLifted(ctx, t, c) })
	t.Run("a gang that lacks one of its tasks waits", func(t *testing.T) { aTaskThatIsMissing(ctx, t, c) })
	t.Run("three of six members start, as in Volcano's example", func(t *testing.T) { aMinimumBelowItsTasks(ctx, t, c) })
	t.Run("a resized pod uses its new capacity", func(t *testing.T) { aPodThatGrows(ctx, t, c) })
	tl := c.RequireNoFault(t, manyExecutors)
	neverBound(t, tl)
	noneBoundBefore(t, tl, made)
}

// Some controllers, such as Volcano's job controller, create no pods until their PodGroup is Inqueue.
func anOwnerThatWaitsForItsGroupIsLetOn(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	group := testcluster.PodGroup{Name: "job", Members: members, CPUs: 2, Runs: runs}
	for _, step := range []func() error{
		func() error { return c.CreatePodGroup(ctx, group) },
		func() error { return c.AwaitPhase(ctx, group.Name, schedulingv1beta1.PodGroupInqueue) },
		func() error { return c.CreateMembers(ctx, group) },
		func() error { return c.AwaitPhase(ctx, group.Name, schedulingv1beta1.PodGroupRunning) },
		func() error { return c.AwaitPhase(ctx, group.Name, schedulingv1beta1.PodGroupCompleted) },
	} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestTheDefaultSchedulerLeavesGroupsHalfBound proves that the auditors detect partial gangs. The members run
// indefinitely, like the members of a real gang that is never complete.
func TestTheDefaultSchedulerLeavesGroupsHalfBound(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, spec(testcluster.DefaultScheduler))
	if err := c.CreatePodGroups(ctx, groups(0)...); err != nil {
		t.Fatal(err)
	}
	err := c.Pods.Await(ctx, "the nodes are full", func(pods []*corev1.Pod) bool {
		return len(pods) == gangs*members && testcluster.Count(pods, testcluster.Bound) == room
	})
	if err != nil {
		t.Fatal(err)
	}
	verdict, _ := c.Judge(t, 0)
	if len(verdict.Of(audit.Stranded)) == 0 {
		t.Error("no gang is stranded: either the scheduler avoided it by chance, or the audit missed it")
	}
	if others := len(verdict.Findings) - len(verdict.Of(audit.Stranded)) - len(verdict.Of(audit.Delayed)); others > 0 || len(verdict.Gaps) > 0 {
		t.Error("want no other fault of the default scheduler, and no gap in the log")
	}
}
