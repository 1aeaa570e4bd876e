package core_test

import (
	"strings"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// newNoticed returns one full node, whose two gangs have had a notice of ten minutes for about half a minute. With a
// minimum of 1, only their optional members are preempted.
func newNoticed(t *testing.T, minimum int, shape gang.Shape) (s *steady, first, second *workload) {
	s = newSteady(t.Fatalf)
	period := 10 * time.Minute
	s.nodes(1, 4, 0)
	s.queues(queue.Spec{Name: queue.Root, Notice: &period})
	first = s.submit(workload{name: "first", minimum: minimum, replicas: 2, shape: one})
	second = s.submit(workload{name: "second", minimum: minimum, replicas: 2, shape: one})
	s.submit(workload{name: "urgent", minimum: 2 * minimum, replicas: 2 * minimum, shape: shape, priority: 9})
	s.want(2, 2, 0)
	if got := s.noticed(); got != 2*minimum {
		t.Fatalf("%d pods have a notice, want %d", got, 2*minimum)
	}
	return s, first, second
}

func (s *steady) noticed() (n int) {
	for _, mem := range s.Members {
		if !mem.Notice.IsZero() {
			n++
		}
	}
	return n
}

func TestVictimsLeaveAtTheirCheckpointOrTheOriginalDeadline(t *testing.T) {
	for _, minimum := range []int{1, 2} {
		s, first, _ := newNoticed(t, minimum, one)
		id := s.pods(first, true)[0]
		s.Members[id].Saved = s.Now
		s.SendPod(id)
		s.run(5 * time.Minute)
		s.want(2-minimum, 2, 0)
		s.Restart()
		s.Budget = func(gang.PodID) (string, bool) { return "a new budget", true }
		s.run(4*time.Minute + 20*time.Second)
		s.want(2-minimum, 2, 0)
		s.run(20 * time.Second)
		s.want(2-minimum, 2-minimum, 2*minimum)
		s.wantEvictions(2 * minimum)
	}
}

func TestAGangLeavesWhenAllItsSignalingMembersHaveCheckpointed(t *testing.T) {
	s, first, _ := newNoticed(t, 2, one)
	for _, id := range s.pods(first, true) {
		s.Members[id].ReportsCheckpoint = true
		s.SendPod(id)
	}
	for _, id := range s.pods(first, true) {
		s.want(2, 2, 0)
		s.Members[id].Checkpointed = true
		s.SendPod(id)
	}
	s.want(0, 2, 0)
}

func TestANoticeIsWithdrawnWhenOtherCapacityIsFree(t *testing.T) {
	withVolume := one
	withVolume.NeedsFullCycle = true
	for _, minimum := range []int{1, 2} {
		for _, shape := range []gang.Shape{one, withVolume} {
			s, first, _ := newNoticed(t, minimum, shape)
			if r, _ := s.Machine.Record(first.id()); !strings.Contains(r.Verdict.String(), " by ") {
				t.Errorf("the verdict has no deadline: %s", r.Verdict)
			}
			s.nodes(1, 5, 0)
			s.run(10 * time.Second)
			first.replicas++
			s.wantEvictions(0)
			s.want(3, 2, 2*minimum)
			if s.noticed() > 0 {
				t.Errorf("%d pods still have a notice", s.noticed())
			}
		}
	}
}

func TestAGangFindsNewVictimsAtOnceIfItsVictimJoinsAMinimum(t *testing.T) {
	s, period := newSteady(t.Fatalf), 10*time.Minute
	s.nodes(1, 2, 0)
	s.queues(queue.Spec{Name: queue.Root, Notice: &period})
	elastic := s.submit(workload{name: "elastic", minimum: 1, replicas: 2, shape: one})
	s.submit(workload{name: "urgent", minimum: 1, replicas: 1, shape: one, priority: 9})
	g := s.Gangs[elastic.id()]
	g.MinMember = 2
	s.Declare(g)
	s.run(10 * time.Second)
	if got := s.noticed(); got != 2 {
		t.Errorf("%d pods have a notice, want the whole gang\n%s", got, s.describe())
	}
}

// TestHistoriesOfNotices runs random histories in which queues grant notice periods.
func TestHistoriesOfNotices(t *testing.T) {
	staged{
		limits: func(h *history) {
			h.tenants, h.notices = true, true
			h.Options.Reclaim = preemption.Limits{MaxPods: 8, MaxTries: 100, After: 2 * time.Second, Cooldown: 20 * time.Second, Timeout: time.Minute, AtOnce: 3}
		},
		scene: (*history).fillFlavors, soonest: 3, latest: 20, steps: 120,
	}.check(t)
}

// answerNotice sometimes lets a member with a notice report a checkpoint, or restarts the scheduler during a notice.
func (h *history) answerNotice() {
	id, exists := pick(h, "pod on notice", h.Members, func(id gang.PodID) bool { return h.Members[id].Notice != core.Notice{} })
	switch {
	case !exists:
	case h.chance("checkpoints", 15):
		h.Members[id].ReportsCheckpoint, h.Members[id].Checkpointed = true, true
		h.SendPod(id)
	case h.chance("restart", 15):
		h.crash()
	}
}

// hasNotice reports whether all running pods of a gang have a notice that has not ended.
func (h *history) hasNotice(id gang.ID) bool {
	for pod, mem := range h.Members {
		if mem.Gang == id && h.Bound[pod] != "" && !h.Dying[pod] && !mem.Notice.Until.After(h.Now) {
			return false
		}
	}
	return true
}

func TestWhatIfInPlaceOfAPreemptorNamesTheNotice(t *testing.T) {
	s, _, _ := newNoticed(t, 2, one)
	for pods, want := range map[int]bool{4: true, 5: false} {
		f, _ := s.Machine.WhatIfInstead(gangtest.Group("urgent", 4).ID, "", []gang.Role{{Min: pods, Max: pods, Expected: true, Shape: gangtest.Shape(1, 2)}})
		if got := f.Verdict.String(); strings.Contains(got, "can save their work") != want {
			t.Errorf("%d pods: %s", pods, got)
		}
	}
}

func TestANoticeIsWithdrawnDuringAnUnrelatedPreemption(t *testing.T) {
	for _, minimum := range []int{1, 2} {
		s, period := newSteady(t.Fatalf), 10*time.Minute
		s.nodes(1, 16, 2)
		s.queues(queue.Spec{Name: queue.Root, Notice: &period}, queue.Spec{Name: "small", Capability: queue.Limits{{Name: "cpu", Value: 2000}}})
		s.submit(workload{name: "training", minimum: minimum, replicas: 2, shape: withGPUs(1, 1)})
		s.submit(workload{name: "batch", queue: "small", minimum: 2, replicas: 2, shape: one})
		cancelled := s.submit(workload{name: "cancelled", minimum: 1, replicas: 1, shape: withGPUs(1, 1), priority: 9})
		s.submit(workload{name: "urgent", queue: "small", minimum: 1, replicas: 1, shape: one, priority: 9})
		if got := s.noticed(); got != minimum+2 {
			t.Fatalf("%d pods have a notice, want %d", got, minimum+2)
		}
		other := gangtest.Group("other", 0)
		other.Created, other.Roles = s.Now, []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: one}}
		if f := s.Machine.WhatIf(other, 0); f.Verdict.Code != gang.Reserved {
			t.Errorf("a gang that fits beside the preemptors is %s", f.Verdict)
		}
		cancelled.replicas = 0
		s.end(s.pods(cancelled, false)[0], core.Deleted)
		s.run(2 * period)
		s.want(2, 0, 0, 1)
		s.wantEvictions(2)
	}
}

