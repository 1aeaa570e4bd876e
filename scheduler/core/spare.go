package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/preemption"
)

// spareTime is how long a gang waits for other gangs to end on their own instead of evicting them. Evicted pods can
// take just as long to terminate.
const spareTime = 30 * time.Second

// startsAnyway reports whether a gang can start without evictions, because other gangs are expected to end within
// spareTime and free enough capacity. A gang waits for this reason only once, even if the other gangs keep running.
func (m *Machine) startsAnyway(g *group, q *preemption.Query) bool {
	if g.hasSpared || g.quota.lacks != nil || g.isVetoed() {
		return false
	}
	var endings []booking.Ending
	for other := range m.gangsIn(func(c cohort) bool { return c.ends }) {
		if at, known := other.expectedEnd(); known && other.phase == Started && at.After(m.now) && !at.After(m.now.Add(spareTime)) {
			endings = append(endings, booking.Ending{Gang: other.decl.ID, At: at, Known: true})
		}
	}
	slices.SortFunc(endings, func(a, b booking.Ending) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Gang, b.Gang)) })
	future := booking.Future{Book: m.book, Leaving: q.Leaving, Promised: q.Promised, Endings: endings}
	soon, fits := future.Earliest(q.Request)
	if !fits && len(endings) > 0 && g.phase == Waiting && g.usesPools() {
		g.inEachAssignment(func() {
			if n := g.need(); !fits && m.queues.CheckLimits(g.queueName(), g.demand(n)) == nil {
				soon, fits = future.Earliest(m.request(g, n).Request)
			}
		})
	}
	if g.hasSpared = fits; fits {
		m.searchLater(g, preemption.Reclaim, soon.At.Sub(m.now)+planInterval)
	}
	return fits
}

// bindTime is how long a gang waits for possible victims that are being bound.
const bindTime = 5 * time.Second

// awaitsNewerVictim postpones evictions while a gang of a victim's queue is being bound. That gang cannot be evicted yet, but
// would lose less work. A gang waits for this reason during only one period.
func (m *Machine) awaitsNewerVictim(g *group, victims []preemption.Unit) bool {
	if len(victims) == 0 || !g.sparesUntil.IsZero() && !g.sparesUntil.After(m.now) {
		return false
	}
	losing := func(c cohort) bool {
		return slices.ContainsFunc(victims, func(u preemption.Unit) bool {
			return u.Whole && u.Loss.Queue == c.queue && m.queues.Priority(c.queue, c.priority) <= u.Loss.Priority
		})
	}
	for other := range m.gangsIn(losing) {
		if other != g && (other.starting() || other.inFlight()) && other.launched.Add(bindTime).After(m.now) {
			g.sparesUntil = cmp.Or(g.sparesUntil, m.now.Add(bindTime))
			return true
		}
	}
	return false
}
