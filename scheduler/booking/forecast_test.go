package booking_test

import (
	"slices"
	"testing"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/ledger"
)

// fullSince returns an outlook in which one gang has used the only node since the given time.
func fullSince(launched time.Time, runtime time.Duration) *booking.Outlook {
	four := gangtest.Shape(4, 1)
	book := ledger.New()
	book.SetNode(cluster.Node{Name: "n", Ready: true, Allocatable: four.Request.With("pods", 110)})
	book.SetPod(cluster.Pod{ID: "runs-0", Node: "n", Gang: "runs", Request: four.Request})
	return &booking.Outlook{
		Now: launched.Add(time.Minute), Book: book, History: &booking.History{},
		Runs:   slices.Values([]booking.Run{{Gang: "runs", Launched: launched, Runtime: runtime}}),
		Exists: func(gang.ID) bool { return true },
	}
}

func TestStartIsKnownIfAwaitedGangsDeclareRuntimes(t *testing.T) {
	launched := gangtest.Epoch0
	started := func(gang.ID) (time.Time, bool) { return launched, true }
	for name, runtime := range map[string]time.Duration{"they do": 10 * time.Minute, "they don't": 0} {
		t.Run(name, func(t *testing.T) {
			o := fullSince(launched, runtime)
			f := booking.NewForecast(o.Now)
			if f.Renew(request(1, 4), o, ""); !slices.Equal(f.On, []string{"n"}) {
				t.Fatalf("it is to start on %v", f.On)
			}
			if known := runtime > 0; f.Known != known || f.IsDue(f.At) != known || !known && f.WhyUnknown == "" {
				t.Errorf("it is known: %t, and not because %q", f.Known, f.WhyUnknown)
			}
			if runtime > 0 && !f.At.Equal(launched.Add(booking.Startup+runtime)) {
				t.Errorf("it is to start at %s", f.At)
			}
			for after, want := range map[time.Duration]bool{-time.Second: true, time.Second: false} {
				if f.EndsBefore(booking.Ending{At: f.At.Add(after), Known: true}, false, false, started) != want {
					t.Errorf("one that ends %s after that is backfilled: %t", after, !want)
				}
				foretold := booking.Ending{At: f.At.Add(after), Runs: 2}
				if f.EndsBefore(foretold, false, true, started) != want || f.EndsBefore(foretold, false, false, started) != (want && !f.Known) {
					t.Errorf("a gang that is predicted to end %s after the start is backfilled as if it had no forecast, or a known end", after)
				}
			}
		})
	}
}

func TestPatienceForGangsWithoutRuntimeGrows(t *testing.T) {
	o := fullSince(gangtest.Epoch0, 0)
	f := booking.NewForecast(o.Now)
	last := time.Duration(0)
	for range 5 {
		f.Renew(request(1, 4), o, "")
		patience := f.Until.Sub(o.Now)
		if why := f.WhyStale(f.Until.Add(-1), o.Book.Changes()); patience <= last || why != "" {
			t.Errorf("after %s it lasts for %s, and is over before: %q", last, patience, why)
		}
		if last, o.Now = patience, f.Until; f.WhyStale(o.Now, o.Book.Changes()) == "" {
			t.Errorf("after %s it isn't over", patience)
		}
	}
}
