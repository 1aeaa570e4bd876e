package queue

import (
	"iter"
	"strings"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// Future is a hypothetical state of the queues, in which some waiting gangs have started. It never changes the tree.
type Future struct {
	tree    *Tree
	started map[gang.ID]account
	// WindowsEnded, unless it is zero, opens the nodes whose windows end by this time.
	WindowsEnded time.Time
}

// Future returns a Future that equals the current state.
func (t *Tree) Future() *Future { return &Future{tree: t, started: map[gang.ID]account{}} }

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
	if !f.WindowsEnded.IsZero() {
		defer t.supposeWindowsEnded(f.WindowsEnded)()
	}
	defer f.suppose(ended)()
	return t.refusal(n, more) == nil
}

// suppose applies the starts and the given ends to the tree, until restore is called.
func (f *Future) suppose(ended []gang.ID) (restore func()) {
	var changes []account
	for _, a := range f.started {
		changes = append(changes, a)
	}
	freed := map[string]Demand{}
	for _, id := range ended {
		a, started := f.started[id]
		if !started {
			a = f.tree.accounts[id]
		}
		freed[a.queue] = freed[a.queue].plus(a.charge)
	}
	for name, sum := range freed {
		changes = append(changes, account{name, sum.negative()})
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
