package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/queue"
)

func TestChangesDuringANotice(t *testing.T) {
	const inA, inB = gpu + "@a", gpu + "@b"
	deserved := queue.Limits{{Name: inA, Value: 4}}
	setQueue := func(spec queue.Spec) func(*steady, string) { return func(s *steady, _ string) { s.queues(spec) } }
	setNode := func(change func(*cluster.Node)) func(*steady, string) {
		return func(s *steady, name string) {
			n := s.Nodes[name]
			change(&n)
			s.Nodes[name] = n
			s.Send(core.NodeSet{Node: n})
		}
	}
	for name, c := range map[string]struct {
		change            func(s *steady, node string)
		victim, preemptor int
	}{
		"unrelated queue":       {setQueue(queue.Spec{Name: "other"}), 0, 4},
		"unrelated node change": {setNode(func(n *cluster.Node) { n.Allocatable.Pods++ }), 0, 4},
		"other flavor allowed":  {setQueue(queue.Spec{Name: "owner", Deserved: deserved}), 4, 4},
		"no quota":              {setQueue(queue.Spec{Name: "owner", Capability: queue.Limits{{Name: gpu}}}), 4, 0},
		"guarantee":             {setQueue(queue.Spec{Name: "borrower", Guarantee: resource.Vector{}.With(inA, 4)}), 4, 0},
		"not reclaimable":       {setQueue(queue.Spec{Name: "borrower", NotReclaimable: true}), 4, 0},
		"cordon":                {setNode(func(n *cluster.Node) { n.Unschedulable = true }), 4, 0},
		"fewer GPUs":            {setNode(func(n *cluster.Node) { n.Allocatable = n.Allocatable.With(gpu, 3) }), 4, 0},
	} {
		for _, variant := range []string{"plain", "claims", "restart"} {
			t.Run(fmt.Sprint(name, " ", variant), func(t *testing.T) {
				s, period := newFleet(t, "a", "b"), 10*time.Minute
				s.queues(queue.Spec{Name: queue.Root, Notice: &period}, queue.Spec{Name: "borrower", Deserved: queue.Limits{{Name: inA}}},
					queue.Spec{Name: "owner", Deserved: deserved, Capability: queue.Limits{{Name: inB}}})
				victim, preemptor := s.submit(train("victim", "borrower", 4, "a")), train("preemptor", "owner", 4, "a", "b")
				preemptor.shape.NeedsFullCycle = variant == "claims"
				if s.submit(preemptor); variant == "restart" {
					s.Restart()
				}
				if s.run(period / 2); s.noticed() != 4 {
					t.Fatalf("%d pods have a notice, want 4", s.noticed())
				}
				c.change(s, s.Bound[s.pods(victim, true)[0]])
				if s.run(10 * time.Second); s.noticed() != 4-c.victim {
					t.Errorf("%d pods have a notice after the change", s.noticed())
				}
				s.run(period / 2)
				s.want(c.victim, c.preemptor)
				s.wantEvictions(4 - c.victim)
			})
		}
	}
}

func TestANewLeaderWithdrawsANoticeThatIsNoLongerAllowed(t *testing.T) {
	s, period := newSteady(t.Fatalf), 10*time.Minute
	s.nodes(1, 4, 0)
	s.queues(queue.Spec{Name: "borrower", Notice: &period}, queue.Spec{Name: "owner"})
	s.submit(workload{name: "victim", queue: "borrower", minimum: 4, replicas: 4, shape: one})
	s.submit(workload{name: "preemptor", queue: "owner", minimum: 1, replicas: 1, shape: one})
	if s.noticed() != 4 {
		t.Fatalf("%d pods have a notice, want 4", s.noticed())
	}
	s.Queues["borrower"] = queue.Spec{Name: "borrower", Notice: &period, NotReclaimable: true} // The old leader misses the change.
	s.Restart()
	s.run(2 * period)
	s.want(4, 0)
	s.wantEvictions(0)
}

