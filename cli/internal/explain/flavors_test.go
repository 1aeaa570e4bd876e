package explain

import (
	"strings"
	"testing"
	"time"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
)

func TestTheStartTimeNamesASoonerFlavor(t *testing.T) {
	booked := time.Now().Truncate(time.Minute).Add(2*time.Hour + time.Second)
	roundedUp := output.Clock(booked.Add(time.Minute))
	for sooner, want := range map[time.Duration]string{
		time.Hour:   "about " + output.Clock(booked.Add(-time.Hour)) + " in another flavor; otherwise " + roundedUp + " at the latest",
		time.Second: roundedUp + " at the latest",
	} {
		g := &explainv1.Gang{Start: &explainv1.Start{At: booked, Supposed: booked.Add(-sooner)}}
		if got := startOf(g); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want the prefix %q", got, want)
		}
	}
}
