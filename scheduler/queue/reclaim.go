package queue

import (
	"slices"

	"muster.sh/muster/internal/resource"
)

// ReclaimRights defines which capacity a waiting gang may take from running gangs.
//
// From another queue, the gang may take capacity beyond that queue's fair share, as long as the gang's own queue stays
// within its fair share. Two queues are compared at the level below their common ancestor, so each queue has the rights
// of its ancestors. In its own queue, the gang may evict gangs of lower priority, and elastic members of equal or lower
// priority. In any queue, the gang may evict gangs that exceed their declared runtime, if the gang was booked to start
// on their capacity.
type ReclaimRights struct {
	tree     *Tree
	claimant *node
	more     resource.Vector
	priority int64
	// neverPreempts is true if the gang must not preempt gangs of lower priority.
	neverPreempts bool
	// leaving lists the evictions that happen even if this gang preempts nothing.
	leaving []Loss
	// exists is true if the tree's demand already includes the gang's request.
	exists bool
	// confined holds the fair shares, computed without the free capacity that the gang cannot use. It is nil unless
	// Confine was called.
	confined map[*node]resource.Vector
	// busy holds the fair shares that queues would have if the gang's queue had unlimited demand. It is nil unless
	// Widen was called.
	busy map[*node]resource.Vector
	// replaceable is the share that victims in the gang's own queue can return. It is zero unless MayReplace was called.
	replaceable returned
	// grounds caches groundsAt.
	grounds map[level][]ground
	// IgnoreReclaimable allows taking borrowed capacity back even from queues that are marked as not reclaimable.
	IgnoreReclaimable bool
	// Ended lists the gang's victims that have already ended. The resources that the gang lacked before then still justify its
	// other evictions, so that a plan does not invalidate itself.
	Ended []Loss
	// UsedElsewhere, if set, returns the usage of a queue and its descendants on the nodes that the gang cannot use.
	UsedElsewhere func(queue string) resource.Vector
}

// Loss is capacity that a queue would lose through an eviction.
type Loss struct {
	Queue string
	// Priority is the victim's effective priority in its queue.
	Priority int64
	// Elastic is true if the victim is an optional member, beyond its gang's minimum size.
	Elastic bool
	// Late is true if the victim exceeds its declared runtime and the waiting gang was booked to start on its capacity.
	Late bool
	// Confined is true if the victim's gang is also unable to use the free nodes that the waiting gang cannot use.
	Confined bool
	// WentFirst is true if the waiting gang's queue had to wait for the victim's booking. The share of a pool must not reverse that
	// order, or the pool would be drained in vain.
	WentFirst bool
	Of        resource.Vector
	// AboveMinimum is the capacity of the optional members, if the victim is a whole gang. This capacity is included in
	// Of. The victim counts as borrowing only if its required members alone would borrow. Otherwise the victim could
	// reclaim the capacity back for its required members.
	AboveMinimum resource.Vector
	// Unusable is the part of the lost capacity (Of) that the waiting gang's queue cannot use after the eviction.
	Unusable resource.Vector
	// Times is the number of identical losses. Zero means one.
	Times int64
}

// all returns the total of the identical losses.
func (l *Loss) all() resource.Vector {
	if l.Times <= 1 {
		return l.Of
	}
	return l.Of.Scale(l.Times)
}

// ReclaimRights returns the rights of a gang that requests the resources in more. leaving lists the evictions that are
// already in progress. If neverPreempts is set, the gang may not evict gangs because of their lower priority.
func (t *Tree) ReclaimRights(e Entry, more resource.Vector, neverPreempts bool, leaving []Loss) *ReclaimRights {
	t.update()
	pending := t.pending[e.Gang]
	r := &ReclaimRights{
		tree: t, claimant: t.ensureQueue(e.Queue), more: more, priority: e.Priority, neverPreempts: neverPreempts, leaving: leaving,
		exists: pending.queue == e.Queue && more.Fits(pending.charge.All), grounds: map[level][]ground{},
	}
	r.divide()
	return r
}

// divide brings the fair shares up to date, including the gang's request in the demand.
func (r *ReclaimRights) divide() {
	if r.exists {
		r.tree.divide()
	} else {
		r.tree.divideWith(r.claimant.Name, r.more)
	}
}

