package queue

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// refusedQueue caches the fact that every gang of a queue was refused quota. Until a refusing queue or one of the gangs
// changes, each pass over the queues checks only the first gang. The cache matters because thousands of gangs can wait
// for quota, and the end of one running gang changes nothing for most of them.
type refusedQueue struct {
	list     uint64
	refusals []Refusal
	// independent is true if each gang of the queue was refused because of its own request, not because an earlier gang
	// waits. The cache then stays valid while gangs are added and removed. changed holds the gangs that were added or
	// changed after the cache was built.
	independent bool
	changed     *FIFO
	// built is the value of Tree.built for which the cache is valid.
	built uint64
	// caps is set if some gangs were refused by a cap instead. Those refusals last while it stays the same.
	caps *capState
}

// add records the refusal of a gang that has arrived or changed.
func (q *refusedQueue) add(r *Refusal) {
	for i := range q.refusals {
		if o := &q.refusals[i]; o.at == r.at && o.Resource == r.Resource && o.Never == r.Never {
			o.Asked = min(o.Asked, r.Asked)
			return
		}
	}
	q.refusals = append(q.refusals, *r)
}

// streak counts the consecutive quota refusals in one pass over a queue, starting from the queue's first gang.
type streak struct {
	list  uint64
	count int
	// refusals holds one entry for each distinct refusing queue and resource.
	refusals []Refusal
	broken   bool
	caps     *capState
}

func (t *Turn) streakOf(n *node) *streak {
	s := t.streaks[n]
	if s == nil {
		s = &streak{list: n.list}
		t.streaks[n] = s
	}
	return s
}

// NoteCapped counts a gang that a cap has refused among the refusals of its queue. Call it at most once for a gang.
func (t *Turn) NoteCapped(queue string) {
	n := t.tree.nodes[queue]
	s := t.streakOf(n)
	if s.count++; s.caps == nil {
		s.caps = t.tree.capStateOf(n)
	}
}

// note adds a gang's refusal to the consecutive refusals of its queue, or records that the sequence of refusals has
// ended.
func (t *Turn) note(n *node, id gang.ID, r *Refusal) {
	if t.thorough {
		return // a ThoroughTurn also checks the gangs that a normal Turn skips
	}
	t.refused[n] = r != nil
	if q := n.refused; q != nil && q.independent && r != nil && r.isByCapability() {
		q.changed.Remove(id)
		q.add(r)
	}
	s := t.streakOf(n)
	s.count++
	s.broken = s.broken || r == nil || r.Behind || s.list != n.list
	if s.broken {
		return
	}
	// Refusals are cached only if the queue's first gang determines which quota is withheld from later gangs.
	if s.broken = len(s.refusals) > 0 && !r.Never && r.OfPart() && !n.Backfill; s.broken {
		return
	}
	for i := range s.refusals {
		o := &s.refusals[i]
		if o.at == r.at && o.version == r.version && o.parts == r.parts && o.Part == r.Part && o.Resource == r.Resource && o.Never == r.Never {
			o.Asked, o.avoidable = min(o.Asked, r.Asked), o.avoidable || r.avoidable
			return
		}
	}
	s.broken = len(s.refusals) > 0 && !r.Never && !r.at.Backfill
	s.refusals = append(s.refusals, *r)
}

// remember caches the refusals of a queue if all of its gangs were refused.
func (t *Turn) remember(n *node) {
	if s := t.streaks[n]; s != nil && !s.broken && s.list == n.list && s.count == n.admissible.Len() {
		n.refused = &refusedQueue{
			list: s.list, refusals: s.refusals, independent: n.isIndependent(s.refusals), changed: NewFIFO(), built: t.tree.built,
			caps: s.caps,
		}
	}
}

// isIndependent reports whether each gang of a queue is refused because of its own request, not because an earlier gang
// waits, regardless of which ancestor refused the gang.
func (n *node) isIndependent(refusals []Refusal) bool {
	for at := n; at.parent != nil; at = at.parent {
		if !at.Backfill {
			return false
		}
	}
	return !slices.ContainsFunc(refusals, func(r Refusal) bool { return !r.isByCapability() })
}

