// Package numaguest repeats the checks of test/scheduler/kubeletoracle on a real kubelet, in a virtual machine with two
// NUMA nodes. The kubelet rejects some pods of the default scheduler for NUMA alignment. It rejects no pod of Muster's
// scheduler, which gets the zones from muster-node.
package numaguest

import (
	"context"
	"os"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const (
	pods = 60
	seed = 1
)

// emulate is the environment variable that enables these tests.
const emulate = "MUSTER_EMULATE"

// scenarioTimeout bounds a scenario, most of which runs under emulation.
const scenarioTimeout = 45 * time.Minute

func TestMusterBindsNoPodThatTheKubeletRefuses(t *testing.T) {
	ctx, c := start(t, testcluster.Spec{Scheduler: testcluster.Muster})
	startGuest(ctx, t, c, twoZones)
	c.RequireUnaligned(ctx, t, tooLarge(c), 1)
	c.Stream(ctx, t, groups(seed, pods))
	c.RequireAllRan(t, pods)
}

// TestTheKubeletRefusesPodsOfTheDefaultScheduler proves that the workload can detect misplaced pods.
func TestTheKubeletRefusesPodsOfTheDefaultScheduler(t *testing.T) {
	ctx, c := start(t, testcluster.Spec{Scheduler: testcluster.DefaultScheduler})
	startGuest(ctx, t, c, twoZones)
	c.Stream(ctx, t, groups(seed, pods))
	if c.CountRefused(t) == 0 {
		t.Error("the kubelet rejected no pod, so the workload fits with any scheduler")
	}
}

// start starts a cluster whose only node will be the guest.
func start(t *testing.T, spec testcluster.Spec) (context.Context, *testcluster.Cluster) {
	t.Helper()
	if os.Getenv(emulate) == "" {
		slowtest.SkipBecause(t, "emulation takes minutes: run make suite NAME=numa, or set $"+emulate+"=1")
	}
	if missing := localcluster.MissingForGuests(t.Context()); len(missing) > 0 {
		t.Skip(missing)
	}
	spec.Timeout, spec.GuestGPUs = scenarioTimeout, gpus
	return testcluster.Start(t, spec)
}

// tooLarge returns a pod that fits on the node but not in any single zone.
func tooLarge(c *testcluster.Cluster) *corev1.Pod {
	pod := c.Pod("large", 0, 0)
	pod.Spec.Containers = []corev1.Container{worker("main", time.Second, 5, 0, 1<<28)}
	return pod
}
