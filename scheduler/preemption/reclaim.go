package preemption

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// ReclaimRights implements Rights. It decides which pods a waiting gang may evict, based on queue quotas and
// priorities.
type ReclaimRights struct {
	rights *queue.ReclaimRights
	book   *ledger.Book
	// leaving holds the pods that will end regardless of which victims the search chooses.
	leaving map[gang.PodID]bool
	// losses lists the distinct queue.Loss values of the possible victims, and kinds maps each victim (Unit) to its
	// index in losses.
	losses []queue.Loss
	kinds  map[*Unit]int
	claim  *Claim
	// buffer holds the result of lost, which a search calls thousands of times.
	buffer []queue.Loss
}

// Claim is a waiting gang's request for quota from its queue.
type Claim struct {
	queue.Entry
	More resource.Vector
	// Wants describes the pods of the claim. It may be nil.
	Wants []planner.Want
	// NeverPreempts is true if the gang must not preempt gangs of lower priority.
	NeverPreempts bool
	// Separable is true if the claim is for optional members or for a single pod.
	Separable bool
	// IgnoreReclaimable allows reclaiming capacity even from queues that are configured as non-reclaimable.
	IgnoreReclaimable bool
	// HasQuota is true if the claim needs no additional quota, because its pods replace pods that the queue has already
	// admitted.
	HasQuota bool
	// IsUnusable reports whether a node's free capacity is unavailable to all gangs of the queue. The function may be nil.
	IsUnusable func(node string) bool
}

// NewReclaimRights returns the eviction rights of the waiting gang that c describes. leaving lists the pods that are
// already terminating.
func NewReclaimRights(book *ledger.Book, queues *queue.Tree, c *Claim, leaving []gang.PodID) *ReclaimRights {
	r := &ReclaimRights{book: book, leaving: map[gang.PodID]bool{}, kinds: map[*Unit]int{}, claim: c}
	ofQueue := map[string]queue.Loss{}
	for _, id := range leaving {
		p, _ := book.Pod(id)
		r.leaving[id] = true
		name := queues.ChargedTo(p.Gang)
		l := ofQueue[name]
		ofQueue[name] = queue.Loss{Queue: name, Of: l.Of.Add(book.PodQuota(&p)), Unusable: l.Unusable.Add(r.unusable(id))}
	}
	var losses []queue.Loss
	for _, name := range ordered.Keys(ofQueue) {
		losses = append(losses, ofQueue[name])
	}
	r.rights = queues.ReclaimRights(c.Entry, c.More, c.NeverPreempts, losses)
	r.rights.IgnoreReclaimable = c.IgnoreReclaimable
	if c.Wants != nil {
		r.rights.UsedElsewhere = usedElsewhere(book, queues, c.Wants)
	}
	return r
}

// usedElsewhere returns a cached function for the usage of a queue on the nodes that suit none of the given pods.
func usedElsewhere(book *ledger.Book, queues *queue.Tree, wants []planner.Want) func(string) resource.Vector {
	var ofLeaf map[string]resource.Vector
	return func(name string) (sum resource.Vector) {
		if ofLeaf == nil {
			ofLeaf = map[string]resource.Vector{}
			for _, row := range book.Empty().Rows {
				if slices.ContainsFunc(wants, func(w planner.Want) bool { return row.Takes(&w.Shape) }) {
					continue
				}
				for _, s := range book.OnNode(row.Node.Name) {
					leaf := queues.ChargedTo(s.Gang)
					ofLeaf[leaf] = ofLeaf[leaf].Add(book.SlotQuota(s))
				}
			}
		}
		for leaf, used := range ofLeaf {
			if queues.IsIn(leaf, name) {
				sum = sum.Add(used)
			}
		}
		return sum
	}
}

// Confine allows additional evictions for a waiting gang that can run on only some of the nodes. See
// queue.ReclaimRights.Confine.
func (r *ReclaimRights) Confine(stranded resource.Vector) { r.rights.Confine(stranded) }

// Widen grants the rights of a gang's minimum after a search has failed. See queue.ReclaimRights.Widen.
func (r *ReclaimRights) Widen() { r.rights.Widen() }

// MayReplace lets the gang use the share of its victims in its own queue. See queue.ReclaimRights.MayReplace.
func (r *ReclaimRights) MayReplace(most resource.Vector) { r.rights.MayReplace(most) }

// RulesOut reports whether the waiting gang is forbidden to evict any pod of the gang that l describes. See
// queue.ReclaimRights.
func (r *ReclaimRights) RulesOut(l queue.Loss) bool { return r.rights.RulesOut(l) }

// Spares is like RulesOut, and also covers the queues that exceed no share. See queue.ReclaimRights.Spares.
func (r *ReclaimRights) Spares(l queue.Loss) bool { return r.rights.Spares(l) }

