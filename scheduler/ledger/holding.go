package ledger

import (
	"cmp"
	"slices"

	"muster.sh/muster/scheduler/gang"
)

// Tally counts the slots of one role.
type Tally struct{ Minimum, Elastic int }

// Holding is the set of slots (reservations for single pods) that a gang holds. The Book owns the Holding: callers must
// not modify it, and it is valid only until the Book changes.
type Holding struct {
	// Slots is sorted by ID.
	Slots []*Slot
	// Roles counts the slots by role.
	Roles map[string]Tally
	// Claimed counts the slots that a pod has claimed.
	Claimed int
	// Version changes whenever a slot is added or removed, or a slot's Elastic field changes. Version is 0 while the
	// gang has no slots.
	Version uint64
}

// Unclaimed returns the number of slots that no pod has claimed yet.
func (h *Holding) Unclaimed() int { return len(h.Slots) - h.Claimed }

var emptyHolding = &Holding{}

// Holding returns the slots that a gang currently holds.
func (b *Book) Holding(id gang.ID) *Holding {
	if h := b.byGang[id]; h != nil {
		return h
	}
	return emptyHolding
}

// Kept returns the slots that reserve capacity for gangs that are waiting for evictions to finish, sorted by ID. The
// slice must not be modified, and is valid until the book changes.
func (b *Book) Kept() []*Slot { return b.kept }

// Placeholders returns the IDs of a gang's placeholder slots, which reserve capacity for future pods whose requests are
// unknown.
func (b *Book) Placeholders(id gang.ID) []SlotID {
	var ids []SlotID
	for _, s := range b.placeholders[id] {
		ids = append(ids, s.ID)
	}
	return ids
}

// GangsOn returns the gangs that have pods or slots on the given nodes.
func (b *Book) GangsOn(nodes []string) map[gang.ID]bool {
	gangs := map[gang.ID]bool{}
	b.HasGangOn(nodes, func(id gang.ID) bool {
		gangs[id] = true
		return false
	})
	return gangs
}

// HasGangOn reports whether any of the gangs that GangsOn returns matches. It can test a gang several times.
func (b *Book) HasGangOn(nodes []string, matches func(gang.ID) bool) bool {
	for _, node := range nodes {
		for id := range b.table.GangsOn(node) {
			if matches(id) {
				return true
			}
		}
		for _, s := range b.byNode[node] {
			if matches(s.Gang) {
				return true
			}
		}
	}
	return false
}

// file adds a slot to the indices.
func (b *Book) file(s *Slot) {
	b.slots[s.ID] = s
	b.byNode[s.Node] = append(b.byNode[s.Node], s)
	if s.KeptFor != "" {
		b.kept = append(b.kept, s)
		return
	}
	if s.Placeholder {
		b.placeholders[s.Gang] = append(b.placeholders[s.Gang], s)
		return
	}
	h := b.byGang[s.Gang]
	if h == nil {
		h = &Holding{Roles: map[string]Tally{}}
		b.byGang[s.Gang] = h
	}
	h.Slots = append(h.Slots, s)
	b.tally(h, s, 1)
	if s.Claimant != "" {
		b.claims[s.Claimant] = s
		h.Claimed++
	}
}

// unfile removes a slot from the indices.
func (b *Book) unfile(s *Slot) {
	delete(b.slots, s.ID)
	if b.byNode[s.Node] = without(b.byNode[s.Node], s); len(b.byNode[s.Node]) == 0 {
		delete(b.byNode, s.Node)
	}
	if s.KeptFor != "" {
		b.kept = without(b.kept, s)
		return
	}
	if s.Placeholder {
		if b.placeholders[s.Gang] = without(b.placeholders[s.Gang], s); len(b.placeholders[s.Gang]) == 0 {
			delete(b.placeholders, s.Gang)
		}
		return
	}
	h := b.byGang[s.Gang]
	h.Slots = without(h.Slots, s)
	b.tally(h, s, -1)
	if s.Claimant != "" {
		delete(b.claims, s.Claimant)
		h.Claimed--
	}
	if len(h.Slots) == 0 {
		delete(b.byGang, s.Gang)
	}
}

func (b *Book) tally(h *Holding, s *Slot, by int) {
	t := h.Roles[s.Role]
	if s.Elastic {
		t.Elastic += by
	} else {
		t.Minimum += by
	}
	if h.Roles[s.Role] = t; t == (Tally{}) {
		delete(h.Roles, s.Role)
	}
	b.lastVersion++
	h.Version = b.lastVersion
}

// without removes a slot from a list that is sorted by ID.
func without(list []*Slot, s *Slot) []*Slot {
	i, _ := slices.BinarySearchFunc(list, s.ID, func(o *Slot, id SlotID) int { return cmp.Compare(o.ID, id) })
	return slices.Delete(list, i, i+1)
}
