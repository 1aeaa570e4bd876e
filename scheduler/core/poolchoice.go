package core

import (
	"maps"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// A gang with several options starts in the first pools that have quota and capacity. Otherwise it waits for one
// assignment, for which it is booked and counted as demand. It still starts or preempts in other pools when it can.

// maxAssignments limits the combinations of pools that are tried for a gang with several parts.
const maxAssignments = 64

// choice holds the options of one part.
type choice struct {
	part
	wants []planner.Want
	pools []gang.Pool
}

// poolChoices returns the options of the needed members, or nil if no part has more than one.
func (g *group) poolChoices(n need) []choice {
	var all []choice
	wants, _ := g.wants(n)
	index, open := map[part]int{}, false
	for _, w := range wants {
		if w.Shape.Pool == nil {
			continue
		}
		p := partOf(w.Role, &w.Shape, n.elastic)
		if _, known := index[p]; !known {
			pools := g.poolOptions(p, &w.Shape)
			index[p], all, open = len(all), append(all, choice{part: p, pools: pools}), open || len(pools) > 1
		}
		w.Shape.Pool = nil
		all[index[p]].wants = append(all[index[p]].wants, w)
	}
	if !open {
		return nil
	}
	return all
}

// firstAssignment gives a gang each combination of suitable pools in order of preference, until try returns true. It
// restores the gang's assignment if try never does. It tries nothing if the gang has no choice.
func (g *group) firstAssignment(suitable func(*choice, gang.Pool) bool, try func() bool) bool {
	if !g.usesPools() {
		return false
	}
	all, before, next, tries := g.poolChoices(g.nextMembers()), g.assigned, assignment{}, maxAssignments
	var assign func(rest []choice) bool
	assign = func(rest []choice) bool {
		if len(rest) == 0 {
			g.assigned, tries = maps.Clone(next), tries-1
			return try()
		}
		c, possible := &rest[0], false
		for _, pool := range c.pools {
			if tries > 0 && suitable(c, pool) {
				if next[c.part], possible = pool, true; assign(rest[1:]) {
					return true
				}
			}
		}
		if !possible {
			tries = 0 // The pools of the other parts make no difference.
		}
		return false
	}
	if len(all) > 0 && assign(all) {
		return true
	}
	g.assigned = before
	return false
}

// keepAssignment returns a function that restores the gang's current assignment.
func (g *group) keepAssignment() (restore func()) {
	assigned := g.assigned
	return func() { g.assigned = assigned }
}

// firstFreeAssignment is like firstAssignment, for the pools that might fit now. Pools in which the gang needs a suspected node
// come last, because the quarantine can identify a bad node only if the retries of failed jobs run elsewhere.
func (g *group) firstFreeAssignment(try func() bool) bool {
	skipped := false
	withoutSuspected := func(c *choice, pool gang.Pool) (fits bool) {
		g.book.Read(func(v cluster.View) {
			fits = g.pools.mightFit(v, c, pool, v.Soft)
			skipped = skipped || !fits && v.Soft && g.pools.mightFit(v, c, pool, false)
		})
		return fits
	}
	return g.firstAssignment(withoutSuspected, try) || skipped && g.firstAssignment(g.pools.mightFitNow, try)
}

// nextMembers returns the missing required members of a gang or, if there are none, its next optional member.
func (g *group) nextMembers() need {
	if !g.isGrowing() {
		return g.need()
	}
	members := g.growthMembers()
	return need{members: members[:min(len(members), 1)], elastic: true}
}

// startInAnyPool calls start for each assignment of a waiting gang that has quota in this turn, until the gang starts.
func (m *Machine) startInAnyPool(g *group, start func() bool) bool {
	return g.firstFreeAssignment(func() bool {
		return m.turn.Predict(g.queueName(), g.demand(g.need())) == nil && start()
	})
}

// inAnyPoolOfPreemptor is like startInAnyPool, for a gang to which the quota of its assignment is already promised.
func (m *Machine) inAnyPoolOfPreemptor(g *group, try func() bool) bool {
	var promised resource.Vector
	if !g.preempts.Exclusive {
		promised = g.demand(g.need()).All
	}
	return g.firstFreeAssignment(func() bool {
		more := queue.Demand{All: g.demand(g.need()).All.Short(promised)}
		return m.turn.Predict(g.queueName(), more) == nil && try()
	})
}

// prospect ranks an assignment for a gang that cannot start now. The lowest value is the best.
type prospect int

const (
	awaitsCapacity prospect = iota
	awaitsQuota
	awaitsServices
	exceedsQueue
	exceedsPool
)

// prospectOf ranks the current assignment of a gang, and returns the limit that the assignment exceeds.
func (m *Machine) prospectOf(g *group) (prospect, *queue.Refusal) {
	n := g.nextMembers()
	r, lacks := m.request(g, n).Request, m.queues.CheckLimits(g.queueName(), g.demand(n))
	switch {
	case !m.pools.fitsEmptyPools(r):
		return exceedsPool, nil
	case lacks != nil && lacks.Never:
		return exceedsQueue, nil
	case slices.ContainsFunc(r.Wants, func(w planner.Want) bool { return w.Shape.Pool != nil && g.heldIn[*w.Shape.Pool] }):
		return awaitsServices, lacks
	case lacks != nil:
		return awaitsQuota, lacks
	}
	return awaitsCapacity, nil
}

// assignBestPools gives a gang the assignment that is best to wait for, and reports whether that is a change. Among equal
// assignments it keeps the current one, so that the gang keeps its booking.
func (m *Machine) assignBestPools(g *group) (changed bool) {
	if !g.usesPools() || g.poolChoices(g.nextMembers()) == nil {
		return false
	}
	best := g.assigned
	rank, lacks := m.prospectOf(g)
	if rank == awaitsCapacity {
		return false
	}
	g.firstAssignment(m.pools.mightFitLater, func() bool {
		// A refusal is cached until its queue changes, and an ancestor changes whenever its descendants do.
		other, otherLacks := m.prospectOf(g)
		if other < rank || other == rank && lacks != nil && (otherLacks == nil || !m.queues.IsIn(otherLacks.Queue, lacks.Queue)) {
			best, rank, lacks, changed = g.assigned, other, otherLacks, true
		}
		return rank == awaitsCapacity
	})
	g.assigned = best
	return changed
}

// awaitBestPools is like assignBestPools, for a gang that exists. A gang that preempts or has a valid booking keeps its
// assignment.
func (m *Machine) awaitBestPools(g *group) (changed bool) {
	if changed = g.usesPools() && g.preempts == nil && g.activeCheck() == nil && !g.keepsBooking(m.holds) && m.assignBestPools(g); changed {
		m.poolsChanged(g)
	}
	return changed
}

// poolsChanged discards the results that depend on a gang's previous assignment.
func (m *Machine) poolsChanged(g *group) {
	g.checks, g.fillResults, g.unplaceable, g.probed = checks{}, fillResults{}, gang.Verdict{}, 0
	if g.phase == Waiting {
		demand := g.demand(g.need())
		g.attempt.invalidate()
		g.quota = quotaResult{lacks: m.queues.CheckLimits(g.queueName(), demand)}
		m.queues.SetRequest(g.decl.ID, demand.All)
		m.queues.Changed(g.decl.ID)
	}
	m.holds.Drop(g.decl.ID)
	g.notePending()
	m.reviewed[g.decl.ID], m.nothingToOffer = true, false
}

// noteHeldPools records whether waiting for other jobs would let a gang start in the pools of its failed request.
func (g *group) noteHeldPools(r *planner.Request) {
	if g.attempt.verdict.Code != gang.NoRoom || g.attempt.blocksOthers && !g.attempt.heldByServices {
		return
	}
	for i := range r.Wants {
		if pool := r.Wants[i].Shape.Pool; pool != nil && !g.heldIn[*pool] {
			if g.heldIn == nil {
				g.heldIn = map[gang.Pool]bool{}
			}
			g.heldIn[*pool] = true
		}
	}
}

// victimSearch searches for victims in a gang's current assignment.
type victimSearch func() (*preemption.Query, preemption.Found, bool)

// searchInAnyPool gives a real or hypothetical gang the assignment whose victims come first in the order of evictions. If fixed is
// true, the gang keeps its assignment.
func (m *Machine) searchInAnyPool(
	g *group, kind preemption.Kind, fixed bool, search victimSearch,
) (*preemption.Query, preemption.Found, bool) {
	q, found, ok := search()
	isBest := func() bool { return ok && (kind == preemption.Consolidate || !found.EvictsGang()) }
	if isBest() || fixed || !g.usesPools() {
		return q, found, ok
	}
	best, growth, changed, isReal := g.assigned, g.growth, false, m.groups[g.decl.ID] == g
	searched, _ := g.wants(g.nextMembers())
	g.firstAssignment(m.pools.mightFitLater, func() bool {
		n := g.nextMembers()
		wants, _ := g.wants(n)
		lacks := m.queues.CheckLimits(g.queueName(), g.demand(n))
		if slices.EqualFunc(wants, searched, samePool) || lacks != nil && (lacks.Never || lacks.OfPart() || kind == preemption.Consolidate) {
			return false
		}
		if isReal {
			g.notePending()
		}
		other, victims, exist := search()
		// Pods on notice leave only if a preemption counts on them, for example after a restart of the scheduler.
		if exist && len(victims.Units)+len(m.notices.gangs) > 0 && (!ok || victims.GoesBefore(&found, g.queueName())) {
			q, found, ok, best, growth, changed = other, victims, true, g.assigned, g.growth, true
		}
		return isBest()
	})
	if g.assigned, g.growth = best, growth; isReal {
		if g.notePending(); changed {
			m.poolsChanged(g)
		}
	}
	return q, found, ok
}

func samePool(a, b planner.Want) bool { return a.Shape.Pool == nil || *a.Shape.Pool == *b.Shape.Pool }

// sharesFlavors returns a test for the gangs whose eviction might help a request of g. Gangs in other flavors help only
// by freeing plain quota, which the guarantee of a victim's queue can need too, by freeing capacity for any gang's MinResources,
// or by ending a conflict with pod affinity.
func (m *Machine) sharesFlavors(g *group, r *planner.Request) func(*group) bool {
	reachesFurther := func(w planner.Want) bool { return w.Shape.Pool == nil || w.Shape.HasPodAffinity }
	if !r.MinFree.IsZero() || slices.ContainsFunc(r.Wants, reachesFurther) || m.queues.HasGuarantees() ||
		slices.ContainsFunc(m.holds.All(), func(h *admission.Hold) bool { return !h.Request.MinFree.IsZero() }) ||
		g.isVetoed() || m.queues.CheckLimits(g.queueName(), queue.Demand{All: g.claim().sum()}) != nil {
		return func(*group) bool { return true }
	}
	return func(other *group) bool {
		return m.reserving[other.decl.ID] || slices.ContainsFunc(m.book.Holding(other.decl.ID).Slots, func(s *ledger.Slot) bool {
			n := m.book.Node(s.Node)
			return n != nil && slices.ContainsFunc(r.Wants, func(w planner.Want) bool { return w.Shape.Pool.Flavor == n.Flavor })
		})
	}
}

// inEachAssignment calls visit for each assignment of a waiting gang to pools, or once if the gang has no choice.
func (g *group) inEachAssignment(visit func()) {
	if g.usesPools() && g.poolChoices(g.need()) != nil {
		g.firstAssignment(g.pools.mightFitLater, func() bool { visit(); return false })
	} else {
		visit()
	}
}
