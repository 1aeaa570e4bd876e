package queue

import "muster.sh/muster/scheduler/gang"

// Promise charges a queue for the capacity that a preemption is freeing for a gang. The charge affects the queue order,
// the quota of other gangs and later preemptions, so the same capacity is never promised twice.
func (t *Tree) Promise(to gang.ID, queue string, d Demand) {
	t.promises[promised+to] = true
	t.charge(promised+to, queue, d)
}

// Withdraw removes the charge that Promise made for a gang.
func (t *Tree) Withdraw(to gang.ID) {
	delete(t.promises, promised+to)
	t.charge(promised+to, t.ChargedTo(promised+to), Demand{})
}

// SupposeWithdrawn withdraws the promise to a gang, if there is one, until restore is called.
func (t *Tree) SupposeWithdrawn(to gang.ID) (restore func()) {
	if !t.promises[promised+to] {
		return func() {}
	}
	a, changes := t.accounts[promised+to], t.Changes()
	t.Withdraw(to)
	return func() {
		t.Promise(to, a.queue, a.charge)
		t.supposed = t.Version() - changes
	}
}

// promised is the prefix that turns a gang's ID into the ID of the account for its promise.
const promised = "promised to "

// HasQuota reports whether a queue currently has quota for a demand that a preemption has promised to one of its gangs.
// Promises to other gangs are ignored, because the victims of those preemptions are still charged to their queues.
func (t *Tree) HasQuota(queue string, more Demand) bool {
	t.update()
	defer t.withoutPromises()()
	return t.refusal(t.ensureQueue(queue), more) == nil
}

// LeavesPromises reports whether a preemptor can take quota before its own victims have ended, and the other preemptors still get
// theirs. victims is the usage of the pods that those other gangs wait for.
func (t *Tree) LeavesPromises(preemptor gang.ID, queue string, more Demand, victims []Loss) bool {
	t.update()
	off := withoutLosses(victims)
	if a, exists := t.accounts[promised+preemptor]; exists {
		off = append(off, account{a.queue, a.charge.negative()})
	}
	n := t.ensureQueue(queue)
	defer t.suppose(off)()
	return t.refusesNow(n, more) == nil
}

// SetVictims sets the function that returns the usage of the pods that the preemptions wait for.
func (t *Tree) SetVictims(victims func() []Loss) { t.victims = victims }

// countsTwice reports whether the usage includes both the victims of a preemption and the gang that replaces them.
func (t *Tree) countsTwice() bool { return len(t.promises) > 0 && t.supposing == 0 }

// fitsBesidePreemptions reports whether a queue has quota for a demand both before and after the preemptions in progress.
func (t *Tree) fitsBesidePreemptions(n *node, more Demand) bool {
	fitsUntil := func(restore func()) bool {
		defer restore()
		return t.refusesNow(n, more) == nil
	}
	if t.victims == nil || !t.countsTwice() || !fitsUntil(t.withoutPromises()) {
		return false
	}
	return fitsUntil(t.suppose(withoutLosses(t.victims())))
}

// withoutLosses returns the charges that cancel the usage of victims.
func withoutLosses(victims []Loss) (off []account) {
	for _, l := range victims {
		off = append(off, account{l.Queue, Demand{All: l.Of.Scale(-1)}})
	}
	return off
}

// withoutPromises temporarily removes all promises from the queues' charges: see suppose.
func (t *Tree) withoutPromises() (restore func()) {
	var off []account
	for id := range t.promises {
		a := t.accounts[id]
		off = append(off, account{a.queue, a.charge.negative()})
	}
	return t.suppose(off)
}

// suppose applies additional charges, which can be negative, until restore is called. restore also resets the version
// counters, so the tree is unchanged after a query.
func (t *Tree) suppose(more []account) (restore func()) {
	// The caller decides which victims count as gone, so no extra quota is withheld for guarantees that the victims
	// might be using.
	t.supposing++
	versions := map[*node]uint64{}
	for _, a := range more {
		n := t.nodes[a.queue]
		for at := n; at != nil; at = at.parent {
			if _, known := versions[at]; !known {
				versions[at] = at.version
			}
		}
		if n != nil {
			n.add(a.charge)
		}
	}
	return func() {
		t.supposing--
		for _, a := range more {
			if n := t.nodes[a.queue]; n != nil {
				n.add(a.charge.negative())
			}
		}
		for n, version := range versions {
			n.version = version
		}
	}
}

// SupposeEnded removes the usage of a gang until restore is called.
func (t *Tree) SupposeEnded(id gang.ID) (restore func()) {
	a, changes := t.accounts[id], t.Changes()
	t.charge(id, a.queue, Demand{})
	return func() {
		t.charge(id, a.queue, a.charge)
		t.supposed = t.Version() - changes
	}
}
