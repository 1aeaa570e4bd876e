package core_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// finish ends a workload now.
func (s *steady) finish(w *workload) {
	w.ends = s.Now
	s.run(time.Second)
}

// Jobs of one GPU fill the cluster. During the notice, some of them end, and jobs with a better claim arrive. Every eviction must
// be for a GPU that a new job gets.
func TestGuaranteeThatEveryVictimIsStillNeeded(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		nodes := c.number("nodes", 2, 4)
		c.nodes(nodes, 32, gpusPerNode)
		all := nodes * gpusPerNode
		share := c.number("share", 2, all)
		c.queues(queue.Spec{Name: queue.Root, Notice: new(5 * time.Minute)},
			queue.Spec{Name: "owner", Backfill: true, Deserved: gpusOf(int64(share))},
			queue.Spec{Name: "borrower", Backfill: true, Deserved: gpusOf(int64(all - share))})
		c.create(onePod("", "borrower", 1, 0), all)
		submit := func(of string, priority int64) {
			pods, shape := c.number("pods", 1, share), withGPUs(1, 1)
			shape.NeedsFullCycle = c.chance("volumes", 1)
			c.create(workload{queue: of, minimum: pods, replicas: pods, shape: shape, priority: priority, spark: c.chance("spark", 1)}, 1)
		}
		submit(rapid.SampledFrom([]string{"owner", "borrower"}).Draw(rt, "preemptor"), 1)
		if c.chance("better claim", 1) {
			submit("owner", 2)
		}
		ended := c.number("ends", 0, 3)
		for _, w := range rapid.Permutation(c.workloads[:all]).Draw(rt, "order")[:ended] {
			rt.Logf("%s ends", w.name)
			c.finish(w)
		}
		c.settle()
		if needed := int(c.used("", func(w *workload) bool { return w.priority > 0 })); len(c.evictions) > max(needed-ended, 0) {
			c.fail("%d evictions for %d GPUs, after %d ends\n%s", len(c.evictions), needed, ended, c.describe())
		}
	})
}

func TestAVictimIsSparedIfALaterVictimFreesEnoughForBoth(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 16, 4)
	s.queues(queue.Spec{Name: "x", Deserved: gpusOf(12)}, queue.Spec{Name: "y", Notice: new(5 * time.Minute)})
	s.submit(workload{name: "large", queue: "y", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
	s.submit(onePod("small", "y", 4, 0))
	s.add(onePod("first", "x", 4, 0))
	s.submit(onePod("second", "x", 4, 0))
	s.run(5 * time.Minute)
	s.want(0, 1, 1, 1)
	s.wantEvictions(2)
}

func TestBackfillKeepsTheStartThatAnEarlyEndAllows(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.submit(onePod("short", "", 4, 10*time.Minute))
	long := s.submit(onePod("long", "", 4, 10*time.Hour))
	s.submit(workload{name: "booked", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
	s.submit(onePod("later", "", 1, 5*time.Hour))
	long.replicas = 0
	s.Remove(long.id())
	s.run(time.Second)
	s.end(s.pods(long, false)[0], core.Deleted)
	s.run(10 * time.Minute)
	s.want(0, 0, 2, 0)
}

func TestAGangLearnsThatAPromisedStartIsProtected(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true})
	s.submit(onePod("earlier", "x", 4, 10*time.Minute))
	s.submit(workload{name: "promised", queue: "x", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
	w := s.submit(onePod("later", "", 1, time.Hour))
	s.run(15 * time.Minute)
	s.want(0, 2, 0)
	s.wantMessage(w, "promised to another job")
}

func TestAPreemptorSparesNoVictimAtTheExpenseOfABooking(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "x", Deserved: gpusOf(8)}, queue.Spec{Name: "y", Deserved: gpusOf(8)},
		queue.Spec{Name: "z", Notice: new(5 * time.Minute)}, queue.Spec{Name: "fixed", NotReclaimable: true})
	s.submit(workload{name: "victims", queue: "z", replicas: 2, shape: withGPUs(1, 4)})
	first, second := s.submit(onePod("first", "fixed", 4, 0)), s.submit(onePod("second", "fixed", 4, 0))
	s.submit(workload{name: "booked", queue: "y", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 4), "n2", "n3")})
	s.submit(workload{name: "reclaims", queue: "x", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
	s.finish(first)
	s.finish(second)
	s.want(2, 0, 0, 2, 0)
}

func TestWhatIfPredictsTheTakeoverOfANotice(t *testing.T) {
	for _, preemptor := range []string{"borrower", "owner"} {
		s := newSteady(t.Fatalf)
		s.nodes(1, 16, 4)
		s.queues(queue.Spec{Name: "borrower", Notice: new(5 * time.Minute)}, queue.Spec{Name: "owner", Deserved: gpusOf(4)})
		victim := s.submit(onePod("victim", "borrower", 4, 5*time.Hour))
		s.submit(workload{name: "first", queue: preemptor, minimum: 1, replicas: 1, shape: withGPUs(1, 4), priority: 1})
		f := s.Machine.WhatIf(gang.Gang{
			ID: "supposed/default/", Owner: gang.Object{Namespace: "default"}, Queue: "owner", Created: s.Now,
			Roles: []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: withGPUs(1, 4)}},
		}, 2)
		s.submit(workload{name: "heir", queue: "owner", minimum: 1, replicas: 1, shape: withGPUs(1, 4), priority: 2})
		s.wantMessage(victim, "for heir")
		s.run(f.Start.At.Sub(s.Now) - time.Minute)
		s.want(1, 0, 0)
		s.run(time.Minute)
		s.want(0, 0, 1)
	}
}

