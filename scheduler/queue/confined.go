package queue

import (
	"slices"

	"muster.sh/muster/internal/resource"
)

// Fair shares divide the whole cluster. If taints or node affinity confine a gang to some nodes, those nodes can be
// fully used by queues that are within their shares. This file defines the additional capacity that such a gang may
// reclaim.

// Confine extends the reclaim rights of a gang that can use only some nodes. stranded is the free capacity of the nodes
// that the gang cannot use. Confine must be called before the rights are used.
func (r *ReclaimRights) Confine(stranded resource.Vector) {
	t := r.tree
	restore := t.SupposeUnusable(t.nominal.Sub(t.total).Add(stranded))
	r.divide()
	r.confined = t.fairShares()
	restore()
	r.divide()
}

// isExposed reports whether the share without the stranded capacity applies to a victim.
func (l *Loss) isExposed() bool { return l.Confined && (l.Elastic || !l.WentFirst) }

// confinedGrounds returns the additional reclaim rights of a gang that can use only some nodes, for one part of its
// request: see decisive.
func (r *ReclaimRights) confinedGrounds(own branch, part resource.Vector) (grounds []ground) {
	if r.confined == nil {
		return nil
	}
	if part.Fits(r.confined[own.node].Sub(own.taken)) {
		part.Each(func(name string, _ int64) { grounds = append(grounds, ground{name, confinedShare}) })
	}
	if own.isEntitledTo(part) { // The queue keeps this right even if demand in other node pools makes the resource scarce.
		part.Each(func(name string, _ int64) { grounds = append(grounds, ground{name, staticShare}) })
	}
	var guaranteed []ground
	part.Each(func(name string, _ int64) {
		if own.guarantee().Get(name) > 0 {
			guaranteed = append(guaranteed, ground{name, guaranteeOnly})
		}
	})
	if slices.ContainsFunc(guaranteed, func(g ground) bool {
		return own.taken.Get(g.resource)+part.Get(g.resource) > own.guarantee().Get(g.resource)
	}) {
		return grounds
	}
	return append(grounds, guaranteed...)
}

// borrowsOnlyElsewhere reports whether most of a victim is within the amount that its queue deserves, and the queue exceeds that
// amount only on nodes that the gang cannot use. used includes the victim. Without this rule, one pod in an idle pool would expose
// the queue's largest job in a busy pool.
func (r *ReclaimRights) borrowsOnlyElsewhere(n *node, name string, used int64, l Loss) bool {
	borrowed := used - n.namedAmount(name)
	return r.UsedElsewhere != nil && !l.Elastic && n.namedAmount(name) > 0 && 2*borrowed < l.Of.Get(name)-l.AboveMinimum.Get(name) &&
		borrowed <= r.UsedElsewhere(n.Name).Get(name)
}
