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
		g := &explainv1.Gang{Phase: "Waiting", Start: &explainv1.Start{At: booked, Supposed: booked.Add(-sooner)}}
		if got := startOf(g); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want the prefix %q", got, want)
		}
	}
}

func TestTheOnlyFlavorHasNoTimeOfItsOwnBesideALikelyStart(t *testing.T) {
	at := time.Now().Add(time.Hour)
	g := &explainv1.Gang{Start: &explainv1.Start{}, Flavors: []explainv1.FlavorStart{{Flavor: "a100"}}}
	p := &g.Flavors[0].Prediction
	p.Verdict, p.Estimate = &explainv1.Verdict{Summary: "waiting"}, &explainv1.Start{Supposed: at}
	for _, likely := range []*explainv1.Likely{nil, {At: at}} {
		g.Start.Likely = likely
		if text := strings.Join(output.Terminal{}.Lines(gangDetails(g)), "\n"); strings.Contains(text, "can start") != (likely == nil) {
			t.Errorf("with the likely start %v: got %q", likely, text)
		}
	}
}

func TestAGangThatNeedsActionHasNoFlavorThatCanStart(t *testing.T) {
	g := &explainv1.Gang{Verdict: explainv1.Verdict{NeedsAction: true}, Flavors: []explainv1.FlavorStart{{Flavor: "a100"}}}
	if text := strings.Join(output.Terminal{}.Lines(gangDetails(g)), "\n"); strings.Contains(text, "can start") {
		t.Errorf("got %q", text)
	}
}
