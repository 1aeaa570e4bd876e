package queue_test

import (
	"testing"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// expecting returns a demand of all cores, of which expected are for members that have no pod yet.
func expecting(all, expected int64) queue.Demand {
	return queue.Demand{All: cores(all), Expected: cores(expected)}
}

func TestExpectedLimitsOfQueueAndAncestorsApply(t *testing.T) {
	tr := tree(
		queue.Spec{Name: "research", MaxExpected: limit(10)},
		queue.Spec{Name: "nlp", Parent: "research", MaxExpected: limit(6), Capability: limit(40)},
		queue.Spec{Name: "vision", Parent: "research"},
	)
	tr.Charge("a", "nlp", expecting(20, 4))
	tr.Charge("b", "vision", expecting(20, 3))
	for _, c := range []struct {
		queue         string
		all, expected int64
		want          string
	}{
		{"nlp", 20, 2, ""},
		{"nlp", 20, 3, "nlp: 3 beside 4 of 6"},
		{"nlp", 20, 7, "nlp: never 7 of 6"},
		{"nlp", 21, 0, "nlp: 21 beside 20 of 40"},
		{"nlp", 21, 3, "nlp: 3 beside 4 of 6"},
		{"vision", 50, 3, ""},
		{"vision", 50, 4, "research: 4 beside 7 of 10"},
		{"vision", 50, 11, "research: never 11 of 10"},
		{"default", 50, 50, ""},
	} {
		got := ""
		if r := tr.Turn().RequestQuota(in("g", 0, c.queue), expecting(c.all, c.expected)); r != nil {
			got = figures(r)
		}
		if got != c.want {
			t.Errorf("%d for %s, of which %d are expected: %q, want %q", c.all, c.queue, c.expected, got, c.want)
		}
	}
	tr.Charge("a", "nlp", expecting(20, 0)) // all members have arrived
	if r := tr.Turn().RequestQuota(in("g", 0, "nlp"), expecting(10, 6)); r != nil {
		t.Errorf("after the members of another have come: %s", r)
	}
}

func TestRefusedPartIsTheOnlyPartWithheld(t *testing.T) {
	for name, c := range map[string]struct {
		backfill bool
		more     queue.Demand
		behind   bool
	}{
		"blocks gangs of its queue":                         {more: expecting(1, 1), behind: true},
		"does not block gangs that do not request the part": {more: expecting(9, 0)},
		"does not block gangs in a backfill queue":          {backfill: true, more: expecting(1, 1)},
	} {
		t.Run(name, func(t *testing.T) {
			tr := tree(queue.Spec{Name: "q", MaxExpected: limit(4), Capability: limit(20), Backfill: c.backfill})
			tr.Charge("old", "q", expecting(4, 3))
			tr.Add(in("first", 0, "q"))
			tr.Add(in("second", 1, "q"))
			turn, asked := tr.Turn(), 0
			for e, ok := turn.Next(); ok; e, ok = turn.Next() {
				if asked++; e.Gang == "first" {
					if r := turn.RequestQuota(e, expecting(3, 2)); r == nil || !r.OfPart() || r.Behind {
						t.Fatalf("2 of 1: %v", r)
					}
				} else if r := turn.RequestQuota(e, c.more); (r != nil) != c.behind || c.behind && (!r.Behind || !r.OfPart()) {
					t.Errorf("refusal of the second gang = %v", r)
				}
			}
			if asked != 2 {
				t.Errorf("%d are asked", asked)
			}
		})
	}
}

func TestImpossiblePartRequestWithholdsNothing(t *testing.T) {
	tr := tree(queue.Spec{Name: "q", MaxExpected: limit(4)})
	turn := tr.Turn()
	if r := turn.RequestQuota(in("large", 0, "q"), expecting(5, 5)); r == nil || !r.Never {
		t.Fatalf("5 of 4: %v", r)
	}
	if r := turn.RequestQuota(in("small", 1, "q"), expecting(4, 4)); r != nil {
		t.Errorf("4 of 4 behind it: %s", r)
	}
}

func TestBackfillLeavesPartQuotaForFirstGang(t *testing.T) {
	tr := tree(queue.Spec{Name: "q", MaxExpected: limit(4), Backfill: true})
	tr.Charge("old", "q", expecting(4, 1))
	for expected, want := range map[int64]bool{0: true, 1: true, 2: false} {
		future := tr.Future()
		future.Start("other", "q", expecting(3, expected))
		if got := future.HasQuota("q", expecting(2, 2), nil); got != want {
			t.Errorf("beside %d that another would hold the first may start: %t", expected, got)
		}
	}
}

func TestPartChangesVersionOnlyIfLimited(t *testing.T) {
	tr := tree(queue.Spec{Name: "free"}, queue.Spec{Name: "limited", MaxExpected: limit(4)})
	for name, want := range map[string]bool{"free": false, "limited": true} {
		tr.Charge("g", name, expecting(3, 3))
		before := tr.Version()
		tr.Charge("g", name, expecting(3, 2))
		if changed := tr.Version() != before; changed != want {
			t.Errorf("in queue %s the version changes: %t", name, changed)
		}
	}
}

// lasting returns a demand that is entirely non-preemptible.
func lasting(n int64) queue.Demand { return queue.Demand{All: cores(n), NonPreemptible: cores(n)} }

func TestNoMoreIsNonPreemptibleThanQueuesGrantAndDeserve(t *testing.T) {
	tr := tree(
		queue.Spec{Name: "research", Deserved: limit(30), MaxNonPreemptible: limit(20)},
		queue.Spec{Name: "nlp", Parent: "research", Deserved: limit(12)},
		queue.Spec{Name: "vision", Parent: "research", Deserved: limit(18), MaxNonPreemptible: limit(15)},
		queue.Spec{Name: "ops", Deserved: limit(70)},
	)
	for name, want := range map[string]bool{"research": true, "nlp": true, "vision": true, "ops": false, "default": false, "nowhere": false} {
		if got := tr.Grants(name); got != want {
			t.Errorf("queue %s grants it: %t", name, got)
		}
	}
	tr.Charge("a", "nlp", lasting(8))
	tr.Charge("b", "nlp", whole(10))
	for _, c := range []struct {
		queue string
		more  queue.Demand
		want  string
	}{
		{"nlp", lasting(4), ""},
		{"nlp", lasting(5), "nlp: 5 beside 8 of 12, deserved"},
		{"nlp", lasting(13), "nlp: never 13 of 12, deserved"},
		{"nlp", whole(50), ""}, // the queue borrows
		{"vision", lasting(12), ""},
		{"vision", lasting(13), "research: 13 beside 8 of 20"},
		{"vision", lasting(16), "vision: never 16 of 15"},
	} {
		got := ""
		if r := tr.Turn().RequestQuota(in("g", 0, c.queue), c.more); r != nil {
			got = figures(r)
		}
		if got != c.want {
			t.Errorf("%s for %s: %q, want %q", c.more.NonPreemptible, c.queue, got, c.want)
		}
	}
	if r := tr.CheckLimits("nlp", queue.Demand{NonPreemptible: cores(5)}); r == nil {
		t.Error("a started gang can grow beyond the limit")
	}
}

func TestDeservedChangeAppliesToNonPreemptibleLimitImmediately(t *testing.T) {
	tr := tree(queue.Spec{Name: "q", MaxNonPreemptible: limit(90)})
	e := in("g", 0, "q")
	turn := tr.Turn()
	r := turn.RequestQuota(e, lasting(60)) // out of 100, half of which belong to the default queue
	if r == nil || !r.Entitled || !turn.StillRefused(e, r) {
		t.Fatalf("60 of 50: %v", r)
	}
	tr.SetTotal(cores(120))
	if turn = tr.Turn(); turn.StillRefused(e, r) {
		t.Error("the earlier refusal still applies")
	}
	if r := turn.RequestQuota(e, lasting(60)); r != nil {
		t.Errorf("60 of 60: %s", r)
	}
}

func TestRefusalStandsUntilRequestedPartsChange(t *testing.T) {
	tr := tree(queue.Spec{Name: "free", Capability: limit(10)}, queue.Spec{Name: "limited", Capability: limit(10), MaxExpected: limit(9)}, queue.Spec{Name: "other"})
	tr.Charge("old", "free", whole(8))
	tr.Charge("older", "limited", whole(8))
	for name, want := range map[string]bool{"free": true, "limited": false} {
		e := in("g", 0, name)
		r := tr.Turn().RequestQuota(e, expecting(4, 3))
		if r == nil || r.OfPart() {
			t.Fatalf("4 of 2 in queue %s: %v", name, r)
		}
		tr.Charge("new of "+gang.ID(name), "other", expecting(2, 2))
		if got := tr.Turn().StillRefused(e, r); got != want {
			t.Errorf("in queue %s the refusal still applies: %t", name, got)
		}
	}
}
