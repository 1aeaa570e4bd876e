package queue

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/ledger"
)

// An unused guarantee must stay free on nodes that its queue can use. The free capacity of reserved nodes therefore keeps only
// the guarantees of the reservation's own queues.

// SetReserved sets the free capacity of the nodes in active reservations.
func (t *Tree) SetReserved(all []ledger.Reserved) {
	isSame := func(a, b ledger.Reserved) bool { return a.Free.Equal(b.Free) && slices.Equal(a.Queues, b.Queues) }
	changes := t.HasGuarantees() && !slices.EqualFunc(t.reserved, all, isSame)
	if t.reserved = all; changes {
		t.resize()
	}
}

// ClosedTo returns the free capacity that is reserved for other queues, beyond their unused guarantees.
func (t *Tree) ClosedTo(queue string) (closed resource.Vector) {
	var owners []string
	for _, r := range t.reserved {
		if !slices.ContainsFunc(r.Queues, func(owner string) bool { return t.IsIn(queue, owner) }) {
			closed, owners = closed.Add(r.Free), append(owners, r.Queues...)
		}
	}
	slices.Sort(owners)
	owners = slices.Compact(owners)
	for _, name := range owners {
		isCounted := func(above string) bool { return above != name && t.IsIn(name, above) }
		if n := t.nodes[name]; n != nil && !slices.ContainsFunc(owners, isCounted) {
			closed = closed.Short(n.committed.Sub(n.used.All))
		}
	}
	return closed
}

// totalFor returns the capacity that must hold the usage and the guarantees of all queues if n takes more.
func (t *Tree) totalFor(n *node) resource.Vector {
	if len(t.reserved) == 0 || !t.HasGuarantees() {
		return t.total
	}
	supposed := t.nominal.Sub(t.unusable).Short(t.total) // SupposeUnusable can include the reserved nodes.
	return t.total.Sub(t.ClosedTo(n.Name).Short(supposed))
}
