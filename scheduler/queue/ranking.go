package queue

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/ordered"
)

// candidate is a queue together with the next gang of that queue and its descendants.
type candidate struct {
	child, leaf *node
	next        Entry
	// entitled is true if the child queue stays within its static share when the gang starts. fair is true if the queue
	// stays within its static share or its fair share.
	entitled, fair bool
	// ignoresPast is true if the gang is entitled, even if the static share shrinks to fit the capabilities of the ancestors.
	ignoresPast bool
	// overBudget is true if a queue from leaf up to child has used up its budget.
	overBudget bool
	// usesAncestorsShare is true if that queue is below child, and exceeds its own share.
	usesAncestorsShare bool
}

// candidate builds the candidate of the queue child from a waiting gang (next). The gang waits in the queue leaf, and
// child is leaf or one of its ancestors.
func (t *Turn) candidate(child, leaf *node, next Entry) *candidate {
	more := t.tree.requests[next.Gang]
	if len(t.tree.promises) > 0 && t.tree.promises[promised+next.Gang] {
		more = resource.Vector{} // the queue is already charged for the capacity that is promised to the gang
	}
	c := t.tree.candidate(child, leaf, Standing{Asks: more})
	c.next = next
	return &c
}

func (t *Tree) candidate(child, leaf *node, s Standing) candidate {
	b := child.branchOf(leaf).without(s.Ignored)
	c := candidate{child: child, leaf: leaf, entitled: s.Entitled || b.isEntitledTo(child.forShares(s.Asks))}
	c.ignoresPast = c.entitled && (child.past == nil || b.isWithinCappedShare(s.Asks))
	if spent := child.overBudget(leaf); spent != nil {
		c.overBudget, c.usesAncestorsShare = true, spent != child && !t.candidate(spent, leaf, s).fair
	}
	if c.fair = c.entitled; !c.fair && child.parent != nil && len(child.parent.children) > 1 {
		t.divide()
		c.fair = slices.ContainsFunc(t.namedParts(s.Asks), b.isWithinFair)
	}
	return c
}

// GoesBefore reports whether a gang e that has not been submitted, and requests more, is certain to be considered before
// a waiting gang of another queue. The gangs ahead of e in its queue must go before the waiting gang too.
func (t *Turn) GoesBefore(e Entry, more resource.Vector, waiting Entry) bool {
	mine, theirs := t.tree.nodes[e.Queue], t.tree.nodes[waiting.Queue]
	if mine == nil || theirs == nil || mine.isAbove(theirs) || theirs.isAbove(mine) {
		return false
	}
	own, other := mine.below(theirs), t.candidate(theirs.below(mine), theirs, waiting)
	goesFirst := func(c *candidate) bool { return before(c, other) < 0 }
	for ahead := range mine.admissible.All() {
		if !ahead.Before(e) {
			break
		}
		if ahead.Gang != e.Gang && !goesFirst(t.candidate(own, mine, ahead)) {
			return false
		}
	}
	c := t.tree.candidate(own, mine, Standing{Asks: more})
	c.next, c.fair = e, c.entitled // The fair share would change with the new demand.
	return goesFirst(&c)
}

// ranking returns a heap with the candidate of each child of a queue. The candidate that goes next is at the top.
func (t *Turn) ranking(n *node) *ordered.Heap[*candidate] {
	all := t.rankings[n]
	if all == nil {
		var list []*candidate
		for _, c := range n.children {
			if next := t.first(c); next != nil {
				list = append(list, next)
			}
		}
		all = ordered.NewHeap(func(a, b **candidate) bool { return before(*a, *b) < 0 }, list...)
		t.rankings[n] = all
	}
	return all
}

// refresh recomputes the candidates of a queue and its ancestors. The queue's candidate is usually near the top of the
// heap.
func (t *Turn) refresh(n *node) {
	for ; n.parent != nil; n = n.parent {
		all := t.rankings[n.parent]
		if all == nil {
			return // the ranking has not been built yet
		}
		i := slices.IndexFunc(all.Items(), func(c *candidate) bool { return c.child == n })
		switch next := t.first(n); {
		case i < 0:
		case next == nil:
			all.Remove(i)
		default:
			all.Items()[i] = next
			all.Fix(i)
		}
	}
}
