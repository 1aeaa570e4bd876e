package queue

import (
	"cmp"
	"slices"

	"muster.sh/muster/internal/resource"
)

// Standing describes a waiting gang, for a comparison with a gang of another queue.
type Standing struct {
	Queue string
	Asks  resource.Vector
	// Entitled makes the gang count as within its static share, regardless of the current usage.
	Entitled bool
	// Ignored is usage of the queue that does not count toward its shares.
	Ignored resource.Vector
}

// Precedence is the right of one gang to go before another gang that has a booking.
type Precedence int

// The values of Precedence, from weakest to strongest.
const (
	Follows Precedence = iota
	Ties
	// PrecedesByShare means that only the booked gang must borrow, or that it borrows with more past usage or beyond its budget.
	PrecedesByShare
	// PrecedesByRight means that the gang uses its queue's guarantee, or that its queue has a higher priority.
	PrecedesByRight
)

// Policy holds the scheduler's settings that affect all queues.
type Policy struct {
	// Reclaims is true if queues reclaim their fair shares from each other.
	Reclaims bool
	// Backfills is true if gangs can pass a gang that waits for capacity.
	Backfills bool
}

// Policy returns the current Policy.
func (t *Tree) Policy() Policy { return t.policy }

// SetPolicy sets the Policy.
func (t *Tree) SetPolicy(p Policy) { t.policy = p }

// Precedence compares gangs of two queues at the level directly below their common ancestor. A fair share counts only if the
// gang would otherwise reclaim the capacity as soon as the booked gang has started.
func (t *Tree) Precedence(s, booked Standing) Precedence {
	t.update()
	mine, theirs := t.nodes[s.Queue], t.nodes[booked.Queue]
	if mine == nil || theirs == nil || mine.isAbove(theirs) || theirs.isAbove(mine) {
		return Follows
	}
	a, b := t.candidate(mine.below(theirs), mine, s), t.candidate(theirs.below(mine), theirs, booked)
	byRight := cmp.Or(trueFirst(a.isGuaranteed(s.Asks), b.isGuaranteed(booked.Asks)), cmp.Compare(b.child.Priority, a.child.Priority))
	byShare, byBudget, byPast := cmp.Or(compareRights(&a, &b), trueFirst(a.fair, b.fair)), compareBudgets(&a, &b), comparePast(&a, &b)
	switch {
	case byBudget > 0:
		return Follows
	case byRight < 0:
		return PrecedesByRight
	case byBudget < 0:
		return PrecedesByShare
	case byRight > 0, byShare > 0, byShare == 0 && byPast > 0:
		return Follows
	case byShare == 0 && byPast < 0:
		return PrecedesByShare
	case byShare < 0 && (a.entitled || t.policy.Reclaims && !b.child.NotReclaimable && !theirs.NotReclaimable):
		return PrecedesByShare
	}
	return Ties
}

func (c *candidate) isGuaranteed(more resource.Vector) bool {
	for at := c.leaf; at != c.child.parent; at = at.parent {
		if g := at.guarantee(); !g.IsZero() && at.branchOf(c.leaf).staysWithin(more, g.Get) {
			return c.fair || at.branchOf(c.leaf).isEntitledTo(at.forShares(more))
		}
	}
	return false
}

// IsGuaranteed reports whether a request stays within the guarantee of a queue.
func (t *Tree) IsGuaranteed(queue string, more resource.Vector) bool {
	t.update()
	n := t.nodes[queue]
	return n != nil && n.branchOf(n).staysWithin(more, n.guarantee().Get)
}

// HasGuarantees reports whether any queue has a guarantee.
func (t *Tree) HasGuarantees() bool { return !t.root.idle.committed.IsZero() }

// IsEntitled reports whether a request stays within the static shares of a queue and of its ancestors, if some of the queue's
// usage is ignored.
func (t *Tree) IsEntitled(queue string, more, ignored resource.Vector) bool {
	t.update()
	for at := t.nodes[queue]; at != nil && at != t.root; at = at.parent {
		if !at.branchOf(t.nodes[queue]).without(ignored).isEntitledTo(at.forShares(more)) {
			return false
		}
	}
	return true
}

