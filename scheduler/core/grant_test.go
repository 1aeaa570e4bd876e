package core_test

import (
	"fmt"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

// claiming declares a gang that asks to be non-preemptible in queue q, and creates its one-core pods.
func claiming(w *coretest.World, name, q string, members int) gang.ID {
	g := gangtest.Group(name, members)
	g.Queue, g.Created, g.NonPreemptible = q, w.Now, true
	w.Pass(time.Second)
	w.Declare(g)
	for i := range members {
		w.Pod(g.ID, "", fmt.Sprintf("%s-%d", name, i), one)
	}
	return g.ID
}

// grants sets the non-preemptible limit of a queue whose fair share is six cores.
func (s *shared) grants(q string, cores int64) {
	s.SetQueue(queue.Spec{Name: q, Deserved: coresOf(6), MaxNonPreemptible: coresOf(cores)})
}

func wantGranted(t *testing.T, w *coretest.World, id gang.ID, want bool) {
	t.Helper()
	if r, _ := w.Machine.Record(id); r.NonPreemptible != want {
		t.Fatalf("%s is non-preemptible: %t, and it is %s", id, r.NonPreemptible, r.Verdict)
	}
}

func TestGrantedCapacityIsNotReclaimed(t *testing.T) {
	s := newShared(reclaims)
	s.grants("theirs", 5)
	protected := claiming(s.World, "kept", "theirs", 3)
	for i := range 3 {
		inQueue(s.World, fmt.Sprintf("lent%d", i), "theirs", 3, 3)
	}
	g := inQueue(s.World, "g", "ours", 6, 6)
	s.Pass(reclaims.After)
	s.goAll()
	wantVerdict(t, s.World, protected, gang.Running, "Can't be preempted")
	wantBound(t, s.World, protected, 3)
	wantBound(t, s.World, g, 6)
}

func TestGangWaitsForNonPreemptibleQuota(t *testing.T) {
	s := newShared(reclaims)
	s.grants("theirs", 5)
	first, second := claiming(s.World, "first", "theirs", 3), claiming(s.World, "second", "theirs", 3)
	never, other := claiming(s.World, "never", "theirs", 6), inQueue(s.World, "other", "theirs", 4, 4)
	wantGranted(t, s.World, first, true)
	wantVerdict(t, s.World, second, gang.OverQuota, "3 of the queue's 5 are in use")
	wantVerdict(t, s.World, never, gang.NeverInQueue, "at most 5")
	wantBound(t, s.World, other, 4) // so the queue is borrowing
	s.grants("theirs", 8)
	wantVerdict(t, s.World, never, gang.OverQuota, "6 of the queue's 6 are in use")
	wantBound(t, s.World, second, 3)
	wantGranted(t, s.World, second, true)
	s.grants("theirs", 0) // existing grants remain
	wantGranted(t, s.World, second, true)
}

func TestGangIsReportedPreemptibleWithoutALimit(t *testing.T) {
	s := newShared(reclaims)
	for i := range 4 {
		claiming(s.World, fmt.Sprintf("lent%d", i), "theirs", 3)
	}
	wantVerdict(t, s.World, "podgroup/default/lent0", gang.Running,
		"Preemptible: neither queue theirs nor one above it")
	g := inQueue(s.World, "g", "ours", 6, 6)
	s.Pass(reclaims.After)
	s.goAll()
	wantBound(t, s.World, g, 6)
	s.grants("theirs", 6) // the remaining gangs can now get a grant
	wantGranted(t, s.World, "podgroup/default/lent0", s.BoundOf("podgroup/default/lent0") > 0)
}

func TestAHigherPriorityTakesNothingThatWasGranted(t *testing.T) {
	s := newShared(reclaims)
	s.SetQueue(queue.Spec{Name: "ours", Deserved: coresOf(12), MaxNonPreemptible: coresOf(8)})
	s.SetQueue(queue.Spec{Name: "theirs"})
	protected := claiming(s.World, "protected", "ours", 8)
	inQueue(s.World, "low", "ours", 4, 4)
	for _, c := range []struct{ members, want int }{{6, 0}, {3, 3}} {
		g := inQueue(s.World, fmt.Sprintf("high%d", c.members), "ours", c.members, c.members)
		s.prior(g, 5, false)
		s.Pass(reclaims.After)
		s.goAll()
		wantBound(t, s.World, g, c.want)
		wantBound(t, s.World, protected, 8)
		s.Remove(g)
		for i := range c.members {
			s.End(fmt.Sprintf("high%d-%d", c.members, i), core.Succeeded)
		}
	}
}

func TestMembersAboveTheMinimumOfANonPreemptibleGangGo(t *testing.T) {
	s := newShared(reclaims)
	s.grants("theirs", 6)
	elastic := claiming(s.World, "elastic", "theirs", 4)
	for i := range 8 {
		s.Pod(elastic, "", fmt.Sprintf("more-%d", i), one)
	}
	wantBound(t, s.World, elastic, 12)
	s.Pass(time.Hour)
	g := inQueue(s.World, "g", "ours", 6, 6)
	s.Pass(reclaims.After)
	s.goAll()
	wantBound(t, s.World, g, 6)
	wantBound(t, s.World, elastic, 6)
}

func TestOverrunningGangKeepsItsGrant(t *testing.T) {
	o := core.DefaultOptions()
	o.Reclaim = reclaims
	w := coretest.NewWith(o)
	w.Node("n0", 4, 64)
	w.Send(core.Synced{})
	w.SetQueue(queue.Spec{Name: queue.Default, Backfill: true, MaxNonPreemptible: coresOf(3)})
	protected := job(w, "protected", 3, func(g *gang.Gang) { g.Runtime, g.NonPreemptible = time.Hour, true })
	first := job(w, "first", 4, nil)
	w.Pass(time.Hour)
	for range 3 {
		w.Pass(time.Minute)
	}
	wantBound(t, w, protected, 3)
	wantDying(t, w)
	wantVerdict(t, w, first, gang.NoRoom, "")
}

func TestANonPreemptibleGangIsNotMovedAsAWhole(t *testing.T) {
	for name, granted := range map[string]bool{"one that was granted": true, "one that was not": false} {
		t.Run(name, func(t *testing.T) {
			o := moves
			o.MaxPods = 4
			s := newScattered(o)
			if granted {
				s.SetQueue(queue.Spec{Name: queue.Default, MaxNonPreemptible: coresOf(4)})
			}
			g := gangtest.Group("small", 4)
			g.Movable, g.NonPreemptible = gang.MovableWhole, true
			s.run(g)
			s.Pass(time.Hour)
			s.large = s.wait("large", 2, 4)
			s.Pass(moves.After)
			if moved := len(s.evicted) > 0; moved == granted {
				t.Errorf("%v are evicted", s.evicted)
			}
		})
	}
}

func TestAGangThatGrowsBeyondWhatIsGrantedIsPreemptible(t *testing.T) {
	s := newShared(reclaims)
	s.grants("theirs", 4)
	id := claiming(s.World, "g", "theirs", 2)
	for i := range 4 {
		s.Pod(id, "", fmt.Sprintf("more-%d", i), one)
	}
	for _, c := range []struct {
		minimum int
		granted bool
		message string
	}{
		{3, true, "Can't be preempted"},
		{4, true, "Can't be preempted"},
		{5, false, "queue theirs lets at most 4 CPUs be non-preemptible"},
		{4, true, "Can't be preempted"},
	} {
		editMin(s.World, id, c.minimum)
		wantGranted(t, s.World, id, c.granted)
		wantVerdict(t, s.World, id, gang.Running, c.message)
	}
	moved := s.Gangs[id]
	moved.Queue = "ours"
	s.Declare(moved)
	wantGranted(t, s.World, id, true) // a running gang stays in its queue
	withdrawn := s.Gangs[id]
	withdrawn.NonPreemptible = false
	s.Declare(withdrawn)
	wantGranted(t, s.World, id, false)
}

func TestLongestRunningGangsKeepGrantsAfterRestart(t *testing.T) {
	s := newShared(reclaims)
	s.grants("theirs", 6)
	old := claiming(s.World, "b", "theirs", 3)
	s.Pass(time.Minute)
	young := claiming(s.World, "a", "theirs", 3)
	s.Restart()
	for _, id := range []gang.ID{old, young} {
		wantGranted(t, s.World, id, true)
	}
	s.grants("theirs", 3)
	s.Restart()
	wantGranted(t, s.World, old, true)
	wantGranted(t, s.World, young, false)
}

func TestGrantIsReleasedWhenGangEnds(t *testing.T) {
	s := newShared(reclaims)
	s.grants("theirs", 3)
	first, second := claiming(s.World, "first", "theirs", 3), claiming(s.World, "second", "theirs", 2)
	wantBound(t, s.World, second, 0)
	s.Remove(first)
	for i := range 3 {
		s.End(fmt.Sprintf("first-%d", i), core.Succeeded)
	}
	wantGranted(t, s.World, second, true)
	wantBound(t, s.World, second, 2)
}

func TestGrantVerdictOfSinglePod(t *testing.T) {
	for name, c := range map[string]struct {
		granted  bool
		verdicts int
	}{"a grant is not reported": {true, 0}, "a refused grant is reported": {false, 1}} {
		t.Run(name, func(t *testing.T) {
			w := world(1, 4)
			if c.granted {
				w.SetQueue(queue.Spec{Name: queue.Default, MaxNonPreemptible: coresOf(1)})
			}
			g := gangtest.Group("g", 1)
			g.SinglePod, g.NonPreemptible = true, true
			w.Declare(g)
			w.Pod(g.ID, "", "g-0", one)
			if n := len(w.Verdicts[g.ID]); n != c.verdicts {
				t.Errorf("verdicts = %v", w.Verdicts[g.ID])
			}
		})
	}
}
