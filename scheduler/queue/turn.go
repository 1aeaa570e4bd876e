package queue

import (
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/ordered"
)

// Turn iterates once over all waiting gangs, in the order in which they are served. Among sibling queues, the highest
// priority goes first, then a queue that does not need to borrow, then the lowest share. Within a queue, gangs are
// ordered by priority and age. Gangs can start, arrive and leave during the iteration, because the next gang is
// recomputed each time.
type Turn struct {
	tree *Tree
	// last holds the gang that was taken last from each queue.
	last map[*node]Entry
	// ended holds the queues that yield no more gangs in this turn.
	ended map[*node]bool
	// awaited holds the resources that are withheld for blocked gangs, keyed by the queue that lacks them.
	awaited map[*node]map[awaited]bool
	// rankings caches the candidates of each queue's children until the tree changes.
	rankings map[*node]*ordered.Heap[*candidate]
	version  [2]uint64
	// taken is the queue from which the last gang was taken.
	taken   *node
	streaks map[*node]*streak
	// onlyChanged holds the queues with cached refusals, in which only changed gangs are considered. refused holds the
	// queues whose last quota request was refused.
	onlyChanged, refused map[*node]bool
	// thorough is true if the turn skips no gang.
	thorough bool
}

// awaited identifies the quota that a gang waits for: a resource, and the part of the demand that the limit applies to.
type awaited struct {
	part     Part
	resource string
}

// Turn begins a new pass over the waiting gangs. The pass can skip gangs that are known to be refused quota, but never
// skips the first gang of a queue.
func (t *Tree) Turn() *Turn {
	return &Turn{
		tree: t, last: map[*node]Entry{}, ended: map[*node]bool{}, awaited: map[*node]map[awaited]bool{}, streaks: map[*node]*streak{},
		onlyChanged: map[*node]bool{}, refused: map[*node]bool{},
	}
}

// ThoroughTurn begins a pass over the waiting gangs that skips no gang.
func (t *Tree) ThoroughTurn() *Turn {
	turn := t.Turn()
	turn.thorough = true
	return turn
}

// Next returns the next gang.
func (t *Turn) Next() (Entry, bool) {
	e, more := t.Peek()
	if more {
		t.Take(e, nil)
	}
	return e, more
}

// Peek returns the next gang without advancing the turn.
func (t *Turn) Peek() (Entry, bool) {
	if now := [2]uint64{t.tree.version, t.tree.arrivals}; t.rankings == nil || t.version != now {
		t.rankings, t.version = map[*node]*ordered.Heap[*candidate]{}, now
	}
	if n := t.taken; n != nil {
		t.taken = nil
		if t.isStillRefused(n) && !t.ended[n] {
			t.skipRefused(n)
		} else {
			t.refresh(n)
		}
	}
	c := t.first(t.tree.root)
	if c == nil {
		return Entry{}, false
	}
	return c.next, true
}

// Take advances the turn past the gang that Peek returned, and past the directly following gangs of its queue for which skips
// returns true. skips may be nil.
func (t *Turn) Take(e Entry, skips func(Entry) bool) {
	n := t.tree.waits[e.Gang]
	if skips != nil && !t.onlyChanged[n] {
		for _, next := range n.admissible.entries[n.admissible.Position(e.Gang):] {
			if t.ended[n] || !skips(next) {
				break
			}
			e = next
		}
	}
	t.last[n], t.taken = e, n
}

// first returns the next candidate of a queue and its descendants, or nil if there is none.
func (t *Turn) first(n *node) *candidate {
	if all := t.ranking(n); all.Len() > 0 {
		next := all.Items()[0]
		if n == t.tree.root {
			return next // the root has no siblings to be compared with
		}
		return t.candidate(n, next.leaf, next.next)
	}
	if n.admissible.Len() == 0 || t.ended[n] {
		return nil
	}
	var last *Entry
	if e, seen := t.last[n]; seen {
		last = &e
	}
	if t.onlyChanged[n] && n.refused != nil {
		if own, ok := n.refused.changed.After(last); ok {
			return t.candidate(n, n, own)
		}
		return nil
	}
	own, ok := n.admissible.After(last)
	if !ok {
		t.remember(n)
		return nil
	}
	return t.candidate(n, n, own)
}

