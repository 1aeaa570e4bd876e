package preemption

import (
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// missing describes why evicting a set of victims is not enough to start the waiting gang.
type missing struct {
	// want is the index of the first Want (group of identical pods) that lacks capacity, and members is the number of
	// its pods that do not fit.
	want, members int
	// jammed is true if each Want (group of identical pods) fits by itself, but the Wants do not all fit together.
	jammed bool
	// unit is the index of a victim in the set that cannot be placed on any other node.
	unit int
	// quota is the quota that the gang lacks, as measured by Rights.MissingQuota.
	quota float64
	// minFree is true if the cluster has less free capacity than the request's MinFree.
	minFree bool
}

var nothing = missing{want: -1, unit: -1}

// prove verifies that the waiting gang has enough quota and capacity after the given set of victims is evicted. It also
// verifies that victims that must be moved fit on other nodes.
func (s *search) prove(set []int) ([]planner.Share, missing) {
	if lack := s.lack(set); lack > 0 {
		return nil, missing{want: -1, unit: -1, quota: lack}
	}
	supposed, m := s.suppose(set)
	if m != nothing {
		return nil, m
	}
	rows := slices.Clone(s.rows)
	for _, r := range supposed {
		rows[r.at] = r.row
	}
	shares, m := s.plan(rows)
	if m != nothing {
		return nil, m
	}
	return shares, s.placeElsewhere(set, shares)
}

// lack returns the quota that the waiting gang still lacks after the given set of victims is evicted.
func (s *search) lack(set []int) float64 {
	if s.q.Rights == nil {
		return 0
	}
	s.work += len(set)
	return s.q.Rights.MissingQuota(s.unitsOf(set))
}

// supposed is the state that a node would have after evictions.
type supposed struct {
	at  int
	row cluster.Row
}

// suppose returns the new state of each node that changes when the given set of victims is evicted. As a quick check,
// it also reports a Want (group of identical pods) that does not fit even if the gang's other pods are ignored.
func (s *search) suppose(set []int) ([]supposed, missing) {
	var rows []supposed
	m := s.missingAfter(set, func(i int, row cluster.Row) { rows = append(rows, supposed{i, row}) })
	return rows, m
}

// missingAfter is like suppose, but passes each changed node to visit.
func (s *search) missingAfter(set []int, visit func(int, cluster.Row)) missing {
	total := slices.Clone(s.total)
	for _, i := range s.rowsOf(set) {
		row := s.without(i, set)
		visit(i, row)
		for w := range total {
			total[w] += s.times(w, i, row) - s.fit[w][i]
		}
	}
	for w := range total {
		if lack := s.q.Request.Wants[w].Count - total[w]; lack > 0 {
			return missing{want: w, members: lack, unit: -1}
		}
	}
	return nothing
}

// plan runs the planner for the waiting gang on the given simulated node states.
func (s *search) plan(rows []cluster.Row) ([]planner.Share, missing) {
	s.work += len(rows)
	r := s.q.Request
	r.Quick = !s.thorough
	shares, v := planner.Plan(cluster.View{Rows: rows}, r)
	if v.Code == "" {
		return shares, nothing
	}
	if !v.MinFree.IsZero() {
		return nil, missing{want: -1, unit: -1, minFree: true}
	}
	w := slices.IndexFunc(s.q.Request.Wants, func(w planner.Want) bool { return w.Role == v.Role && w.Count == v.Wanted })
	return nil, missing{want: max(w, 0), members: max(v.Wanted-v.Placed, 1), unit: -1, jammed: true}
}

// placeElsewhere checks that the given victims fit in the capacity that remains after the waiting gang is placed.
func (s *search) placeElsewhere(set []int, shares []planner.Share) missing {
	if !slices.ContainsFunc(set, func(u int) bool { return len(s.units[u].Elsewhere.Wants) > 0 }) {
		return nothing
	}
	txn := s.supposeGone(set)
	hold(txn, s.q.Request.Wants, shares)
	for _, u := range set {
		r := s.units[u].Elsewhere
		if len(r.Wants) == 0 {
			continue
		}
		s.work += len(s.rows)
		if r.Quick = !s.thorough; !placeOn(txn, r) {
			return missing{want: -1, unit: u}
		}
	}
	return nothing
}

// supposeGone returns a simulation of the ledger without the given victims and without the pods that are already
// terminating.
func (s *search) supposeGone(set []int) *ledger.WhatIf {
	txn := s.book.Suppose()
	txn.Evict(s.q.Leaving...)
	txn.Release(s.q.Kept...)
	txn.Hold(s.q.Promised...)
	for _, u := range set {
		for _, i := range s.units[u].rows {
			txn.Evict(s.units[u].on[i]...)
			txn.Release(s.units[u].held[i]...)
		}
	}
	return txn
}

func hold(txn *ledger.WhatIf, wants []planner.Want, shares []planner.Share) {
	for _, share := range shares {
		for range share.Count {
			txn.Hold(ledger.Slot{Role: wants[share.Want].Role, Node: share.Node, Shape: wants[share.Want].Shape})
		}
	}
}

// placeOn holds capacity for a request in a simulation, and reports whether the request fits.
func placeOn(txn *ledger.WhatIf, r planner.Request) bool {
	shares, v := planner.Plan(txn.View(), r)
	if v.Code == "" {
		hold(txn, r.Wants, shares)
	}
	return v.Code == ""
}
