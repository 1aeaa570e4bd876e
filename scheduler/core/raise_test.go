package core_test

import (
	"fmt"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
)

// grow raises a gang's minimum, and creates the additional pods.
func grow(w *coretest.World, id gang.ID, from, to int) {
	editMin(w, id, to)
	for i := from; i < to; i++ {
		w.Pod(id, "", fmt.Sprintf("g-%d", i), one)
	}
}

// A RayCluster scales from three workers to five in a cluster with capacity for three.
func TestRaisingMinimumKeepsRunningMembers(t *testing.T) {
	for name, below := range map[string]gang.BelowMinimum{"continue": {}, "wait": waits, "go": goes} {
		t.Run(name, func(t *testing.T) {
			w := world(1, 3)
			g := groupOf(w, "g", 3, below)
			grow(w, g, 3, 5)
			w.Pass(time.Hour)
			editMin(w, g, 6)
			w.Pass(time.Hour)
			wantVerdict(t, w, g, gang.Short, "3 are missing. They are next in line for capacity")
			wantDying(t, w)
			wantBound(t, w, g, 3)
		})
	}
}

func TestLossAfterRaiseStillCounts(t *testing.T) {
	w := world(1, 3)
	g := groupOf(w, "g", 3, goes)
	editMin(w, g, 5)
	w.Pass(time.Hour)
	w.End("g-0", core.Failed)
	wantDying(t, w, "g-1", "g-2")
}

func TestCompletedRaiseCountsTowardLosses(t *testing.T) {
	w := world(1, 5)
	g := groupOf(w, "g", 3, goes)
	grow(w, g, 3, 5)
	wantBound(t, w, g, 5)
	w.End("g-4", core.Failed)
	wantDying(t, w, "g-0", "g-1", "g-2", "g-3")
}

func TestALargerMinimumIsNoLossWhileMembersAreStillBound(t *testing.T) {
	w := world(1, 3)
	w.Async = true
	g := gangtest.Group("g", 3)
	g.BelowMinimum = goes
	w.Declare(g)
	for i := range 3 {
		w.Pod(g.ID, "", fmt.Sprintf("g-%d", i), one)
	}
	for len(w.Bound) == 0 {
		w.Deliver(0)
	}
	editMin(w, g.ID, 5)
	w.Async = false
	w.DeliverAll()
	w.Pass(time.Hour)
	wantDying(t, w)
	wantBound(t, w, g.ID, 3)
}

// Running gangs are not affected by a leader change, or by the default policy of the new leader.
func TestRaisingMinimumKeepsRunningMembersAfterRestart(t *testing.T) {
	for name, was := range map[string]gang.BelowMinimum{"continue": {}, "wait": waits, "go": goes} {
		t.Run(name, func(t *testing.T) {
			w := world(1, 3)
			g := groupOf(w, "g", 3, was)
			grow(w, g, 3, 5)
			w.Pass(10 * time.Minute)
			w.Options.BelowMinimum = goes
			w.Restart()
			w.Pass(time.Hour)
			wantDying(t, w)
			wantBound(t, w, g, 3)
			w.End("g-2", core.Failed) // the pod might be one of the added members
			w.Pass(time.Hour)
			wantDying(t, w)
		})
	}
}

// A member is lost, and then the scheduler restarts. The other members must not run forever without it.
func TestLostMembersSurviveRestart(t *testing.T) {
	w := world(1, 4)
	groupOf(w, "g", 3, waits)
	w.End("g-0", core.Failed)
	w.Restart()
	w.Restart()
	wantDying(t, w)
	w.Pass(core.DefaultOptions().ExpectedTimeout)
	wantDying(t, w, "g-1", "g-2")
}

// An earlier start lost members, and all its pods ended while no scheduler was running.
func TestRestartedGangHasNoLostMembers(t *testing.T) {
	w := world(1, 3)
	g := groupOf(w, "g", 3, waits)
	w.End("g-0", core.Failed)
	for _, unseen := range []gang.PodID{"g-1", "g-2"} {
		delete(w.Members, unseen)
		delete(w.Bound, unseen)
	}
	w.Restart()
	for i := range 3 {
		w.Pod(g, "", fmt.Sprintf("again-%d", i), one)
	}
	wantBound(t, w, g, 3)
	if len(w.Stored) > 0 {
		t.Errorf("stored reservations = %v", w.Stored)
	}
}

