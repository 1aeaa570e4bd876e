package queue

import (
	"cmp"
	"math"

	"muster.sh/muster/internal/resource"
)

// entitle computes the static share of each queue. If a queue lists a resource in Deserved, the queue gets that amount.
// For any other resource, the amounts that sibling queues list in Deserved are subtracted from the parent's share, and
// the rest is divided by weight. A queue is always entitled to its guarantee. An unusable queue is entitled to nothing.
func (t *Tree) entitle(n *node) {
	if n == t.root {
		n.entitled = t.nominal.Positive()
	}
	n.fresh = false
	rest, weights := n.rest()
	for _, c := range n.children {
		c.entitled = resource.Vector{}
		rest.Each(func(name string, value int64) {
			if n.isUndivided(name) && c.weight() > 0 {
				c.entitled = c.entitled.With(name, value)
			} else if _, named := c.deserved(name); !named && c.weight() > 0 && c.mayUse(name) {
				c.entitled = c.entitled.With(name, usable(name, part(value, c.weight(), weights[name]), t.nominal))
			}
		})
		for _, d := range c.Deserved {
			if c.problem == "" {
				c.entitled = c.entitled.With(d.Name, d.Value)
			}
		}
		c.entitled = c.entitled.Max(c.guarantee())
		t.entitle(c)
	}
}

// usable rounds a queue's share down to whole GPUs, unless the divided resources show that pods use parts of GPUs.
func usable(name string, share int64, divided resource.Vector) int64 {
	if divided.HasDeviceMemory() {
		return share
	}
	return resource.RoundGPUs(name, share)
}

// rest returns, for each resource, the capacity that is left for the children that do not list the resource in
// Deserved, and the sum of their weights.
func (n *node) rest() (resource.Vector, map[string]int64) {
	rest, weights := n.entitled, map[string]int64{}
	for _, c := range n.children {
		n.entitled.Each(func(name string, _ int64) {
			if value, named := c.deserved(name); named {
				rest = rest.With(name, max(rest.Get(name)-value, 0))
			} else if c.mayUse(name) {
				weights[name] += c.weight()
			}
		})
	}
	return rest, weights
}

// weight returns a queue's weight, or zero if the queue is invalid or undeclared and so cannot be used.
func (n *node) weight() int64 {
	if n.problem != "" || (!n.declared && n.Name != Default) {
		return 0
	}
	return n.Weight
}

func (n *node) deserved(name string) (int64, bool) {
	if n.problem != "" {
		return 0, false
	}
	return n.Deserved.Get(name)
}

// dominantShare returns the highest ratio of usage to entitlement among a queue's resources (dominant resource
// fairness, Ghodsi et al., NSDI 2011). It is above 1 for a queue that has borrowed. Lent capacity does not count, so
// that using it does not delay the queue's other gangs.
func (n *node) dominantShare() float64 {
	if !n.fresh {
		n.share, n.fresh = n.shareOfEntitled(), true
		n.used.All.WithoutLent().Each(func(name string, used int64) {
			if used > 0 && n.entitled.Get(name) <= 0 {
				n.share = math.Inf(1)
			}
		})
	}
	return n.share
}

// shareOfEntitled is like dominantShare, but ignores the resources to which the queue has no entitlement.
func (n *node) shareOfEntitled() float64 { return n.used.All.WithoutLent().Share(n.entitled) }

// before orders two sibling queues. It compares, in this order: whether the queue borrows beyond its budget, the priority, whether
// the queue stays within its static share when its first gang starts, whether it stays within its fair share and within its
// budget, the past usage, the dominant share, and the age of the first gang.
func before(a, b *candidate) int {
	return cmp.Or(
		compareBudgets(a, b),
		cmp.Compare(b.child.Priority, a.child.Priority),
		compareRights(a, b),
		trueFirst(a.fair, b.fair),
		trueFirst(!a.overBudget, !b.overBudget),
		comparePast(a, b),
		cmp.Compare(a.child.dominantShare(), b.child.dominantShare()),
		a.next.Created.Compare(b.next.Created),
		cmp.Compare(a.child.Name, b.child.Name))
}

// compareRights orders a queue that stays within its static share before a queue that must borrow. It returns a
// negative number if a goes first, a positive number if b goes first, and zero otherwise.
func compareRights(a, b *candidate) int { return trueFirst(a.entitled, b.entitled) }

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	default:
		return 1
	}
}
