package core_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// In each case, two queues appear to borrow from each other. The cluster has two nodes with 256 GiB.
func TestQueuesDoNotEvictEachOtherInTurn(t *testing.T) {
	for name, c := range map[string]struct {
		cores, gpus  int64
		queues       []queue.Spec
		workloads    []workload
		maxEvictions int
	}{
		"one pool": {6, 0, []queue.Spec{{Name: "a", Deserved: coresOf(2)}, {Name: queue.Default}}, []workload{
			{replicas: 11, shape: onNodes(cores(2), "n0")},
			{queue: "a", minimum: 1, replicas: 10, shape: onNodes(one, "n0")},
			{replicas: 5, shape: one},
			{queue: "a", minimum: 1, replicas: 1, shape: onNodes(cores(2), "n0")},
			{queue: "a", minimum: 1, replicas: 1, shape: onNodes(one, "n0")},
		}, 8},
		"two pools": {32, 4, named("a", "b"), []workload{
			{queue: "a", replicas: 2, shape: onNodes(sized(4, 16, 2), "n1")},
			{queue: "b", replicas: 2, shape: onNodes(sized(4, 128, 1), "n0")},
			{queue: "a", replicas: 3, shape: onNodes(sized(8, 16, 1), "n0")},
		}, 0},
		"memory and GPUs": {18, 6, []queue.Spec{{Name: "a", Weight: 3, Deserved: gpusOf(2)}, {Name: queue.Default}}, []workload{
			{queue: "a", minimum: 1, replicas: 7, shape: sized(2, 124, 1)},
			{minimum: 1, replicas: 2, priority: 1, shape: sized(1, 62, 2)},
			{replicas: 7, shape: sized(2, 9, 1)},
		}, 8},
		"memory and deserved GPUs": {32, 4, []queue.Spec{{Name: "a", Deserved: gpusOf(4)}, {Name: "b", Deserved: gpusOf(4)}}, []workload{
			{queue: "a", replicas: 2, shape: sized(16, 128, 1)},
			{queue: "b", replicas: 3, shape: sized(2, 32, 2)},
			{queue: "a", replicas: 2, shape: sized(2, 96, 0)},
		}, 0},
	} {
		for _, notice := range []time.Duration{0, 5 * time.Minute} {
			t.Run(fmt.Sprint(name, " with a notice of ", notice), func(t *testing.T) {
				s := newSteady(t.Fatalf)
				s.NoLog = true
				s.nodes(2, c.cores, c.gpus)
				for _, q := range c.queues {
					q.Backfill, q.Notice = true, &notice
					s.SetQueue(q)
				}
				for i, w := range c.workloads {
					w.name = fmt.Sprint("w", i)
					s.submit(w)
					s.run(3 * notice)
				}
				if s.run(8 * time.Hour); len(s.evictions) > c.maxEvictions {
					t.Errorf("%d pods were evicted, want at most %d\n%s", len(s.evictions), c.maxEvictions, s.describe())
				}
			})
		}
	}
}

func TestWorkloadsThatScaleReclaimFromEachOtherEveryTime(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.queues(named("a", "b")...)
	both := []*workload{
		s.submit(workload{name: "a", queue: "a", replicas: 8, shape: one}), s.submit(workload{name: "b", queue: "b", minimum: 1, replicas: 8, shape: one}),
	}
	for round := range 8 {
		w := both[round%2]
		w.replicas = 1
		for pods := s.pods(w, false); len(pods) > 1; pods = pods[:len(pods)-1] {
			s.end(pods[len(pods)-1], core.Deleted)
		}
		s.run(time.Minute)
		w.replicas = 8
		s.run(time.Minute)
		s.want(4, 4)
	}
}

func TestAVictimThatDoesNotTerminateIsNamedAndNotChosenAgain(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.submit(workload{name: "low", replicas: 2, shape: cores(4)})
	urgent := s.add(workload{name: "urgent", minimum: 1, replicas: 1, shape: cores(4), priority: 10})
	s.run(time.Second)
	if s.stuck = maps.Clone(s.Dying); len(s.stuck) != 1 {
		t.Fatalf("the victims are %v, want one", s.stuck)
	}
	s.run(s.Options.Reclaim.Timeout + time.Second)
	for id := range s.stuck {
		if r, _ := s.Machine.Record(urgent.id()); r.Verdict.Code != gang.NoRoom || !strings.Contains(r.Verdict.String(), string(id)+" on node "+s.Bound[id]) {
			t.Errorf("the verdict does not name %s and its node: %s", id, r.Verdict)
		}
	}
	s.run(s.Options.Reclaim.Cooldown + 5*time.Second)
	s.want(0, 1)
}

func TestANewLeaderDoesNotWaitAgainForAVictimThatDoesNotTerminate(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.submit(workload{name: "low", replicas: 2, shape: cores(4)})
	s.add(workload{name: "urgent", minimum: 1, replicas: 1, shape: cores(4), priority: 10})
	s.run(time.Second)
	s.stuck = maps.Clone(s.Dying)
	for id := range s.stuck {
		s.Members[id].Deleted = s.Now
	}
	s.run(s.Options.Reclaim.Timeout + time.Second)
	s.Restart()
	s.run(10 * time.Second)
	s.want(0, 1)
	later := s.submit(workload{name: "later", minimum: 1, replicas: 1, shape: cores(4), priority: 10})
	if r, _ := s.Machine.Record(later.id()); !strings.Contains(r.Verdict.String(), "stuck terminating") {
		t.Errorf("the status names no stuck pod: %s", r.Verdict)
	}
}