func TestRestoredGangCanRaiseMinimumAfterRestart(t *testing.T) {
	w := world(1, 3)
	g := groupOf(w, "g", 3, waits)
	editMin(w, g, 5)
	w.End("g-0", core.Failed)
	w.Restart()
	w.Pod(g, "", "again", one)
	w.Pass(time.Hour)
	wantDying(t, w)
	wantBound(t, w, g, 3)
	if len(w.Stored) > 0 {
		t.Errorf("stored reservations = %v", w.Stored)
	}
}

func TestCapacityIsNotHeldForEverForMembersThatWereAskedForLater(t *testing.T) {
	w := world(1, 5)
	a := sparkOf(w, "a", 2, goes)
	g := w.Gangs[a]
	g.Roles = []gang.Role{g.Roles[0], g.Roles[1]}
	g.Roles[1].Min = 4
	w.Declare(g)
	other := groupOf(w, "other", 2, gang.BelowMinimum{})
	wantBound(t, w, other, 0)
	w.Pass(core.DefaultOptions().ExpectedTimeout)
	wantBound(t, w, other, 2)
	wantDying(t, w)
	wantBound(t, w, a, 3)
}

// raise adds required pods to a workload.
func (s *steady) raise(w *workload, pods int) {
	w.minimum, w.replicas = w.minimum+pods, w.replicas+pods
	editMin(s.World, w.id(), w.minimum)
}

func TestARaisedMinimumGoesFirstButKeepsPromises(t *testing.T) {
	for _, depth := range []int{0, 100} {
		s := newSteady(t.Fatalf, func(o *core.Options) { o.Backfill = depth })
		s.nodes(1, 8, 0)
		s.submit(timed("blocker", "", 4, time.Hour))
		cluster := s.submit(timed("cluster", "", 1, 100*time.Hour))
		s.submit(timed("promised", "", 7, time.Hour))
		s.submit(timed("next", "", 7, time.Hour))
		s.raise(cluster, 2)
		s.run(time.Minute)
		s.Restart()
		s.run(time.Hour)
		s.want(0, 1, 7, 0)
		s.run(time.Hour)
		s.want(0, 3, 0, 0)
	}
}

func TestARaisedMinimumIsServedWhenAPromiseLapses(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	blocker := timed("blocker", "", 4, time.Hour)
	blocker.hangs = true
	s.submit(blocker)
	cluster := s.submit(timed("cluster", "", 1, 100*time.Hour))
	promised := s.submit(timed("promised", "", 7, time.Hour))
	s.raise(cluster, 2)
	s.run(time.Minute)
	s.want(4, 1, 0)
	s.wantMessage(cluster, "promised start")
	r, _ := s.Machine.Record(promised.id())
	s.Pass(r.Start.At.Sub(s.Now)) // A single step, so that no other alarm can wake the gang.
	s.want(4, 3, 0)
}

func TestARaiseKeepsPromisesIfItsPodsAppearAfterARestart(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.submit(timed("blocker", "", 4, time.Hour))
	cluster := s.submit(timed("cluster", "", 1, 100*time.Hour))
	s.submit(timed("promised", "", 7, time.Hour))
	s.raise(cluster, 2)
	s.DeliverAll()
	s.Restart()
	s.run(time.Minute)
	s.want(4, 1, 0)
}

// The stored state is newer than the gang's first bind, and knows of no raise. The start might have been interrupted.
func TestANewLeaderCompletesAPartlyBoundGangBeforeAPromise(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.submit(timed("blocker", "", 4, time.Hour))
	partial := s.submit(timed("partial", "", 1, 100*time.Hour))
	s.submit(timed("promised", "", 7, time.Hour))
	s.run(time.Minute)
	stored, _ := s.Machine.Learned(0)
	s.raise(partial, 2)
	s.RestartWith(stored)
	s.run(time.Minute)
	s.want(4, 3, 0)
}
