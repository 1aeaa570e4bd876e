package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

// withShares adds shares to a shape as the source does in a cluster whose largest GPUs have 80 GiB.
func withShares(s gang.Shape, count int, gib int64) gang.Shape {
	s.GPUs = &gpupacking.Demand{Shares: []gpupacking.Share{{Count: count, Memory: gib << 30}}}
	s.Request = s.GPUs.Charge(s.Request, 80<<30).With(resource.GPUMemory, int64(count)*gib<<30)
	return s
}

func withSharedGPUs(n cluster.Node, count, gib int64) cluster.Node {
	n.Allocatable = n.Allocatable.With(resource.GPU, count*resource.WholeGPU).With(resource.GPUMemory, count*gib<<30)
	n.GPUMemory, n.GPUModel = gib<<30, fmt.Sprint("m", gib)
	return n
}

// newGPUCluster returns a cluster with one node of two GPUs for each size.
func newGPUCluster(t *testing.T, gib ...int64) *steady {
	s := newSteady(t.Fatalf)
	for i, size := range gib {
		s.SetNode(withSharedGPUs(coretest.NodeEvent(fmt.Sprintf("n%d", i), 64, 256).Node, 2, size))
	}
	return s
}

func sharing(name, queue string, pods int, gib int64) workload {
	return workload{name: name, queue: queue, minimum: pods, replicas: pods, shape: withShares(one, 1, gib)}
}

func wholeGPUs(name, queue string, pods int) workload {
	return workload{name: name, queue: queue, minimum: pods, replicas: pods, shape: gang.Shape{Request: one.Request.With(resource.GPU, resource.WholeGPU)}}
}

func (s *steady) wantReason(text string) {
	if !strings.Contains(s.describe(), text) {
		s.fail("no verdict contains %q\n%s", text, s.describe())
	}
}

func TestAShareNeedsRoomOnOneGPU(t *testing.T) {
	s := newGPUCluster(t, 40)
	s.submit(sharing("first", "", 2, 24))
	s.submit(sharing("second", "", 1, 20))
	s.submit(sharing("huge", "", 1, 41))
	s.want(2, 0, 0)
	s.wantReason("1 pod with 20 GiB of GPU memory. Checked 1 node: 1 too few GPUs with enough free memory")
	s.wantReason("no GPU has the requested memory")
}

func TestSharesLeaveWholeGPUsFree(t *testing.T) {
	s := newGPUCluster(t, 40, 40)
	for i, gib := range []int64{20, 30, 10, 20} {
		s.submit(sharing(fmt.Sprint("share", i), "", 1, gib))
	}
	s.submit(wholeGPUs("whole", "", 2))
	s.want(1, 1, 1, 1, 2)
}

func TestAShareIsChargedByTheSizeOfItsGPU(t *testing.T) {
	s := newGPUCluster(t, 40, 80)
	s.queues(queue.Spec{Name: "q", Capability: queue.Limits{{Name: resource.GPU, Value: 750}}})
	for i := range 3 {
		s.submit(sharing(fmt.Sprint("share", i), "q", 1, 20)) // Half a small GPU, then a quarter of a large one.
	}
	s.want(1, 1, 0)
	s.wantReason("0.75 of the queue's 0.75")
}

func TestQueuesReclaimSharesAndWholeGPUsFromEachOther(t *testing.T) {
	for name, c := range map[string]struct {
		first, second workload
		want          []int
	}{
		"shares from shares": {sharing("first", "a", 8, 10), sharing("second", "b", 3, 10), []int{5, 3}},
		"a GPU from shares":  {sharing("first", "a", 8, 10), wholeGPUs("second", "b", 1), []int{4, 1}},
		"shares from GPUs":   {wholeGPUs("first", "a", 2), sharing("second", "b", 2, 10), []int{1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newGPUCluster(t, 40)
			s.queues(queue.Spec{Name: "a"}, queue.Spec{Name: "b"})
			c.first.minimum = 1
			s.submit(c.first)
			s.submit(c.second)
			s.run(30 * time.Minute)
			s.want(c.want...)
			s.wantEvictions(c.first.replicas - c.want[0])
		})
	}
}