// Widen extends the rights of a gang whose victims free more capacity than the gang needs, for example one
// large pod on each of several nodes. The fair shares of other queues include all capacity that the gang's queue does
// not request, so those shares can protect the last victim. However, that capacity is only lent to the other queues.
// After Widen, the other queues keep only the shares that they would have if the gang's queue requested all of
// that capacity.
//
// A queue loses pods in this way only to a queue with less demand relative to its weight, so two queues cannot keep
// evicting each other.
//
// Widen also lets a gang within its own queue's share reclaim from other branches, even if sibling queues have borrowed the rest
// of an ancestor's share. Those branches keep their shares, and can reclaim from the siblings. It must be called before the
// rights are used.
func (r *ReclaimRights) Widen() {
	r.tree.divideWith(r.claimant.Name, r.tree.total.Max(r.more))
	r.busy = r.tree.fairShares()
	r.divide()
}

// fairShares returns the most recently computed fair share of each queue.
func (t *Tree) fairShares() map[*node]resource.Vector {
	shares := make(map[*node]resource.Vector, len(t.list))
	for _, n := range t.list {
		shares[n] = n.fair
	}
	return shares
}

// Allows reports whether the gang may evict all the given victims together. Each victim must still be using borrowed
// capacity after all other victims are gone. A queue therefore loses at most the capacity that it has borrowed, plus
// the amount by which its last victim exceeds that capacity.
func (r *ReclaimRights) Allows(losses []Loss) bool {
	gone := r.goneAfter(losses)
	return !slices.ContainsFunc(losses, func(l Loss) bool { return !r.allows(l, gone) })
}

// goneAfter returns the usage that each queue loses through the given and the earlier evictions, or has on deleted nodes.
func (r *ReclaimRights) goneAfter(losses []Loss) map[*node]resource.Vector {
	var rest []Loss
	for name, lost := range r.tree.lost {
		for _, l := range slices.Concat(r.leaving, losses) {
			if l.Queue == name {
				lost = lost.Short(l.Unusable.Scale(max(l.Times, 1)))
			}
		}
		rest = append(rest, Loss{Queue: name, Of: lost})
	}
	return r.sumBelow(r.tree.root, rest, r.leaving, losses)
}

// RulesOut reports whether all pods of a running gang are safe from the waiting gang, regardless of other evictions. l
// gives the running gang's queue and priority, and l.Elastic is true if that gang has any optional members.
func (r *ReclaimRights) RulesOut(l Loss) bool {
	return r.lacksGround(l, func(*node, ground) bool { return true })
}

// Spares is like RulesOut, and also covers the queues that exceed no share. Confine and Widen can change the result.
func (r *ReclaimRights) Spares(l Loss) bool {
	return r.lacksGround(l, func(from *node, g ground) bool {
		for n := from; n != nil && !n.isAbove(r.claimant); n = n.parent {
			if n.branchOf(from).taken.Get(g.resource) <= r.shareUnder(n, g) {
				return false
			}
		}
		return true
	})
}

// lacksGround reports whether the waiting gang has no ground that applies to the queue of a running gang.
func (r *ReclaimRights) lacksGround(l Loss, applies func(from *node, g ground) bool) bool {
	from := r.tree.nodes[l.Queue]
	if from == nil || from == r.claimant || l.Late {
		return !r.allows(l, nil)
	}
	own := r.claimant.below(from)
	return own.parent == nil || !slices.ContainsFunc(r.groundsAt(own, r.replaceable), func(g ground) bool { return applies(from, g) })
}

// AllReclaimable reports whether borrowed capacity can be reclaimed from every queue.
func (t *Tree) AllReclaimable() bool {
	for _, n := range t.nodes {
		if n.NotReclaimable {
			return false
		}
	}
	return true
}

// sum returns the total loss of each queue, including its descendants.
func (r *ReclaimRights) sum(losses []Loss) map[*node]resource.Vector {
	return r.sumBelow(nil, r.leaving, losses)
}

// sumBelow adds up the losses of each queue below top, which can be nil.
func (r *ReclaimRights) sumBelow(top *node, lists ...[]Loss) map[*node]resource.Vector {
	gone := map[*node]resource.Vector{}
	for _, list := range lists {
		for i := range list {
			all := list[i].all()
			for at := r.tree.nodes[list[i].Queue]; at != nil && at != top; at = at.parent {
				gone[at] = all.Add(gone[at]) // This order allocates nothing for the first loss.
			}
		}
	}
	return gone
}

func (r *ReclaimRights) allows(l Loss, gone map[*node]resource.Vector) bool {
	return r.allowsAfter(r.replaceable, l, gone)
}

