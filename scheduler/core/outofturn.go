package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// preemptOutOfTurn starts a preemption for a gang although an earlier gang waits, so that a queue gets its share immediately.
// The gang must be the first of its line, or within its queue's share. It reports whether a preemption began.
func (p *pass) preemptOutOfTurn(g *group, isFirst bool) bool {
	m := p.m
	if m.opts.Reclaim.MaxPods == 0 || g.awaitsReturns() || !g.retryAt.IsZero() || m.holds.Preemptions().Exclusive() != nil {
		return false
	}
	withinShare := m.queues.IsShared() && !m.queues.WouldBorrow(g.queueEntry()) && (isFirst || !g.isOwnLimit(g.quota.lacks))
	hasTurn := withinShare || isFirst && m.mightPreempt(g)
	if !hasTurn && !g.usesPools() {
		return false
	}
	key := g.kinds().request
	if slices.ContainsFunc(m.holds.All(), func(h *admission.Hold) bool { return h.Promised && h.Queue == g.queueName() }) {
		key = g.kinds().run // A shorter job might end before the promised start.
	}
	searched := p.searched[peers{kind: key}] || g.needsFilters() && p.searched[peers{key, workloadOf(g)}]
	if m.holds.Of(g.decl.ID) == nil && (searched || !isFirst && p.shareless[key]) {
		return false
	}
	if (!hasTurn || !isFirst && m.mustLeaveShare(g)) && !m.hasTurnInAnyPool(g, isFirst) {
		p.shareless[key] = !hasTurn
		return false
	}
	if p.round != nil && !isFirst && g.check == nil && g.pace[preemption.Reclaim].WasInVain() {
		p.round.retries, p.searched[g.peersIn(key)] = append(p.round.retries, g), true
		return false
	}
	began := m.reclaimFor(g)
	p.searched[g.peersIn(key)] = !began
	return began
}

// hasTurnInAnyPool reports whether a gang with a choice of pools could preempt out of turn in one of them.
func (m *Machine) hasTurnInAnyPool(g *group, isFirst bool) bool {
	defer g.keepAssignment()()
	return m.queues.IsShared() && g.firstAssignment(m.pools.mightFitLater, func() bool {
		return m.mayClaimShare(g) || isFirst && m.mightPreempt(g)
	})
}

// mayClaimShare reports whether a gang fits the fair share that the earlier gangs of its queue leave to it.
func (m *Machine) mayClaimShare(g *group) bool {
	asks := g.demand(g.need()).All
	defer m.queues.SupposePending(g.queueEntry(), asks)()
	return m.queues.IsShared() && m.queues.IsWithinShare(g.queueName(), asks) &&
		!g.isOwnLimit(m.queues.CheckLimits(g.queueName(), queue.Demand{All: asks})) && !m.mustLeaveShare(g)
}

// isOwnLimit reports whether a refusal comes from the gang's own queue. Reclaiming from other queues does not lift it.
func (g *group) isOwnLimit(lacks *queue.Refusal) bool {
	return lacks != nil && lacks.Queue == g.queueName()
}

// mustLeaveShare reports whether a gang would reclaim the share that an earlier gang of its queue can still use.
func (m *Machine) mustLeaveShare(g *group) bool {
	n := g.need()
	owners := m.holds.ShareOwners(m.jobOf(g, n, new(m.request(g, n))))
	if len(owners) == 0 {
		return false
	}
	first := m.groups[owners[0].Gang]
	return first != nil && (!first.foundNoVictims || first.isBeyondShare())
}

// yieldSearch lets an earlier gang of the same queue search again before g takes the victims that it has found, and reports whether
// there is such a gang. That gang needs no more, but pauses after a search that may be older than the victims. A gang yields once,
// so it cannot starve.
func yieldSearch(m *Machine, g *group, shares []planner.Share) bool {
	if g.phase != Waiting || g.hasYieldedSearch {
		return false
	}
	e, asks := g.queueEntry(), g.need().sum()
	canUseShares := func(h *admission.Hold) bool {
		earlier := m.groups[h.Gang]
		if earlier.phase != Waiting || h.Queue != e.Queue || !earlier.queueEntry().Before(e) || !earlier.need().sum().Fits(asks) {
			return false
		}
		nodes := m.reachOf(earlier).Nodes(m.book)
		return !slices.ContainsFunc(shares, func(s planner.Share) bool { return !slices.Contains(nodes, s.Node) })
	}
	g.hasYieldedSearch = m.hastenSearches(canUseShares)
	return g.hasYieldedSearch
}

func (m *Machine) reclaimFor(g *group) bool {
	if g.quota.lacks != nil {
		return m.preemptForQuota(g)
	}
	return m.tryPreempt(g, preemption.Reclaim)
}

// retrySearches gives the step's one search, if it is unused, to the retry that has been due longest. A backlog of hopeless
// requests thus cannot keep other gangs from reclaiming.
func (r *backfillRound) retrySearches() {
	m := r.m
	due := func(g *group) time.Time { return g.pace[preemption.Reclaim].Next }
	slices.SortStableFunc(r.retries, func(a, b *group) int { return due(a).Compare(due(b)) })
	for _, g := range r.retries {
		if m.searcher != nil {
			m.alarmAt(g, latest(due(g), m.now.Add(m.backfillPause)))
			return
		}
		m.reclaimFor(g)
	}
}

// mightPreempt reports whether a search for victims could have a result for a waiting gang. Otherwise the gang needs no timer,
// because only a change of the queues or of other gangs can give it a right to evict.
func (m *Machine) mightPreempt(g *group) bool {
	if m.holds.Booking(g.decl.ID) != nil || g.needsFilters() {
		return true // A search also finds late gangs, and constraints that can never be met.
	}
	claim := &preemption.Claim{Entry: g.queueEntry(), More: m.queues.Request(g.decl.ID)}
	if g.usesPools() {
		claim.More = g.demand(g.need()).All
	}
	for range m.notRuledOut(g, preemption.NewReclaimRights(m.book, m.queues, claim, nil).RulesOut) {
		return true
	}
	return false
}
