package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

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

func TestAHigherPriorityTakesOverAReclaimIfItFits(t *testing.T) {
	for _, hasVolumes := range []bool{false, true} {
		for pods, want := range map[int][]int{1: {1, 0, 0, 1}, 2: {1, 0, 1, 0}} {
			s, notice := newSteady(t.Fatalf), 5*time.Minute
			s.nodes(2, 8, 4)
			s.queues(queue.Spec{Name: "x", Deserved: gpusOf(4), Notice: &notice}, queue.Spec{Name: "y", Deserved: gpusOf(4), Notice: &notice})
			urgent := workload{name: "urgent", queue: "x", minimum: pods, replicas: pods, shape: withGPUs(1, 4), priority: 1}
			for _, w := range []workload{onePod("a", "y", 4, 0), onePod("b", "y", 4, 0), onePod("low", "x", 4, 0), urgent} {
				w.shape.NeedsFullCycle = hasVolumes
				s.submit(w)
			}
			s.wantMessage(s.workloads[3], map[int]string{1: "can save their work until", 2: "gets it first"}[pods])
			s.run(notice)
			s.want(want...)
			s.wantEvictions(1)
		}
	}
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

func TestAJobWithoutNodesDoesNotKeepLaterJobsFromPreemptingForQuota(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 8, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Capability: gpusOf(8)})
	s.submit(workload{name: "elastic", queue: "x", minimum: 1, replicas: 5, shape: withGPUs(1, 1)})
	s.submit(workload{name: "impossible", queue: "x", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 3), "n2")})
	if f := s.whatIf("x", 4); f.Evicted == "" {
		t.Errorf("got %s, want an eviction", f.Verdict)
	}
	s.submit(onePod("next", "x", 4, 0))
	s.want(4, 0, 1)
}

