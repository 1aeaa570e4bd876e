package tracker

import (
	"slices"
	"time"
)

const (
	// fanout is the number of nodes to which one node sends a layer at a time.
	fanout = 2
	// holdersPerRack is the number of nodes with the complete layer that a tree remembers for each rack.
	holdersPerRack = 4
	// memberLifetime is the time after which a node is forgotten. By then, it has probably evicted the layer.
	memberLifetime = 24 * time.Hour
)

// tree holds the nodes that have or download one layer, by their addresses.
type tree map[string]*member

type member struct {
	address, rack string
	// A source has the complete layer, or downloads it from the registry. Any other member has a parent, unless that
	// parent has left.
	isSource, isComplete bool
	parent               *member
	children             []*member
	updated              time.Time
}

// update applies a node's report, and returns the address of its parent, or "".
func (t tree) update(r *Report, rack string, now time.Time) string {
	if failed := t[r.Failed]; failed != nil {
		t.remove(failed)
	}
	m := t[r.Address]
	if m == nil {
		m = &member{address: r.Address}
		t[r.Address] = m
	}
	m.detach()
	m.rack, m.updated, m.isComplete, m.isSource = rack, now, r.State == Complete, r.State != NeedsParent
	switch r.State {
	case Left:
		t.remove(m)
	case NeedsParent:
		if m.parent = t.chooseParent(rack); m.parent != nil {
			m.parent.children = append(m.parent.children, m)
			return m.parent.address
		}
		m.isSource = true
	}
	return ""
}

// chooseParent returns the member with a free slot that is nearest to a source, preferably in the given rack. The search
// starts at the sources, so it never finds a descendant of the asking node or of a failed node.
func (t tree) chooseParent(rack string) (other *member) {
	var queue []*member
	for _, m := range t {
		if m.isSource {
			queue = append(queue, m)
		}
	}
	for i := 0; i < len(queue); i++ {
		switch m := queue[i]; {
		case len(m.children) < fanout && m.rack == rack:
			return m
		case len(m.children) < fanout && other == nil:
			other = m
		}
		queue = append(queue, queue[i].children...)
	}
	return other
}

func (m *member) detach() {
	if m.parent != nil {
		m.parent.children = slices.DeleteFunc(m.parent.children, func(child *member) bool { return child == m })
		m.parent = nil
	}
}

// remove forgets a member. Its children ask for another parent when their requests fail.
func (t tree) remove(m *member) {
	m.detach()
	for _, child := range m.children {
		child.parent = nil
	}
	delete(t, m.address)
}

// prune forgets old members, and surplus idle holders. Therefore a tree's size does not grow with the cluster.
func (t tree) prune(now time.Time) {
	holders := map[string]int{}
	for _, m := range t {
		isIdleHolder := m.isComplete && len(m.children) == 0
		if now.Sub(m.updated) > memberLifetime || isIdleHolder && holders[m.rack] >= holdersPerRack {
			t.remove(m)
		} else if isIdleHolder {
			holders[m.rack]++
		}
	}
}
