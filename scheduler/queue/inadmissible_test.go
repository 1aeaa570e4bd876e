package queue_test

import (
	"slices"
	"testing"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// turnOf returns the gangs that one turn yields.
func turnOf(tr *queue.Tree) (went []gang.ID) {
	turn := tr.Turn()
	for e, ok := turn.Next(); ok; e, ok = turn.Next() {
		went = append(went, e.Gang)
	}
	return went
}

func TestInadmissibleGangIsConsideredAfterRequeue(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*queue.Tree)
		want   []gang.ID
	}{
		"nothing":                  {func(*queue.Tree) {}, []gang.ID{"second"}},
		"it is requeued":           {func(tr *queue.Tree) { tr.Requeue("first") }, []gang.ID{"first", "second"}},
		"it is requeued twice":     {func(tr *queue.Tree) { tr.Requeue("first"); tr.Requeue("first") }, []gang.ID{"first", "second"}},
		"it is added again":        {func(tr *queue.Tree) { tr.Add(in("first", 1, "a")) }, []gang.ID{"first", "second"}},
		"it has gone":              {func(tr *queue.Tree) { tr.Remove("first"); tr.Requeue("first") }, []gang.ID{"second"}},
		"it is in another queue":   {func(tr *queue.Tree) { tr.Add(in("first", 1, "b")) }, []gang.ID{"first", "second"}},
		"the other one goes":       {func(tr *queue.Tree) { tr.Remove("second") }, nil},
		"all are inadmissible":     {func(tr *queue.Tree) { tr.MarkInadmissible("second") }, nil},
		"an unknown one is marked": {func(tr *queue.Tree) { tr.MarkInadmissible("nobody") }, []gang.ID{"second"}},
	} {
		t.Run(name, func(t *testing.T) {
			tr := tree(queue.Spec{Name: "a"}, queue.Spec{Name: "b"})
			tr.Add(in("first", 1, "a"))
			tr.Add(in("second", 2, "a"))
			tr.MarkInadmissible("first")
			if tr.Len() != 2 || tr.Position("first") != 1 || tr.Position("second") != 1 {
				t.Errorf("%d wait; they are at %d and %d", tr.Len(), tr.Position("first"), tr.Position("second"))
			}
			c.change(tr)
			if got := turnOf(tr); !slices.Equal(got, c.want) {
				t.Errorf("%q have gone, want %q", got, c.want)
			}
		})
	}
}

func TestAGangMayBecomeInadmissibleInItsTurn(t *testing.T) {
	tr := tree(queue.Spec{Name: "a"})
	for i, id := range []string{"first", "second", "third"} {
		tr.Add(in(id, i, "a"))
	}
	turn := tr.Turn()
	var went []gang.ID
	for e, ok := turn.Next(); ok; e, ok = turn.Next() {
		if went = append(went, e.Gang); e.Gang != "third" {
			tr.MarkInadmissible(e.Gang)
		}
	}
	if want := []gang.ID{"first", "second", "third"}; !slices.Equal(went, want) {
		t.Errorf("%q have gone, want %q", went, want)
	}
	if got := turnOf(tr); !slices.Equal(got, []gang.ID{"third"}) {
		t.Errorf("in the next turn %q have gone", got)
	}
}

func TestRequeueWakesQuietQueue(t *testing.T) {
	tr := tree(queue.Spec{Name: "a", Capability: limit(1), Backfill: true})
	for i, id := range []string{"inadmissible", "second", "third"} {
		tr.Add(in(id, i, "a"))
	}
	tr.MarkInadmissible("inadmissible")
	ask := func() (went []gang.ID) {
		turn := tr.Turn()
		for e, ok := turn.Next(); ok; e, ok = turn.Next() {
			went = append(went, e.Gang)
			turn.RequestQuota(e, whole(2))
		}
		return went
	}
	if got := ask(); !slices.Equal(got, []gang.ID{"second", "third"}) {
		t.Errorf("%q have gone", got)
	}
	if got := ask(); !slices.Equal(got, []gang.ID{"second"}) {
		t.Errorf("%q have gone, though all are refused as the first is", got)
	}
	tr.Requeue("inadmissible")
	if got := ask(); !slices.Equal(got, []gang.ID{"inadmissible"}) {
		t.Errorf("%q have gone after one was requeued, want it: the others are refused as before", got)
	}
}
