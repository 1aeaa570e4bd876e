package core

import (
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/numa"
	"muster.sh/muster/scheduler/ordered"
)

// Publish updates a Board with the Machine's state. The event loop calls Publish after each step, before handing out
// the decisions that rely on that state. Slots are published before the placements that use them, and before other pods
// may use a node.
func (m *Machine) Publish(b *Board) {
	for _, node := range m.book.Touched() {
		slots := m.book.OnNode(node)
		held := make([]Held, len(slots))
		for i, s := range slots {
			held[i] = Held{Gang: s.Gang, Role: s.Role, Claimant: s.Claimant, Request: s.Shape.Request, GPUs: s.Shape.GPUs}
		}
		b.setHeld(node, held)
	}
	for _, node := range m.book.ZonesTouched() {
		b.setZones(node, zones(m.book, node))
	}
	b.anyBelowMinimum.Store(m.belowMinimum.Len() > 0)
	for name := range m.changedNodes {
		n := m.book.Node(name)
		b.setOffered(name, n != nil && n.Ready && !n.Unschedulable)
		b.setWindow(name, m.windows.ActiveOn(name))
	}
	if len(m.changedNodes) > 0 {
		m.changedNodes = map[string]bool{}
	}
	for _, id := range ordered.Keys(m.placed) {
		if p := m.placed[id]; p != nil {
			b.setPlacement(id, *p)
		} else {
			b.dropPlacement(id)
		}
	}
	if len(m.placed) > 0 {
		m.placed = map[gang.PodID]*Placement{}
	}
}

// zones returns the state of a node's NUMA zones for the Board.
func zones(book *ledger.Book, node string) *Zones {
	z := &Zones{}
	if z.Zones, z.Pods = book.Zones(node); z.Zones == nil {
		return z
	}
	z.Held = map[gang.PodID]*numa.Demand{}
	for _, s := range book.OnNode(node) {
		if s.Claimant != "" && s.Shape.Aligned != nil && book.Counts(s) {
			z.Held[s.Claimant] = s.Shape.Aligned
		}
	}
	return z
}
