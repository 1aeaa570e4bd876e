package core

import (
	"fmt"
	"reflect"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/queue"
)

// flavorsAreRespected checks each slot that the step has planned, including the slots of replacements. It computes the
// usage from the pods and nodes, without the ledger's charges.
func flavorsAreRespected(s Seen) error {
	m := s.Machine
	if m.pools.flavored == 0 || m.resuming {
		return nil
	}
	for _, slot := range m.allSlots() {
		mem, n := m.members[slot.Claimant], m.book.Node(slot.Node)
		if slot.Gang == "" || slot.Placeholder || s.Before.slots[slot.ID] != nil || mem != nil && mem.state == bound || s.movesInFlavor(slot) {
			continue
		}
		g, gpus := m.groups[slot.Gang], slot.Shape.Request.HasGPUs()
		if listed := slices.Concat(g.decl.Flavors, g.decl.ElasticFlavors); gpus && len(g.decl.Flavors) > 0 && !slices.Contains(listed, n.Flavor) {
			return fmt.Errorf("%s accepts %v, and gets flavor %q", slot.Gang, listed, n.Flavor)
		}
		var models []string
		for _, o := range m.book.OfGang(slot.Gang) {
			on := m.book.Node(o.Node)
			if o != slot && on != nil && o.Role == slot.Role && o.Shape.Request.HasGPUs() && reflect.DeepEqual(o.Shape.Affinity, slot.Shape.Affinity) {
				models = append(models, on.GPUModel)
			}
		}
		if gpus && len(models) > 0 && !slices.Contains(models, n.GPUModel) {
			return fmt.Errorf("%s has the GPU models %q, and gets %q", slot.Gang, models, n.GPUModel)
		}
		for _, q := range m.chain(g) {
			for _, limit := range q.Capability {
				name, flavor := resource.CutFlavor(limit.Name)
				if flavor == "" || flavor != n.Flavor || slot.Shape.Request.Get(name) == 0 {
					continue
				}
				if used := m.usedInFlavor(q.Name, name, flavor); used > limit.Value && !s.usesReserve(slot.Gang, limit.Name) {
					return fmt.Errorf("%s gets capacity, and queue %s has %d of %d %s", slot.Gang, q.Name, used, limit.Value, limit.Name)
				}
			}
		}
	}
	return nil
}

// movesInFlavor reports whether a new slot replaces a slot of the same gang and flavor.
func (s Seen) movesInFlavor(slot *ledger.Slot) bool {
	book := s.Machine.book
	for id, old := range s.Before.slots {
		if n := book.Node(old.Node); book.Slot(id) == nil && old.Gang == slot.Gang && !old.Placeholder && n != nil && n.Flavor == book.Node(slot.Node).Flavor {
			return true
		}
	}
	return false
}

// usesReserve reports whether a gang's new slots use only the flavor quota of the placeholders that they replace. A gang keeps
// that quota if an administrator lowers its limit.
func (s Seen) usesReserve(id gang.ID, quota string) bool {
	book, left := s.Machine.book, int64(0)
	for _, old := range s.Before.slots {
		if old.Gang == id && old.Placeholder && book.Slot(old.ID) == nil {
			left += old.Flavored.Get(quota)
		}
	}
	reserved := left > 0
	for _, slot := range s.Machine.allSlots() {
		if slot.Gang == id && s.Before.slots[slot.ID] == nil {
			left -= book.SlotQuota(slot).Get(quota)
		}
	}
	return reserved && left >= 0
}

func (m *Machine) usedInFlavor(in, name, flavor string) (sum int64) {
	count := func(id gang.ID, node string, request resource.Vector) {
		n, g := m.book.Node(node), m.groups[id]
		if n != nil && g != nil && n.Flavor == flavor && slices.ContainsFunc(m.chain(g), func(q queue.Record) bool { return q.Name == in }) {
			sum += request.Get(name)
		}
	}
	for id := range m.members {
		if p, isBound := m.book.Pod(id); isBound {
			count(p.Gang, p.Node, p.Request)
		}
	}
	for _, s := range m.allSlots() {
		if !s.Placeholder && m.book.Counts(s) {
			count(s.Gang, s.Node, s.Shape.Request)
		}
	}
	return sum
}

// PoolAllows reports whether a node is in a pool that a required member can use and has quota for.
func (m *Machine) PoolAllows(id gang.PodID, n *cluster.Node) bool {
	mem := m.members[id]
	g := m.groups[mem.Gang]
	pools := g.poolOptions(partOf(mem.Role, &mem.Shape, false), &mem.Shape)
	return (len(pools) == 0 || slices.ContainsFunc(pools, func(p gang.Pool) bool { return p.Has(n.Flavor, n.GPUModel) })) &&
		(!g.needsQuota || m.queues.CheckLimits(g.queueName(), queue.Demand{All: n.PodQuota(mem.Shape.Request, mem.Shape.GPUs)}) == nil)
}

// inSomePool reports whether a condition holds for the gang's assignment, or for any other assignment.
func (m *Machine) inSomePool(g *group, holds func() bool) bool {
	defer g.keepAssignment()()
	return holds() || g.firstAssignment(func(*choice, gang.Pool) bool { return true }, holds)
}
