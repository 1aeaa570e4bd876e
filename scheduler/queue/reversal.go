package queue

import "muster.sh/muster/internal/resource"

// Grievance describes how strong a gang's claim against other queues is.
type Grievance struct {
	// Shortfall is the unused part of the queue's fair share, for the resources that the gang requests.
	Shortfall resource.Vector
	// Owed is true if the queue lists some requested resources in Deserved or Guarantee, and stays within those amounts.
	Owed bool
}

// Grievance returns the strength of the gang's claim.
func (r *ReclaimRights) Grievance() Grievance {
	n := r.claimant
	g := Grievance{Owed: n.branchOf(n).staysWithin(r.more, n.namedAmount)}
	r.more.Each(func(name string, _ int64) {
		g.Shortfall = g.Shortfall.With(name, max(n.fair.Get(name)-n.used.All.Get(name), 0))
	})
	return g
}

// IsOwed reports whether a request stays within the deserved or guaranteed amounts of a queue or of one of its ancestors.
func (t *Tree) IsOwed(queue string, more resource.Vector) bool {
	t.update()
	for n := t.nodes[queue]; n != nil && n != t.root; n = n.parent {
		if n.branchOf(t.nodes[queue]).staysWithin(more, n.namedAmount) {
			return true
		}
	}
	return false
}

// IsReversible reports whether a victim could reclaim its capacity as soon as the gang has started. That happens if each queue
// is within its share of one resource, and above its share of another. Guaranteed and deserved amounts decide such a tie.
func (r *ReclaimRights) IsReversible(l Loss) bool {
	n, from := r.claimant, r.tree.nodes[l.Queue]
	if l.Late || from == n {
		return false
	}
	defer r.supposeReturned(r.replaceable)()
	if !r.tipsBalance(n.below(from).branchOf(n), from.below(n).branchOf(from)) || n.branchOf(n).staysWithin(r.more, n.namedAmount) {
		return false
	}
	defer r.tree.suppose([]account{{n.Name, Demand{All: r.more}}, {l.Queue, Demand{All: l.Of.Scale(-1)}}})()
	back := ReclaimRights{tree: r.tree, claimant: from, more: l.Of.Short(l.AboveMinimum), leaving: r.leaving, grounds: map[level][]ground{}}
	claim := []Loss{{Queue: n.Name, Of: r.more}}
	if reversible := back.Allows(claim); reversible || !l.Confined {
		return reversible
	}
	// In a node pool, the victim's rights depend on which resources are lacking once the gangs behind this gang have started too.
	back.confined, back.grounds, claim[0].Confined = r.confined, map[level][]ground{}, true
	restore := r.tree.suppose([]account{{n.Name, Demand{All: r.tree.pendingIn[n.Name].Short(r.more)}}})
	back.groundsAt(from.below(n), returned{})
	restore()
	return back.Allows(claim)
}

// tipsBalance reports whether the gang takes the queue own above a share of some resource, while the sibling other is within
// that share.
func (r *ReclaimRights) tipsBalance(own, other branch) (tips bool) {
	r.more.Each(func(name string, asked int64) {
		after, used := own.taken.Get(name)+asked, other.taken.Get(name)
		tips = tips || after > own.fair.Get(name) && used <= other.fair.Get(name) ||
			after > own.entitled.Get(name) && used <= other.entitled.Get(name)
	})
	return tips
}