// Reclaimable returns the Units of g (single pods or the whole gang) that the waiting gang may evict. The argument all
// is the cluster's total capacity for gangs.
func (r *ReclaimRights) Reclaimable(g *Gang, l *Limits, all resource.Vector) []Unit {
	units := g.reclaimable(l, all)
	allowed := units[:0]
	for i := range units {
		if units[i].Loss = r.loss(g, &units[i]); r.MayEvict(&units[i]) {
			allowed = append(allowed, units[i])
		}
	}
	return allowed
}

// MayEvict reports whether u is a possible victim.
func (r *ReclaimRights) MayEvict(u *Unit) bool { return r.allowsAlone(u) && !r.isReversible(u) }

// isReversible reports whether a victim could evict the gang in return. An optional pod cannot evict a whole gang.
func (r *ReclaimRights) isReversible(u *Unit) bool {
	return (u.Whole || r.claim.Separable) && r.rights.IsReversible(u.Loss)
}

// Grievance returns the strength of the gang's claim.
func (r *ReclaimRights) Grievance() queue.Grievance { return r.rights.Grievance() }

// loss returns the capacity that g's queue loses if u is evicted. It excludes the pods that end anyway, and those that an
// earlier eviction did not end.
func (r *ReclaimRights) loss(g *Gang, u *Unit) queue.Loss {
	l := g.Loss
	for _, p := range u.Pods {
		l.Unusable = l.Unusable.Add(r.unusable(p.ID))
	}
	if u.Whole {
		l.Of = r.book.Charge(u.Gang)
		for i := range g.Members {
			if m := &g.Members[i]; m.Bound && m.Evicting || r.leaving[m.ID] {
				l.Of = l.Of.Sub(r.quota(m.ID))
			}
		}
		for i := range g.Elastic {
			if m := &g.Elastic[i]; m.Bound && !m.Terminating && !m.Evicting {
				l.AboveMinimum = l.AboveMinimum.Add(r.quota(m.ID))
			}
		}
		return l
	}
	l.Elastic = true
	for _, p := range u.Pods {
		l.Of = l.Of.Add(r.quota(p.ID))
	}
	return l
}

func (r *ReclaimRights) quota(id gang.PodID) resource.Vector {
	pod, _ := r.book.Pod(id)
	return r.book.PodQuota(&pod)
}

// unusable returns the request of a pod if Claim.IsUnusable selects its node.
func (r *ReclaimRights) unusable(id gang.PodID) resource.Vector {
	if p, _ := r.book.Pod(id); r.claim.IsUnusable != nil && r.claim.IsUnusable(p.Node) {
		return r.book.PodQuota(&p)
	}
	return resource.Vector{}
}

// Weigh records the capacity that each victim's queue would lose, and groups victims with identical losses. Grouping
// saves time, because the search repeatedly evaluates sets that are drawn from thousands of victims.
func (r *ReclaimRights) Weigh(units []Unit) {
	type key struct {
		queue                              string
		priority                           int64
		elastic, late, confined, wentFirst bool
		of, above, unusable                string
	}
	known := map[key]int{}
	for i := range units {
		l := units[i].Loss
		k := key{l.Queue, l.Priority, l.Elastic, l.Late, l.Confined, l.WentFirst, l.Of.String(), l.AboveMinimum.String(), l.Unusable.String()}
		kind, alike := known[k]
		if !alike {
			kind = len(r.losses)
			known[k], r.losses = kind, append(r.losses, l)
		}
		r.kinds[&units[i]] = kind
	}
}

// allowsAlone reports whether u may be evicted as the only victim. It works without an earlier call to Weigh.
func (r *ReclaimRights) allowsAlone(u *Unit) bool { return r.rights.Allows([]queue.Loss{u.Loss}) }

// Allow implements Rights.
func (r *ReclaimRights) Allow(units []*Unit) bool { return r.rights.Allows(r.lost(units)) }

// MissingQuota implements Rights.
func (r *ReclaimRights) MissingQuota(units []*Unit) float64 {
	if r.claim.HasQuota {
		return 0
	}
	return r.rights.MissingQuota(r.lost(units))
}

// lost returns the losses of units. The result is valid until the next call.
func (r *ReclaimRights) lost(units []*Unit) []queue.Loss {
	times := make([]int64, len(r.losses))
	for _, u := range units {
		times[r.kinds[u]]++
	}
	r.buffer = r.buffer[:0]
	for kind, n := range times {
		if n > 0 {
			l := r.losses[kind]
			l.Times = n
			r.buffer = append(r.buffer, l)
		}
	}
	return r.buffer
}

// FirstKept returns the first Unit that is protected from eviction, or nil if no Unit is protected. budget is the name
// of the disruption budget that protects the Unit, or empty if the protection comes from the Unit's queue.
func (r *ReclaimRights) FirstKept(units []Unit, budgets map[string]int) (u *Unit, budget string) {
	gone := map[string]int{}
	for i := range units {
		u := &units[i]
		if !r.allowsAlone(u) {
			return u, ""
		}
		for _, p := range u.Pods {
			if gone[p.Budget]++; p.Budget != "" && gone[p.Budget] > budgets[p.Budget] {
				return u, p.Budget
			}
		}
	}
	return nil, ""
}