func TestALostNodeWithdrawsTheNoticesOfAShrunkenShare(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "x"}, queue.Spec{Name: "y", Notice: new(5 * time.Minute)})
	victim := s.submit(workload{name: "victim", queue: "y", minimum: 3, replicas: 3, shape: withGPUs(1, 4)})
	s.submit(workload{name: "reclaims", queue: "x", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n1")})
	s.wantMessage(victim, "stopping by")
	n := s.Nodes["n3"]
	n.Unschedulable = true
	s.SetNode(n)
	s.run(time.Second)
	s.wantMessage(victim, "running")
}

func TestTheTimelineShowsTheEndOfANotice(t *testing.T) {
	s, notice := newSteady(t.Fatalf), 5*time.Minute
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "x", Capability: gpusOf(4), Notice: &notice}, queue.Spec{Name: "y"})
	s.submit(workload{name: "victim", queue: "x", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 2), "n0"), runtime: time.Hour})
	s.submit(onePod("short", "y", 2, 10*time.Minute, "n0"))
	w := s.submit(onePod("booked", "y", 4, time.Hour, "n0"))
	s.submit(workload{name: "urgent", queue: "x", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 4), "n1"), priority: 1})
	if steps := s.Machine.Way(w.id()).Steps; len(steps) == 0 || steps[len(steps)-1].At.After(s.Now.Add(10*time.Minute)) {
		t.Errorf("steps: %+v\n%s", steps, s.describe())
	}
}

func TestAPreemptorKeepsItsNodesIfAVictimIsDeleted(t *testing.T) {
	for _, volumes := range []bool{false, true} {
		s, urgent := newSteady(t.Fatalf), onePod("urgent", "x", 4, 0)
		s.nodes(1, 16, 4)
		s.queues(queue.Spec{Name: "x", Notice: new(5 * time.Minute)})
		victim := s.submit(onePod("victim", "x", 4, 0))
		urgent.priority, urgent.shape.NeedsFullCycle, victim.replicas = 1, volumes, 0
		w, pod := s.submit(urgent), s.pods(victim, true)[0]
		s.Remove(victim.id())
		s.run(2 * time.Second)
		s.stuck, s.Dying[pod] = map[gang.PodID]bool{pod: true}, true
		s.SendPod(pod)
		s.run(20 * time.Second)
		s.wantMessage(w, "waiting for preempted pods to end")
		clear(s.stuck)
		s.run(2 * time.Second)
		s.want(0, 1)
	}
}

func TestADriverAndItsExecutorsReclaimOneNode(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 64, 0)
	s.queues(queue.Spec{Name: "x"}, queue.Spec{Name: "y"})
	s.submit(workload{name: "small", queue: "y", replicas: 64, shape: withGPUs(1, 0)})
	s.submit(workload{name: "app", queue: "x", minimum: 4, replicas: 4, shape: withGPUs(4, 0), spark: true})
	s.want(48, 4)
}

func TestAResumedPreemptorKeepsItsNodesWhileTheCacheIsStale(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.CheckPlans = false })
	s.nodes(1, 8, 4)
	s.queues(queue.Spec{Name: "x", Deserved: gpusOf(4)}, queue.Spec{Name: "y", Notice: new(5 * time.Minute)})
	s.submit(workload{name: "victims", queue: "y", replicas: 3, shape: withGPUs(1, 2)})
	owner, stale := s.submit(onePod("owner", "x", 4, 0)), 2
	s.Restart()
	s.Passing, s.Veto = true, func(m *core.Member, _ string) string {
		if s.of[m.ID] == owner && stale > 0 {
			stale--
			return "Insufficient example.com/gpu"
		}
		return ""
	}
	s.wantEvictions(2)
}