func TestAShortJobInAnotherPoolDoesNotCostItsQueueABooking(t *testing.T) {
	for _, capability := range []queue.Limits{nil, gpusOf(8)} {
		for _, undeclared := range []bool{false, true} {
			s, first := newSteady(t.Fatalf), onePod("first", "blue", 2, 10*time.Minute, "n0")
			first.undeclared = undeclared
			s.nodes(4, 8, 4)
			s.queues(queue.Spec{Name: "red", Backfill: true, Deserved: gpusOf(8), Capability: capability}, queue.Spec{Name: "blue", Deserved: gpusOf(8)})
			s.submit(first)
			s.submit(workload{name: "large", queue: "red", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n1"), runtime: time.Hour})
			s.submit(onePod("day", "blue", 4, 24*time.Hour, "n0", "n1"))
			s.submit(onePod("short", "red", 1, time.Minute, "n2"))
			s.want(1, 0, 0, 1)
			s.run(10 * time.Minute)
			s.want(0, 2, 0, 0)
		}
	}
}

func TestAnOwnerGetsTheCapacityThatABorrowerHasFreed(t *testing.T) {
	for restarts := range 2 {
		s, notice := newFleet(t, "a", "a", "a", "b", "b"), 5*time.Minute
		s.queues(queue.Spec{Name: "red", Backfill: true, Deserved: append(gpusIn("a", 4), gpusIn("b", 4)...), Capability: gpusOf(18), Notice: &notice},
			queue.Spec{Name: "blue", Backfill: true, Deserved: append(gpusIn("a", 8), gpusIn("b", 3)...), Capability: gpusOf(15)},
			queue.Spec{Name: "idle", Guarantee: resource.Vector{}.With(gpu+"@b", 1)})
		for _, w := range []workload{
			{name: "fixed", queue: "red", minimum: 2, replicas: 2, shape: withGPUs(1, 2), flavors: []string{"a"}, priority: 1},
			{name: "in-a", queue: "red", minimum: 2, replicas: 8, shape: withGPUs(1, 1), flavors: []string{"a"}, priority: 1},
			{name: "in-b", queue: "red", minimum: 1, replicas: 8, shape: withGPUs(1, 1), flavors: []string{"b"}},
			{name: "either", queue: "red", minimum: 2, replicas: 2, shape: withGPUs(1, 2), flavors: []string{"a", "b"}},
			{name: "owner-a", queue: "blue", minimum: 2, replicas: 2, shape: withGPUs(1, 2), flavors: []string{"a"}},
			{name: "owner-b", queue: "blue", minimum: 1, replicas: 1, shape: withGPUs(1, 3), flavors: []string{"b"}},
		} {
			s.submit(w)
		}
		s.wantMessage(s.workloads[5], "can save their work until")
		if inA := s.Machine.FlavorStarts(s.workloads[4].id())[0]; inA.Verdict.Code != gang.MakingRoom || inA.Start.At.IsZero() {
			t.Errorf("a preemptor has no start in its flavor: %+v", inA)
		}
		if restarts > 0 {
			s.Restart()
		}
		s.run(notice + 30*time.Second)
		s.wantFlavors(s.workloads[5], podsIn{"b": 1})
		s.wantEvictions(6) // The owners need seven GPUs, and one is free.
	}
}

// twoPools returns two teams with a static share of 10 GPUs, and a function that submits pods with 4 GPUs to one of two pools of 12.
func twoPools(t *testing.T) (*steady, func(name, in string, pods, pool int, runtime time.Duration)) {
	s, notice := newSteady(t.Fatalf), 5*time.Minute
	s.nodes(6, 8, 4)
	s.queues(queue.Spec{Name: "nlp", Weight: 10, Backfill: true}, queue.Spec{Name: "vis", Weight: 10, Backfill: true, Notice: &notice},
		queue.Spec{Name: "idle", Weight: 2})
	return s, func(name, in string, pods, pool int, runtime time.Duration) {
		nodes := [][]string{{"n0", "n1", "n2"}, {"n3", "n4", "n5"}}[pool]
		s.submit(workload{name: name, queue: in, minimum: pods, replicas: pods, shape: onNodes(withGPUs(1, 4), nodes...), runtime: runtime})
	}
}

func TestAGangThatWaitedBehindAPromiseDoesNotUndoIt(t *testing.T) {
	s, submit := twoPools(t)
	submit("block", "vis", 2, 0, 5*time.Minute)
	submit("promised", "nlp", 2, 0, time.Hour)
	submit("other", "nlp", 1, 1, time.Hour)
	submit("rival", "vis", 2, 0, time.Hour)
	s.run(20 * time.Minute)
	s.want(0, 2, 1, 0)
	s.wantEvictions(0)
}

func TestANoticeIsWithdrawnIfTheQueueUsesItsShareElsewhere(t *testing.T) {
	s, submit := twoPools(t)
	submit("victim", "vis", 2, 0, 3*time.Hour)
	submit("large", "nlp", 2, 0, time.Hour)
	submit("y1", "vis", 1, 1, 3*time.Hour)
	submit("y2", "vis", 1, 0, 3*time.Hour)
	s.run(2 * time.Minute)
	s.wantMessage(s.workloads[1], "can save their work")
	submit("x1", "nlp", 1, 1, 3*time.Hour)
	submit("x2", "nlp", 1, 1, 3*time.Hour)
	s.run(20 * time.Minute)
	s.want(2, 0, 1, 1, 1, 1)
	s.wantEvictions(0)
}

func TestAGangReclaimsSoonAfterItsQueueHasLeftAnotherPool(t *testing.T) {
	s, submit := twoPools(t)
	submit("borrower", "idle", 3, 0, 48*time.Hour)
	s.queues(queue.Spec{Name: "idle", Weight: 20})
	submit("elsewhere", "nlp", 1, 1, 130*time.Second)
	submit("large", "nlp", 3, 0, time.Hour)
	submit("small", "nlp", 1, 0, time.Hour)
	s.want(3, 1, 0, 0)
	s.run(50 * time.Second)
	s.want(0, 0, 0, 1)
}

func TestGangsReclaimTheShareOfAPoolTogether(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 8, 8)
	s.queues(queue.Spec{Name: "backlog", Weight: 1, Backfill: true}, queue.Spec{Name: "owner", Weight: 1, Backfill: true})
	shape := onNodes(withGPUs(1, 2), "n0")
	for i := range 4 {
		s.submit(workload{name: fmt.Sprint("backlog", i), queue: "backlog", minimum: 1, replicas: 1, shape: shape})
	}
	for i := range 2 {
		s.add(workload{name: fmt.Sprint("owner", i), queue: "owner", minimum: 1, replicas: 1, shape: shape})
	}
	s.run(1500 * time.Millisecond)
	s.wantEvictions(2)
}

// w000 reclaims from w003. w002 then evicts w000, and also counts on the notices that w003 has caused. w003 starts in the freed
// capacity instead, which withdraws these notices.
func TestEvictionsEndIfAPreemptorKeepsLosingItsPlan(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "q0", Weight: 2, Backfill: true, Deserved: gpusOf(3), Notice: new(5 * time.Minute)})
	pool := []string{"n0", "n1", "n2"}
	for _, w := range []workload{
		{name: "w000", queue: "default", minimum: 1, replicas: 5, shape: sized(8, 16, 1)},
		{name: "w001", queue: "q0", minimum: 1, replicas: 4, shape: onNodes(sized(2, 9, 1), pool...), priority: 1},
		{name: "w002", queue: "default", replicas: 5, shape: onNodes(sized(2, 96, 0), pool...), priority: 1},
		{name: "w003", queue: "q0", replicas: 8, shape: onNodes(sized(2, 9, 1), pool...), priority: 1},
		{name: "w004", queue: "default", minimum: 2, replicas: 9, shape: sized(2, 124, 1), priority: 1},
		{name: "w005", queue: "q0", minimum: 1, replicas: 9, shape: sized(2, 96, 0)},
	} {
		s.add(w)
		s.run(20 * time.Second)
	}
	s.run(time.Hour)
	s.wantEvictions(len(s.evictions))
}

