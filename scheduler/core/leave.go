package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// gangEviction is the progress of the eviction of a whole gang. The eviction is stored before the first member is
// evicted. Otherwise the remaining members would look like an interrupted start, which the next leader would complete.
type gangEviction struct {
	why               string
	requested, stored bool
	// since is the time at which the eviction was decided.
	since time.Time
	// failed is the error from storing the eviction.
	failed string
	// notice is set until the gang's notice period ends.
	notice Notice
}

// restoreWithin sets the time within which a gang must regain its required members, and sets an alarm if the gang's
// policy enforces that time.
func (m *Machine) restoreWithin(g *group, d time.Duration) {
	g.restoreBy = m.now.Add(d)
	if g.decl.BelowMinimum.Policy != gang.Continue {
		m.alarmAt(g, g.restoreBy)
	}
}

// lostMembers is the eviction reason of a gang that is evicted by its own BelowMinimum policy.
const lostMembers = "it lost pods of its minimum"

// enforceMinimum starts a timeout when a gang loses required members. It evicts the gang when the timeout expires, if
// the gang's policy requires that.
func (m *Machine) enforceMinimum(g *group) {
	below := g.decl.BelowMinimum
	switch { // a zero deadline also counts as expired
	case g.restoreBy.After(m.now), !g.hasLost():
	case g.restoreBy.IsZero() && below.Policy != gang.Evict:
		m.restoreWithin(g, below.Timeout)
	case below.Policy != gang.Continue:
		m.backOffTenant(g)
		m.beginEviction(g, lostMembers)
	}
}

// noteRestored records that a gang has all required members or has regained all lost members. A later loss starts a new
// timeout.
func (g *group) noteRestored() {
	g.needsQuota = g.needsQuota && !g.meetsMinimum()
	if g.raised.inAll+len(g.raised.byRole) > 0 && g.meetsMinimum() {
		g.raised = raise{}
	}
	if !g.restoreBy.IsZero() && !g.hasLost() {
		g.restoreBy, g.wasComplete = time.Time{}, true
	}
}

// beginEviction starts the eviction of a whole gang. No further member is placed, and the slots of unbound members are
// freed.
func (m *Machine) beginEviction(g *group, why string) {
	m.decide(ShutLatch{Gang: g.decl.ID, Epoch: g.epoch, Reason: "the gang goes"})
	for _, mem := range g.order {
		m.withdrawPlacement(mem)
	}
	m.expectReturns(g)
	for _, s := range m.book.OfGang(g.decl.ID) {
		if mem := m.members[s.Claimant]; mem == nil || mem.state != bound {
			g.freeSlots(s.ID)
		}
	}
	m.closeReserve(g)
	m.endClaim(g)
	m.belowMinimum.Remove(g.decl.ID)
	m.withUnplaced.Remove(g.decl.ID)
	g.phase = Leaving
	m.cohorts.note(g)
	g.eviction = gangEviction{why: why, since: m.now}
	m.nothingToOffer = false
}

// continueEviction takes the next step in the eviction of a gang. When all bound members are gone, the gang is reset
// and waits to start again as a whole.
func (m *Machine) continueEviction(g *group) {
	g.adoptBound()
	switch {
	case g.all[bound] == 0:
		g.retryAt = time.Time{}
		m.reset(g)
	case g.isOnNotice():
	case !g.retryAt.IsZero():
		// A write failed and is waiting to be retried.
	case g.eviction.stored:
		m.evictMembers(g)
	case !g.eviction.requested:
		m.storeEviction(g)
	}
}

// storeEviction persists a gang's eviction, so that a new leader continues it.
func (m *Machine) storeEviction(g *group) {
	g.epoch, g.eviction.requested = m.nextEpoch(), true
	g.stored = []ReservedSlot{} // no slots are held for expected members
	m.decide(StoreReservation{Gang: g.decl.ID, Owner: g.decl.Owner, Epoch: g.epoch, Leaving: true, Since: g.eviction.since})
}

func (m *Machine) evictionStored(g *group, err string) {
	g.eviction.requested, g.eviction.stored, g.eviction.failed = err == "", err == "", err
	if err != "" {
		m.retryLater(g, m.opts.RetryAfter)
	}
	m.touch(g)
}

