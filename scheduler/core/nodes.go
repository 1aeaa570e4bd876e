package core

import (
	"reflect"
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
)

func (m *Machine) nodeSet(n cluster.Node) {
	if known := m.book.Node(n.Name); known != nil && reflect.DeepEqual(*known, n) {
		return
	}
	m.notePools(m.book.Node(n.Name), &n)
	if m.book.SetNode(n) {
		noteWindowsOf(m, &n)
		m.nodeChanged(n.Name)
	}
}

func (m *Machine) nodeGone(name string) {
	m.notePools(m.book.Node(name), nil)
	m.book.RemoveNode(name)
	m.nodeChanged(name)
}

func (m *Machine) nodeChanged(name string) {
	m.nodes[name]++
	m.changedNodes[name] = true
	m.checkSlots(name)
}

// recordPod records that a pod uses capacity on a node, and checks that the node's slots still fit, because another
// scheduler might have been faster. The check is skipped if the pod already held that capacity, as most members do.
func (m *Machine) recordPod(p cluster.Pod) {
	had := m.book.HasRoomFor(&p)
	m.book.SetPod(p)
	if !had {
		m.checkSlots(p.Node)
	}
}

// assume records a pod without a gang that is about to be bound.
func (m *Machine) assume(p cluster.Pod) {
	m.assumed[p.ID] = true
	m.recordPod(p)
}

// unassume removes an assumed pod, unless the pod was bound after all. A pod can be bound despite an error if the API
// server's response is lost.
func (m *Machine) unassume(id gang.PodID) {
	if m.assumed[id] {
		delete(m.assumed, id)
		m.book.RemovePod(id)
	}
}

// checkSlots releases the slots that a node can no longer serve, because the node is gone, no longer accepts such
// members, or is overcommitted. The newest slots are released first.
func (m *Machine) checkSlots(name string) {
	slots := m.book.OnNode(name)
	slices.Reverse(slots)
	for _, s := range slots {
		if m.book.Slot(s.ID) == nil {
			continue // released together with an earlier slot
		}
		if m.book.Counts(s) && !canServe(m.book, name, s) {
			m.loseSlot(s)
		}
	}
}

func canServe(book *ledger.Book, name string, s *ledger.Slot) bool {
	node := book.Node(name)
	if node == nil || !cluster.Takes(node, &s.Shape) {
		return false
	}
	free, _ := book.Free(name)
	return s.Shape.Request.Fits(free.Add(s.Shape.Request)) && (s.Shape.Aligned == nil || book.Aligned(name)) &&
		(node.GPUMemory == 0 || !s.NeedsGPUs() || book.GPUsFit(name))
}

// loseSlot releases one slot. A gang that has not started is planned again, and a started gang gets the slot again on
// another node.
func (m *Machine) loseSlot(s *ledger.Slot) {
	if s.KeptFor != "" {
		m.book.Release(s.ID)
		m.holds.Preemptions().NoteLost(s)
		return
	}
	g := m.groups[s.Gang]
	if g.starting() {
		m.abortStart(g, "capacity on node "+s.Node+" was lost")
		return
	}
	if mem := m.members[s.Claimant]; mem != nil {
		m.withdrawPlacement(mem)
		m.expectReturns(g)
	}
	m.noteVacancy(g, s)
	g.freeSlots(s.ID)
	m.touch(g)
}
