package queue

import "muster.sh/muster/scheduler/gang"

// Pin moves the booked gang to the front of the order. Other gangs were backfilled only because they would not delay
// the booked gang, so that gang must keep its booked capacity even if its queue would now be ordered later. An empty ID
// removes the pin.
//
// Earlier gangs of the same queue, and queues of higher priority, still go before the pinned gang. If the gang's queue
// would have to borrow, queues that do not need to borrow also go first: see overridesPin.
func (t *Tree) Pin(id gang.ID) {
	if t.pinned != id {
		t.pinned = id
		t.version++
	}
}

// SetReclaims sets whether queues reclaim their fair shares from each other.
func (t *Tree) SetReclaims(reclaims bool) { t.reclaims = reclaims }

// pinned returns the gang that Pin moved to the front, if that gang goes ahead of the candidate that would otherwise be
// next (first). It returns nil if that candidate stays next or belongs to the same queue as the pinned gang.
func (t *Turn) pinned(first *candidate) *Entry {
	n := t.tree.waits[t.tree.pinned]
	if n == nil || first == nil || t.ended[n] {
		return nil
	}
	e, ok := n.admissible.After(nil)
	if !ok || e.Gang != t.tree.pinned || t.hadTurn(n, e) || first.leaf == n || t.yields(n, e, first) {
		return nil
	}
	return &e
}

// hadTurn reports whether the first gang of a queue was already considered in this pass. Gangs that were considered
// before that gang might have been marked inadmissible since then.
func (t *Turn) hadTurn(n *node, first Entry) bool {
	last, seen := t.last[n]
	if !seen {
		return false
	}
	next, ok := n.admissible.After(&last)
	return !ok || next.Gang != first.Gang
}

// yields reports whether a gang of queue n must let another candidate go first. It compares the two branches of the
// tree directly below the common ancestor of both queues.
func (t *Turn) yields(n *node, e Entry, to *candidate) bool {
	if n.isAbove(to.leaf) || to.leaf.isAbove(n) {
		return true
	}
	own, other := t.candidate(n.below(to.leaf), n, e), t.candidate(to.leaf.below(n), to.leaf, to.next)
	return t.tree.overridesPin(other, own)
}

// overridesPin reports whether a candidate may go before the candidate of the pinned gang. The queues of the two
// candidates must be siblings. A fair share counts only if the candidate would otherwise reclaim the capacity as soon as
// the pinned gang has started.
func (t *Tree) overridesPin(c, pinned *candidate) bool {
	return c.child.Priority > pinned.child.Priority || compareRights(c, pinned) < 0 ||
		t.reclaims && c.fair && !pinned.fair && !pinned.child.NotReclaimable && !pinned.leaf.NotReclaimable
}
