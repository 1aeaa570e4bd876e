package core

import (
	"iter"
	"maps"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// Package preemption decides which pods can be evicted. This file builds the input for that package from the Machine's
// state.

// addConsolidatable adds to q all units (sets of pods that are evicted together) that can be moved to other nodes now.
// It skips gangs with a notice period, because no other gang starts during a consolidation.
func (m *Machine) addConsolidatable(q *preemption.Query) {
	total := m.book.ForGangs()
	for v := range m.evictable(maps.Values(m.groups), func(g *group) bool { return g.phase == Started && g.noticePeriod() == 0 }) {
		q.Units = append(q.Units, v.Consolidatable(&m.opts.Consolidation, total, m.placedAgain)...)
	}
}

// placedAgain returns the planner request that finds new nodes for the evicted pods of u. If u is a whole gang, the
// topology constraints ignore the gang's current nodes.
func (m *Machine) placedAgain(u *preemption.Unit) planner.Request {
	g := m.groups[u.Gang]
	if !u.Whole {
		return m.requestBeside(g, m.members[u.Pods[0].ID], m.book.ClaimedBy(u.Pods[0].ID))
	}
	r := m.request(g, need{members: g.order}).Request
	r.MinFree, r.Near.On = g.decl.MinResources, nil
	for role, near := range r.NearByRole {
		near.On = nil
		r.NearByRole[role] = near
	}
	return r
}

// relocated is like placedAgain. The returned request is empty if the planner cannot determine whether the pods of u
// would start elsewhere.
func (m *Machine) relocated(u *preemption.Unit) planner.Request {
	isUnknown := func(p preemption.Pod) bool {
		return m.members[p.ID].Shape.NeedsFullCycle || !u.Whole && m.book.ClaimedBy(p.ID) == nil
	}
	if len(u.Slots) > 0 || slices.ContainsFunc(u.Pods, isUnknown) {
		return planner.Request{}
	}
	return m.placedAgain(u)
}

// addRights gives q the rights with which a gang reclaims, and returns them with the confinement that they assume, or nil.
func (m *Machine) addRights(g *group, e queue.Entry, q *preemption.Query, unprotected bool) (*preemption.ReclaimRights, *confinement) {
	m.recharge()
	grows := g.growsBeyondReserve()
	more := g.demand(g.claim()).All
	if g.growth > 0 && !grows { // Members within MinResources cannot be evicted separately, so all of them must fit the queue's share.
		more = more.Add(g.reserveQuota(g.unusedMinResources().Short(more)))
	}
	isReserved := g.reservedForOthers()
	rights := preemption.NewReclaimRights(m.book, m.queues, &preemption.Claim{
		Entry: e, More: more, Wants: q.Request.Wants, NeverPreempts: g.neverPreempts(),
		IgnoreReclaimable: unprotected, HasQuota: g.replacesAdmitted(), Separable: grows || g.decl.SinglePod,
		IsUnusable: func(node string) bool { return m.book.IsUnusable(node, m.tolerances.tolerate) || isReserved(node) },
	}, q.Leaving)
	var confined *confinement
	if g.foundNoVictims { // Queues that exceed their share of the whole cluster lose pods first.
		if confined = confinementOf(g, &m.tolerances, q.Request.Wants); confined != nil {
			rights.Confine(confined.stranded)
			q.Confined = true
		}
		if !grows {
			if rights.Widen(); q.Request.MinFree.IsZero() {
				q.Relocate = m.relocated
			}
			lower := m.gangsIn(func(c cohort) bool {
				return c.charged == e.Queue && m.queues.Priority(c.queue, c.priority) < e.Priority
			})
			rights.MayReplace(g.replaceableUsage(lower, confined, more))
		}
	}
	q.Rights, q.Grievance = rights, rights.Grievance()
	return rights, confined
}

func (g *group) growsBeyondReserve() bool { return g.growth > 0 && g.growthWithinReserve() == 0 }

// addReclaimable adds to q the units (sets of pods that are evicted together) that a gang is entitled to evict: see
// queue.ReclaimRights. If unprotected is set, borrowed capacity is also reclaimed from queues that are declared
// non-reclaimable, and from gangs that are non-preemptible or started on a promise.
func (m *Machine) addReclaimable(g *group, e queue.Entry, q *preemption.Query, unprotected bool) {
	rights, confined := m.addRights(g, e, q, unprotected)
	grows := g.growsBeyondReserve()
	lossOf := func(other *group) queue.Loss {
		return queue.Loss{Queue: m.queues.ChargedTo(other.decl.ID), Priority: other.queueEntry().Priority, Late: m.holdsUp(other, g)}
	}
	protected, mayHelp := m.trail.Protected(trailKey(g), q.Grievance), m.sharesFlavors(g, &q.Request)
	mayLose := func(other *group) bool {
		l := lossOf(other)
		if len(protected) > 0 && l.Queue != e.Queue && !l.Late && protected[trailKey(other)] {
			q.Undone = true
			return false
		}
		if l.Elastic = other.hasElastic(); grows && (l.Queue == e.Queue || !l.Elastic && !other.decl.SinglePod) {
			return false
		}
		return !rights.Spares(l)
	}
	h := m.holds.Of(g.decl.ID)
	isCandidate := func(other *group) bool {
		if h != nil && h.Promised && other.noticePeriod() > 0 && h.At.Sub(m.now) < other.noticePeriod()+GraceAfterNotice {
			return false // The gang starts sooner without this eviction.
		}
		return other != g && other.isStable() && mayHelp(other) && mayLose(other)
	}
	total := m.book.ForGangs()
	for v := range m.evictable(m.notRuledOut(g, rights.Spares), isCandidate) {
		other := m.groups[v.ID]
		q.NonPreemptible = q.NonPreemptible || v.NonPreemptible
		v.Loss, v.NonPreemptible = lossOf(other), v.NonPreemptible && !unprotected || grows && !other.decl.SinglePod
		if other.preempts != nil && !other.preempts.Exclusive { // Capacity that is only promised to a gang does not make it a borrower.
			v.Loss.AboveMinimum = other.demand(other.claim()).All
		}
		if other.protectTurn(v, g) && !unprotected {
			v.NonPreemptible, q.AfterPromise = true, true
		}
		if g.foundNoVictims && !v.NonPreemptible && v.Loss.Queue != e.Queue {
			other.addReplaceable(v)
		}
		v.Loss.Confined = confined.isSharedBy(other)
		q.Units = append(q.Units, rights.Reclaimable(v, &m.opts.Reclaim, total)...)
	}
	preemption.RankByPriority(q.Units, e.Queue)
	rights.Weigh(q.Units)
}

// replaceableUsage returns the share that a waiting gang could get by preempting the given gangs of its queue. A victim that
// restarts in another pool returns no share.
func (g *group) replaceableUsage(lower iter.Seq[*group], confined *confinement, more resource.Vector) resource.Vector {
	var all, inPool resource.Vector
	if g.phase != Waiting || g.neverPreempts() {
		return all
	}
	for other := range lower {
		if used := g.book.Charge(other.decl.ID); !used.IsZero() && !other.isNonPreemptible() {
			if all = all.Add(used); confined == nil || confined.isSharedBy(other) && !confined.runsElsewhere(other) {
				inPool = inPool.Add(used)
			}
		}
	}
	return inPool.Max(g.queues.Displaced(g.queueName(), all, more))
}

// protectTurn keeps a queue that waited behind a job's booking from reversing that order. It cannot evict the job's minimum
// for the share of a pool. After a promise, the gangs that were already waiting can evict that minimum only for an overrun.
// The result reports whether that applies.
func (g *group) protectTurn(v *preemption.Gang, claimant *group) bool {
	v.Loss.WentFirst = g.turn.Behind[claimant.queueName()] && g.endsByItself()
	waited := claimant.phase == Waiting && !claimant.waitsSince.After(g.launched)
	return g.endsByItself() && g.turn.Promised && waited && v.Loss.Queue != claimant.queueName() && !v.Loss.Late
}

// notRuledOut yields at least the gangs whose loss to a gang is not ruled out.
func (m *Machine) notRuledOut(g *group, rulesOut func(queue.Loss) bool) iter.Seq[*group] {
	holds := m.holds.Of(g.decl.ID) != nil || g.wouldHold
	return m.gangsIn(func(c cohort) bool {
		late := holds && (c.backfilled || c.overruns)
		return !rulesOut(queue.Loss{Queue: c.charged, Priority: m.queues.Priority(c.queue, c.priority), Elastic: c.elastic, Late: late})
	})
}

// replacesAdmitted reports whether a gang claims capacity for members that its queue has admitted before.
func (g *group) replacesAdmitted() bool { return g.phase == Started && g.growth == 0 && !g.needsQuota }

// hasElastic reports whether a gang holds capacity for members beyond its minimum size.
func (g *group) hasElastic() bool {
	for _, t := range g.book.Holding(g.decl.ID).Roles {
		if t.Elastic > 0 {
			return true
		}
	}
	return false
}

// isStable reports whether a gang is running and has no member that is about to be bound.
func (g *group) isStable() bool {
	return g.declared && g.phase == Started && g.all[bound] > 0 && g.all[released]+g.all[reserved]+g.all[latched] == 0
}

// evictable yields the matching gangs in ID order, in the form that package preemption uses. Each value is valid only
// until the next iteration.
func (m *Machine) evictable(gangs iter.Seq[*group], matches func(*group) bool) iter.Seq[*preemption.Gang] {
	return func(yield func(*preemption.Gang) bool) {
		var ids []gang.ID // usually few
		for g := range gangs {
			if matches(g) {
				ids = append(ids, g.decl.ID)
			}
		}
		slices.Sort(ids)
		var v preemption.Gang
		for _, id := range ids {
			if m.groups[id].describe(&v); !yield(&v) {
				return
			}
		}
	}
}

func (g *group) describe(v *preemption.Gang) {
	*v = preemption.Gang{
		ID: g.decl.ID, RunsMinimum: g.runsItsMinimum(), NonPreemptible: g.isNonPreemptible(), Movable: g.decl.Movable,
		Members: v.Members[:0], Elastic: v.Elastic[:0], Slots: v.Slots[:0],
	}
	saved := g.savedAt()
	for _, mem := range g.order {
		v.Members = append(v.Members, g.asEvictable(mem, saved))
	}
	// Members that make up the gang's MinResources are evicted only with the whole gang.
	var required resource.Vector
	if !g.minResources().IsZero() {
		required = g.minResources().Short(g.capacityOfMinimum())
	}
	v.Slots, v.Reserved = append(v.Slots, g.book.Placeholders(g.decl.ID)...), g.heldInReserve()
	for _, s := range g.book.Holding(g.decl.ID).Slots {
		mem := g.members[s.Claimant]
		if rest := required.Short(s.Shape.Request); s.Elastic && !rest.Equal(required) && (mem == nil || mem.state != bound || mem.stays()) {
			required = rest
		} else if s.Elastic && mem != nil {
			v.Elastic = append(v.Elastic, g.asEvictable(mem, saved))
		}
		if mem == nil || mem.state != bound {
			v.Slots, v.Reserved = append(v.Slots, s.ID), v.Reserved.Add(s.Shape.Request)
		}
	}
}

// savedAt returns the latest checkpoint time that the gang or any of its members reports, or the zero time if there is
// none.
func (g *group) savedAt() time.Time {
	at := g.decl.Saved
	for _, mem := range g.order {
		at = latest(at, mem.Saved)
	}
	return at
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (g *group) asEvictable(mem *member, saved time.Time) preemption.Member {
	return preemption.Member{
		ID: mem.ID, Budgets: mem.Budgets, Request: mem.Shape.Request,
		Bound: mem.state == bound, Terminating: mem.terminating, Evicting: mem.evicting || mem.isOnNotice() || mem.stuck,
		Ran: g.now.Sub(mem.since), Lost: max(g.lostBesideWindows(mem, g.now.Sub(latest(mem.since, saved))), 0),
	}
}

// runsItsMinimum reports whether all required members of a gang are running and not terminating.
func (g *group) runsItsMinimum() bool {
	if !g.declared || !g.meetsMinimum() || !g.need().empty() {
		return false
	}
	return g.present[bound] == g.all[bound] || !slices.ContainsFunc(g.order, func(mem *member) bool {
		s := g.book.ClaimedBy(mem.ID)
		return mem.terminating && s != nil && !s.Elastic
	})
}
