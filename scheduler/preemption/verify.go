package preemption

import (
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Victim returns the identity of a unit.
func (u *Unit) Victim() Victim {
	if u.Whole {
		return Victim{Gang: u.Gang}
	}
	return Victim{Gang: u.Gang, Pod: u.Pods[0].ID}
}

// Alternatives returns the nodes and victims that a Check may choose for a query. The function allowed further
// restricts the nodes for each Want (group of identical pods).
func (q *Query) Alternatives(book *ledger.Book, allowed func(want int, n *cluster.Node) bool) *Alternatives {
	s := newSearch(book, q, true)
	a := &Alternatives{Free: map[string]resource.Vector{}}
	for w := range q.Request.Wants {
		shape := &q.Request.Wants[w].Shape
		want := WantNodes{Request: shape.Request}
		for i := range s.rows {
			row := &s.rows[i]
			name := row.Node.Name
			if row.Takes(shape) && allowed(w, row.Node) && !q.Request.Excludes(shape, name) {
				want.Nodes, a.Free[name] = append(want.Nodes, name), row.Free
			}
		}
		a.Wants = append(a.Wants, want)
	}
	for k, u := range s.units {
		if !s.allowed([]int{k}) {
			continue
		}
		c := Candidate{Victim: u.Victim(), Cost: u.Cost}
		for _, p := range u.Pods {
			pod, _ := book.Pod(p.ID)
			c.Parts = append(c.Parts, Part{Pod: p.ID, Node: pod.Node, Request: pod.Request})
		}
		for _, id := range u.Slots {
			c.Parts = append(c.Parts, Part{Node: book.Slot(id).Node, Request: book.Slot(id).Shape.Request})
		}
		a.Candidates = append(a.Candidates, c)
	}
	return a
}

// Verify checks a given plan against the current state: the waiting gang must be allowed to evict the victims, and the
// gang's pods must then fit on the given nodes. Verify adds victims if the gang lacks quota. It returns false if a
// victim is no longer in q.Units.
func (q *Query) Verify(book *ledger.Book, members []PlannedMember, victims []Victim) (Found, bool) {
	s := newSearch(book, q, true)
	defer func() { q.Work += s.work }()
	chosen := make(map[Victim]bool, len(victims))
	for _, v := range victims {
		chosen[v] = true
	}
	var set []int
	for k, u := range s.units {
		if chosen[u.Victim()] {
			set = append(set, k)
		}
	}
	g := s.emptyScenario()
	g.setEvicted(true, set...)
	s.ignoresRights = q.Relocate != nil && !s.allowed(g.set)
	if len(set) < len(chosen) || !s.allowed(g.set) || s.lack(g.set) > 0 && !g.coverQuota() ||
		!q.Request.MissingFree(cluster.View{Rows: g.rows}).IsZero() {
		return Found{}, false
	}
	found := s.found(g.set, nil)
	txn := s.supposeGone(g.set)
	for _, m := range members {
		want := &q.Request.Wants[m.Want]
		if row, exists := txn.Row(m.Node); !exists || row.Times(&want.Shape, 1) == 0 {
			return Found{}, false
		}
		txn.Hold(ledger.Slot{Role: want.Role, Node: m.Node, Shape: want.Shape})
		found.Shares = append(found.Shares, planner.Share{Want: m.Want, Node: m.Node, Count: 1})
	}
	if s.ignoresRights {
		return s.relocate(g.set, found.Shares)
	}
	s.thorough = true
	return found, s.placeElsewhere(g.set, found.Shares) == nothing && (q.Kind == Reclaim || len(found.Units) > 0)
}

// Pods returns the pods of all victims.
func (f *Found) Pods() []gang.PodID {
	var pods []gang.PodID
	for _, u := range f.Units {
		for _, p := range u.Pods {
			pods = append(pods, p.ID)
		}
	}
	return pods
}
