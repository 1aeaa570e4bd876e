package core

import (
	"cmp"
	"slices"
)

// slotsToStore returns the slots that a Reservation stores: the slots for required members of roles whose pods are
// created after the start. The slots of other roles can be recovered from their pods.
func (g *group) slotsToStore() []ReservedSlot {
	out := []ReservedSlot{}
	for _, s := range g.book.Holding(g.decl.ID).Slots {
		if r, _ := g.decl.Role(s.Role); r.Expected && !s.Elastic {
			out = append(out, ReservedSlot{Role: s.Role, Node: s.Node})
		}
	}
	slices.SortFunc(out, func(a, b ReservedSlot) int {
		return cmp.Or(cmp.Compare(a.Role, b.Role), cmp.Compare(a.Node, b.Node))
	})
	return out
}

// noteReservation records the current slots as stored, and reports whether they differ from the previously stored
// slots.
func (g *group) noteReservation() bool {
	now, lost := g.slotsToStore(), g.lostNow()
	same := g.stored != nil && slices.Equal(now, g.stored) && lost == g.storedLost
	g.stored, g.storedLost, g.storedAt = now, lost, g.book.Holding(g.decl.ID).Version
	return !same
}

// updateReservation updates a stored reservation after slots were moved or given up, or members were lost, so that a
// restart finds the current state.
func (m *Machine) updateReservation(g *group) {
	lost := g.lostNow()
	switch {
	case g.phase != Started, lost == g.storedLost && (g.stored == nil || g.storedAt == m.book.Holding(g.decl.ID).Version):
	case lost == 0 && !g.decl.Expects():
		m.dropReservation(g)
	case g.noteReservation():
		m.decide(StoreReservation{Gang: g.decl.ID, Owner: g.decl.Owner, Slots: g.stored, Lost: lost})
	}
}

func (m *Machine) dropReservation(g *group) {
	if g.stored != nil || g.found != nil {
		m.decide(DropReservation{Gang: g.decl.ID})
		g.stored, g.storedLost, g.found = nil, 0, nil
	}
}
