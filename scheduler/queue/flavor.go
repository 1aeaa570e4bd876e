package queue

import (
	"slices"

	"muster.sh/muster/internal/resource"
)

// A resource in a flavor is charged in addition to the plain resource, so limits and guarantees apply to both. Fair
// shares follow only one of them. Otherwise two queues could reclaim from each other, each for one of the resources.

// isUndivided reports whether each child of a queue may use the queue's whole share of a resource in a flavor. The same
// holds for GPU memory, which also counts as GPUs, unless a child names it.
func (n *node) isUndivided(name string) bool {
	if name == resource.GPUMemory && n.entitled.Get(resource.GPU) > 0 {
		return !slices.ContainsFunc(n.children, func(c *node) bool { return c.namedAmount(name) > 0 })
	}
	if !resource.HasFlavor(name) || n.divided[name] {
		return false
	}
	_, limited := n.Capability.Get(name)
	return !limited
}

// forShares returns the amounts of a request that are compared with shares. A resource that is divided by flavor replaces
// the plain resource.
func (n *node) forShares(more resource.Vector) resource.Vector {
	if len(n.divided) == 0 {
		return more
	}
	return more.Short(n.sumFlavors(more))
}

// groundsInOtherFlavors returns the rights of a gang within its deserved amount of a flavor, if the plain resource has guarantees.
// These withhold capacity in no particular flavor, and must not do so at the expense of a deserved amount.
func (r *ReclaimRights) groundsInOtherFlavors(own branch) (grounds []ground) {
	own.sumFlavors(r.more).Each(func(plain string, _ int64) {
		if own.parent.idle.promised.Get(plain) > 0 && own.staysWithin(r.more, own.namedAmount) {
			grounds = append(grounds, ground{plain, otherFlavors})
		}
	})
	return grounds
}

// keepsFlavor reports whether a victim runs in a flavor of the gang, or within an amount that a queue names for its flavor.
func (r *ReclaimRights) keepsFlavor(n *node, l Loss, gone resource.Vector) bool {
	left := n.used.All.Sub(gone).Add(l.Of).Sub(l.AboveMinimum)
	return slices.ContainsFunc(l.Of.Extra, func(a resource.Amount) bool {
		return resource.HasFlavor(a.Name) && (r.more.Get(a.Name) > 0 || left.Get(a.Name) <= n.namedAmount(a.Name))
	})
}

// ownEntitlement returns a queue's static share, without the flavors that it shares whole with its siblings.
func (n *node) ownEntitlement() resource.Vector {
	own := n.entitled
	for _, a := range n.entitled.Extra {
		if n.parent.isUndivided(a.Name) {
			own = own.With(a.Name, 0)
		}
	}
	return own
}

// withFlavorTotals returns a queue's static share for display. If flavors divide all of a resource, only their shares apply, so
// the share of the resource is their sum.
func (n *node) withFlavorTotals(share, total resource.Vector) resource.Vector {
	rest, ofFlavors := n.forShares(total), n.sumFlavors(n.entitled)
	total.Each(func(name string, _ int64) {
		if rest.Get(name) == 0 {
			share = share.With(name, ofFlavors.Get(name))
		}
	})
	return share
}

// sumFlavors returns, under the name of each plain resource, the sum of its amounts in the flavors that have their own shares.
func (n *node) sumFlavors(v resource.Vector) (sums resource.Vector) {
	for _, a := range v.Extra {
		if plain, _ := resource.CutFlavor(a.Name); n.divided[a.Name] {
			sums = sums.With(plain, sums.Get(plain)+a.Value)
		}
	}
	return sums
}

// borrowed returns a queue's usage above its static share. Usage within the share of a flavor is never borrowed.
func (n *node) borrowed() resource.Vector {
	above := n.used.All.Short(n.entitled)
	inFlavors := n.sumFlavors(above)
	rest := above.Short(inFlavors)
	return inFlavors.Add(rest.Sub(rest.Short(n.forShares(n.used.All))))
}

// withinCapability limits the share of each flavor to the queue's capability for the plain resource, for display.
func (n *node) withinCapability(share resource.Vector) resource.Vector {
	for _, a := range share.Extra {
		plain, _ := resource.CutFlavor(a.Name)
		if limit, limited := n.Capability.Get(plain); limited && plain != a.Name && limit < a.Value {
			share = share.With(a.Name, limit)
		}
	}
	return share
}
