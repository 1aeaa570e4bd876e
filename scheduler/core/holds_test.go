package core_test

import (
	"fmt"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// timed returns a gang of pods with one CPU each.
func timed(name, in string, pods int, runtime time.Duration, nodes ...string) workload {
	return workload{name: name, queue: in, minimum: pods, replicas: pods, runtime: runtime, shape: onNodes(one, nodes...)}
}

func TestDistinctRequestsForOnePoolDoNotUseUpTheDepthOfAnother(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Backfill = 2 })
	s.nodes(2, 8, 0)
	for pods := 8; pods > 0; pods-- {
		s.submit(timed(fmt.Sprint("sweep", pods), "", pods, time.Hour, "n0"))
	}
	if s.running(s.submit(timed("other", "", 1, time.Hour, "n1"))) != 1 {
		t.Error(s.describe())
	}
}

func TestABacklogForOneFlavorDoesNotUseUpTheDepthOfJobsThatAcceptAnother(t *testing.T) {
	s := newFleet(t, "a", "b")
	s.Options.Backfill = 2
	s.Restart()
	for i := range 6 {
		w := onePod(fmt.Sprint("sweep", i), "", 4, time.Hour, "n0")
		w.shape.Request.Memory += int64(i)
		s.submit(w)
	}
	s.submit(onePod("any", "", 4, time.Hour))
	s.want(1, 0, 0, 0, 0, 0, 1)
}

func TestTheOnlyQueueGetsAPromiseThatSurvivesARestart(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.queues(queue.Spec{Name: "q", Backfill: true})
	s.submit(timed("runs", "q", 4, time.Hour))
	large := s.submit(timed("large", "q", 8, time.Hour))
	promised := start(t, s.World, large.id()).At
	s.submit(timed("newcomer", "", 1, 72*time.Hour))
	s.Restart()
	if s.run(time.Hour); large.started.IsZero() || large.started.After(promised) {
		t.Errorf("the gang started at %s, and was promised %s", large.started, promised)
	}
}

func TestASinglePodDoesNotChooseABookedNode(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.submit(timed("runs", "", 2, time.Minute, "n0"))
	s.add(timed("large", "", 4, time.Hour, "n0"))
	s.run(time.Second)
	s.submit(workload{name: "service", replicas: 1, shape: one})
	s.run(time.Minute)
	s.want(0, 4, 1)
}

func TestAHoldOutlastsTheDeclarationOfItsBlocker(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 4, 0)
	runs := s.submit(timed("runs", "", 2, time.Hour))
	s.submit(timed("large", "", 4, time.Hour))
	s.Remove(runs.id())
	s.submit(timed("small", "", 1, 2*time.Hour))
	s.want(2, 0, 0)
}

func TestAReclaimForMinResourcesBlocksOnlyItsOwnCapacity(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.queues(queue.Spec{Name: "a", Deserved: coresOf(8)}, queue.Spec{Name: "b", Backfill: true, Notice: new(5 * time.Minute)})
	s.submit(timed("borrower", "b", 3, time.Hour, "n0"))
	manager := timed("manager", "a", 1, time.Hour, "n0")
	manager.minResources = resource.Vector{MilliCPU: 4000}
	s.submit(manager)
	s.submit(timed("same-pool", "b", 1, time.Hour, "n0"))
	s.submit(timed("other-pool", "b", 1, time.Hour, "n1"))
	s.want(3, 0, 0, 1)
	s.run(5 * time.Minute)
	s.want(0, 1, 0, 1)
}

func TestThePlaceholdersOfABackfilledGangDoNotDelayABooking(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Reclaim.MaxPods = 0 })
	s.nodes(2, 4, 0)
	s.queues(queue.Spec{Name: "a", Backfill: true}, queue.Spec{Name: "b", Deserved: coresOf(8)}) // A borrower gets no promise.
	s.submit(timed("runs", "a", 2, time.Hour, "n0"))
	s.submit(timed("large", "a", 3, time.Hour, "n0"))
	s.submit(timed("short", "a", 4, 57*time.Minute, "n1"))
	w := timed("manager", "a", 1, 3*time.Hour, "n1")
	w.minResources = resource.Vector{MilliCPU: 3000}
	manager := s.submit(w)
	manager.replicas, manager.shape = 2, onNodes(cores(5), "n0") // Placeholders prefer the nodes of the youngest pod.
	s.run(57 * time.Minute)
	s.want(2, 0, 0, 1)
	s.run(2 * time.Minute)
	s.want(0, 3, 0, 1)
}

