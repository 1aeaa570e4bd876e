package queue

import (
	"iter"
	"maps"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// Copy returns an independent tree with the same queues and charges, but without waiting gangs and promises.
func (t *Tree) Copy() *Tree {
	t.update()
	c := NewTree()
	c.nominal, c.unusable, c.total, c.policy, c.spent, c.now = t.nominal, t.unusable, t.total, t.policy, t.spent, t.now
	for _, n := range t.list {
		own := c.node(n.Name)
		own.users.served = n.users.served
		if own.Spec, own.declared = n.Spec, n.declared; n.past != nil {
			own.past = new(*n.past)
			own.past.Average = maps.Clone(n.past.Average)
		}
	}
	c.accounts = maps.Clone(t.accounts)
	for id := range t.promises {
		delete(c.accounts, id)
	}
	c.rebuild()
	c.Advance(t.now)
	return c
}

// AddAtTurn is like Add, for an entry of the tree that was copied. Its user keeps the turn.
func (t *Tree) AddAtTurn(e Entry) {
	t.Add(e)
	n := t.nodes[e.Queue]
	if u := n.users.byUser[e.User]; u != nil && e.Turn != 0 && e.Turn != lastTurn {
		u.turn = e.Turn
		n.assignTurn(u.first)
	}
}

// Discharge lowers the charge of a gang.
func (t *Tree) Discharge(id gang.ID, less resource.Vector) {
	if a, exists := t.accounts[id]; exists {
		a.charge.All = a.charge.All.Short(less)
		t.Charge(id, a.queue, a.charge)
	}
}

// Interleaved yields the first waiting gang of each queue, then the second of each queue, and so on.
func (t *Tree) Interleaved() iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		queues := slices.Clone(t.list)
		for i := 0; len(queues) > 0; i++ {
			queues = slices.DeleteFunc(queues, func(n *node) bool { return n.waiting.Len() <= i })
			for _, n := range queues {
				if !yield(n.waiting.entries[i]) {
					return
				}
			}
		}
	}
}
