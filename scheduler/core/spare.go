package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

// spareTime is how long a gang waits for other gangs to end on their own instead of evicting them. Evicted pods can
// take just as long to terminate.
const spareTime = 30 * time.Second

// startsAnyway postpones the evictions for a gang if waiting for other gangs to end costs less, and reports whether it did.
func (m *Machine) startsAnyway(g *group, q *preemption.Query, victims []preemption.Unit) bool {
	if g.spared.until = m.fitsWithoutEvictions(g, q, victims); g.spared.until.IsZero() {
		return false
	}
	g.spared.since = cmp.Or(g.spared.since, m.now)
	m.searchLater(g, preemption.Reclaim, g.spared.until.Sub(m.now)+planInterval)
	return true
}

// fitsWithoutEvictions returns the time by which gangs with a known runtime free enough capacity for a gang. It returns the
// zero time if the gang's total wait for such ends would exceed its patience.
func (m *Machine) fitsWithoutEvictions(g *group, q *preemption.Query, victims []preemption.Unit) time.Time {
	if g.quota.lacks != nil || g.isVetoed() {
		return time.Time{}
	}
	limit := cmp.Or(g.spared.since, m.now).Add(max(m.patience(g, victims), spareTime))
	var endings []booking.Ending
	for other := range m.gangsIn(func(c cohort) bool { return c.ends }) {
		if at, known := other.expectedEnd(); known && other.phase == Started && at.After(m.now) && !at.After(limit) {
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
	return soon.At
}

// patience returns the time in which a waiting gang would do as much work as its victims would lose. Only a claim to a share by
// weight can wait. Priorities, overruns, and deserved or guaranteed amounts are enforced at once.
func (m *Machine) patience(g *group, victims []preemption.Unit) time.Duration {
	all, asks, lost := m.book.ForGangs(), g.demand(g.need()).All, 0.0
	if g.phase != Waiting || asks.Share(all) == 0 || m.queues.IsOwed(g.queueName(), asks) {
		return 0
	}
	for i := range victims {
		switch u, victim := &victims[i], m.groups[victims[i].Gang]; {
		case u.Loss.Late || u.Loss.Queue == g.queueName():
			return 0
		case u.Whole && victim.endsByItself() && victim.noticePeriod() == 0: // Other victims keep their work.
			lost += u.Loss.Of.Share(all) * float64(max(m.now.Sub(latest(victim.launched, victim.savedAt())), 0))
		}
	}
	return time.Duration(min(lost/asks.Share(all), float64(m.opts.Reclaim.MaxDelay)))
}

// describeSpared returns a note on postponed evictions.
func (g *group) describeSpared() []string {
	if g.preempts != nil || !g.spared.until.After(g.now) {
		return nil
	}
	return []string{"Other jobs free enough capacity by " + gang.Clock(g.spared.until) + ", so no pods are evicted before then."}
}

// bindTime is how long a gang waits for possible victims that are being bound.
const bindTime = 5 * time.Second

// awaitsNewerVictim postpones evictions while a gang of a victim's queue is being bound. That gang cannot be evicted yet, but
// would lose less work. A gang waits for this reason during only one period.
func (m *Machine) awaitsNewerVictim(g *group, victims []preemption.Unit) bool {
	if len(victims) == 0 || !g.awaitsBindUntil.IsZero() && !g.awaitsBindUntil.After(m.now) {
		return false
	}
	losing := func(c cohort) bool {
		return slices.ContainsFunc(victims, func(u preemption.Unit) bool {
			return u.Whole && u.Loss.Queue == c.queue && m.queues.Priority(c.queue, c.priority) <= u.Loss.Priority
		})
	}
	for other := range m.gangsIn(losing) {
		if other != g && (other.starting() || other.inFlight()) && other.launched.Add(bindTime).After(m.now) {
			g.awaitsBindUntil = cmp.Or(g.awaitsBindUntil, m.now.Add(bindTime))
			return true
		}
	}
	return false
}
