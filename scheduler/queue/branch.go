package queue

import "muster.sh/muster/internal/resource"

// branch is a queue as it is compared with its shares for the gangs of one leaf, which is the queue itself or a descendant.
type branch struct {
	*node
	// taken is the usage plus the unused guarantees that are withheld from the leaf. Those guarantees are part of the queue's
	// share, so they must neither justify the leaf's reclaim nor protect its gangs.
	taken resource.Vector
}

func (n *node) branchOf(leaf *node) branch {
	b := branch{n, n.used.All}
	if n == leaf || n.idle.promised.IsZero() {
		return b
	}
	for at := leaf; at != n; at = at.parent {
		unusedOfAll := at.parent.own.Add(at.parent.promised).Sub(at.parent.used.All)
		b.taken = b.taken.Add(unusedOfAll).Sub(at.committed.Sub(at.used.All))
	}
	return b
}

// without ignores some of the leaf's usage.
func (b branch) without(ignored resource.Vector) branch {
	if !ignored.IsZero() {
		b.taken = b.taken.Sub(ignored)
	}
	return b
}

// isWithinFair reports whether a queue stays within its fair share if it gets the additional resources in more.
func (b branch) isWithinFair(more resource.Vector) bool {
	return more.Fits(b.fairFor(more).Sub(b.taken))
}

// isEntitledTo is like isWithinFair, for the static share.
func (b branch) isEntitledTo(more resource.Vector) bool {
	ok := true
	more.Each(func(name string, asked int64) {
		ok = ok && (asked <= 0 || b.taken.Get(name)+asked <= b.entitled.Get(name))
	})
	return ok
}

// staysWithin reports whether a queue has a positive amount for some resources of a request, and exceeds none of them.
func (b branch) staysWithin(more resource.Vector, amountOf func(name string) int64) bool {
	named, within := false, true
	more.Each(func(name string, asked int64) {
		if amount := amountOf(name); amount > 0 {
			named, within = true, within && b.taken.Get(name)+asked <= amount
		}
	})
	return named && within
}