// RequestQuota returns nil if a gang's queue has quota for its demand, and the refusal otherwise. The missing quota is
// withheld for the rest of the pass: a later gang gets that quota only from its own queue's guarantee, or if the queue
// allows backfill. Tree.CheckLimits and Predict check quota without withholding any.
func (t *Turn) RequestQuota(e Entry, more Demand) *Refusal {
	t.tree.update()
	n := t.tree.ensureQueue(e.Queue)
	r := t.tree.refusal(n, more)
	switch {
	case r == nil:
		r = t.behind(n, more)
	case !r.Never && !r.AwaitsWindow && !r.OfPart():
		if behind := t.behind(n, Demand{All: more.All}); behind != nil {
			r = behind
		}
	}
	if r != nil {
		r.total = t.tree.totals
	}
	if r != nil && n.limitsPartsOf(&more) {
		r.parts, r.asks = t.tree.parts, partsOf(&more)
	}
	t.note(n, e.Gang, r)
	if r != nil && !r.Never {
		t.await(n, r)
	}
	return r
}

// StillRefused reports whether an earlier refusal of an unchanged gang still applies. If the refusal applies, the quota
// is withheld from later gangs, as after a refused RequestQuota.
func (t *Turn) StillRefused(e Entry, r *Refusal) bool {
	t.tree.update()
	n := t.tree.nodes[e.Queue]
	if n == nil || !t.isUnchanged(r) || !r.Never && t.withholdsOther(n, r) {
		return false
	}
	t.note(n, e.Gang, r)
	if !r.Never {
		t.await(n, r)
	}
	return true
}

// withholdsOther reports whether a queue or an ancestor withholds another resource than a refusal names. The refused gang
// might then wait behind an earlier gang, and withhold nothing itself.
func (t *Turn) withholdsOther(n *node, r *Refusal) bool {
	for at := n; at != nil && len(t.awaited) > 0; at = at.parent {
		for key := range t.awaited[at] {
			if key != (awaited{r.Part, r.Resource}) {
				return true
			}
		}
	}
	return false
}

// NoGangAwaitsQuota reports whether no quota is withheld for any gang in this turn.
func (t *Turn) NoGangAwaitsQuota() bool { return len(t.awaited) == 0 }

// await withholds the quota that a refused gang lacks from later gangs. If the gang exceeded only the limit for
// expected or non-preemptible capacity, later gangs of any queue can still overtake it, provided that they request none
// of the same limited capacity.
func (t *Turn) await(n *node, r *Refusal) {
	switch {
	case n.Backfill:
	case r.OfPart():
		for _, key := range r.asks {
			t.keep(n, key)
		}
	default:
		t.end(n)
	}
	if short := t.tree.nodes[r.Queue]; !short.Backfill && !t.tree.IsBookable(r) {
		t.keep(short, awaited{r.Part, r.Resource})
	}
}

// IsBookable reports whether later gangs may use the quota that a refusal names, as long as they do not delay the refused gang.
func (t *Tree) IsBookable(r *Refusal) bool {
	return t.policy.Backfills && !r.Never && !r.Behind && !r.OfPart() && (r.OfCluster() || r.at.Backfill)
}

// partsOf returns the resources that a demand requests as expected or non-preemptible capacity.
func partsOf(more *Demand) (out []awaited) {
	for _, p := range capped {
		more.of(p).Each(func(name string, _ int64) { out = append(out, awaited{p, name}) })
	}
	return out
}