// The share permits evicting the gang, but not each of its pods.
func TestAPreemptorKeepsItsPlanWhileAnEvictionIsStored(t *testing.T) {
	s, submit := twoPools(t)
	submit("victim", "vis", 3, 0, 3*time.Hour)
	submit("owner", "nlp", 1, 0, time.Hour)
	s.Observe = func(core.Stamped, []core.Decision) {
		if r, _ := s.Machine.Record(s.workloads[1].id()); r.Verdict.Code == gang.NoRoom {
			t.Fatalf("the preemption has ended: %s", r.Verdict)
		}
	}
	s.run(10 * time.Minute)
	s.want(0, 1)
}

// w003 may reclaim from its sibling queue because the cluster lacks CPUs. That stops being true when its other victim, which gets no
// notice, has ended.
func TestAPlanDoesNotInvalidateItself(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "q0", Weight: 2, Backfill: true, Notice: new(5 * time.Minute)},
		queue.Spec{Name: "q0a", Parent: "q0", Weight: 3, Backfill: true, Deserved: gpusOf(6)},
		queue.Spec{Name: "q0b", Parent: "q0", Weight: 2, Backfill: true})
	for _, w := range []workload{
		{name: "w000", queue: "default", replicas: 4, shape: sized(2, 124, 1), priority: 1},
		{name: "w001", queue: "q0a", minimum: 2, replicas: 8, shape: sized(8, 16, 1), priority: 1},
		{name: "w002", queue: "default", minimum: 1, replicas: 2, shape: sized(2, 9, 1), priority: 1},
		{name: "w003", queue: "q0b", minimum: 2, replicas: 10, shape: sized(2, 9, 1), priority: 1},
		{name: "w004", queue: "default", minimum: 2, replicas: 11, shape: sized(2, 9, 1)},
		{name: "w005", queue: "q0b", replicas: 6, shape: sized(8, 16, 1), priority: 1},
	} {
		s.add(w)
		s.run(20 * time.Second)
	}
	s.run(2 * time.Hour)
	s.wantEvictions(len(s.evictions))
}

// The jobs of left get their quota from their sibling queue on other nodes, and would keep taking the node that large has booked.
func TestQuotaFromASiblingGivesNoRightToBookedNodes(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 16, 4)
	s.queues(queue.Spec{Name: "parent", Backfill: true, Deserved: gpusOf(8), Capability: gpusOf(8)},
		queue.Spec{Name: "left", Parent: "parent", Backfill: true}, queue.Spec{Name: "right", Parent: "parent", Backfill: true},
		queue.Spec{Name: "other", Backfill: true, Deserved: gpusOf(4)})
	for _, w := range []workload{
		{name: "first", queue: "left", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 1), "n0"), runtime: 10 * time.Minute},
		{name: "elastic", queue: "right", minimum: 1, replicas: 7, shape: onNodes(withGPUs(1, 1), "n1", "n2")},
		{name: "large", queue: "other", minimum: 4, replicas: 4, shape: onNodes(withGPUs(1, 1), "n0"), runtime: time.Hour},
		{name: "second", queue: "left", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 1), "n0"), runtime: time.Hour},
	} {
		s.add(w)
		s.run(20 * time.Second)
	}
	s.run(5 * time.Minute)
	s.want(1, 7, 0, 0)
}