// resumeEviction continues an eviction that a previous leader began. It returns false if no member is bound anymore.
func (m *Machine) resumeEviction(g *group) bool {
	if g.all[bound] == 0 {
		m.dropReservation(g)
		return false
	}
	m.queues.Remove(g.decl.ID)
	m.admitBound(g)
	why := "the scheduler restarted during the eviction; earlier events give the reason"
	if w := evictingWindow(m, g); w != nil {
		why = evictedFor(w)
	}
	g.phase, g.eviction = Leaving, gangEviction{why: why, requested: true, stored: true, since: g.found.Since}
	if g.eviction.since.IsZero() {
		g.eviction.since = m.now
	}
	g.stored, g.found = []ReservedSlot{}, nil
	m.touch(g)
	return true
}

// owner returns the member that owns the gang, such as a Spark driver, or nil.
func (g *group) owner() *member {
	if g.decl.OwnerIsPeer {
		return nil
	}
	return g.members[gang.PodID(g.decl.Owner.UID)]
}

// evictMembers evicts all running members. If the gang's owner is a member, such as a Spark driver, the owner is
// evicted first, because a running owner would replace the other members.
func (m *Machine) evictMembers(g *group) {
	owner, since := g.owner(), g.eviction.since
	ownerOnly := owner != nil && owner.runs()
	for _, mem := range g.order {
		if ordered := mem.evicting && (mem.deleting || !m.haveBudgetsExpired(since)); mem.runs() && !ordered && (mem == owner || !ownerOnly) {
			m.evictMember(mem, g.eviction.why, since)
		}
	}
	if until := m.budgetsHoldUntil(since); until.After(m.now) {
		m.alarmAt(g, until)
	}
}

// evicted handles the result of an eviction. An eviction that failed permanently is ordered again after a delay.
func (m *Machine) evicted(e Evicted) {
	mem := m.members[e.ID]
	if mem == nil || !mem.evicting {
		return // the pod is gone, or its eviction was canceled
	}
	if m.handleVictimEviction(mem, e) {
		return
	}
	g := m.groups[mem.Gang]
	mem.evictionError = e.Err
	if e.Err != "" && !e.Again {
		mem.evicting = false
		m.retryLater(g, m.opts.VetoTimeout)
	}
	m.touch(g)
}

// cancelEviction cancels a member's eviction. An Evict from the current step is simply dropped. CancelEviction is
// issued only if an earlier step might have ordered the eviction.
func (m *Machine) cancelEviction(mem *member) {
	isNew := false
	m.out = slices.DeleteFunc(m.out, func(d Decision) bool {
		e, ok := d.(Evict)
		if !ok || e.Pod != mem.ID {
			return false
		}
		isNew = isNew || !e.Delete
		return true
	})
	if !isNew {
		m.decide(CancelEviction{Gang: mem.Gang, Pod: mem.ID})
	}
	if !mem.notice.IsZero() {
		m.setNotice(mem, Notice{})
	}
}

// cancelEvictions cancels a gang's evictions that are in progress.
func (m *Machine) cancelEvictions(g *group) {
	for _, mem := range g.order {
		if mem.evicting && !mem.terminating {
			m.cancelEviction(mem)
			m.holds.Preemptions().Drop(mem.ID)
		}
		mem.evicting, mem.evictionError = false, ""
	}
}

// evictionVerdict returns the verdict of a gang that is being evicted. until is the latest time to which disruption
// budgets can delay the eviction.
func (g *group) evictionVerdict(until time.Time) gang.Verdict {
	if g.isOnNotice() {
		return gang.Verdict{Code: gang.Leaving, Words: gang.OnNotice(g.eviction.why, g.eviction.notice.Until)}
	}
	if kept := g.whyNotEvicted(until); !kept.IsZero() {
		return gang.Verdict{Code: gang.Kept, Words: kept}
	}
	return gang.Verdict{Code: gang.Leaving, Words: gang.Stopping(g.eviction.why, g.all[bound])}
}

// whyNotEvicted returns the reason why a gang's eviction is blocked. The result is empty if nothing blocks the
// eviction.
func (g *group) whyNotEvicted(until time.Time) gang.Words {
	if g.eviction.failed != "" {
		return gang.CantStop(g.eviction.why, "", g.eviction.failed, time.Time{})
	}
	for _, mem := range g.order {
		if mem.evictionError != "" && mem.runs() {
			return gang.CantStop(g.eviction.why, mem.Name, mem.evictionError, until)
		}
	}
	return gang.Words{}
}

// evictedAt returns the time at which a gang will be evicted if it still lacks required members. It returns the zero
// time if no eviction is scheduled.
func (g *group) evictedAt() time.Time {
	if g.decl.BelowMinimum.Policy == gang.Continue {
		return time.Time{}
	}
	return g.restoreBy
}
