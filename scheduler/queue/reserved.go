package queue

import (
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/ledger"
)

// An unused guarantee must stay free on nodes that its queue can use. The free capacity of reserved nodes therefore keeps only
// the guarantees of the reservation's own queues.

// SetReserved sets the free capacity of the nodes in active reservations.
func (t *Tree) SetReserved(all []ledger.Reserved) {
	changes := t.HasGuarantees() && !slices.EqualFunc(t.reserved, all, ledger.Reserved.Equal)
	if t.reserved = all; changes {
		t.resize()
	}
}

// closedTo returns the free capacity that is reserved for other queues, beyond their unused guarantees.
func (t *Tree) closedTo(queue string) (closed resource.Vector) {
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
	return t.total.Sub(t.closedTo(n.Name).Short(supposed))
}

// SetInMaintenance sets the part of the unusable capacity that returns when the maintenance windows end.
func (t *Tree) SetInMaintenance(all []ledger.Reserved) {
	if !slices.EqualFunc(t.inMaintenance, all, ledger.Reserved.Equal) {
		t.inMaintenance = all
		t.resize()
	}
}

// totalWith returns the total capacity after some maintenance windows have ended.
func (t *Tree) totalWith(hasEnded func(*ledger.Closure) bool) resource.Vector {
	total := t.total
	for i := range t.inMaintenance {
		if r := &t.inMaintenance[i]; hasEnded(&r.Closure) {
			total = total.Add(r.Free)
		}
	}
	return total
}

// reviewMaintenance corrects a permanent refusal that holds only until maintenance windows end.
func (t *Tree) reviewMaintenance(r *Refusal, n *node, more Demand) {
	fitsAfter := func(hasEnded func(*ledger.Closure) bool) bool {
		return n.refuses(more, t.totalWith(hasEnded), (*node).whenIdle) == nil
	}
	r.AwaitsWindow = len(t.inMaintenance) > 0 && fitsAfter(func(*ledger.Closure) bool { return true })
	if r.AwaitsWindow && t.policy.Backfills && r.OfCluster() {
		r.Never = !fitsAfter(func(c *ledger.Closure) bool { return !c.Until.IsZero() })
	}
}

// supposeWindowsEnded opens the nodes whose windows end by a time, until restore is called.
func (t *Tree) supposeWindowsEnded(by time.Time) (restore func()) {
	total, unusable, reserved := t.total, t.unusable, t.reserved
	t.total = t.totalWith(func(c *ledger.Closure) bool { return c.EndsBy(by) })
	t.unusable = unusable.Sub(t.total.Sub(total))
	t.reserved = slices.DeleteFunc(slices.Clone(reserved), func(r ledger.Reserved) bool { return r.EndsBy(by) })
	return func() { t.total, t.unusable, t.reserved = total, unusable, reserved }
}

// GainsAtWindowEnd reports whether a window whose end can be booked withholds the capacity that a refusal names.
func (t *Tree) GainsAtWindowEnd(r *Refusal) bool {
	returns := func(closed ledger.Reserved) bool { return !closed.Until.IsZero() && closed.Free.Get(r.Resource) > 0 }
	return r != nil && r.OfCluster() && !r.Never && (slices.ContainsFunc(t.inMaintenance, returns) || slices.ContainsFunc(t.reserved, returns))
}
