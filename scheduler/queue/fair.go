package queue

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// A queue has two shares. The static share (node.entitled) depends only on the specs of the queues. The fair share
// (node.fair) also depends on demand and usable capacity: capacity that one queue does not request goes to the queues
// that request more. docs/concepts/queues.md has the rules.

// division holds a queue's values from the last computation of fair shares.
type division struct {
	// demand is the sum of used and pending resources, at least the guarantee and at most the capability.
	demand resource.Vector
	fair   resource.Vector
	// contended lists the resources for which the total demand of the queue's children exceeds the queue's fair share.
	contended []string
	// divided holds the resources in flavors that some queue of the tree lists in Deserved or Guarantee.
	divided map[string]bool
	// capped caches the queue's own demand under its caps. A step changes only a few of the queues that a division reads.
	capped cappedDemand
}

// fairFor returns the fair share that a request is compared with. A flavor without shares of its own is open to the queue even if it
// has no demand there, because a gang adds demand to only one of its flavors.
func (n *node) fairFor(asks resource.Vector) resource.Vector {
	share := n.fair
	for _, a := range asks.Extra {
		if n.parent != nil && resource.HasFlavor(a.Name) && n.parent.isUndivided(a.Name) {
			share = share.With(a.Name, max(share.Get(a.Name), n.entitled.Get(a.Name)))
		}
	}
	return share
}

type cappedDemand struct{ used, pending, excess, sum resource.Vector }

// of returns the sum of the usage and of the pending demand without the excess.
func (c *cappedDemand) of(used, pending, excess resource.Vector) resource.Vector {
	if !c.used.Equal(used) || !c.pending.Equal(pending) || !c.excess.Equal(excess) {
		*c = cappedDemand{used, pending, excess, used.Add(pending.Short(excess))}
	}
	return c.sum
}

// SetPending records the resources that a gang waits for, in addition to the resources that its queue is already
// charged for.
func (t *Tree) SetPending(id gang.ID, queue string, more Demand) {
	old, had := t.pending[id]
	if !had && more.All.IsZero() || old.queue == queue && old.charge.equal(more) {
		return
	}
	t.countPending(old, -1)
	if t.pending[id] = (account{queue, more}); more.All.IsZero() {
		delete(t.pending, id)
	}
	t.countPending(t.pending[id], 1)
	t.version++
}

func (t *Tree) countPending(a account, sign int64) {
	if a.charge.All.IsZero() {
		return
	}
	more := a.charge.All.Scale(sign)
	t.addPending(a.queue, more)
	t.addPendingUnderCaps(a, more)
}

// Pending returns the resources that SetPending recorded for a gang.
func (t *Tree) Pending(id gang.ID) resource.Vector { return t.pending[id].charge.All }

func (t *Tree) addPending(queue string, more resource.Vector) {
	if t.pendingIn[queue] = t.pendingIn[queue].Add(more); t.pendingIn[queue].IsZero() {
		delete(t.pendingIn, queue)
	}
}

// IsShared reports whether more than one queue uses capacity or waits for capacity.
func (t *Tree) IsShared() bool {
	t.update()
	busy := 0
	for _, n := range t.list {
		if _, waits := t.pendingIn[n.Name]; waits || !n.own.IsZero() {
			if busy++; busy > 1 {
				return true
			}
		}
	}
	return false
}

// IsWithinShare reports whether a queue stays within its fair share if it is charged for the additional resources in
// more. The queue's ancestors may exceed their shares, which means that sibling queues have borrowed from this queue.
func (t *Tree) IsWithinShare(queue string, more resource.Vector) bool {
	t.update()
	t.divide()
	n := t.nodes[queue]
	return n != nil && t.isWithinShare(n.branchOf(n), more)
}

func (t *Tree) isWithinShare(b branch, more resource.Vector) bool {
	return b.isWithinFair(t.root.forShares(more)) || slices.ContainsFunc(t.decisive(b.node, b.node, more, nil), b.isWithinFair)
}

// WouldBorrow reports whether the start of a waiting gang would take its queue beyond its fair share.
func (t *Tree) WouldBorrow(e Entry) bool { return !t.IsWithinShare(e.Queue, t.requests[e.Gang]) }

// IsBorrowedBySiblings reports whether a waiting gang is within the fair share of its queue, but not within the fair
// share of an ancestor.
func (t *Tree) IsBorrowedBySiblings(e Entry) bool {
	if t.WouldBorrow(e) {
		return false
	}
	leaf := t.nodes[e.Queue]
	for n := leaf.parent; n != nil && n != t.root; n = n.parent {
		if !t.isWithinShare(n.branchOf(leaf), t.requests[e.Gang]) {
			return true
		}
	}
	return false
}