func (t *Turn) keep(n *node, key awaited) {
	if t.awaited[n] == nil {
		t.awaited[n] = map[awaited]bool{}
	}
	t.awaited[n][key] = true
}

// End skips the remaining gangs of a queue in this turn.
func (t *Turn) End(queue string) { t.end(t.tree.ensureQueue(queue)) }

// end stops a queue from yielding more gangs in this turn.
func (t *Turn) end(n *node) {
	if !t.ended[n] {
		t.ended[n] = true
		t.refresh(n)
	}
}

// Backfills reports whether gangs of a queue may start ahead of earlier gangs of that queue that cannot start yet.
func (t *Tree) Backfills(queue string) bool { return t.ensureQueue(queue).Backfill }

// Equals returns a waiting gang and the following gangs of the same queue and priority, at most limit in total.
func (t *Tree) Equals(e Entry, limit int) []Entry {
	return t.ensureQueue(e.Queue).admissible.Equals(e, limit)
}

// Before returns at most limit gangs that wait ahead of e in its queue, in order.
func (t *Tree) Before(e Entry, limit int) []Entry {
	var out []Entry
	for entry := range t.ensureQueue(e.Queue).waiting.All() {
		if len(out) == limit || !entry.Before(e) {
			break
		}
		out = append(out, entry)
	}
	return out
}

// Admits reports whether a gang waits in its queue and is not marked inadmissible.
func (t *Tree) Admits(e Entry) bool { return t.ensureQueue(e.Queue).admissible.Position(e.Gang) > 0 }

// Stop skips the remaining gangs of a queue in this pass because the current gang could not start, unless the queue
// allows backfill.
func (t *Turn) Stop(queue string) {
	if n := t.tree.ensureQueue(queue); !n.Backfill {
		t.end(n)
	}
}

// CountWithinQuota returns how many identical members, at most limit, fit a queue's quota without using quota that is
// withheld for waiting gangs.
func (t *Turn) CountWithinQuota(queue string, each resource.Vector, limit int) int {
	t.tree.update()
	n := t.tree.ensureQueue(queue)
	least, most := 0, limit // invariant: the number of members in least fits the quota
	for least < most {
		half := least + (most-least+1)/2
		more := Demand{All: each.Scale(int64(half))}
		if t.behind(n, more) == nil && t.tree.refusal(n, more) == nil {
			least = half
		} else {
			most = half - 1
		}
	}
	return least
}

// behind returns a refusal if the demand would use quota that an earlier gang waits for.
func (t *Turn) behind(n *node, more Demand) (r *Refusal) {
	if len(t.awaited) == 0 {
		return nil
	}
	n.grow(more, (*node).now, func(at *node, has, would tally) bool {
		more.All.Each(func(name string, asked int64) {
			if r == nil && t.awaited[at][awaited{Whole, name}] && would.committed.Get(name) > has.committed.Get(name) {
				r = &Refusal{Queue: at.Name, Resource: name, Asked: asked, Behind: true}
			}
		})
		for _, p := range capped {
			more.of(p).Each(func(name string, asked int64) {
				if r == nil && asked > 0 && t.awaited[at][awaited{p, name}] {
					r = &Refusal{Queue: at.Name, Part: p, Resource: name, Asked: asked, Behind: true}
				}
			})
		}
		return r == nil
	})
	return r
}

// IsStopped reports whether a FIFO queue yields no more gangs in this turn.
func (t *Turn) IsStopped(queue string) bool {
	n := t.tree.nodes[queue]
	return !n.Backfill && t.ended[n]
}

// IsNext reports whether a gang can be considered now without passing a gang of its own FIFO queue.
func (t *Turn) IsNext(e Entry) bool {
	n := t.tree.nodes[e.Queue]
	if n.Backfill {
		return true
	}
	next, _ := n.admissible.After(nil)
	if last, seen := t.last[n]; seen {
		next, _ = n.admissible.After(&last)
	}
	return next.Gang == e.Gang
}