func TestANewLeaderKeepsTheNoticeOfAGangOnSeveralNodes(t *testing.T) {
	s, period := newSteady(t.Fatalf), 10*time.Minute
	s.nodes(4, 8, 1)
	s.queues(queue.Spec{Name: "borrower", Notice: &period}, queue.Spec{Name: "owner"})
	s.submit(workload{name: "victim", queue: "borrower", minimum: 4, replicas: 4, shape: withGPUs(1, 1)})
	s.submit(workload{name: "preemptor", queue: "owner", minimum: 1, replicas: 1, shape: withGPUs(1, 1)})
	s.run(period / 2)
	s.Restart()
	s.run(period / 2)
	s.want(0, 1)
}

func TestTheOlderNoticeStaysIfAShareShrinks(t *testing.T) {
	s, period := newSteady(t.Fatalf), 10*time.Minute
	s.nodes(3, 8, 4)
	share := func(gpus int64) {
		s.queues(queue.Spec{Name: "owner", Backfill: true, Deserved: gpusOf(gpus)}, queue.Spec{Name: "borrower", Notice: &period, Deserved: gpusOf(12 - gpus)})
	}
	share(8)
	for i, name := range []string{"borrower", "borrower", "borrower", "owner", "owner"} {
		s.submit(workload{name: fmt.Sprint(name, i), queue: name, minimum: 1, replicas: 1, shape: withGPUs(1, 4)})
	}
	s.Restart()
	if s.run(period / 2); s.noticed() != 2 {
		t.Fatalf("%d pods have a notice, want 2", s.noticed())
	}
	share(4)
	s.run(period / 2)
	if s.running(s.workloads[3]) == 0 {
		t.Errorf("the older gang still waits\n%s", s.describe())
	}
	s.wantEvictions(1)
}

// The job wide counts on the victim of small, and keeps the free nodes from which small has its share of the pool.
func TestALaterPreemptionDoesNotInvalidateAnEarlierNotice(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "large", Backfill: true, Weight: 2, Notice: new(5 * time.Minute)},
		queue.Spec{Name: "small", Backfill: true, Deserved: gpusOf(2)})
	s.submit(workload{name: "victim", queue: "large", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n1"), runtime: 48 * time.Hour})
	s.submit(workload{name: "wide", queue: "large", minimum: 3, replicas: 3, shape: withGPUs(1, 4), runtime: 48 * time.Hour})
	s.submit(workload{name: "small", queue: "small", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 1), "n0", "n1"), runtime: 48 * time.Hour})
	s.run(6 * time.Minute)
	s.want(0, 3, 1)
}

// Two pods of q0 each preempt an elastic member of their own queue. Then another queue reclaims that member's whole gang.
func TestAPreemptionIsJudgedOnlyByItsOwnVictims(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 16, 4)
	s.queues(queue.Spec{Name: "q0", Weight: 2, Backfill: true, Notice: new(5 * time.Minute)})
	for _, w := range []workload{
		{name: "a", queue: queue.Default, minimum: 1, replicas: 6, shape: sized(2, 9, 1)},
		{name: "elastic", queue: "q0", minimum: 1, replicas: 8, shape: sized(1, 62, 2), priority: 1},
		{name: "b", queue: queue.Default, minimum: 1, replicas: 3, shape: sized(1, 62, 2), priority: 1},
		{name: "pods", queue: "q0", replicas: 10, shape: sized(2, 96, 0), priority: 1},
		{name: "c", queue: queue.Default, minimum: 2, replicas: 4, shape: sized(1, 62, 2), priority: 1},
	} {
		s.add(w)
		s.run(20 * time.Second)
	}
	s.run(2 * time.Hour)
	notices := s.notices
	if s.run(time.Hour); s.notices > notices {
		t.Errorf("the notices do not end\n%s", s.describe())
	}
}