// The large job needs the whole capability, and may reclaim only one of its two nodes.
func TestAReclaimLeavesTheQuotaOfAnEarlierGangWithinItsShare(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 16, 4)
	s.queues(queue.Spec{Name: "team", Backfill: true, Deserved: gpusOf(8), Capability: gpusOf(8)},
		queue.Spec{Name: "other", Backfill: true, Deserved: gpusOf(4)})
	for _, w := range []workload{
		{name: "first", queue: "other", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 3), "n0"), runtime: time.Hour},
		{name: "second", queue: "other", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 3), "n1"), runtime: time.Hour},
		{name: "large", queue: "team", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n1"), runtime: time.Hour},
		{name: "later", queue: "team", minimum: 1, replicas: 1, shape: withGPUs(1, 1), runtime: 48 * time.Hour},
	} {
		w.undeclared = w.queue == "other"
		s.submit(w)
	}
	s.run(70 * time.Minute)
	if s.running(s.workloads[2]) != 2 {
		t.Errorf("the large job waits\n%s", s.describe())
	}
}

// The large job cannot reclaim the whole pool, but a later job of its queue reclaims one GPU there.
func TestABookingOutlastsAReclaimOnItsNodes(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "team", Backfill: true, Weight: 3, Capability: gpusOf(6)},
		queue.Spec{Name: "other", Backfill: true, Notice: new(5 * time.Minute)},
		queue.Spec{Name: "idle", Guarantee: resource.Vector{}.With(gpu, 1)}) // The guarantee rules out a promise.
	s.add(workload{name: "ends-during-the-notice", queue: "other", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 0), "n2"), runtime: 5 * time.Minute})
	submit := func(name, of string, gpus int64, runtime time.Duration) *workload {
		return s.submit(workload{name: name, queue: of, minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, gpus), "n0"), runtime: runtime})
	}
	s.submit(workload{name: "elsewhere", queue: "team", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 2), "n1"), runtime: 20 * time.Minute})
	for i, minutes := range []time.Duration{15, 15, 30, 30} {
		submit(fmt.Sprint("blocker-", i), "other", 1, minutes*time.Minute)
	}
	large := submit("large", "team", 4, time.Hour)
	submit("rival", "other", 1, 48*time.Hour)
	submit("later", "team", 1, 45*time.Minute)
	if s.run(2 * time.Hour); large.started.IsZero() {
		t.Errorf("the large job waits\n%s", s.describe())
	}
}

func TestAPreemptorHasItsStartInSomeFlavor(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newSite(rt).withFlavorShares()
		c.SetQueue(queue.Spec{Name: queue.Root, Notice: new(5 * time.Minute)})
		for i := 0; i < 8 && len(c.flavors) > 1; i++ {
			job := c.job(2, gpusPerNode, time.Hour)
			job.priority = int64(c.number("priority", 0, 1))
			c.create(job, 1)
			for _, r := range c.Machine.Records() {
				if r.Verdict.Code != gang.MakingRoom {
					continue
				}
				starts := c.Machine.FlavorStarts(r.Gang)
				if !slices.ContainsFunc(starts, func(s core.FlavorStart) bool { return s.Verdict.Code == gang.MakingRoom }) {
					c.fail("%s preempts in no flavor:\n%+v\n%s", r.Gang, starts, c.describe())
				}
			}
		}
	})
}

func TestANewGangLeavesNewVictimsToAnEarlierGangThatPausesItsSearch(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.queues(queue.Spec{Name: "nlp", Weight: 1, Backfill: true}, queue.Spec{Name: "vision", Weight: 1, Backfill: true})
	s.submit(timed("victim", "vision", 2, 0, "n0"))
	s.submit(timed("earlier", "nlp", 4, 0, "n0"))
	s.run(10 * time.Minute)
	s.want(2, 0)
	stays := timed("stays", "vision", 4, 0, "n1") // Now the first job of its queue borrows.
	stays.priority = 1
	s.add(stays)
	s.run(time.Second)
	s.submit(timed("later", "nlp", 4, 0, "n0", "n1"))
	s.want(0, 4, 4, 0)
}
