package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// A gang with a better claim takes over a preemptor's notices, so that it can spare the victims that it does not need. Once the
// victims are terminating, yieldCapacity applies instead.

// searchDisplacing searches for the victims of g without the preemptions that have a worse claim and have only given notices. It
// returns those that the plan displaces, or none if there is no plan.
func (m *Machine) searchDisplacing(g *group, e queue.Entry) (losers preemption.UnderWay, q *preemption.Query, found preemption.Found) {
	var confined *confinement
	for _, pre := range m.holds.Preemptions() {
		other := m.groups[pre.For]
		hasWorseClaim := m.stillWaits(pre) && (g.precedesGrowthOf(other) || other.phase == Waiting && g.mightDisplace(other, m.holds))
		if !hasWorseClaim || len(m.noticedFor(pre)) == 0 {
			continue
		}
		if q == nil {
			q, confined = m.queryWithoutVictims(g)
		}
		if _, allowed := m.asVictim(other, g, q, confined); allowed {
			losers = append(losers, pre)
		}
	}
	if len(losers) == 0 {
		return nil, q, found
	}
	for _, pre := range losers {
		defer m.queues.SupposeWithdrawn(pre.For)()
	}
	q = m.victimsQuery(g, e, preemption.Reclaim)
	for _, pre := range losers {
		q.Kept = append(q.Kept, pre.Kept(m.book)...)
		q.Promised = slices.DeleteFunc(q.Promised, func(s ledger.Slot) bool { return s.KeptFor == pre.For })
	}
	d := m.holds.Clone().Decide(m.preemptorOf(g, q))
	return slices.DeleteFunc(losers, func(pre *preemption.Preemption) bool {
		overlaps := slices.ContainsFunc(d.Shares, func(s planner.Share) bool { return pre.IsOn(s.Node) })
		return d.Obstacle != admission.None || m.groups[pre.For].queueName() != e.Queue && !overlaps
	}), q, d.Found
}

// precedesGrowthOf reports whether a waiting gang could preempt the optional members for which another gang of its queue reclaims.
func (g *group) precedesGrowthOf(other *group) bool {
	return other != nil && other.growsBeyondReserve() && g.queueName() == other.queueName() &&
		g.queueEntry().Priority >= other.queueEntry().Priority && g.isReady()
}

// searchInsteadOfGang returns a plan that takes over the notices for optional members, if that avoids the eviction of a whole
// gang in the found plan. Otherwise it returns nil.
func (m *Machine) searchInsteadOfGang(g *group, found *preemption.Found) (*preemption.Query, *preemption.Found) {
	isGrowth := func(pre *preemption.Preemption) bool { return g.precedesGrowthOf(m.groups[pre.For]) }
	if found.EvictsGang() && !g.contested.After(g.waitsSince) && slices.ContainsFunc(m.holds.Preemptions(), isGrowth) {
		if losers, q, other := m.searchDisplacing(g, g.queueEntry()); slices.ContainsFunc(losers, isGrowth) && !other.EvictsGang() {
			return q, &other
		}
	}
	return nil, nil
}

// undoesNotices reports whether a plan evicts a gang, and also needs the victims of that gang's own preemption. Their notices would be
// withdrawn, so the eviction would be in vain.
func undoesNotices(m *Machine, found *preemption.Found) bool {
	return slices.ContainsFunc(found.Units, func(u preemption.Unit) bool {
		pre := m.groups[u.Gang].preempts
		return u.Whole && pre != nil && slices.ContainsFunc(m.noticedFor(pre), func(id gang.PodID) bool {
			return slices.ContainsFunc(found.Shares, func(s planner.Share) bool { return s.Node == m.members[id].node })
		})
	})
}

// contestTime is how long displaced preemptors have to find their victims again, before the remaining notices are withdrawn.
const contestTime = 5 * planInterval

// contestNotices ends the preemptions that g displaces. As after a restart, their notices stay while the gangs search again,
// beginning with g. A gang does that only once in each wait, so that notices end. The trail records an eviction.
func (m *Machine) contestNotices(g *group) {
	losers, q, _ := m.searchDisplacing(g, g.queueEntry())
	if len(losers) == 0 {
		return
	}
	for _, pre := range losers {
		m.trail.Add(trailKey(g), trailKey(m.groups[pre.For]), q.Grievance)
		m.searchAgain(pre, g.describeTakeover(m.groups[pre.For]))
		m.searchLater(m.groups[pre.For], preemption.Reclaim, planInterval)
	}
	g.contested, m.notices.contestedUntil = m.now, m.now.Add(contestTime)
	delete(m.sleeping, search{g.decl.ID, preemption.Reclaim})
	m.searchLater(g, preemption.Reclaim, time.Millisecond)
}

// abandonContest withdraws the notices that g has just taken over but cannot justify. It lets g choose its own victims before
// the displaced gangs do.
func (m *Machine) abandonContest(g *group) {
	if g.contested.Add(contestTime).After(m.now) {
		m.notices.contestedUntil, g.foundNoVictims = time.Time{}, true
		m.searchLater(g, preemption.Reclaim, max(time.Millisecond, m.notices.adoptedUntil.Sub(m.now)))
	}
}