// The later job of team passes the reclaiming one. Without that job, the borrower would be within its fair share.
func TestAReclaimWithANoticeEndsAlthoughALaterJobHasPassedIt(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "team", Backfill: true, Deserved: gpusOf(5)}, queue.Spec{Name: "borrower", Backfill: true, Notice: new(5 * time.Minute)})
	submit := func(name, of string, pods int, gpus int64) *workload {
		return s.submit(workload{name: name, queue: of, minimum: pods, replicas: pods, shape: withGPUs(1, gpus), runtime: 48 * time.Hour})
	}
	for i := range 3 {
		submit(fmt.Sprint("borrower-", i), "borrower", 2, 3)
	}
	reclaims := submit("reclaims", "team", 1, 2)
	submit("passes", "team", 3, 1)
	if s.run(6 * time.Minute); reclaims.started.IsZero() {
		t.Errorf("the job waits\n%s", s.describe())
	}
}

// The gang with minResources has no right to the victims in the other flavor, whose preemptor is deleted during the restart.
func TestANewLeaderGivesAGangOnlyTheNoticesThatItNeeds(t *testing.T) {
	s, notice := newFleet(t, "a", "b"), new(40*time.Second)
	s.queues(queue.Spec{Name: "owner", Backfill: true, Deserved: gpusIn("a", 4)}, queue.Spec{Name: "borrower", Backfill: true, Notice: notice},
		queue.Spec{Name: "other", Backfill: true, Deserved: gpusIn("b", 4), Notice: notice})
	s.submit(train("borrowed", "borrower", 4, "a"))
	s.submit(train("patient", "other", 4, "b"))
	s.add(trainer("manager", "owner", 4, "a"))
	urgent := s.add(train("urgent", "other", 1, "b"))
	urgent.priority = 1
	s.run(10 * time.Second)
	urgent.replicas = 0
	delete(s.Members, s.pods(urgent, false)[0])
	delete(s.Gangs, urgent.id())
	s.Restart()
	s.run(35 * time.Second)
	s.want(0, 4, 1, 0)
}

// The elastic pod is within its queue's share once the other victim is gone, but it can restart on the nodes of that victim.
func TestANoticeStaysIfItsVictimCanMove(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		s := newSteady(t.Fatalf)
		s.nodes(4, 16, 4)
		s.queues(queue.Spec{Name: "team", Backfill: true, Deserved: gpusOf(11)},
			queue.Spec{Name: "borrower", Backfill: true, Deserved: gpusOf(5), Notice: new(5 * time.Minute)})
		s.submit(workload{name: "first", queue: "team", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 3), "n1", "n3")})
		s.submit(workload{name: "whole", queue: "borrower", minimum: 3, replicas: 3, shape: withGPUs(1, 2)})
		s.submit(workload{name: "elastic", queue: "borrower", minimum: 1, replicas: 4, shape: withGPUs(1, 1)})
		w := s.submit(workload{name: "reclaims", queue: "team", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 2), "n1", "n2")})
		if s.run(2 * time.Minute); restarts {
			s.Restart()
		}
		if s.run(4 * time.Minute); s.running(w) != 2 {
			t.Errorf("restart %t: the job waits\n%s", restarts, s.describe())
		}
	}
}

// Queue a borrows, but its parent is within its share of the flavor b. Another queue's gang is booked for the flavor a.
func TestTheFirstGangOfALineReclaimsInItsSecondFlavor(t *testing.T) {
	s := newFleet(t, "a", "b")
	s.queues(queue.Spec{Name: "other", Backfill: true, Deserved: slices.Concat(gpusIn("a", 2), gpusIn("b", 1))},
		queue.Spec{Name: "parent", Backfill: true, Weight: 3, Deserved: slices.Concat(gpusIn("a", 0), gpusIn("b", 2))},
		queue.Spec{Name: "a", Parent: "parent", Backfill: true, Weight: 1}, queue.Spec{Name: "b", Parent: "parent", Backfill: true, Weight: 3})
	s.submit(train("own", "a", 4, "a"))
	s.submit(train("borrower", "other", 3, "b"))
	s.submit(train("sibling", "b", 4, "a"))
	s.submit(train("booked", "other", 4, "a"))
	w := s.submit(train("reclaims", "a", 2))
	if s.run(time.Minute); s.running(w) != 2 {
		t.Errorf("the job waits\n%s", s.describe())
	}
}
