package explain

import (
	"strings"
	"testing"
	"time"

	explainv1 "muster.sh/muster/api/explain/v1"
)

func TestTheStartTimeNamesASoonerFlavor(t *testing.T) {
	booked := time.Now().Add(2 * time.Hour)
	for sooner, want := range map[time.Duration]string{
		time.Hour:   "about " + clock(booked.Add(-time.Hour)) + " in flavor h100; otherwise " + clock(booked) + " at the latest",
		time.Second: clock(booked) + " at the latest",
	} {
		g := &explainv1.Gang{Start: &explainv1.Start{At: booked}, Flavors: []explainv1.FlavorStart{
			{Flavor: "a100"},
			{Flavor: "h100", Prediction: explainv1.Foretold{Estimate: &explainv1.Start{Supposed: booked.Add(-sooner)}}},
		}}
		if got := startOf(g); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want the prefix %q", got, want)
		}
	}
}
