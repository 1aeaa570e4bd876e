package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/preemption"
)

// A gang is unplaceable if kube-scheduler's filters would reject it even after all other gangs have ended. Examples are
// a missing volume claim, and three pods with anti-affinity on two nodes. Waiting cannot help such a gang, so the gang
// adds no demand to its queue and other gangs overtake it. After each failed search for victims, a probe (a run of the
// filters without the other gangs) detects this case.

// probe asks whether kube-scheduler's filters would reject a waiting gang even if all other gangs ended.
func (m *Machine) probe(g *group) {
	if !m.opts.CheckPlans || g.phase != Waiting {
		return
	}
	var p preemption.Probe
	wants := map[string]int{}
	lacking := g.need()
	for _, mem := range lacking.members {
		if !mem.Shape.NeedsFullCycle {
			continue
		}
		want, known := wants[mem.want()]
		if !known {
			want, wants[mem.want()] = len(p.Nodes), len(p.Nodes)
			nodes, fit := nodesLargeEnough(m.book, &mem.Shape, len(lacking.members))
			p.Nodes, p.Fit = append(p.Nodes, nodes), append(p.Fit, fit)
		}
		p.Members = append(p.Members, preemption.PlannedMember{Pod: mem.ID, Want: want})
	}
	if len(p.Members) == 0 {
		m.setUnplaceable(g, gang.Verdict{})
		return
	}
	if !lacking.hasPodAffinity() {
		p.Fit = nil // The planner checks capacity. The members do not depend on each other.
	}
	slices.SortStableFunc(p.Members, func(a, b preemption.PlannedMember) int {
		return cmp.Compare(len(p.Nodes[a.Want]), len(p.Nodes[b.Want]))
	})
	g.probed = m.nextEpoch()
	m.decide(CheckPlan{Gang: g.decl.ID, Epoch: g.probed, Check: preemption.Check{Probe: &p}})
}

// nodesLargeEnough returns the nodes that would accept a shape if they were empty, and how many members fit on each, up
// to limit. The nodes that fit the most members come first.
func nodesLargeEnough(book *ledger.Book, s *gang.Shape, limit int) (nodes []string, fit []int) {
	rows, times := book.Empty().Rows, map[string]int{}
	for i := range rows {
		if rows[i].Takes(s) && s.Request.Fits(rows[i].Free) {
			name := rows[i].Node.Name
			nodes, times[name] = append(nodes, name), int(s.Request.Times(&rows[i].Free, int64(limit)))
		}
	}
	slices.SortStableFunc(nodes, func(a, b string) int { return cmp.Compare(times[b], times[a]) })
	for _, name := range nodes {
		fit = append(fit, times[name])
	}
	return nodes, fit
}

// noteProbe records whether kube-scheduler's filters would accept a gang if all other gangs ended.
func (m *Machine) noteProbe(g *group, r *preemption.Result) {
	if g.probed = 0; r.Rejection == nil || g.phase != Waiting || g.need().mayNeedOtherMembers(r.Rejection) {
		m.setUnplaceable(g, gang.Verdict{})
	} else {
		m.setUnplaceable(g, gang.Unplaceable(r.Rejection.Veto, r.Placed))
	}
}

// mayNeedOtherMembers reports whether a pod's rejection might be caused by its affinity to other members that the
// filter check had not placed.
func (n need) mayNeedOtherMembers(r *preemption.Rejection) bool {
	i := indexWithAffinity(n.members, r.Pod)
	return i >= 0 && r.Unresolvable && !r.IsFinal() &&
		slices.ContainsFunc(n.members, func(mem *member) bool { return mem.want() != n.members[i].want() })
}

// indexWithAffinity returns the index of the named member if it has pod affinity, or -1.
func indexWithAffinity(members []*member, name string) int {
	return slices.IndexFunc(members, func(mem *member) bool { return mem.Name == name && mem.Shape.HasPodAffinity })
}

func (m *Machine) setUnplaceable(g *group, why gang.Verdict) {
	if g.unplaceable.Words.Summary != why.Words.Summary {
		m.touch(g)
		m.nothingToOffer = false
	}
	if g.unplaceable.Unplaceable != why.Unplaceable {
		g.shown.next = time.Time{} // The result determines whether the user must act, so it is published immediately.
	}
	g.unplaceable = why
}

// noteClaimProblem records whether a waiting gang needs a claim that it cannot use. It records the problem that needs a user soonest.
func (g *group) noteClaimProblem() {
	var problem gang.Veto
	g.provisionedBy = time.Time{}
	for _, mem := range g.need().members {
		var by time.Time
		if mem.AwaitsProvisioner {
			by = mem.Created.Add(stuckClaims)
		}
		if mem.ClaimProblem != "" && (problem.Reason == "" || by.Before(g.provisionedBy)) {
			problem, g.provisionedBy = gang.Veto{Check: "VolumeBinding", Pod: mem.Name, Reason: mem.ClaimProblem}, by
		}
	}
	if problem != g.claimProblem { // An earlier probe may have failed for the same reason.
		g.claimProblem, g.unplaceable, g.shown.next = problem, gang.Verdict{}, time.Time{}
	}
}

func (g *group) hasClaimProblem() bool { return g.phase == Waiting && g.claimProblem.Reason != "" }

// isUnplaceable reports whether kube-scheduler's filters are known to reject the gang even if all other gangs ended.
func (g *group) isUnplaceable() bool { return g.unplaceable.Unplaceable || g.hasClaimProblem() }