func TestSmallGangsLeaveTheShareThatAnEarlierGangNeeds(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Reclaim.MaxPods = 0 })
	s.nodes(4, 4, 0)
	s.queues(queue.Spec{Name: "a", Backfill: true, Deserved: coresOf(4)}, queue.Spec{Name: "b", Backfill: true, Deserved: coresOf(12)})
	s.submit(timed("b-runs", "b", 8, time.Hour))
	s.submit(timed("a-runs", "a", 6, 2*time.Hour))
	s.submit(timed("booked", "b", 4, time.Hour))
	s.submit(timed("large", "a", 4, time.Hour))
	s.submit(timed("long", "a", 1, 3*time.Hour))
	s.submit(timed("short", "a", 1, 90*time.Minute))
	s.want(8, 6, 0, 0, 0, 1)
}

func TestALaterGangReclaimsQuotaFromASibling(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 4, 0)
	s.queues(queue.Spec{Name: "p", Backfill: true, Capability: coresOf(8)},
		queue.Spec{Name: "a", Parent: "p", Backfill: true}, queue.Spec{Name: "b", Parent: "p", Backfill: true})
	s.submit(workload{name: "borrower", queue: "b", replicas: 8, shape: one})
	s.submit(timed("large", "a", 6, time.Hour))
	s.submit(timed("small", "a", 1, time.Hour))
	s.want(7, 0, 1)
}

// A VM resize asks about a pod on the VM's node.
func TestAPodForOneNodeNeedsQuotaInItsFlavor(t *testing.T) {
	s := newFleet(t, "fast", "spot")
	s.queues(queue.Spec{Name: "q", Capability: gpusIn("fast", 1)})
	for node, want := range map[string]gang.Code{"n0": gang.NeverInQueue, "n1": gang.Reserved} {
		g := supposed(s.World, "q", 1, 1)
		g.Roles[0].Shape = onNodes(withGPUs(1, 2), node)
		if got := s.Machine.WhatIf(g, 0).Verdict; got.Code != want {
			t.Errorf("on %s: got %s, want %s", node, got, want)
		}
	}
}

func TestQueuesAtTheirLimitsDoNotDelayOtherQueues(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Backfill = 2 })
	s.nodes(1, 32, 0)
	for _, name := range []string{"a", "b", "c"} {
		s.queues(queue.Spec{Name: name, Priority: 1, Backfill: true, Capability: coresOf(4)})
		for i, pods := range []int{3, 4, 1, 2, 3} {
			s.submit(timed(fmt.Sprint(name, i), name, pods, time.Duration(1+i)*time.Hour))
		}
	}
	for i := range 3 { // No time passes, so only the first gang arrives when a backfill round is due.
		wantBound(t, s.World, s.Group(fmt.Sprint("other", i), 1, one), 1)
	}
}

func TestAGangThatCannotBePlacedHoldsNoQuota(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.queues(queue.Spec{Name: "q", Backfill: true, Capability: coresOf(4)})
	s.submit(timed("runs", "q", 2, time.Hour))
	s.submit(timed("typo", "q", 4, time.Hour, "no-such-node"))
	s.submit(timed("small", "q", 1, 2*time.Hour))
	s.want(2, 0, 1)
}

func TestAFIFOQueuePassesAGangThatWaitsForServicesWhileAnotherPoolIsBooked(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.queues(queue.Spec{Name: "fifo"}, queue.Spec{Name: "other", Priority: 1})
	service := s.Gangs[s.submit(timed("service", "fifo", 1, 0, "n0")).id()]
	service.RunsForever = true
	s.Declare(service)
	s.submit(timed("runs", "other", 4, time.Hour, "n1"))
	s.submit(timed("booked", "other", 4, time.Hour, "n1"))
	s.submit(timed("blocked", "fifo", 4, time.Hour, "n0"))
	s.submit(timed("fits", "fifo", 1, time.Hour, "n0"))
	s.want(1, 4, 0, 0, 1)
}

func TestAPodStartsBesideAPromiseOnTheNodeOfItsVolume(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.submit(timed("runs", "", 3, time.Hour, "n0"))
	s.submit(timed("booked", "", 3, time.Hour, "n0"))
	s.Veto = func(_ *core.Member, node string) string {
		return map[string]string{"n1": "the volume is elsewhere"}[node]
	}
	database := workload{name: "database", replicas: 1, shape: one}
	database.shape.NeedsFullCycle = true
	s.submit(database)
	s.want(3, 0, 1)
}

