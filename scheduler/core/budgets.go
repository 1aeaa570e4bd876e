package core

import (
	"fmt"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// Disruption budgets delay preemption only for a limited time. Otherwise any user who can create a budget could keep
// borrowed capacity forever. When the time limit expires, the protected pods are deleted.

// haveBudgetsExpired reports whether disruption budgets have blocked an eviction for the maximum allowed time, counting
// from since.
func (e *environment) haveBudgetsExpired(since time.Time) bool {
	until := e.budgetsHoldUntil(since)
	return !until.IsZero() && !until.After(e.now)
}

// budgetsHoldUntil returns the time until which budgets may delay an eviction that has been blocked since the given
// time. It returns the zero time if there is no limit or the eviction is not blocked.
func (e *environment) budgetsHoldUntil(since time.Time) time.Time {
	if e.opts.Reclaim.BudgetsFor == 0 || since.IsZero() {
		return time.Time{}
	}
	return since.Add(e.opts.Reclaim.BudgetsFor)
}

// evictMember orders the eviction of a member. If disruption budgets have blocked the eviction for longer than the
// allowed time, or the member has had a notice, evictMember orders a deletion instead.
func (m *Machine) evictMember(mem *member, why string, since time.Time) {
	if !mem.notice.IsZero() {
		mem.evicting, mem.deleting = true, true
		m.decide(Evict{Gang: mem.Gang, Pod: mem.ID, Reason: why, Delete: true, Grace: GraceAfterNotice})
		return
	}
	mem.evicting, mem.deleting = true, m.haveBudgetsExpired(since)
	if mem.deleting {
		why += fmt.Sprintf("; disruption budgets can delay the eviction for at most %s", gang.Duration(m.opts.Reclaim.BudgetsFor))
	}
	m.decide(Evict{Gang: mem.Gang, Pod: mem.ID, Reason: why, Delete: mem.deleting})
}

// storeBlockedSince persists when disruption budgets started to block preemption for a waiting gang, so
// that a new leader continues the timer. For a running gang, a new leader restarts the timer.
func (m *Machine) storeBlockedSince(g *group) {
	if g.phase != Waiting {
		return
	}
	g.stored = []ReservedSlot{}
	m.decide(StoreReservation{Gang: g.decl.ID, Owner: g.decl.Owner, Since: g.blockedSince})
}
