package core_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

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
		s.wantMessage(big, "must still reclaim nodes")
	}
}

func TestWhatIfCountsTheQuotaThatReturnsWithTheNodes(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "q", Backfill: true, Capability: gpusOf(6)})
	s.submit(onePod("frees-quota", "q", 2, time.Hour, "n0"))
	s.submit(onePod("frees-node", "q", 3, 2*time.Hour, "n1"))
	s.submit(onePod("waits", "q", 3, time.Hour, "n1"))
	long := onePod("long", "q", 1, 9*time.Hour, "n0")
	f := s.Machine.WhatIf(gang.Gang{
		ID: "supposed/default/", Owner: gang.Object{Namespace: "default"}, Queue: "q", Created: s.Now, Runtime: long.runtime,
		Roles: []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: long.shape}},
	}, 0)
	if f.Verdict.Code != gang.Reserved {
		t.Errorf("predicted %s", f.Verdict)
	}
	s.submit(long)
	s.run(2 * time.Hour)
	s.want(0, 0, 1, 1)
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

func TestAnEstimateUsesQuotaThatAnEarlierGangNeedsOnlyLater(t *testing.T) {
	s, submit := twoPools(t)
	s.queues(queue.Spec{Name: "nlp", Backfill: true, Capability: gpusOf(16)})
	submit("long", "nlp", 2, 0, 2*time.Hour)
	submit("large", "nlp", 3, 0, time.Hour)
	submit("first", "nlp", 1, 1, 10*time.Minute)
	submit("second", "nlp", 2, 1, 10*time.Minute)
	submit("third", "nlp", 2, 1, 10*time.Minute)
	last := s.workloads[4]
	estimate := s.Machine.Later(last.id()).At
	if s.run(time.Hour); estimate.Sub(last.started).Abs() > 2*time.Minute {
		t.Errorf("the estimate was %s, and the job started at %s", estimate, last.started)
	}
}

func TestAJobThatFitsNoNodeAddsNoDemandWhileItLacksQuota(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Capability: gpusOf(8)})
	s.submit(onePod("running", "x", 4, 0))
	s.submit(onePod("impossible", "x", 6, 0))
	for _, q := range s.Machine.QueueRecords() {
		if q.Name == "x" && q.FairShare.Get(gpu) != 4 {
			t.Errorf("got the fair share %s, want the 4 GPUs in use", q.FairShare)
		}
	}
}

// The demand of such a job must not return until its next turn, because other jobs search for victims before that.
func TestAJobThatFitsNoNodeAddsNoDemandAfterAnUpdate(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 16, 4)
	s.queues(queue.Spec{Name: "x", Capability: gpusOf(8)})
	s.submit(workload{name: "running", queue: "x", minimum: 1, replicas: 1, shape: withGPUs(1, 4), priority: 10})
	impossible := s.submit(workload{name: "impossible", queue: "x", minimum: 1, replicas: 1, shape: withGPUs(10, 6)})
	s.submit(workload{name: "first", queue: "x", minimum: 2, replicas: 2, shape: withGPUs(1, 4), priority: 10})
	updated := s.Gangs[impossible.id()]
	updated.Runtime = time.Hour
	s.Declare(updated)
	for _, q := range s.Machine.QueueRecords() {
		if q.Name == "x" && q.FairShare.MilliCPU != 3000 {
			t.Errorf("got the fair share %s, want the 3 CPUs of the other jobs", q.FairShare)
		}
	}
}

// The parent's share includes the unused guarantee, which only one of its children can use.
func TestGuaranteeOfADeservedAmountBesideAnUnusedGuarantee(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		c.NoLog = true
		c.nodes(6, 32, gpusPerNode)
		in, flavors, all := gpusOf, []string(nil), 24
		if c.chance("flavors", 1) {
			in, flavors, all = func(n int64) queue.Limits { return gpusIn("a", n) }, []string{"a"}, 12
			for i, name := range slices.Sorted(maps.Keys(c.Nodes)) {
				n := c.Nodes[name]
				n.Flavor = []string{"a", "b"}[i%2]
				c.SetNode(n)
			}
		}
		guaranteed := c.number("guaranteed", 2, 8)
		deserved, guarantee := c.number("deserved", 1, all-guaranteed), in(int64(guaranteed))[0]
		parent := queue.Spec{Name: "parent", Backfill: true}
		idle := queue.Spec{Name: "idle", Parent: "parent", Guarantee: resource.Vector{}.With(guarantee.Name, guarantee.Value)}
		if c.chance("the parent has the guarantee too", 1) {
			parent.Guarantee = idle.Guarantee
		}
		c.queues(parent, idle, queue.Spec{Name: "sibling", Parent: "parent", Backfill: true},
			queue.Spec{Name: "owner", Backfill: true, Deserved: in(int64(deserved))})
		jobs := []workload{{queue: "owner", replicas: deserved}, {queue: "sibling", replicas: c.number("pods", 1, all)}}
		var owner *workload
		for _, w := range rapid.Permutation(jobs).Draw(rt, "order") {
			w.shape, w.flavors = withGPUs(1, 1), flavors
			if added := c.create(w, 1); w.queue == "owner" {
				owner = added
			}
		}
		if c.settle(); c.running(owner) != deserved || owner.created != deserved {
			c.fail("the owner of a deserved amount waits, or was evicted\n%s", c.describe())
		}
	})
}