func TestAGangThatWaitsForQuotaKeepsItsNodes(t *testing.T) {
	for _, nodes := range [][]string{nil, {"n0"}} {
		s := newSteady(t.Fatalf)
		s.nodes(3, 8, 4)
		s.queues(queue.Spec{Name: "q", Backfill: true, Capability: gpusOf(6)})
		s.submit(workload{name: "running", queue: "q", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 4), "n1"), runtime: 10 * time.Minute})
		s.submit(workload{name: "large", queue: "q", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 4), "n0"), runtime: time.Hour})
		s.submit(workload{name: "long", queue: "q", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 1), nodes...), runtime: 10 * time.Hour})
		s.run(10 * time.Minute)
		s.want(0, 1, 1-len(nodes))
	}
}

func TestAReclaimLeavesTheQuotaOfAnEarlierGang(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "q", Backfill: true, Capability: gpusOf(4)}, queue.Spec{Name: "borrower"})
	s.submit(workload{name: "running", queue: "q", minimum: 2, replicas: 2, shape: withGPUs(1, 1), runtime: 10 * time.Minute})
	s.submit(workload{name: "borrower", queue: "borrower", replicas: 6, shape: withGPUs(1, 1)})
	s.submit(workload{name: "large", queue: "q", minimum: 4, replicas: 4, shape: withGPUs(1, 1), runtime: time.Hour})
	s.submit(workload{name: "long", queue: "q", minimum: 1, replicas: 1, shape: withGPUs(1, 1), runtime: 10 * time.Hour})
	s.run(10 * time.Minute)
	s.want(0, 4, 4, 0)
}

func TestANoticeWithholdsNoOtherCapacityBesideAGuarantee(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "q", Backfill: true, Notice: new(time.Hour)}, queue.Spec{Name: "idle", Guarantee: resource.Vector{}.With(gpu, 1)})
	s.submit(onePod("victim", "q", 4, 0, "n0"))
	urgent := onePod("urgent", "q", 4, 0, "n0")
	urgent.priority = 1
	s.submit(urgent)
	s.submit(onePod("elsewhere", "q", 3, 0))
	s.submit(onePod("beyond", "q", 1, 0))
	s.want(1, 0, 1, 0)
	s.run(time.Hour)
	s.want(0, 1, 1, 0)
}

func TestAGangIsBookedInTheGapBeforeAnEarlierBooking(t *testing.T) {
	for name, limit := range map[string]int64{"nodes": 12, "quota": 8} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(3, 8, 4)
			s.queues(queue.Spec{Name: "q", Backfill: true, Capability: gpusOf(limit)}, queue.Spec{Name: "other", NotReclaimable: true})
			stream := func(pods int) {
				for range pods {
					s.add(onePod(fmt.Sprint("small", len(s.workloads)), "q", 2, 8*time.Minute, "n1", "n2"))
					s.run(2 * time.Minute)
				}
			}
			s.submit(onePod("long", "other", 4, 48*time.Hour, "n0"))
			stream(4)
			first, second := onePod("first", "q", 4, time.Hour, "n0"), onePod("second", "q", 4, time.Hour, "n1", "n2")
			if second.minimum, second.replicas = 2, 2; name == "nodes" {
				first.shape.Affinity, first.minimum, first.replicas = nil, 3, 3
			}
			s.add(first)
			w := s.add(second)
			stream(15)
			if w.started.IsZero() {
				t.Errorf("the second gang still waits\n%s", s.describe())
			}
		})
	}
}

func TestABookedGangKeepsItsNodesWhileTheCacheIsStale(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.CheckPlans = false })
	s.nodes(1, 8, 4)
	s.submit(onePod("running", "", 2, 5*time.Minute))
	large, stale := s.submit(onePod("large", "", 4, time.Hour)), 2
	s.submit(onePod("small", "", 2, time.Hour))
	s.Passing, s.Veto = true, func(m *core.Member, _ string) string {
		if s.of[m.ID] == large && stale > 0 {
			stale--
			return "Insufficient example.com/gpu"
		}
		return ""
	}
	s.run(10 * time.Minute)
	s.want(0, 1, 0)
}

func TestAGangStopsBlockingOthersWhenItsEmptyNodeIsLost(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Backfill = 0 })
	s.nodes(2, 16, 4)
	s.submit(onePod("runs", "", 2, time.Hour, "n0"))
	s.submit(workload{name: "large", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
	s.submit(onePod("small", "", 1, 0))
	delete(s.Nodes, "n1")
	s.Send(core.NodeGone{Name: "n1"})
	s.run(time.Second)
	s.want(1, 0, 1)
}