// IsUnrivaled reports whether no other queue has a share or a guarantee by which a future gang could precede this gang. The
// default queue always exists, so it counts only if it is in use or deserves something. The gangs in ahead use their
// queues' shares first.
func (t *Tree) IsUnrivaled(s Standing, ahead []Standing) bool {
	t.update()
	for at := t.nodes[s.Queue]; at != nil && at != t.root; at = at.parent {
		asks, entitled := s.Asks, s.Entitled
		for _, other := range ahead {
			if at.isAbove(t.nodes[other.Queue]) {
				asks, entitled = asks.Add(other.Asks), false
			}
		}
		borrows := !entitled && !at.branchOf(t.nodes[s.Queue]).isEntitledTo(at.forShares(asks))
		if slices.ContainsFunc(at.parent.children, func(n *node) bool {
			unused := n.Name == Default && len(n.Deserved)+len(n.children)+n.waiting.Len() == 0 && n.used.All.IsZero()
			return n != at && (!n.idle.committed.IsZero() || at.mayBorrowFrom(n, s.Asks) || borrows && n.weight() > 0 && !unused)
		}) {
			return false
		}
	}
	return true
}

// mayBorrowFrom reports whether later gangs could take a queue above its static share of a requested resource that a sibling
// deserves. A promise would then keep the sibling from that amount.
func (n *node) mayBorrowFrom(sibling *node, asks resource.Vector) bool {
	return slices.ContainsFunc(sibling.Deserved, func(a resource.Amount) bool {
		limit, limited := n.Capability.Get(a.Name)
		return a.Value > 0 && asks.Get(a.Name) > 0 && (!limited || limit > n.entitled.Get(a.Name))
	})
}

// CommonLimit returns the highest queue that has a limit toward which both demands count, or "" if there is none. Guarantees
// limit the root.
func (t *Tree) CommonLimit(queue string, d *Demand, other string, od *Demand) (highest string) {
	for at, n := t.nodes[queue], t.nodes[other]; at != nil; at = at.parent {
		if !at.isAbove(n) {
			continue
		}
		limited := len(at.MaxExpected) > 0 && !d.Expected.IsZero() && !od.Expected.IsZero() ||
			at != t.root && !d.NonPreemptible.IsZero() && !od.NonPreemptible.IsZero()
		d.All.Each(func(name string, _ int64) {
			_, capped := at.Capability.Get(name)
			limited = limited || (capped || at == t.root && at.idle.committed.Get(name) > 0) && od.All.Get(name) > 0
		})
		if limited {
			highest = at.Name
		}
	}
	return highest
}

// FairShare returns the fair share of a queue, in the flavors of a request.
func (t *Tree) FairShare(queue string, asks resource.Vector) resource.Vector {
	t.update()
	t.divide()
	if n := t.nodes[queue]; n != nil {
		return n.fairFor(asks)
	}
	return resource.Vector{}
}

// UnusedShare returns a queue's FairShare minus its usage. Borrowed resources are negative.
func (t *Tree) UnusedShare(queue string, asks resource.Vector) resource.Vector {
	fair := t.FairShare(queue, asks)
	if n := t.nodes[queue]; n != nil {
		return fair.Sub(n.used.All)
	}
	return fair
}

// SupposePending replaces the demand of a gang, which need not exist, until restore is called.
func (t *Tree) SupposePending(e Entry, more resource.Vector) (restore func()) {
	old, had := t.pending[e.Gang]
	supposed := account{e.Queue, Demand{All: more, User: e.User, Gangs: 1}}
	if had {
		supposed.charge.Gangs = old.charge.Gangs
	}
	change := func(sign int64) {
		t.countPending(old, -sign)
		t.countPending(supposed, sign)
		t.dividedAt = 0
	}
	change(1)
	t.pending[e.Gang] = supposed
	return func() {
		if t.pending[e.Gang] = old; !had {
			delete(t.pending, e.Gang)
		}
		change(-1)
	}
}

// IsCloser reports whether a queue and near are in a subtree that does not contain far.
func (t *Tree) IsCloser(queue, near, far string) bool {
	t.update()
	own, other := t.nodes[queue], t.nodes[far]
	return own != nil && other != nil && !own.isAbove(other) && own.below(other).isAbove(t.nodes[near])
}
