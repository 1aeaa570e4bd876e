package core

import (
	"cmp"
	"math"
	"slices"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
)

// holdPlaceholders holds up to the given amount of free capacity for a gang.
func (m *Machine) holdPlaceholders(g *group, amount resource.Vector) {
	if amount.IsZero() {
		return
	}
	txn := m.book.Begin()
	pieces, _ := m.planPlaceholders(g, txn.View(), amount, math.MaxInt)
	for _, piece := range pieces {
		txn.Hold(piece)
	}
	_, _ = txn.Commit() // cannot fail: every piece is free
}

// nodePenalty ranks a node for a gang's placeholders, where 0 is best. The shapes of future members are unknown, so it
// prefers nodes in the pool that suit the youngest member, and then nodes that are not reserved for the booked gang.
func (g *group) nodePenalty(holds *admission.Table, pool *gang.Pool, row *cluster.Row) (penalty int) {
	if len(g.order) > 0 && !row.Takes(&g.order[len(g.order)-1].Shape) || !pool.Has(row.Node.Flavor, row.Node.GPUModel) {
		penalty = 2
	}
	if holds.Others(g.decl.ID).Covers(row.Node.Name) {
		penalty++
	}
	return penalty
}

// planPlaceholders divides an amount into a few large pieces, each with the same resource proportions as the whole
// amount, on nodes whose penalty is at most maxPenalty. It also returns the part of the amount that does not fit.
func (m *Machine) planPlaceholders(g *group, v cluster.View, amount resource.Vector, maxPenalty int) ([]ledger.Slot, resource.Vector) {
	type option struct {
		cluster.Row
		penalty int
		part    float64
	}
	var options []option
	pool := g.reservePool()
	promised, passed := m.promisesAgainst(g), admission.Holds(nil)
	if g.phase == Storing { // Admission has counted on the capacity beside these holds.
		j := m.jobOf(g, need{}, &request{})
		own := &admission.Hold{Claim: j.Claim}
		passed = m.holds.Outlasted(j).Where(func(h *admission.Hold) bool { return !g.wasBooked || m.holds.Outranks(&h.Rank, own) })
	}
	for _, row := range v.Rows {
		o := option{Row: row, penalty: g.nodePenalty(m.holds, pool, &row), part: partThatFits(amount, row.Free)}
		if passed.Covers(row.Node.Name) {
			o.penalty += 2
		}
		if row.Node.Ready && !row.Node.Unschedulable && o.penalty <= maxPenalty && !promised.Covers(row.Node.Name) {
			options = append(options, o)
		}
	}
	slices.SortStableFunc(options, func(a, b option) int { return cmp.Or(a.penalty-b.penalty, cmp.Compare(b.part, a.part)) })
	var pieces []ledger.Slot
	for _, proportional := range []bool{true, false} {
		for i := 0; i < len(options) && !amount.IsZero(); i++ {
			o, piece := &options[i], amount
			if proportional {
				piece = scaled(amount, partThatFits(amount, o.Free))
			}
			if piece = piece.Sub(piece.Short(o.Free.Positive())); !piece.IsZero() {
				pieces = append(pieces, placeholder(g, pool, o.Node, piece))
				amount, o.Free = amount.Sub(piece), o.Free.Sub(piece)
			}
		}
	}
	return pieces, amount
}

// moveWithoutReclaim calls movePlaceholdersFor at the pace of a search for victims, for a gang that may not search.
func (m *Machine) moveWithoutReclaim(g *group) {
	hasOthers := len(m.reserving) > 1 || len(m.reserving) == 1 && !m.reserving[g.decl.ID]
	if hasOthers && m.isSearchDue(g, preemption.Reclaim) {
		defer m.suspendPlaceholders(g)()
		m.movePlaceholdersFor(g)
		m.searchLater(g, preemption.Reclaim, elsewhereInterval)
	}
}

