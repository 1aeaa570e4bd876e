package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

func TestAMinimumYieldsItsNodesToAnotherQueue(t *testing.T) {
	for _, notice := range []time.Duration{0, 5 * time.Minute} {
		for _, minGPUs := range []int64{0, 6} {
			s := newSteady(t.Fatalf)
			s.nodes(3, 8, 4)
			s.queues(queue.Spec{Name: "borrower", Notice: &notice}, queue.Spec{Name: "owner", Deserved: gpusOf(6)})
			elastic := s.submit(workload{
				name: "elastic", queue: "borrower", minimum: 2, replicas: 6, shape: withGPUs(1, 2), minResources: resource.Vector{}.With(gpu, minGPUs),
			})
			node := s.Bound[s.pods(elastic, true)[0]]
			s.submit(workload{name: "confined", queue: "owner", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 4), node)})
			s.Restart()
			s.run(notice + time.Minute)
			s.want(4, 1)
			s.wantEvictions(2)
		}
	}
}

func TestAGreedySearchEvictsAWholeElasticGang(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Reclaim.MaxTries = 0 })
	s.nodes(2, 8, 4)
	s.submit(workload{name: "elastic", minimum: 2, replicas: 4, shape: withGPUs(1, 2)})
	s.submit(workload{name: "urgent", minimum: 2, replicas: 2, shape: withGPUs(1, 4), priority: 1})
	s.want(0, 2)
}

func TestAPodInAnIdlePoolDoesNotExposeALargeJob(t *testing.T) {
	for elsewhere, want := range map[int64][]int{1: {1, 0, 1}, 4: {0, 1, 1}} {
		s := newSteady(t.Fatalf)
		s.nodes(3, 8, 4)
		s.queues(queue.Spec{Name: "z", Deserved: gpusOf(4)}, queue.Spec{Name: "x", Deserved: gpusOf(8)})
		s.submit(workload{name: "large", queue: "z", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 4), "n0")})
		s.submit(workload{name: "claimant", queue: "x", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 1), "n0")})
		s.submit(workload{name: "elsewhere", queue: "z", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, elsewhere), "n1")})
		s.run(10 * time.Minute)
		s.want(want...)
	}
}

func TestAHigherPriorityTakesOverAReclaim(t *testing.T) {
	s, notice := newSteady(t.Fatalf), 5*time.Minute
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: queue.Root, Notice: &notice}, queue.Spec{Name: "x", Deserved: gpusOf(4)}, queue.Spec{Name: "y", Deserved: gpusOf(4)})
	urgent := onePod("urgent", "x", 4, 0)
	urgent.priority = 1
	for _, w := range []workload{onePod("a", "y", 4, 0), onePod("b", "y", 4, 0), onePod("low", "x", 4, 0), urgent} {
		s.submit(w)
	}
	s.run(notice)
	s.want(1, 0, 0, 1)
	s.wantEvictions(1)
}

func TestOneNoticeStaysIfTwoEditsFollowARestart(t *testing.T) {
	s, notice := newSteady(t.Fatalf), 5*time.Minute
	s.nodes(3, 8, 4)
	s.queues(queue.Spec{Name: "x", Deserved: gpusOf(8)}, queue.Spec{Name: "y", Deserved: gpusOf(4), Notice: &notice})
	s.submit(workload{name: "borrower", queue: "y", replicas: 3, shape: withGPUs(1, 4)})
	end := s.Now.Add(notice + 10*time.Second)
	s.add(onePod("first", "x", 4, 0))
	s.submit(onePod("second", "x", 4, 0))
	s.Restart()
	s.run(2 * time.Second)
	s.queues(queue.Spec{Name: "x", Deserved: gpusOf(4)})
	s.run(time.Second)
	s.queues(queue.Spec{Name: "y", Deserved: gpusOf(8), Notice: &notice})
	s.run(end.Sub(s.Now))
	s.want(2, 1, 0)
	s.wantEvictions(1)
}

func TestABookingWithoutAKnownStartLendsItsQuotaToAnotherPool(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(4), Capability: gpusOf(4)}, queue.Spec{Name: "z", Deserved: gpusOf(4)})
	on := func(node string, w workload) workload {
		w.shape, w.undeclared = onNodes(w.shape, node), w.queue == "z"
		return w
	}
	s.submit(on("n0", onePod("blocker", "z", 4, time.Hour)))
	s.submit(on("n0", onePod("booked", "x", 4, time.Hour)))
	s.submit(on("n1", onePod("elsewhere", "x", 3, 2*time.Hour)))
	s.submit(on("n1", onePod("next", "x", 3, 2*time.Hour)))
	s.submit(on("n0", onePod("rival", "z", 4, 9*time.Hour)))
	s.want(1, 0, 1, 0, 0)
	s.run(2 * time.Hour)
	s.want(0, 1, 0, 0, 0)
}

func TestAPendingResizeIsNamed(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 4)
	vm := s.pods(s.submit(onePod("vm", "", 4, 0)), true)[0]
	s.Members[vm].AwaitsResize = true
	s.SendPod(vm)
	s.wantMessage(s.submit(onePod("job", "", 1, 0)), "The new size of pod vm-001 on node n0")
}

func TestAWaitForQuotaAndNodesAllowsBackfillUntilBothAreFree(t *testing.T) {
	for _, runtime := range []time.Duration{0, 5 * time.Minute} {
		s := newSteady(t.Fatalf)
		s.nodes(2, 8, 8)
		s.queues(queue.Spec{Name: "v", Backfill: true, Deserved: gpusOf(8), Capability: gpusOf(12)}, queue.Spec{Name: "s", Deserved: gpusOf(8)})
		s.submit(onePod("blocker", "s", 8, 48*time.Hour))
		s.submit(onePod("one", "v", 1, runtime))
		big := s.submit(workload{name: "big", queue: "v", minimum: 3, replicas: 3, shape: withGPUs(1, 4), runtime: time.Hour})
		s.submit(onePod("short", "v", 1, time.Hour))
		s.submit(onePod("long", "v", 1, 72*time.Hour))
		s.want(1, 1, 0, 1, 0)
		s.wantMessage(big, "also lacks free nodes")
	}
}

func TestAWaitForQuotaDoesNotCountOnNodesThatItCanReclaim(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 8)
	s.queues(queue.Spec{Name: "v", Backfill: true, Deserved: gpusOf(12), Capability: gpusOf(12)}, queue.Spec{Name: "s", Deserved: gpusOf(4)})
	s.submit(onePod("borrower", "s", 8, 48*time.Hour))
	s.submit(onePod("one", "v", 1, 5*time.Minute))
	s.submit(workload{name: "big", queue: "v", minimum: 3, replicas: 3, shape: withGPUs(1, 4), runtime: time.Hour})
	s.submit(onePod("later", "v", 1, 9*time.Hour))
	s.run(6 * time.Minute)
	s.want(0, 0, 3, 0)
}

func TestWhatIfCountsOnPodsWithANotice(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 8)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(8)}, queue.Spec{Name: "y", Notice: new(5 * time.Minute)})
	s.submit(onePod("borrower", "y", 8, 0))
	first, _ := s.Machine.Record(s.submit(onePod("first", "x", 4, 0)).id())
	f := s.Machine.WhatIf(gang.Gang{
		ID: "supposed/default/", Queue: "x", Created: s.Now, Roles: []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: withGPUs(1, 2)}},
	}, 0)
	if f.Start.At.IsZero() || !f.Start.At.Equal(first.Start.Estimate) {
		t.Errorf("got %+v, want a start at %s", f, first.Start.Estimate)
	}
}