func (r *ReclaimRights) allowsAfter(back returned, l Loss, gone map[*node]resource.Vector) bool {
	from := r.tree.nodes[l.Queue]
	if from == nil {
		return false
	}
	if l.Late {
		return true
	}
	if from == r.claimant {
		return (l.Priority < r.priority && !r.neverPreempts) || (l.Elastic && l.Priority <= r.priority)
	}
	path, own := r.apart(from)
	if len(path) == 0 || own.parent == nil ||
		!r.IgnoreReclaimable && slices.ContainsFunc(path, func(n *node) bool { return n.NotReclaimable }) {
		return false
	}
	return slices.ContainsFunc(r.groundsAt(own, back), func(g ground) bool {
		return r.isExceeded(g, path, l, gone) && (own.namedAmount(g.resource) > 0 || !r.comesWithDevices(g.resource, path, l, gone))
	})
}

// comesWithDevices reports whether a victim uses a resource, such as CPU, only to support devices that a queue on the
// path lists in Deserved or Guarantee. The victim's fraction of the cluster's resource must not exceed its fraction of
// the cluster's devices, so that one GPU cannot protect many CPUs from being reclaimed.
func (r *ReclaimRights) comesWithDevices(name string, path []*node, l Loss, gone map[*node]resource.Vector) bool {
	part := func(of string) float64 { return float64(l.Of.Get(of)) / float64(max(r.tree.total.Get(of), 1)) }
	return !resource.IsDevice(name) && slices.ContainsFunc(l.Of.Extra, func(device resource.Amount) bool {
		return resource.IsDevice(device.Name) && part(name) <= part(device.Name) && slices.ContainsFunc(path, func(n *node) bool {
			return n.branchOf(path[0]).taken.Get(device.Name)-gone[n].Get(device.Name) < min(n.namedAmount(device.Name), n.fair.Get(device.Name))
		})
	})
}

// namedAmount returns the amount of a resource that a queue explicitly deserves or is guaranteed.
func (n *node) namedAmount(name string) int64 {
	deserved, _ := n.deserved(name)
	return max(deserved, n.idle.committed.Get(name))
}

// ground is a right to reclaim one resource from queues that use more of it than their share.
type ground struct {
	resource string
	share    shareKind
}

// shareKind selects the share that the other queues keep.
type shareKind int

const (
	fairShare shareKind = iota
	staticShare
	// confinedShare is the fair share without the free capacity that the gang cannot use. It is at least the amount
	// that the queue explicitly deserves or is guaranteed.
	confinedShare
	guaranteeOnly
	// busyShare is the fair share that a queue would have if the waiting gang's queue had unlimited demand, and at
	// least the static share. Unlike with the other shares, a queue keeps this share in full and for all scarce
	// resources.
	busyShare
	// otherFlavors leaves a queue its deserved and guaranteed amounts in the flavors that the gang does not use.
	otherFlavors
)

// level holds the arguments of groundsAt.
type level struct {
	own      *node
	returned string
}

// groundsAt returns the gang's rights to reclaim capacity from the sibling queues of own, which is the gang's queue or
// one of its ancestors.
//
// If there is enough of a resource for all queues, fair shares equal demand, so every queue is within its share. The
// gang can still lack nodes, because the free capacity is fragmented or in the wrong node pool. In that case, the
// static shares determine which queues lose capacity.
func (r *ReclaimRights) groundsAt(own *node, back returned) []ground {
	grounds, known := r.grounds[level{own, back.key}]
	if known {
		return grounds
	}
	parts := r.tree.decisive(r.claimant, own, r.more, r.sum(nil))
	if len(r.Ended) > 0 {
		var ended []Loss
		for _, l := range r.Ended {
			ended = append(ended, Loss{Queue: l.Queue, Of: l.all().Scale(-1)})
		}
		parts = append(parts, r.tree.decisive(r.claimant, own, r.more, r.sum(ended))...)
	}
	defer r.supposeReturned(back)()
	b := own.branchOf(r.claimant)
	grounds = r.groundsOf(b, own.parent, parts)
	for _, part := range parts {
		if r.busy != nil && b.isWithinFair(part) {
			part.Each(func(name string, _ int64) { grounds = append(grounds, ground{name, busyShare}) })
		}
	}
	if r.busy != nil && own != r.claimant && !own.keepsBorrowed(r.claimant) {
		grounds = append(grounds, r.groundsOf(r.claimant.branchOf(r.claimant), own.parent, parts)...)
	}
	if r.busy != nil {
		grounds = append(grounds, r.groundsInOtherFlavors(b)...)
	}
	r.grounds[level{own, back.key}] = grounds
	return grounds
}