func TestBorrowedCapacityGoesFirstWhateverItsPriority(t *testing.T) {
	for _, flavors := range [][]string{{"a", "b"}, {"a", "a"}} {
		s := newFleet(t, flavors...)
		s.queues(queue.Spec{Name: "x", Deserved: gpusOf(8)}, queue.Spec{Name: "y", Deserved: gpusOf(0)})
		s.submit(train("own", "x", 4, flavors[0]))
		borrower, urgent := train("borrower", "y", 4, flavors[1]), train("urgent", "x", 4, "a", "b")
		borrower.priority, urgent.priority = 1000, 1000
		s.submit(borrower)
		s.submit(urgent)
		s.want(4, 0, 4)
		s.wantEvictions(4)
	}
}

func TestWaitingGangsNeedNoTimerWhileNothingChanges(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 4, 0)
	s.SetBudget("default/all", 0)
	low := s.submit(workload{name: "low", minimum: 1, replicas: 1, shape: cores(4), runtime: 48 * time.Hour})
	pod := s.pods(low, true)[0]
	s.Members[pod].Budgets = []string{"default/all"}
	s.SendPod(pod)
	s.submit(workload{name: "urgent", minimum: 1, replicas: 1, shape: cores(4), priority: 10})
	s.run(time.Hour)
	if at, _ := s.Machine.NextDeadline(); at.Sub(s.Now) < 24*time.Hour {
		t.Errorf("the next timer is due in %s", at.Sub(s.Now))
	}
	s.SetBudget("default/all", 1)
	s.run(5 * time.Second)
	s.want(0, 1)
}

func TestAPreemptorKeepsTheCapacityOfItsOwnVictims(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "q0", Backfill: true, Deserved: gpusOf(5), Notice: new(5 * time.Minute)})
	for _, w := range []workload{
		{name: "a", replicas: 11, shape: onNodes(sized(2, 9, 1), "n0")},
		{name: "b", queue: "q0", minimum: 1, replicas: 6, shape: sized(2, 124, 1), priority: 1},
		{name: "c", minimum: 1, replicas: 2, shape: sized(8, 16, 1)},
		{name: "d", queue: "q0", replicas: 4, shape: onNodes(sized(2, 9, 1), "n0")},
		{name: "e", minimum: 1, replicas: 3, shape: sized(1, 62, 2)},
	} {
		s.add(w)
		s.run(20 * time.Second)
	}
	s.run(time.Hour)
	s.wantEvictions(len(s.evictions))
}

// Only the gang with the lower priority may reclaim memory, and the service takes over its notices.
func TestTakeoversOfNoticesDoNotHideACycle(t *testing.T) {
	s, notice := newSteady(t.Fatalf), 5*time.Minute
	s.nodes(5, 16, 4)
	s.queues(queue.Spec{Name: "idle", Weight: 3}, queue.Spec{Name: "x", Weight: 2, Backfill: true, Deserved: gpusOf(2), Notice: &notice},
		queue.Spec{Name: "y", Backfill: true, Deserved: gpusOf(6), Notice: &notice})
	small, large := onNodes(sized(2, 9, 1), "n0", "n1", "n2"), onNodes(sized(2, 124, 1), "n0", "n1", "n2")
	s.submit(workload{name: "service", replicas: 11, shape: small, priority: 1})
	s.submit(workload{name: "elastic", queue: "y", minimum: 1, replicas: 7, shape: large})
	s.submit(workload{name: "lower", minimum: 1, replicas: 4, shape: large})
	s.Restart()
	s.submit(workload{name: "elsewhere", queue: "x", minimum: 1, replicas: 8, shape: sized(2, 9, 1)})
	s.run(time.Hour)
	s.wantEvictions(len(s.evictions))
}

// Short jobs in another pool use up the queue's share during each notice.
func TestLaterJobsUndoANoticeOnlyOnce(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(4)}, queue.Spec{Name: "y", Deserved: gpusOf(1), Notice: new(5 * time.Minute)})
	s.submit(onePod("borrows", "y", 4, 0, "n0"))
	w := s.submit(onePod("reclaims", "x", 4, time.Minute, "n0"))
	for _, name := range []string{"a", "b", "c"} {
		s.submit(onePod(name, "x", 4, 8*time.Minute, "n1"))
		s.run(10 * time.Minute)
	}
	if s.notices != 2 || w.started.IsZero() {
		t.Errorf("%d notices\n%s", s.notices, s.describe())
	}
}

func TestAPodThatDoesNotTerminateFreesNoQuotaWithItsGang(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 4, 0)
	s.queues(queue.Spec{Name: "q", Capability: queue.LimitsOf(map[string]int64{resource.CPU: 8000})})
	low := s.submit(workload{name: "low", queue: "q", minimum: 1, replicas: 2, shape: cores(4)})
	low.replicas, s.stuck, s.Dying["low-002"] = 0, map[gang.PodID]bool{"low-002": true}, true
	s.Send(s.PodEvent("low-002"))
	s.Members["low-002"].Deleted = s.Now
	s.run(s.Options.Reclaim.Timeout + time.Second)
	s.Restart()
	s.submit(workload{name: "urgent", queue: "q", minimum: 2, replicas: 2, shape: cores(4), priority: 10})
	s.wantEvictions(0)
	clear(s.stuck)
	s.run(time.Minute)
	s.want(0, 2)
}
