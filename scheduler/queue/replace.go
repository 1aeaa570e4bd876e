package queue

import (
	"slices"
	"strconv"

	"muster.sh/muster/internal/resource"
)

// A queue's share belongs to its most urgent gangs. If gangs with a lower priority use it, a gang can reclaim from other queues
// and preempt those gangs in one plan, after which its queue is within the share.

// MayReplace lets the gang use the share that its victims in its own queue return. most is the usage of all such candidates.
// Allows then assumes that they all end, and MissingQuota requires those that the other evictions rely on.
func (r *ReclaimRights) MayReplace(most resource.Vector) { r.replaceable = returning(most) }

// returned is usage of the gang's own queue that does not count toward its share. key identifies the amount.
type returned struct {
	amount resource.Vector
	key    string
}

func returning(amount resource.Vector) returned {
	r := returned{amount: amount}
	amount.Each(func(name string, value int64) { r.key += name + "=" + strconv.FormatInt(value, 10) + " " })
	return r
}

// supposeReturned lowers the usage of the gang's queue until restore is called.
func (r *ReclaimRights) supposeReturned(back returned) (restore func()) {
	if back.amount.IsZero() {
		return func() {}
	}
	return r.tree.suppose([]account{{r.claimant.Name, Demand{All: back.amount.Scale(-1)}}})
}

// missingShare returns zero if the losses in the gang's own queue justify the other losses. Otherwise the result falls with each
// further loss in that queue.
func (r *ReclaimRights) missingShare(losses []Loss) float64 {
	if r.replaceable.amount.IsZero() {
		return 0
	}
	own, gone := returning(LostBy(r.claimant.Name, r.leaving).Add(LostBy(r.claimant.Name, losses))), r.goneAfter(losses)
	if !slices.ContainsFunc(losses, func(l Loss) bool { return !r.allowsAfter(own, l, gone) && r.allows(l, gone) }) {
		return 0
	}
	lack, most := 1.0, r.replaceable.amount
	most.Short(own.amount).Each(func(name string, rest int64) {
		if r.more.Get(name) > 0 {
			lack += float64(rest) / float64(most.Get(name))
		}
	})
	return lack
}

// Displaced returns the part of a queue's usage that its capability keeps from returning, if the queue gets more instead.
func (t *Tree) Displaced(name string, usage, more resource.Vector) resource.Vector {
	n, exceeds := t.ensureQueue(name), false
	for _, limit := range n.Capability {
		if excess := n.used.All.Get(limit.Name) + more.Get(limit.Name) - limit.Value; excess > 0 {
			usage, exceeds = usage.With(limit.Name, min(usage.Get(limit.Name), excess)), true
		}
	}
	if !exceeds {
		return resource.Vector{}
	}
	return usage
}

// LostBy returns the sum of the losses of one queue.
func LostBy(name string, losses []Loss) (sum resource.Vector) {
	for i := range losses {
		if losses[i].Queue == name {
			sum = sum.Add(losses[i].all())
		}
	}
	return sum
}
