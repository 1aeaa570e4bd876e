package booking_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
)

var (
	nightly = booking.Class{Namespace: "team", Application: "nightly"}
	small   = booking.Class{Queue: "team", Shape: "2×1"}
)

func minutes(all ...int) (out []time.Duration) {
	for _, n := range all {
		out = append(out, time.Duration(n)*time.Minute)
	}
	return out
}

// left returns the expected remaining runtime of a gang that has run for ran.
func left(h *booking.History, ran time.Duration, of ...booking.Class) time.Duration {
	now := gangtest.Epoch0
	return h.Ending(&booking.Run{Launched: now.Add(-ran), Classes: of}, now).At.Sub(now) - booking.Startup
}

func TestMostSimilarClassPredictsRuntime(t *testing.T) {
	var h booking.History
	if got := left(&h, 0, nightly, small); got != time.Hour {
		t.Errorf("before anything has ended one is expected to take %s", got)
	}
	for _, took := range minutes(10, 20) {
		h.Add(took, nightly, small)
	}
	for _, took := range minutes(60, 70) {
		h.Add(took, small)
	}
	h.Add(300 * time.Minute)
	for name, c := range map[string]struct {
		of   []booking.Class
		ran  time.Duration
		want time.Duration
	}{
		"of an application":                          {[]booking.Class{nightly, small}, 0, 15 * time.Minute},
		"of one whose runs have all been shorter":    {[]booking.Class{nightly, small}, 30 * time.Minute, 35 * time.Minute},
		"of one of which there is but one that long": {[]booking.Class{nightly, small}, 15 * time.Minute, 35 * time.Minute},
		"of a size":                {[]booking.Class{small}, 0, 40 * time.Minute},
		"of no kind that is known": {nil, 0, 92 * time.Minute},
		"of a size of which none has run for that long": {[]booking.Class{small}, 100 * time.Minute, 200 * time.Minute},
		"one that has outlived all":                     {[]booking.Class{small}, 400 * time.Minute, 400 * time.Minute},
	} {
		if got := left(&h, c.ran, c.of...); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestLongestIsKnownUnlessRunsVary(t *testing.T) {
	for _, c := range []struct {
		took []time.Duration
		want time.Duration
	}{
		{minutes(10), 0},
		{minutes(10, 20), 20 * time.Minute},
		{minutes(10, 30), 0},
		{minutes(90, 10, 12, 11, 10, 13), 13 * time.Minute}, // only the last five count
		{minutes(1, 2, 1, 500, 3), 0},
	} {
		var h booking.History
		for _, took := range c.took {
			h.Add(took, nightly)
		}
		if got := h.Longest(nightly); got != c.want {
			t.Errorf("after %v it is known to take %s at most, want %s", c.took, got, c.want)
		}
	}
}

func TestRelearnRestoresHistory(t *testing.T) {
	var before, after booking.History
	before.Add(10*time.Minute-time.Millisecond, nightly, small)
	before.Add(20*time.Minute, nightly)
	after.Add(40*time.Minute, nightly)
	after.Relearn(before.Learned(100))
	if got := left(&after, 0, nightly); got != (10+20+40)*time.Minute/3 {
		t.Errorf("one is expected to take %s", got)
	}
	if got := after.Took(); !slices.Equal(got, minutes(10, 20, 40)) {
		t.Errorf("the last runs took %v", got)
	}
	if got := before.Learned(1); len(got) != 2 || got[0].Class != nightly || got[1].Class != (booking.Class{}) {
		t.Errorf("of the last class and of all gangs there is %+v", got)
	}
}

func TestTheOldestAreForgotten(t *testing.T) {
	var h booking.History
	for i := range 100_000 {
		of := booking.Class{Namespace: "team", Application: fmt.Sprint(i)}
		h.Add(time.Minute, of)
		h.Add(time.Minute, of)
		if h.Longest(of) != time.Minute {
			t.Fatalf("the last run, number %d, is forgotten", i)
		}
	}
	if h.Longest(booking.Class{Namespace: "team", Application: "0"}) != 0 {
		t.Error("all are remembered for ever")
	}
}

func TestOnlyItsOwnNamespaceShortensADeclaredRuntime(t *testing.T) {
	var beforeRestart, h booking.History
	beforeRestart.Add(10 * time.Second)
	for range 100 {
		beforeRestart.AddDeclared("podgroup/crashes/old", 10*time.Second, 10*time.Hour)
	}
	h.Relearn(beforeRestart.Learned(10))
	now := gangtest.Epoch0
	for id, want := range map[gang.ID]time.Duration{"podgroup/crashes/new": time.Second, "podgroup/steady/new": time.Hour} {
		run := booking.Run{Gang: id, Launched: now, Runtime: time.Hour, Declared: time.Hour}
		var drawn []time.Duration
		for sample := range uint64(21) {
			drawn = append(drawn, h.Excerpt(nil).Runtimes(nil, now).DrawEnd(&run, now, sample).Sub(now).Round(time.Second))
		}
		if slices.Sort(drawn); drawn[len(drawn)/2] != want {
			t.Errorf("%s runs for %v, want a median of %s", id, drawn, want)
		}
	}
}
