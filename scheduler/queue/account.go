package queue

import (
	"cmp"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// Charge sets a gang's current usage of its queue: the capacity that its pods use, and the capacity that is held for
// it.
func (t *Tree) Charge(id gang.ID, queue string, charge Demand) {
	if old := t.accounts[id]; t.scoreInterval > 0 && (old.queue != queue || !old.charge.All.Equal(charge.All)) {
		t.meter(t.nodes[old.queue], old.charge.All.Scale(-1))
		t.meter(t.nodes[queue], charge.All)
	}
	t.charge(id, queue, charge)
}

// charge is like Charge, but the past usage omits the charge.
func (t *Tree) charge(id gang.ID, queue string, charge Demand) {
	if charge.All.IsZero() {
		charge = Demand{}
	}
	old, had := t.accounts[id]
	if (had && old.queue == queue && old.charge.equal(charge)) || (!had && charge.All.IsZero()) {
		return
	}
	to := t.ensureQueue(queue)
	if charge.All.IsZero() {
		delete(t.accounts, id)
	} else {
		t.accounts[id] = account{queue, charge}
	}
	if had {
		t.nodes[old.queue].chargeUser(old.charge.User, old.charge.All.Scale(-1))
	}
	to.chargeUser(charge.User, charge.All)
	if had && old.charge.User != charge.User {
		t.version++
	}
	if had && old.queue == queue {
		t.add(to, charge.plus(old.charge.negative()))
	} else {
		t.add(to, charge)
	}
	if had && old.queue != queue {
		from := t.nodes[old.queue]
		t.add(from, old.charge.negative())
		t.drop(from)
	}
	t.drop(to)
}

// Used returns the usage that is charged to a queue and its descendants.
func (t *Tree) Used(queue string) resource.Vector {
	defer t.withoutPromises()()
	if n := t.nodes[queue]; n != nil {
		return n.used.All
	}
	return resource.Vector{}
}

func (t *Tree) add(n *node, d Demand) {
	if n.add(d) {
		t.version++
		if d.hasParts() {
			t.parts++
		}
	}
}

// add charges a queue and its ancestors. It reports whether the change can affect a quota decision of any of those
// queues.
func (n *node) add(d Demand) (matters bool) {
	n.own = n.own.Add(d.All)
	for at := n; at != nil; at = at.parent {
		before := at.committed
		at.used = at.used.plus(d)
		at.committed = at.commits(at.own, at.promised)
		if at.matters(&d) {
			at.fresh = false
			at.version++
			matters = true
		}
		if at.parent != nil {
			at.parent.promised = at.parent.promised.Add(at.committed).Sub(before)
		}
	}
	return matters
}

// commits returns the capacity that a queue keeps from other queues, given the queue's own usage and the capacity that
// its children keep.
func (n *node) commits(own, promised resource.Vector) resource.Vector {
	return own.Add(promised).Max(n.guarantee())
}

// IsIn reports whether the first queue equals the second queue or is one of its descendants.
func (t *Tree) IsIn(queue, above string) bool {
	for at := t.nodes[queue]; at != nil; at = at.parent {
		if at.Name == above {
			return true
		}
	}
	return false
}

// ChargedTo returns the queue that a gang is charged to, or the default queue if the gang has no charge yet.
func (t *Tree) ChargedTo(id gang.ID) string { return cmp.Or(t.accounts[id].queue, Default) }

// ChargeOf returns the amounts that a gang is charged.
func (t *Tree) ChargeOf(id gang.ID) resource.Vector { return t.accounts[id].charge.All }

// UserOf returns the user that a gang is charged to.
func (t *Tree) UserOf(id gang.ID) string { return t.accounts[id].charge.User }
