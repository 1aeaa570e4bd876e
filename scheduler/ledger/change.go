package ledger

import (
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// change is a set of slots to add and to remove. The change is kept separately from the Book until it is committed.
type change struct {
	book *Book
	hold []Slot
	on   map[string][]int // indices into hold, by node
	drop map[SlotID]bool
	// gone holds the pods that are assumed to be removed, by node. over holds the gangs that are assumed to have ended.
	// Only a WhatIf sets these two fields.
	gone map[string]map[gang.PodID]bool
	over map[gang.ID]bool
}

func newChange(b *Book) change {
	return change{book: b, on: map[string][]int{}, drop: map[SlotID]bool{}}
}

// Hold adds slots. Commit assigns their IDs.
func (c *change) Hold(slots ...Slot) {
	for _, s := range slots {
		c.on[s.Node] = append(c.on[s.Node], len(c.hold))
		c.hold = append(c.hold, s)
	}
}

// Release frees existing slots.
func (c *change) Release(ids ...SlotID) {
	for _, id := range ids {
		c.drop[id] = true
	}
}

// View returns the free capacity of every node as it would be after Commit.
func (c *change) View() cluster.View {
	v := c.book.View()
	touched := c.touched()
	if len(touched) > 0 {
		v = cluster.View{Rows: slices.Clone(v.Rows), Soft: v.Soft, Images: v.Images}
	}
	v.Gone = c.IsOver
	for node := range touched {
		if i, ok := find(v.Rows, node); ok {
			v.Rows[i], _ = c.Row(node)
		}
	}
	return v
}

// IsOver reports whether a gang is assumed to have ended.
func (c *change) IsOver(id gang.ID) bool { return c.over[id] }

// touched returns the nodes that the change affects.
func (c *change) touched() map[string]bool {
	touched := map[string]bool{}
	for node := range c.on {
		touched[node] = true
	}
	for node := range c.gone {
		touched[node] = true
	}
	for id := range c.drop {
		if s := c.book.slots[id]; s != nil {
			touched[s.Node] = true
		}
	}
	if len(c.over) > 0 {
		for node := range c.book.table.NodesOf(c.over) {
			touched[node] = true
		}
	}
	for id := range c.over {
		for _, s := range c.book.placeholders[id] {
			touched[s.Node] = true
		}
		last := ""
		for _, s := range c.book.Holding(id).Slots {
			if s.Node != last { // there may be thousands of slots on a few nodes
				last, touched[s.Node] = s.Node, true
			}
		}
	}
	return touched
}

// Row returns the free capacity of one node as it would be after Commit.
func (c *change) Row(node string) (cluster.Row, bool) {
	row, ok := c.book.table.RowWithout(node, c.gone[node], c.over)
	if !ok {
		return row, false
	}
	for _, s := range c.book.mayCount(node) {
		if !c.drop[s.ID] && !c.over[s.Gang] && c.book.Counts(s) {
			row = minusSlot(row, s)
		}
	}
	for _, i := range c.on[node] {
		if s := &c.hold[i]; !c.over[s.Gang] && c.book.Counts(s) {
			row = minusSlot(row, s)
		}
	}
	return row, true
}
