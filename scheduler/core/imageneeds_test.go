package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
)

func onlyImageNeed(t *testing.T, w *coretest.World, id gang.ID) core.ImageNeed {
	t.Helper()
	needs := w.Machine.ImageNeeds()
	if len(needs) != 1 || needs[0].Gang != id || len(needs[0].Roles) != 1 {
		t.Fatalf("got the needs %+v, want one role of %s", needs, id)
	}
	return needs[0]
}

func TestBookedGangNeedsImagesUntilItStarts(t *testing.T) {
	w := coretest.Cluster(2, 1)
	job(w, "long", 1, lasting(2*time.Hour))
	job(w, "short", 1, lasting(time.Hour))
	booked := job(w, "booked", 1, nil)
	role := onlyImageNeed(t, w, booked).Roles[""]
	if _, planned := role.FreePods[w.Bound["short-0"]]; !planned || len(role.FreePods) != 1 || len(role.Pods) != 1 {
		t.Errorf("got %+v, want one pod on the node of the short job", role)
	}
	w.End("short-0", core.Succeeded)
	w.Pass(time.Second)
	if needs := w.Machine.ImageNeeds(); len(needs) > 0 || w.BoundOf(booked) != 1 {
		t.Errorf("got the needs %+v after the start", needs)
	}
}

func TestReservedExecutorsNeedImages(t *testing.T) {
	w := coretest.Cluster(3, 1)
	app := w.App("app", 2, gangtest.Shape(1, 1))
	w.Pass(time.Second)
	need := onlyImageNeed(t, w, app)
	if role := need.Roles["executor"]; need.Expected != 2 || len(role.FreePods) != 2 || len(role.Pods) != 0 {
		t.Errorf("got %+v with the executors %+v, want two nodes and no pods", need, role)
	}
}

func TestPreemptingGangNeedsImages(t *testing.T) {
	s := newShared(reclaims)
	for _, name := range []string{"a", "b", "c", "d"} {
		inQueue(s.World, name, "theirs", 3, 3)
	}
	g := inQueue(s.World, "g", "ours", 6, 6)
	s.Pass(reclaims.After)
	if got := code(s.World, g); got != gang.MakingRoom {
		t.Fatalf("the gang is %s", got)
	}
	need := onlyImageNeed(t, s.World, g)
	if role := need.Roles[""]; need.Queue != "ours" || len(role.FreePods) == 0 || len(role.Pods) != 6 {
		t.Errorf("got %+v with %+v", need, role)
	}
}
