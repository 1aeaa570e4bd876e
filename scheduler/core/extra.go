package core

import (
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// Extra describes the members beyond a gang's minimum size, when some of these members are waiting.
type Extra struct {
	Running int `json:"running"`
	Waiting int `json:"waiting"`
	// Verdict explains why the extra members wait.
	Verdict gang.Verdict `json:"verdict"`
}

// extraMembers returns the waiting members beyond the gang's minimum size, oldest first.
func (g *group) extraMembers() []*member {
	if g.phase != Started || g.withUnplaced.Position(g.decl.ID) == 0 {
		return nil
	}
	all, needed := g.heldWithoutSlot(), g.need().members
	return slices.DeleteFunc(all, func(mem *member) bool { return slices.Contains(needed, mem) })
}

// extraOf describes the members beyond the gang's minimum size, or returns nil if no such member waits. Unless
// recompute is set, extraOf reuses the last published verdict, which is accurate enough for a list of many gangs.
func (m *Machine) extraOf(g *group, recompute bool) *Extra {
	waiting := g.extraMembers()
	if len(waiting) == 0 {
		return nil
	}
	x := &Extra{Running: max(g.all[bound]-g.minimumInAll(), 0), Waiting: len(waiting), Verdict: g.extraShown.verdict}
	if recompute || x.Verdict.Code == "" {
		x.Verdict = m.whyExtraWait(g, waiting)
	}
	return x
}

// whyExtraWait returns the reason why the first waiting member beyond the gang's minimum size cannot be placed.
func (m *Machine) whyExtraWait(g *group, waiting []*member) gang.Verdict {
	r := m.request(g, need{members: waiting[:1], elastic: true}).Request
	want, name := r.Wants[0], g.queueName()
	if g.preempts != nil {
		return gang.Verdict{Code: gang.MakingRoom, Words: g.preempts.Words}
	}
	if g.slotsAllowed(want.Role, true) <= 0 {
		role, _ := g.decl.Role(want.Role)
		if role.Expected && slices.ContainsFunc(g.order, func(mem *member) bool { return mem.terminating && mem.Role == want.Role }) {
			return gang.Verdict{Code: gang.Reserved, Role: want.Role, Words: gang.Words{Summary: "waiting for the pod that it replaces to end"}}
		}
		return gang.Verdict{Code: gang.OverQuota, Role: want.Role, Queue: name, Words: gang.AtMaximum(role.Max, want.Role)}
	}
	if lacks := g.checkLimits(m.pools.quotaOf(&want.Shape).Short(g.quotaInReserve())); lacks != nil {
		v := gang.Verdict{Code: quotaCode(lacks), Queue: name, Words: lacks.Words()}
		if lacks.OfCluster() {
			return g.preferBorrower(v)
		}
		return v
	}
	var v gang.Verdict
	if placeholders := m.book.Placeholders(g.decl.ID); len(placeholders) > 0 {
		txn := m.book.Begin()
		txn.Release(placeholders...)
		_, v = planner.Plan(txn.View(), r)
	} else {
		m.book.Read(func(now cluster.View) { _, v = planner.Plan(now, r) })
	}
	if v.Code == "" {
		return gang.Verdict{Code: gang.Behind, Queue: name, HasRuntime: g.decl.Runtime > 0}
	}
	if big, tooBig := m.pools.exceedsEmptyCluster(r); tooBig {
		big.Elastic = true
		return withWindows(m, g, big)
	}
	return g.preferBorrower(g.blameVetoes(v)).Add(g.describePreemptionFailure()...)
}
