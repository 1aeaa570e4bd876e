package ledger

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// charges tracks the capacity that counts against the quota of each gang (the gang's charge). The charge is the
// requests of the gang's existing pods, plus the capacity that the gang has reserved and that no bound pod uses.
type charges struct {
	of      map[gang.ID]resource.Vector
	changed map[gang.ID]bool
	// expected is the capacity that each gang has reserved for members that have no pod yet. This capacity is part of
	// the gang's charge.
	expected map[gang.ID]resource.Vector
	// slots counts, per node, the slots whose reserved capacity is not used by a bound pod and is therefore charged
	// separately.
	slots map[string]int
	// nodes is the total allocatable capacity of all nodes. foreign is the part that pods outside any gang use.
	nodes, foreign resource.Vector
}

func newCharges() charges {
	return charges{
		of: map[gang.ID]resource.Vector{}, changed: map[gang.ID]bool{}, expected: map[gang.ID]resource.Vector{}, slots: map[string]int{},
	}
}

// Charge returns the capacity that a gang currently uses or has reserved. This capacity counts against the quota of the
// gang's queue.
func (b *Book) Charge(id gang.ID) resource.Vector { return b.charges.of[id] }

// Expected returns the capacity that a gang has reserved for members that have no pod yet, that is, the total of the
// gang's unclaimed slots.
func (b *Book) Expected(id gang.ID) resource.Vector { return b.charges.expected[id] }

// AllExpected returns the Expected value of every gang that has unclaimed slots, in unspecified order.
func (b *Book) AllExpected() iter.Seq2[gang.ID, resource.Vector] { return maps.All(b.charges.expected) }

// Recharged returns the sorted IDs of the gangs whose charge (used and reserved capacity) changed since the last call.
// A gang is also included if the same amount now covers different members.
func (b *Book) Recharged() []gang.ID {
	if len(b.charges.changed) == 0 {
		return nil
	}
	ids := ordered.Keys(b.charges.changed)
	b.charges.changed = map[gang.ID]bool{} // allocate a new map, because a cleared map is as slow to iterate as it was at its largest size
	return ids
}

// ForGangs returns the capacity that is available to all gangs together: the allocatable capacity of the nodes, minus
// the requests of their pods outside any gang.
func (b *Book) ForGangs() resource.Vector {
	b.refreshStale()
	total := b.charges.forGangs()
	for _, foreign := range b.closed.lost {
		total = total.Add(foreign)
	}
	return total
}

func (c *charges) forGangs() resource.Vector { return c.nodes.Sub(c.foreign) }

// count adds v to a gang's charge, or to the usage of pods outside any gang if id is empty.
func (c *charges) count(id gang.ID, v resource.Vector) {
	if id == "" {
		c.foreign = c.foreign.Add(v)
		return
	}
	if c.of[id] = c.of[id].Add(v); c.of[id].IsZero() {
		delete(c.of, id)
	}
	c.changed[id] = true
}

// countSlot adds a slot's capacity to the charges, or subtracts the capacity if sign is negative. It ignores slots for
// which Book.Counts returns false.
func (b *Book) countSlot(s *Slot, sign int64) {
	if s != nil && s.KeptFor == "" && b.Counts(s) {
		b.charges.count(s.Gang, b.SlotQuota(s).Scale(sign))
		b.charges.expect(s, sign)
		b.charges.countOn(s.Node, int(sign))
	}
}

// countOn adjusts the number of charged slots on a node.
func (c *charges) countOn(node string, slots int) {
	if c.slots[node] += slots; c.slots[node] == 0 {
		delete(c.slots, node)
	}
}

// expect adds the capacity of an unclaimed slot to c.expected, or subtracts the capacity if sign is negative.
func (c *charges) expect(s *Slot, sign int64) {
	if s.Claimant != "" {
		return
	}
	if c.expected[s.Gang] = c.expected[s.Gang].Add(s.Shape.Request.Scale(sign)); c.expected[s.Gang].IsZero() {
		delete(c.expected, s.Gang)
	}
}

// recount calls change, which modifies a pod, and then updates the charges for the pod and for the slot that the pod
// claimed. A pod that is bound as planned uses exactly its reserved capacity, so the gang's charge stays the same.
func (b *Book) recount(id gang.PodID, change func()) {
	s := b.claims[id]
	was, took, held := b.stake(id, s)
	counted := s != nil && b.Counts(s)
	change()
	is, takes, holds := b.stake(id, s)
	switch counts := s != nil && b.Counts(s); {
	case counts && !counted:
		b.charges.countOn(s.Node, 1)
	case counted && !counts:
		b.charges.countOn(s.Node, -1)
	}
	if was == is && (s == nil || s.Gang == is) && took.Add(held).Equal(takes.Add(holds)) {
		return
	}
	b.charges.count(was, took.Scale(-1))
	b.charges.count(is, takes)
	if s != nil {
		b.charges.count(s.Gang, holds.Sub(held))
	}
}

// stake returns a pod's gang, the pod's request, and the additional capacity that the pod's slot reserves. If the pod
// is not in the node table yet, stake returns the gang of the slot.
func (b *Book) stake(id gang.PodID, s *Slot) (owner gang.ID, takes, held resource.Vector) {
	p, known := b.table.Pod(id)
	if s != nil && b.Counts(s) {
		held = b.SlotQuota(s)
	}
	if s != nil && !known {
		return s.Gang, takes, held
	}
	return p.Gang, b.PodQuota(&p), held
}

// PodQuota returns the quota that a pod uses on its node.
func (b *Book) PodQuota(p *cluster.Pod) resource.Vector {
	return b.table.Node(p.Node).PodQuota(p.Request, p.GPUs)
}

// SlotQuota returns the quota that a slot uses on its node.
func (b *Book) SlotQuota(s *Slot) resource.Vector {
	if s.Placeholder {
		return s.Shape.Request.Add(s.Flavored)
	}
	return b.table.Node(s.Node).PodQuota(s.Shape.Request, s.Shape.GPUs)
}

// recountNode applies a change to a node, and updates the total capacity and the charges that depend on the node's
// flavor. after is the changed node, or the zero value if the node is removed.
func (b *Book) recountNode(name string, after *cluster.Node, change func()) {
	before := cmp.Or(b.table.Node(name), &cluster.Node{})
	count := func(n *cluster.Node, sign int64) {
		b.charges.nodes = b.charges.nodes.Add(n.Quota(n.Allocatable).Scale(sign))
		if before.Flavor == after.Flavor && slices.Equal(before.Counted, after.Counted) && before.GPUMemory == after.GPUMemory {
			return
		}
		for p := range b.table.PodsOn(name) {
			b.charges.count(p.Gang, b.PodQuota(&p).Scale(sign))
		}
		for _, s := range b.byNode[name] {
			b.countSlot(s, sign)
		}
	}
	count(before, -1)
	change()
	count(after, 1)
}