func TestUnhealthyGPUsAndNodesAreNamedAsTheCause(t *testing.T) {
	s := newGPUCluster(t, 40)
	n := s.Nodes["n0"]
	n.Unhealthy = n.Unhealthy.With(resource.GPU, resource.WholeGPU)
	s.SetNode(n)
	s.submit(wholeGPUs("three", "", 3))
	s.submit(wholeGPUs("four", "", 4))
	s.wantReason("waiting for unhealthy GPUs to recover")
	s.wantReason("4 pods with 1 GPU each don't fit")
	n.Taints = []gang.Taint{{Key: gang.QuarantineTaint, Effect: gang.NoSchedule}}
	s.SetNode(n)
	s.submit(wholeGPUs("two", "", 2))
	s.wantReason("waiting for quarantined nodes to be released")
}

func TestAGuaranteeOfGPUsHoldsAgainstShares(t *testing.T) {
	for name, c := range map[string]struct {
		first, second workload
		guarantee     int64
		want          []int
	}{
		"a share on every GPU":         {sharing("first", "a", 4, 24), wholeGPUs("second", "b", 1), 1000, []int{3, 1}},
		"pieces that are too small":    {sharing("first", "a", 4, 24), sharing("second", "b", 1, 20), 1000, []int{3, 1}},
		"more than half of all memory": {sharing("first", "a", 16, 10), sharing("second", "b", 12, 10), 3000, []int{4, 12}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newGPUCluster(t, 40, 40)
			s.queues(queue.Spec{Name: "a", Deserved: queue.Limits{{Name: resource.GPU, Value: 4000 - c.guarantee}}})
			c.first.minimum = 1
			s.submit(c.first)
			s.queues(queue.Spec{Name: "b", Guarantee: resource.Vector{}.With(resource.GPU, c.guarantee)})
			s.submit(c.second)
			s.run(30 * time.Minute)
			s.want(c.want...)
			s.wantEvictions(c.first.replicas - c.want[0])
		})
	}
}

func TestWhatIfPassesAGangThatWaitsForQuotaInALaterQueue(t *testing.T) {
	s := newGPUCluster(t, 40)
	s.queues(queue.Spec{Name: "a"}, queue.Spec{Name: "b", Guarantee: resource.Vector{}.With(resource.GPU, 500)})
	s.submit(wholeGPUs("first", "a", 1))
	s.submit(wholeGPUs("second", "a", 1))
	w, g := sharing("new", "", 1, 20), gangtest.Group("supposed", 0)
	g.Created, g.Roles = s.Now, []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: w.shape}}
	for name, want := range map[string]gang.Code{"": gang.Reserved, "a": gang.Behind} {
		if g.Queue = name; s.Machine.WhatIf(g, 0).Verdict.Code != want {
			t.Errorf("in queue %q the gang is %s", name, s.Machine.WhatIf(g, 0).Verdict)
		}
	}
	s.submit(w)
	s.want(1, 0, 1)
}

func TestAGangThatLostAGPUBindsNoSingleReplacement(t *testing.T) {
	w, g := coretest.Cluster(1, 4), gangtest.Group("g", 2)
	w.Declare(g)
	w.Pod(g.ID, "", "lost", one)
	w.Pod(g.ID, "", "peer", one)
	w.Members["lost"].RestartsGang, w.Dying["lost"], w.Dying["peer"] = true, true, true
	w.SendPod("peer")
	w.SendPod("lost")
	w.End("peer", core.Failed)
	w.Pod(g.ID, "", "first", one)
	w.End("lost", core.Failed)
	if len(w.Bound) > 0 {
		t.Fatalf("%v run without their peer", w.Bound)
	}
	if w.Pod(g.ID, "", "second", one); len(w.Bound) != 2 {
		t.Errorf("%v run, want both replacements", w.Bound)
	}
}
