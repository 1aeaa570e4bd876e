package core

import (
	"cmp"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// alarm is the time at which a gang must be reevaluated even if no event affects it.
type alarm struct {
	at   time.Time
	gang gang.ID
}

// sooner orders alarms by time, then by gang ID.
func sooner(a, b *alarm) bool {
	return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.gang, b.gang)) < 0
}

// alarmAt schedules a gang to be reevaluated no later than at.
func (m *Machine) alarmAt(g *group, at time.Time) {
	if g.alarm.IsZero() || at.Before(g.alarm) {
		g.alarm = at
		m.alarms.Push(alarm{at, g.decl.ID})
	}
}

// nextAlarm returns the gang with the earliest alarm, or nil. It discards stale alarms, which no longer match their
// gang's alarm time.
func (m *Machine) nextAlarm() *group {
	for m.alarms.Len() > 0 {
		next := m.alarms.Items()[0]
		if g := m.groups[next.gang]; g != nil && g.alarm.Equal(next.at) {
			return g
		}
		m.alarms.Pop()
	}
	return nil
}

// NextDeadline returns the time at which a Tick is due if no other event arrives first.
func (m *Machine) NextDeadline() (time.Time, bool) {
	if m.unfinished {
		return m.now, true
	}
	g := m.nextAlarm()
	if g == nil {
		return time.Time{}, false
	}
	return g.alarm, true
}

// expire handles the alarms that are due.
func (m *Machine) expire() {
	if !m.synced {
		return
	}
	for g := m.nextAlarm(); g != nil && !g.alarm.After(m.now); g = m.nextAlarm() {
		m.alarms.Pop()
		g.alarm = time.Time{}
		m.onAlarm(g)
		if next := g.nextDeadline(m.now); !next.IsZero() {
			m.alarmAt(g, next)
		}
	}
}

// onAlarm handles a gang's expired deadlines. It frees the capacity that was held for pods that were never created,
// because that capacity stays unused while other gangs wait.
func (m *Machine) onAlarm(g *group) {
	m.touch(g)
	if !g.explainsAt.After(m.now) {
		g.explainsAt = time.Time{}
	}
	if !g.returnBy.After(m.now) && !g.returnBy.IsZero() {
		m.callBackStrays(g)
	}
	if !g.retryAt.After(m.now) && !g.retryAt.IsZero() {
		g.retryAt = time.Time{}
		g.attempt.invalidate()
		if g.attempts >= m.opts.MaxAttempts {
			g.attempts = 0
		}
	}
	if g.dropVetoes(m.now) {
		g.attempt.invalidate()
	}
	if !g.recheckAt.After(m.now) && !g.recheckAt.IsZero() {
		g.recheckAt = time.Time{}
		g.attempt.invalidate()
	}
	if g.decl.BelowMinimum.Policy != gang.Continue && g.hasLost() {
		return // the gang is evicted as a whole or not at all
	}
	overdue := g.overdue(m.now)
	if len(overdue) > 0 {
		m.backOffTenant(g)
	}
	for _, slot := range overdue {
		g.giveUpMember(m.book.Slot(slot).Role)
		g.freeSlots(slot)
	}
}

// nextDeadline returns the gang's earliest deadline after now.
func (g *group) nextDeadline(now time.Time) time.Time {
	var next time.Time
	consider := func(t time.Time) {
		if t.After(now) && (next.IsZero() || t.Before(next)) {
			next = t
		}
	}
	consider(g.retryAt)
	consider(g.recheckAt)
	consider(g.returnBy)
	consider(g.collectingUntil)
	consider(g.explainsAt)
	consider(g.reserve.until)
	consider(g.awaitsDrainUntil)
	if g.check != nil {
		consider(g.check.keepsTurnUntil)
	}
	for i := range g.pace {
		consider(g.pace[i].Next)
	}
	if g.decl.BelowMinimum.Policy != gang.Continue {
		consider(g.restoreBy)
	}
	consider(g.capacityRequest.due)
	for _, t := range g.deadlines {
		consider(t)
	}
	for _, nodes := range g.vetoes {
		for _, v := range nodes {
			consider(v.until)
		}
	}
	for _, l := range g.excludedDomains {
		consider(l.until)
	}
	return next
}