// groundsOf returns the rights that the usage of the queue own gives the gang against the children of parent.
func (r *ReclaimRights) groundsOf(own branch, parent *node, parts []resource.Vector) (grounds []ground) {
	for _, part := range parts {
		if own.isWithinFair(part) {
			part.Each(func(name string, _ int64) { grounds = append(grounds, ground{name, fairShare}) })
			grounds = append(grounds, r.confinedGrounds(own, part)...)
		}
	}
	for _, part := range r.tree.namedParts(r.more) {
		if own.isWithinFair(part) && own.isEntitledTo(part) {
			part.Each(func(name string, _ int64) {
				if !slices.Contains(parent.contended, name) {
					grounds = append(grounds, ground{name, staticShare})
				}
			})
		}
	}
	return grounds
}

// keepsBorrowed reports whether a queue or a descendant is in use and not reclaimable. It ignores the given leaf.
func (n *node) keepsBorrowed(leaf *node) bool {
	return n != leaf && !n.used.All.IsZero() &&
		(n.NotReclaimable || slices.ContainsFunc(n.children, func(c *node) bool { return c.keepsBorrowed(leaf) }))
}

// isExceeded reports whether evicting a victim frees the resource of g, and all queues on the path would still exceed
// their share of that resource after the other evictions in gone.
func (r *ReclaimRights) isExceeded(g ground, path []*node, l Loss, gone map[*node]resource.Vector) bool {
	name := g.resource
	return l.Of.Get(name) > 0 && (g.share != confinedShare || l.isExposed()) && !slices.ContainsFunc(path, func(n *node) bool {
		share, taken := r.shareUnder(n, g), n.branchOf(path[0]).taken
		if g.share == otherFlavors && r.keepsFlavor(n, l, gone[n]) {
			return true
		}
		if g.share == busyShare {
			fallsBelow := func(name string) bool {
				return l.Of.Get(name) > 0 && taken.Get(name)-gone[n].Get(name) < r.shareUnder(n, ground{name, busyShare})
			}
			return fallsBelow(name) || slices.ContainsFunc(n.parent.contended, fallsBelow)
		}
		left := taken.Get(name) - gone[n].Get(name) + l.Of.Get(name) - l.AboveMinimum.Get(name)
		return left <= share || (g.share == staticShare || g.share == confinedShare) && r.borrowsOnlyElsewhere(n, name, left, l)
	})
}

// shareUnder returns the amount that a ground leaves to a queue.
func (r *ReclaimRights) shareUnder(n *node, g ground) int64 {
	switch g.share {
	case staticShare:
		return n.entitled.Get(g.resource)
	case confinedShare:
		return max(r.confined[n].Get(g.resource), n.namedAmount(g.resource))
	case guaranteeOnly:
		return n.guarantee().Get(g.resource)
	case otherFlavors:
		return n.namedAmount(g.resource)
	case busyShare:
		return max(r.busy[n].Get(g.resource), n.entitled.Get(g.resource))
	}
	return n.fair.Get(g.resource)
}

// apart returns the path from a queue up to, but excluding, the ancestor that it shares with the waiting gang's queue.
// own is the child of that ancestor that leads to the waiting gang's queue.
func (r *ReclaimRights) apart(from *node) (path []*node, own *node) {
	for at := from; at != nil && !at.isAbove(r.claimant); at = at.parent {
		path = append(path, at)
	}
	return path, r.claimant.below(from)
}

// below returns the ancestor of n, or n itself, that is directly below the common ancestor of n and other.
func (n *node) below(other *node) *node {
	for n.parent != nil && !n.parent.isAbove(other) {
		n = n.parent
	}
	return n
}

// isAbove reports whether n is other or one of its ancestors.
func (n *node) isAbove(other *node) bool {
	for ; other != nil; other = other.parent {
		if other == n {
			return true
		}
	}
	return false
}

// MissingQuota returns how much quota the gang's queue and its ancestors still lack after the losses. The result is the
// sum of the fractions by which the limits would be exceeded, plus missingShare.
func (r *ReclaimRights) MissingQuota(losses []Loss) float64 {
	var off []account
	total := r.tree.totalFor(r.claimant)
	for _, l := range slices.Concat(r.leaving, losses) {
		total = total.Sub(l.Unusable.Scale(max(l.Times, 1)))
		off = append(off, account{l.Queue, Demand{All: l.all().Scale(-1)}})
	}
	lack := r.missingShare(losses)
	defer r.tree.suppose(off)()
	r.claimant.grow(Demand{All: r.more}, (*node).now, func(at *node, has, would tally) bool {
		r.more.Each(func(name string, asked int64) {
			if r := at.exceedsOf(name, asked, total, has, would); r != nil {
				lack += float64(r.Used+r.Asked-r.Limit) / float64(max(r.Limit, 1))
			}
		})
		return true
	})
	return lack
}
