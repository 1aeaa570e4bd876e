package queue_test

import (
	"testing"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/queue"
)

// A waiting gang adds demand to one of the flavors that it accepts, and must have the same rights in the others.
func TestAFlavorWithoutSharesDoesNotChangeARightToGoFirst(t *testing.T) {
	gpusIn := func(flavor string, n int64) resource.Vector {
		n = resource.FromWhole(resource.GPU, n)
		return resource.Vector{}.With(resource.GPU, n).With(resource.GPU+"@"+flavor, n)
	}
	tr := tree(queue.Spec{Name: "many", Weight: 3}, queue.Spec{Name: "few"})
	tr.SetPolicy(queue.Policy{Reclaims: true, Backfills: true})
	tr.SetTotal(gpusIn("a", 16).Add(gpusIn("b", 16)))
	tr.Charge("running", "many", queue.Demand{All: gpusIn("a", 16)})
	tr.SetPending("backlog", "many", queue.Demand{All: gpusIn("a", 40)})
	tr.SetPending("booked", "few", queue.Demand{All: gpusIn("b", 16)})
	booked := queue.Standing{Queue: "few", Asks: gpusIn("b", 16)}
	if asks := gpusIn("b", 4); !asks.Fits(tr.FairShare("many", asks)) || !asks.Fits(tr.UnusedShare("many", asks)) {
		t.Errorf("the fair share is %v, which lacks the flavor without demand", tr.FairShare("many", asks))
	}
	// The static share is 19 GPUs, and the fair share 24.
	for gpus, want := range map[int64]queue.Precedence{4: queue.PrecedesByShare, 12: queue.Ties} {
		if got := tr.Precedence(queue.Standing{Queue: "many", Asks: gpusIn("b", gpus)}, booked); got != want {
			t.Errorf("%d GPUs have the precedence %d, want %d", gpus, got, want)
		}
	}
}
