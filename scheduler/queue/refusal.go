package queue

import (
	"muster.sh/muster/internal/resource"
)

// Refusal explains why a queue has no quota for a gang.
type Refusal struct {
	// Queue is the queue that lacks quota: the gang's queue or one of its ancestors.
	Queue string
	// Part is the part of the demand whose limit is exceeded. It is Whole for the total demand.
	Part Part
	// Resource is the resource that is lacking. Asked is the requested amount, Used is the amount that is used or
	// promised to other gangs, and Limit is the limit.
	Resource           string
	Asked, Used, Limit int64
	// User is the user whose limit is exceeded. See Entry for HasSubmitter.
	User         string
	HasSubmitter bool
	// Booked is the amount that booked gangs need under a cap.
	Booked int64
	// Reserved is true if the quota is lacking because of the guarantees of other queues, not because of usage.
	Reserved bool
	// Entitled is true if the limit is the queue's static share.
	Entitled bool
	// Behind is true if there is enough quota, but an earlier gang waits for that quota.
	Behind bool
	// Never is true if the request exceeds the most that the queue can ever get with the current queue specs.
	Never bool
	// AwaitsWindow is true if no end of other gangs helps, but the end of the maintenance windows does. Never is then true until the
	// gang can book that end.
	AwaitsWindow bool
	// LentDenied is true if the queue does not allow lent capacity.
	LentDenied bool

	// at is the queue that refused the request, and version is that queue's version at the time. parts is the value of
	// Tree.parts at the time, which matters if the demand includes expected or non-preemptible capacity.
	at             *node
	version, parts uint64
	// total is the version of the total capacity, because a smaller total can make a request permanently impossible.
	total uint64
	// asks lists the separately limited parts of the demand (expected and non-preemptible capacity), if one of these
	// parts was refused.
	asks []awaited
	// avoidable is true if the gang might start in another pool while the queue still lacks Resource.
	avoidable bool
	// doubled is true if Used can include both a preemptor and its victims.
	doubled bool
	// closed is the amount by which the reservations of other queues have lowered the cluster's Limit. If it is set, inUse is the part
	// of Used that jobs use.
	closed, inUse int64
}

// OfPart reports whether the refusal comes from the separate limit for expected or non-preemptible capacity. Such a
// refusal blocks only the gangs that request that kind of capacity.
func (r *Refusal) OfPart() bool { return r.Part != Whole }

// OfCluster reports whether the cause is the size of the cluster, not the limit of a queue.
func (r *Refusal) OfCluster() bool { return r.Queue == Root && r.Reserved }

// refusal returns the limit that the additional demand would exceed, or nil. It checks the queue and each ancestor,
// including the guarantees of the ancestors' other children. A limit that would be exceeded even if all queues were
// idle takes precedence, so an impossible request is reported as impossible regardless of the current usage.
func (t *Tree) refusal(n *node, more Demand) *Refusal {
	if !more.hasParts() && !more.All.HasLent() && !n.hasLimits() {
		return nil
	}
	if never := n.refuses(more, t.total, (*node).whenIdle); never != nil {
		never.Never = true
		t.reviewMaintenance(never, n, more)
		return never
	}
	r := t.refusesNow(n, more)
	if r == nil || r.OfCluster() && t.fitsBesidePreemptions(n, more) {
		return nil
	}
	r.doubled = t.countsTwice()
	r.avoidable = more.Flexible && (resource.HasFlavor(r.Resource) || more.All.HasDeviceMemory())
	if r.OfCluster() && len(t.reserved) > 0 {
		r.closed, r.inUse = t.total.Get(r.Resource)-t.totalFor(n).Get(r.Resource), min(t.root.used.All.Get(r.Resource), r.Limit)
	}
	return r
}

func (t *Tree) refusesNow(n *node, more Demand) *Refusal {
	return n.refuses(more, t.totalFor(n), (*node).now)
}

// hasLimits reports whether a queue or an ancestor has a capability, or any queue has a guarantee.
func (n *node) hasLimits() bool {
	if n.parent == nil {
		return len(n.Capability) > 0 || !n.idle.committed.IsZero()
	}
	return len(n.Capability) > 0 || n.parent.hasLimits()
}