// movePlaceholdersFor moves the placeholders of other gangs to other nodes, if that lets the waiting members of g
// start without evictions. It reports whether it moved any. The placeholders of g must be suspended.
func (m *Machine) movePlaceholdersFor(g *group) bool {
	var others []*group
	for _, id := range ordered.Keys(m.reserving) {
		if len(m.book.Placeholders(id)) > 0 {
			others = append(others, m.groups[id])
		}
	}
	if len(others) == 0 {
		return false
	}
	if !g.isGrowing() {
		return m.movePlaceholders(g, g.need(), others)
	}
	members := g.growthMembers()
	for count := min(max(g.growthWithinReserve(), 1), len(members)); count > 0; count /= 2 {
		if m.movePlaceholders(g, need{members: members[:count]}, others) {
			return true
		}
	}
	return false
}

// movePlaceholders is like movePlaceholdersFor, for the given members. A gang's placeholders move only if all of them
// fit on nodes that suit the gang no worse than their current nodes.
func (m *Machine) movePlaceholders(g *group, n need, others []*group) bool {
	r, empty := m.request(g, n), m.book.Begin()
	if _, v := planner.Plan(empty.View(), r.Request); v.Code == "" {
		return false // placeholders are not the obstacle
	}
	for _, other := range others {
		empty.Release(m.book.Placeholders(other.decl.ID)...)
	}
	shares, v := planner.Plan(empty.View(), r.Request)
	if v.Code != "" {
		return false
	}
	trial, move, used := m.book.Begin(), m.book.Begin(), map[string]bool{}
	slots := r.slots(g, n, shares)
	for _, s := range slots {
		used[s.Node] = true
	}
	others = slices.DeleteFunc(slices.Clone(others), func(other *group) bool {
		return !slices.ContainsFunc(m.book.Placeholders(other.decl.ID), func(id ledger.SlotID) bool { return used[m.book.Slot(id).Node] })
	})
	for _, other := range others {
		trial.Release(m.book.Placeholders(other.decl.ID)...)
		move.Release(m.book.Placeholders(other.decl.ID)...)
	}
	for _, s := range slots {
		trial.Hold(s)
	}
	for _, other := range others {
		view := trial.View()
		pieces, rest := m.planPlaceholders(other, view, other.heldInReserve(), other.worstPenalty(m.holds, view))
		if !rest.IsZero() {
			return false
		}
		for _, piece := range pieces {
			trial.Hold(piece)
			move.Hold(piece)
		}
	}
	if _, v := planner.Plan(move.View(), r.Request); v.Code != "" { // MinFree needs more than the members' slots
		return false
	}
	_, err := move.Commit()
	return err == nil
}

// worstPenalty returns the highest penalty of the nodes that hold a gang's placeholders.
func (g *group) worstPenalty(holds *admission.Table, v cluster.View) (worst int) {
	nodes, pool := map[string]bool{}, g.reservePool()
	for _, id := range g.book.Placeholders(g.decl.ID) {
		nodes[g.book.Slot(id).Node] = true
	}
	for i := range v.Rows {
		if row := &v.Rows[i]; nodes[row.Node.Name] {
			worst = max(worst, g.nodePenalty(holds, pool, row))
		}
	}
	return worst
}

func placeholder(g *group, pool *gang.Pool, n *cluster.Node, request resource.Vector) ledger.Slot {
	s := ledger.Slot{Gang: g.decl.ID, Node: n.Name, Placeholder: true, Shape: gang.Shape{Request: request}}
	s.Flavored = g.pools.quotaIn(pool, request).Sub(request)
	s.Shape.GPUs = &gpupacking.Demand{} // A placeholder reserves an amount, and no particular GPUs.
	for _, t := range n.Taints {
		s.Shape.Tolerations = append(s.Shape.Tolerations, gang.Toleration{Key: t.Key, Value: t.Value, Effect: t.Effect})
	}
	return s
}

// partThatFits returns the largest fraction of amount, at most 1, that fits into free.
func partThatFits(amount, free resource.Vector) float64 {
	part := 1.0
	amount.Each(func(name string, value int64) { part = min(part, float64(max(free.Get(name), 0))/float64(value)) })
	return part
}

func scaled(v resource.Vector, part float64) resource.Vector {
	var out resource.Vector
	v.Each(func(name string, value int64) {
		rounded := int64(math.Round(float64(value) * part))
		if name == resource.GPU {
			rounded = min(resource.RoundGPUs(name, rounded+resource.WholeGPU/2), value)
		}
		out = out.With(name, rounded)
	})
	return out
}