func TestANoticeIsWithdrawnWhenAnotherFlavorBecomesFree(t *testing.T) {
	for _, hasClaims := range []bool{false, true} {
		s, period := newFleet(t, "a", "b"), 10*time.Minute
		s.queues(queue.Spec{Name: queue.Root, Notice: &period}, queue.Spec{Name: "q", Capability: queue.Limits{{Name: gpu, Value: 8}}})
		blocking, urgent := train("blocking", "q", 4, "b"), train("urgent", "q", 4, "a", "b")
		blocking.priority, urgent.priority, urgent.shape.NeedsFullCycle = 9, 9, hasClaims
		ending := s.submit(blocking)
		s.submit(train("low", "q", 4, "a"))
		s.submit(urgent)
		if got := s.noticed(); got != 4 {
			t.Fatalf("%d pods have a notice, want 4", got)
		}
		ending.replicas = 0
		for _, id := range s.pods(ending, true) {
			s.end(id, core.Succeeded)
		}
		s.run(2 * period)
		s.want(0, 4, 4)
		s.wantEvictions(0)
	}
}

func TestARemovedNoticeAnnotationIsRestored(t *testing.T) {
	s, first, _ := newNoticed(t, 2, one)
	mem := s.Members[s.pods(first, true)[0]]
	before := mem.Notice
	mem.NoticeHidden = true
	if s.SendPod(mem.ID); mem.NoticeHidden || mem.Notice != before {
		t.Errorf("the pod is %+v, want the notice %+v", mem, before)
	}
}
