package preemption

import (
	"slices"

	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// A queue that borrows capacity can have pods on every node, and so block a gang that needs whole nodes: emptying those
// nodes would evict more pods than the gang may reclaim from that queue. To solve this, victims that fit into the
// remaining free capacity do not count as a loss for their queue.

// runRelocating searches for victims, and may exceed the amount that the waiting gang is allowed to reclaim. The
// additional victims must fit on other nodes.
func (s *search) runRelocating() (Found, bool) {
	s.ignoresRights = true
	clear(s.banned)
	set, shares, ok := s.choose()
	if !ok {
		return Found{}, false
	}
	return s.relocate(set, shares)
}

// relocate converts a set of victims to a search result. It reports whether the waiting gang is allowed to evict the
// victims that cannot move to other nodes.
func (s *search) relocate(set []int, shares []planner.Share) (Found, bool) {
	found := s.found(set, shares)
	txn := s.supposeGone(set)
	hold(txn, s.q.Request.Wants, shares)
	var lost []*Unit
	for i, u := range slices.Backward(s.unitsOf(set)) { // The most expensive units are usually the largest.
		s.work += len(s.rows)
		if found.Units[i].Relocates = !s.isExhausted() && moves(txn, s.q.Relocate(u)); !found.Units[i].Relocates {
			lost = append(lost, u)
		}
	}
	return found, s.q.Rights.Allow(lost) && s.q.Rights.MissingQuota(lost) == 0
}

// moves holds capacity for the request of a victim, and reports whether it fits. An empty request does not.
func moves(txn *ledger.WhatIf, r planner.Request) bool {
	r.Quick = true
	return len(r.Wants) > 0 && placeOn(txn, r)
}

// Relocate divides victims into those that fit on other nodes now, and the rest. after is the cluster without the departing
// pods. The victims that the search moved are placed first and in the same order, so that they fit again if nothing has changed.
func (p *Preemption) Relocate(after *ledger.WhatIf, victims []Unit, request func(*Unit) planner.Request) (moved, lost []queue.Loss) {
	rank := map[Victim]int{}
	for i := range p.Victims {
		if u := &p.Victims[i]; u.Relocates {
			rank[u.Victim()] = i + 1
		}
	}
	hold(after, p.Layout.Wants, p.Layout.Shares)
	for _, u := range slices.SortedStableFunc(slices.Values(victims), func(a, b Unit) int { return rank[b.Victim()] - rank[a.Victim()] }) {
		if moves(after, request(&u)) {
			moved = append(moved, u.Loss)
		} else {
			lost = append(lost, u.Loss)
		}
	}
	return moved, lost
}
