// Package applications tests the scheduling of Spark applications, whose executors are created only after the driver
// starts. Concurrent applications must not deadlock, and no other pod may use the capacity reserved for executors. A
// replay of the scheduler's recording must give the same decisions.
package applications

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// Each competing application has a driver and four executors of one CPU. Ten applications fill the cluster, and so do
// fifty drivers.
const (
	apps   = 50
	ofEach = 4
)

func spec(scheduler string) testcluster.Spec {
	return testcluster.Spec{Scheduler: scheduler, Nodes: 5, Shape: "cpu=10,memory=64Gi"}
}

func applications() []testcluster.SparkApp {
	var out []testcluster.SparkApp
	for i := range apps {
		out = append(out, testcluster.SparkApp{
			Name: fmt.Sprintf("app%02d", i), Executors: ofEach, Works: time.Second, StartDelay: time.Second,
		})
	}
	return out
}

func TestUnderMusterAllApplicationsFinishAndNoneIsEverStranded(t *testing.T) {
	ctx, c := testcluster.Start(t, spec(testcluster.Muster))
	c.PlaySpark(ctx, t)
	if err := c.SubmitSpark(ctx, applications()...); err != nil {
		t.Fatal(err)
	}
	finished := testcluster.And(testcluster.IsDriver, testcluster.Succeeded)
	if err := c.Pods.Await(ctx, "all drivers have succeeded", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, finished) == apps
	}); err != nil {
		t.Error(err)
	}
	c.RequireNoFault(t, ofEach)
}

// TestUnderTheDefaultSchedulerTheyDeadlock proves that the workload deadlocks without Muster, and that the auditors
// detect the deadlock.
func TestUnderTheDefaultSchedulerTheyDeadlock(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, spec(testcluster.DefaultScheduler))
	c.PlaySpark(ctx, t)
	if err := c.SubmitSpark(ctx, applications()...); err != nil {
		t.Fatal(err)
	}
	starving := testcluster.And(testcluster.IsExecutor, func(pod *corev1.Pod) bool { return !testcluster.Bound(pod) })
	if err := c.Pods.Await(ctx, "all drivers run and all executors starve", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, testcluster.And(testcluster.IsDriver, testcluster.Running)) == apps &&
			testcluster.Count(pods, starving) == apps*ofEach
	}); err != nil {
		t.Fatal(err)
	}
	verdict, _ := c.Judge(t, ofEach)
	if stranded := len(verdict.Of(audit.Stranded)); stranded != apps {
		t.Errorf("%d applications are stranded, want all %d", stranded, apps)
	}
	if others := len(verdict.Findings) - len(verdict.Of(audit.Stranded)) - len(verdict.Of(audit.Delayed)); others > 0 || len(verdict.Gaps) > 0 {
		t.Error("want no other fault of the default scheduler, and no gap in the log")
	}
}
