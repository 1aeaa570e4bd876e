package preemption

import (
	"slices"

	"muster.sh/muster/scheduler/planner"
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
		r := s.q.Relocate(u)
		r.Quick = true
		if found.Units[i].Relocates = len(r.Wants) > 0 && !s.isExhausted() && s.placeOn(txn, r); !found.Units[i].Relocates {
			lost = append(lost, u)
		}
	}
	return found, s.q.Rights.Allow(lost) && s.q.Rights.MissingQuota(lost) == 0
}