// decisive returns the subsets of a gang's request that can justify reclaiming capacity at one level of the tree. leaf
// is the gang's queue, and at is leaf or an ancestor. The subsets are the whole request, the resources that are still
// lacking after the usage in gone is removed, and the devices that queues list in Deserved.
func (t *Tree) decisive(leaf, at *node, more resource.Vector, gone map[*node]resource.Vector) []resource.Vector {
	var lacking resource.Vector
	leaf.grow(Demand{All: more}, (*node).now, func(above *node, _, would tally) bool {
		if above == at || !above.isAbove(at) {
			return true
		}
		t.root.forShares(more).Each(func(name string, asked int64) {
			if limit, limited := t.limitOf(above, name); limited && would.committed.Get(name)-gone[above].Get(name) > limit {
				lacking = lacking.With(name, asked)
			}
		})
		return true
	})
	return append(t.namedParts(more), nonEmpty(lacking)...)
}

// namedParts returns the whole request and, if some queue lists one of the requested devices in Deserved or Guarantee,
// also the requested devices alone. CPU and memory only support such devices, so a shortage of their share must not
// keep a queue from getting the devices.
func (t *Tree) namedParts(more resource.Vector) []resource.Vector {
	more = t.root.forShares(more)
	if !slices.ContainsFunc(more.Extra, func(a resource.Amount) bool { return t.namedDevices[a.Name] }) {
		return []resource.Vector{more}
	}
	devices := slices.DeleteFunc(slices.Clone(more.Extra), func(a resource.Amount) bool { return !resource.IsDevice(a.Name) })
	return []resource.Vector{more, {Extra: devices}}
}

// findNamed returns the matching resources that some queue lists in Deserved or Guarantee.
func (t *Tree) findNamed(matches func(name string) bool) map[string]bool {
	named := map[string]bool{}
	for _, n := range t.list {
		for _, a := range slices.Concat(n.Deserved, n.Guarantee.Extra) {
			if matches(a.Name) && n.problem == "" {
				named[a.Name] = true
			}
		}
	}
	return named
}

func nonEmpty(v resource.Vector) []resource.Vector {
	if v.IsZero() {
		return nil
	}
	return []resource.Vector{v}
}

// limitOf returns the maximum that a queue can use of a resource, and whether that queue has such a limit.
func (t *Tree) limitOf(n *node, name string) (int64, bool) {
	limit, limited := n.Capability.Get(name)
	if usable := t.total.Get(name); n == t.root && (!limited || usable < limit) {
		return usable, true
	}
	return limit, limited
}

// divide brings the fair shares up to date.
func (t *Tree) divide() {
	if t.dividedAt == t.version {
		return
	}
	t.dividedAt = t.version
	defer t.withoutPromises()() // resources that a preemption has promised to a gang are already counted as pending
	t.sumDemand(t.root, false)
	t.root.demand.Each(func(name string, demand int64) {
		limit, _ := t.limitOf(t.root, name)
		amount, scale := max(min(demand, limit), 0), int64(1)
		if demand < maxScaled {
			scale = fineScale
		}
		t.root.divide(name, amount*scale, scale)
	})
}

// Amounts below maxScaled are divided in parts of 1/fineScale, so that a share of a few devices is rounded
// only once. All numbers up to 16 divide fineScale.
const maxScaled, fineScale = 1 << 32, 720720

// divideWith is like divide, but includes the demand of a hypothetical gang.
func (t *Tree) divideWith(queue string, more resource.Vector) {
	t.addPending(queue, more)
	t.dividedAt = 0
	t.divide()
	t.addPending(queue, more.Scale(-1))
	t.dividedAt = 0
}

// sumDemand omits the demand that the caps rule out. isFull is true if an ancestor runs as many gangs as it may.
func (t *Tree) sumDemand(n *node, isFull bool) {
	n.fair, n.contended = resource.Vector{}, n.contended[:0]
	pending, excess := t.pendingIn[n.Name], n.users.excess
	if isFull = isFull || n.MaxRunning > 0 && n.used.Gangs >= n.MaxRunning; isFull {
		excess = excess.Max(n.pendingStarts)
	}
	n.demand = n.capped.of(n.own, pending, excess)
	for _, c := range n.children {
		t.sumDemand(c, isFull)
		n.demand = n.demand.Add(c.demand)
	}
	n.demand = n.withinBudget(n.demand).Max(n.guarantee())
	for _, limit := range n.Capability {
		n.demand = n.demand.With(limit.Name, min(n.demand.Get(limit.Name), limit.Value))
	}
	if n != t.root && n.weight() == 0 {
		n.demand = resource.Vector{}
	}
}
