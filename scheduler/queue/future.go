package queue

import (
	"iter"
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// Future is a hypothetical state of the queues, in which some waiting gangs have started. It never changes the tree.
type Future struct {
	tree    *Tree
	started map[gang.ID]account
}

// Future returns a Future that equals the current state.
func (t *Tree) Future() *Future { return &Future{t, map[gang.ID]account{}} }

// Start charges a queue for a waiting gang.
func (f *Future) Start(id gang.ID, queue string, d Demand) { f.started[id] = account{queue, d} }

// HasQuota reports whether a queue would have quota for a demand after the given gangs have ended.
func (f *Future) HasQuota(queue string, more Demand, ended []gang.ID) bool {
	t := f.tree
	t.update()
	n := t.nodes[queue]
	if n == nil {
		return true // The queue is not declared and has no gangs, so it has no limits.
	}
	defer f.suppose(ended)()
	return n.refusal(more, t.total) == nil
}

// Overtaking returns the gangs of other queues that may go before the pinned gang after the given gangs have ended. A later
// gang can pass the next gang of a queue with backfill, so Overtaking examines up to depth gangs of such a queue. requests
// returns the alternative requests of a gang, one for each choice of flavors.
func (f *Future) Overtaking(pinned Entry, ended []gang.ID, depth int, requests func(gang.ID) []resource.Vector) (overtaking []Entry) {
	t := f.tree
	t.update()
	own, next, turn := t.nodes[pinned.Queue], t.NextGangs(), t.Turn()
	defer f.suppose(ended)()
	t.dividedAt = 0 // The fair shares depend on the usage.
	defer func() { t.dividedAt = 0 }()
	// A pin has no effect on a gang that has passed earlier gangs of its queue.
	holds := slices.ContainsFunc(next, func(e Entry) bool { return e.Gang == pinned.Gang })
	for _, e := range next {
		n := t.nodes[e.Queue]
		for i, more := 0, own != nil && n != own; more && i < depth; i++ {
			if !holds || slices.ContainsFunc(requests(e.Gang), func(r resource.Vector) bool {
				defer t.supposeRequest(e.Gang, r)()
				return turn.yields(own, pinned, &candidate{leaf: n, next: e})
			}) {
				overtaking = append(overtaking, e)
			}
			e, more = n.admissible.After(&e)
			more = more && t.Backfills(e.Queue)
		}
	}
	return overtaking
}

// supposeRequest replaces the request by which a waiting gang is ranked, until restore is called.
func (t *Tree) supposeRequest(id gang.ID, r resource.Vector) (restore func()) {
	before, existed := t.requests[id]
	t.requests[id] = r
	return func() {
		if t.requests[id] = before; !existed {
			delete(t.requests, id)
		}
	}
}

// suppose applies the starts and the given ends to the tree, until restore is called.
func (f *Future) suppose(ended []gang.ID) (restore func()) {
	var changes []account
	for _, a := range f.started {
		changes = append(changes, a)
	}
	for _, id := range ended {
		a, started := f.started[id]
		if !started {
			a = f.tree.accounts[id]
		}
		changes = append(changes, account{a.queue, a.charge.negative()})
	}
	return f.tree.suppose(changes)
}

// Holders returns the gangs that count toward the limit that caused a refusal, each with its amount, in unspecified
// order.
func (t *Tree) Holders(r *Refusal) iter.Seq2[gang.ID, int64] {
	t.update()
	return func(yield func(gang.ID, int64) bool) {
		for id, a := range t.accounts {
			amount := a.charge.of(r.Part).Get(r.Resource)
			if amount > 0 && !strings.HasPrefix(string(id), promised) && t.IsIn(a.queue, r.Queue) && !yield(id, amount) {
				return
			}
		}
	}
}