// isByCapability reports whether a queue other than the root refused a gang because of the queue's Capability, and the
// gang requests no expected or non-preemptible capacity and cannot avoid the limit in another pool.
func (r *Refusal) isByCapability() bool {
	return r.Part == Whole && !r.Reserved && !r.Behind && !r.avoidable && r.parts == 0 && r.at != nil && r.at.parent != nil
}

// isStillRefused reports whether all unchanged gangs of a queue would be refused as before.
func (t *Turn) isStillRefused(n *node) bool {
	if n.refused == nil || t.thorough {
		return false
	}
	ok := n.refused.list == n.list || n.refused.independent && t.refused[n]
	if caps := n.refused.caps; caps != nil { // The first gang within the caps must get its turn, like the first gang of any queue.
		ok = (t.refused[n] || len(n.refused.refusals) == 0) && caps.equal(t.tree.capStateOf(n))
	}
	lasts := n.refused.independent && n.refused.built == t.tree.built
	for i := 0; ok && i < len(n.refused.refusals); i++ {
		r := &n.refused.refusals[i]
		ok = (t.isUnchanged(r) || lasts && t.stillLacks(r)) && !t.needsTurn(n, r)
	}
	if !ok && t.refused[n] {
		n.refused = nil
	}
	return ok
}

// needsTurn reports whether a refused gang of a queue might book nodes, or reclaim its quota from other queues.
func (t *Turn) needsTurn(n *node, r *Refusal) bool {
	isWithinShare := func() bool {
		var flavor resource.Vector // Only a flavor changes the share, and most refusals need no allocation.
		if resource.HasFlavor(r.Resource) {
			flavor = flavor.With(r.Resource, r.Asked)
		}
		return r.Asked <= t.tree.UnusedShare(n.Name, flavor).Get(r.Resource)
	}
	return r.at != n && t.tree.IsBookable(r) && (r.OfCluster() || t.tree.policy.Reclaims && isWithinShare())
}

// stillLacks reports whether a queue still has too little quota for every gang that it refused. A permanent refusal
// does not depend on the queue's usage.
func (t *Turn) stillLacks(r *Refusal) bool {
	limit, _ := r.at.Capability.Get(r.Resource)
	return r.total == t.tree.totals && (r.Never || r.at.used.All.Get(r.Resource)+r.Asked > limit)
}

// isUnchanged reports whether everything that a refusal depends on is unchanged.
func (t *Turn) isUnchanged(r *Refusal) bool {
	return r.at != nil && r.version == r.at.version && r.total == t.tree.totals && t.tree.nodes[r.at.Name] == r.at &&
		(r.parts == 0 || r.parts == t.tree.parts)
}

// skipRefused treats all unchanged gangs of a refused queue as if they had requested quota and been refused again.
func (t *Turn) skipRefused(n *node) {
	if n.refused.independent {
		t.onlyChanged[n] = true
		t.refresh(n)
		return
	}
	for i := range n.refused.refusals {
		if r := &n.refused.refusals[i]; !r.Never {
			t.await(n, r)
		}
	}
	t.end(n)
}

// Changed records that the request of a waiting gang might have changed.
func (t *Tree) Changed(id gang.ID) {
	if n := t.waits[id]; n != nil {
		n.list++
		if e, goes := n.admissible.known[id]; goes {
			n.noteChanged(e)
		}
	}
}

// noteChanged records a gang that must be checked even though its queue's refusals are cached.
func (n *node) noteChanged(e Entry) {
	if n.refused != nil {
		n.refused.changed.Add(e)
	}
}

// noteGone removes a gang from the cached refusals, because the gang is no longer considered for a start.
func (n *node) noteGone(id gang.ID) {
	if n.refused != nil {
		n.refused.changed.Remove(id)
	}
}