func (n *node) now() tally      { return n.tally }
func (n *node) whenIdle() tally { return n.idle }

// refuses checks an additional demand against the usage that tallyOf returns for each queue. The limits for expected
// and non-preemptible capacity are reported before other limits, so that pods are not evicted for a gang that still
// could not start.
func (n *node) refuses(more Demand, total resource.Vector, tallyOf func(*node) tally) (r *Refusal) {
	var whole *Refusal
	n.grow(more, tallyOf, func(at *node, has, would tally) bool {
		if whole == nil {
			whole = at.exceeds(more.All, total, has, would)
		}
		r = at.exceedsParts(&more, would)
		return r == nil && (whole == nil || more.hasParts())
	})
	if r == nil {
		r = whole
	}
	return r
}

// grow walks from a queue up to the root. It calls visit with each queue's usage before and after the demand is added,
// until visit returns false.
func (n *node) grow(more Demand, of func(*node) tally, visit func(at *node, has, would tally) bool) {
	own := more.All
	var grown resource.Vector // increase of the child queue's commitment
	for at := n; at != nil; at = at.parent {
		has := of(at)
		would := tally{used: has.used.plus(more), own: has.own.Add(own), promised: has.promised.Add(grown)}
		would.committed = at.commits(would.own, would.promised)
		if !visit(at, has, would) {
			return
		}
		own, grown = resource.Vector{}, would.committed.Sub(has.committed)
	}
}

// exceeds compares the usage that a queue would have with the queue's limits.
func (n *node) exceeds(more, total resource.Vector, has, would tally) (r *Refusal) {
	more.Each(func(name string, asked int64) {
		if r == nil {
			r = n.exceedsOf(name, asked, total, has, would)
		}
	})
	return r
}

// exceedsOf is like exceeds, for one resource. The guarantees of other queues limit only a request that goes beyond its
// own queue's guarantee.
func (n *node) exceedsOf(name string, asked int64, total resource.Vector, has, would tally) *Refusal {
	if asked <= 0 {
		return nil
	}
	var r Refusal // Most requests are not refused, so the result is allocated last.
	used, committed := would.used.All.Get(name), would.committed.Get(name)
	grows := committed > has.committed.Get(name)
	limit, limited := n.Capability.Get(name)
	switch {
	case resource.IsLent(name) && len(n.children) == 0 && !n.allowsLent():
		r.LentDenied = true
	case limited && used > limit:
		r.Used, r.Limit = used-asked, limit
	case limited && grows && committed > limit:
		r.Used, r.Limit, r.Reserved = committed-asked, limit, true
	// If no unused guarantees are involved, the gang lacks capacity, not quota.
	case n.parent == nil && grows && committed-n.tree.allLost.Get(name) > total.Get(name) &&
		(committed > used || n.guaranteeMayFallIdle(name)):
		r.Used, r.Limit, r.Reserved = committed-n.tree.allLost.Get(name)-asked, total.Get(name), true
	default:
		return nil
	}
	r.Queue, r.Resource, r.Asked, r.at, r.version = n.Name, name, asked, n, n.version
	return new(r)
}

// guaranteeMayFallIdle reports whether terminating victims may be using their queue's guaranteed capacity. That
// capacity is reserved again when the victims are gone, so other gangs must not take the quota that is promised to the
// preempting gang.
func (n *node) guaranteeMayFallIdle(name string) bool {
	return n.tree.countsTwice() && n.idle.committed.Get(name) > 0
}

// exceedsParts compares the expected and non-preemptible usage that a queue would have with the queue's limits for
// those parts.
func (n *node) exceedsParts(more *Demand, would tally) (r *Refusal) {
	for _, p := range capped {
		has := would.used.of(p)
		more.of(p).Each(func(name string, asked int64) {
			limit, limited := n.limitOf(p, name)
			if used := has.Get(name); r == nil && asked > 0 && limited && used > limit {
				r = &Refusal{Queue: n.Name, Part: p, Resource: name, Asked: asked, Used: used - asked, Limit: limit, at: n, version: n.version}
				own, named := n.MaxNonPreemptible.Get(name)
				r.Entitled = p == NonPreemptible && (!named || limit < own)
			}
		})
	}
	return r
}
