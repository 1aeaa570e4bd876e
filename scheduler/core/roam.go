package core

import (
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// The planner does not model some constraints: volumes, pod affinity, topology spread and resource claims. A member
// with such constraints is first sent to its planned node, which is the cheapest option. If kube-scheduler rejects that
// node, members of the same role and shape "roam": each member chooses among all nodes in its own scheduling cycle,
// which sees the members that were placed earlier. If a member finds no node, the suitable nodes might be held for
// other members. In the next attempt, all members of the gang therefore choose their own nodes, starting with the most
// constrained members.
//
// Members are bound only after all of them have a node. If one member's choice leaves no node for another member, the
// whole start is undone. Members with a required topology choose within their planned domain: see domain.go.

// mayRoam reports whether a member would be free to choose its own node if it were released to kube-scheduler now. A
// single pod with shares of GPUs keeps to its plan, because kube-scheduler would not pack them.
func (g *group) mayRoam(mem *member) bool {
	return g.allRoam || g.decl.SinglePod && mem.Shape.GPUs == nil || g.roaming[mem.want()] || g.roamsByPreference(mem)
}

// roamsByPreference reports whether a member chooses its own node only because it has preferred pod affinity or
// anti-affinity, which kube-scheduler's plugins use to score nodes. It returns false if the gang or role has a topology
// constraint. It also returns false once such choices have left a member without a node, because a preference must not
// prevent a start.
func (g *group) roamsByPreference(mem *member) bool {
	r, _ := g.decl.Role(mem.Role)
	return mem.Shape.HasSoftPodAffinity && !g.ignorePreferences && !g.allRoam && !g.roaming[mem.want()] && !g.decl.SinglePod &&
		len(g.decl.Topology.Levels)+len(r.Topology.Levels) == 0
}

// stopRoaming makes the gang's next start use the planned nodes, instead of letting members choose their own nodes. The
// reason for the earlier rejection might be gone by then, and a plan finds placements that members miss when they
// choose one at a time.
func (g *group) stopRoaming() {
	clear(g.roaming)
	g.allRoam, g.ignorePreferences = false, true
}

// constrainedFirst sorts the slots so that members with constraints that the planner does not model come first.
func (m *Machine) constrainedFirst(slots []*ledger.Slot) {
	slices.SortStableFunc(slots, func(a, b *ledger.Slot) int { return m.constraintRank(a.Claimant) - m.constraintRank(b.Claimant) })
}

// constraintRank returns 0 for a member with constraints that the planner does not model, and 1 for other members.
func (m *Machine) constraintRank(id gang.PodID) int {
	if mem := m.members[id]; mem != nil && mem.Shape.NeedsFullCycle {
		return 0
	}
	return 1
}

// nodeChosen records the node that a member has chosen in its own scheduling cycle.
func (m *Machine) nodeChosen(e NodeChosen) {
	mem, ok := m.members[e.ID]
	if !ok || mem.state != released || mem.epoch != e.Epoch {
		return
	}
	mem.sentTo, mem.hasChosen = e.Node, true
	m.choiceEnded(mem)
	m.followChoice(m.groups[mem.Gang], mem, e.Node)
}

// followChoice moves a member's slot to the node that the member has chosen. If that node lacks capacity, followChoice
// moves away the slots of other members that are free to choose a node and have not chosen yet.
func (m *Machine) followChoice(g *group, mem *member, node string) {
	s := m.book.ClaimedBy(mem.ID)
	if s == nil || node == s.Node {
		return
	}
	moved := *s
	moved.Node, moved.Shape = node, mem.Shape // the member's shape can be smaller than the slot's
	moved.Shape.Pool = g.poolOfSlot(mem, s)
	s = m.book.Adopt(moved)
	m.slotMoved(g)
	m.updatePlacement(g, mem)
	for !canServe(m.book, node, s) && m.moveAway(g, node) {
	}
	m.checkSlots(node)
	switch {
	case g.phase == Waiting:
		g.veto = gang.Veto{Reason: "pods that choose their node leave no capacity for the other pods"}
		g.stopRoaming()
		m.startFailed(g, gang.Vetoed)
	case g.phase == Started && m.book.ClaimedBy(mem.ID) == nil:
		// The node is reserved for another member. Exclude the node for this member, or both members would keep
		// retrying it at the same time forever.
		m.veto(g, &mem.Shape, node, m.opts.VetoTimeout)
	}
}

// moveAway frees capacity on a node by moving the slot of one member that is free to choose another node. It reports
// whether a slot was moved.
func (m *Machine) moveAway(g *group, node string) bool {
	for _, s := range m.book.Holding(g.decl.ID).Slots {
		o := m.members[s.Claimant]
		if s.Node != node || o == nil || !o.roams || o.hasChosen || o.state != released {
			continue
		}
		var shares []planner.Share
		r := m.holds.Others(g.decl.ID).Promised().Avoid(m.requestBeside(g, o, s))
		m.book.Read(func(v cluster.View) { shares = planner.Fill(v, r) })
		if len(shares) == 0 || shares[0].Node == node {
			continue
		}
		moved := *s
		moved.Node, moved.Shape = shares[0].Node, r.Wants[0].Shape
		m.book.Adopt(moved)
		m.updatePlacement(g, o)
		return true
	}
	return false
}

// updatePlacement publishes the placement of a member whose slot has moved.
func (m *Machine) updatePlacement(g *group, mem *member) {
	var check []string
	if g.phase == Starting {
		check = g.nodesToCheck()
	}
	m.publishPlacement(mem, m.book.ClaimedBy(mem.ID), check)
}
