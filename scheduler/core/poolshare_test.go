package core_test

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/queue"
)

// A pool is not drained for a gang that the waiting jobs of another queue then evict. Both queues get their turn.
func TestHistoriesOfASmallPool(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s := newSteady(rt.Fatalf)
		minutes := func(name string, least, most int) time.Duration {
			return time.Duration(rapid.IntRange(least, most).Draw(rt, name)) * time.Minute
		}
		s.nodes(12, 8, 4)
		blue := queue.Spec{Name: "blue", Backfill: true}
		if rapid.Bool().Draw(rt, "deserves") {
			blue.Deserved = gpusOf(4)
		}
		s.queues(queue.Spec{Name: "red", Backfill: true, Notice: new(minutes("notice", 0, 2))}, blue)
		first, large := onePod("first", "red", 3, minutes("first", 2, 8), "n0", "n1"), onePod("large", "red", 4, minutes("large", 5, 20), "n0", "n1")
		large.minimum, large.replicas, large.undeclared = 2, 2, rapid.Bool().Draw(rt, "undeclared")
		s.submit(first)
		all := []*workload{s.add(large)}
		for i := range rapid.IntRange(1, 4).Draw(rt, "small jobs") {
			s.run(minutes("pause", 1, 1+2*i))
			all = append(all, s.add(onePod("small"+string(rune('a'+i)), "blue", 1, time.Hour, "n0", "n1")))
		}
		s.run(30 * time.Minute)
		for _, w := range all {
			if w.started.IsZero() {
				s.fail("%s has not started\n%s", w.name, s.describe())
			}
		}
		s.wantEvictions(0)
	})
}

func TestARestartKeepsTheNoticeOfAReclaimOutOfTurn(t *testing.T) {
	s, notice := newSteady(t.Fatalf), 5*time.Minute
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "red", Deserved: gpusOf(4), Notice: &notice}, queue.Spec{Name: "blue", Backfill: true, Deserved: gpusOf(4)})
	s.submit(onePod("a", "red", 4, 48*time.Hour))
	s.submit(onePod("b", "red", 4, 48*time.Hour))
	large := onePod("large", "blue", 4, 48*time.Hour)
	large.minimum, large.replicas = 2, 2
	s.submit(large)
	w := s.add(onePod("small", "blue", 4, 96*time.Hour))
	s.run(3 * time.Minute)
	s.Restart()
	if s.run(3 * time.Minute); w.started.IsZero() {
		t.Errorf("the notice has started again\n%s", s.describe())
	}
}

func TestAJobNamesTheBookingInItsOwnPool(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 4)
	for _, node := range []string{"n0", "n1"} {
		s.submit(onePod("running-"+node, "", 3, 48*time.Hour, node))
		s.submit(onePod("booked-"+node, "", 4, time.Hour, node))
	}
	w := s.add(onePod("small", "", 1, 96*time.Hour, "n1"))
	s.run(time.Minute)
	s.wantMessage(w, "booked-n1 is first")
}

func TestWhatIfNamesAProtectedBorrower(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "red", Deserved: gpusOf(4), NotReclaimable: true}, queue.Spec{Name: "blue", Deserved: gpusOf(4)})
	s.submit(onePod("a", "red", 4, 48*time.Hour))
	s.submit(onePod("b", "red", 4, 48*time.Hour))
	predicted := s.whatIf("blue", 4).Verdict.Describe().Summary
	w := s.add(onePod("c", "blue", 4, time.Hour))
	s.run(time.Minute)
	s.wantMessage(w, predicted)
	if !strings.Contains(predicted, "red") {
		t.Errorf("predicted %q", predicted)
	}
}
