package core

import (
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// offer assigns free capacity in this order: to started gangs that lack required members, to preempting gangs, to
// waiting gangs in queue order, and to optional members of started gangs. Optional members go before waiting gangs of
// other queues only if their own queue is below its fair share and the other queue would exceed its share.
func (m *Machine) offer() {
	m.dropOldBooking()
	m.dropPinHolds()
	for !m.nothingToOffer || m.offeredIn != m.book.Changes() || m.offeredQueues != m.queues.Version() {
		m.nothingToOffer, m.offeredIn, m.offeredQueues = true, m.book.Changes(), m.queues.Version()
		m.endObsoletePreemptions()
		m.reviewNotices()
		m.reviewReserves()
		short := m.repairStarted()
		m.startPreemptors()
		m.cancelFailedPreemptions() // before more pods are evicted for capacity that might be free now
		m.reclaimForRunning(m.belowMinimum, false)
		if m.admit(short) {
			m.growStarted()
		}
		if !m.unfinished {
			m.reclaimForRunning(m.withUnplaced, true)
		}
		m.settle()
		m.reviewPending()
		m.dropPinHolds()
		m.dropOldBooking()
		if m.unfinished {
			m.nothingToOffer = false
			return
		}
	}
}

// admit starts waiting gangs in queue order. It stops at the first gang that must wait for capacity, and later gangs
// can only be backfilled. A started gang that lacks required members goes before all waiting gangs. admit reports
// whether it considered every gang, in which case optional members can use the remaining capacity.
func (m *Machine) admit(belowMinimum *group) bool {
	m.requeueAdmissible()
	m.turn = m.queues.Turn()
	m.quotaAwaited, m.crowded = false, false
	clear(m.blocked)
	if belowMinimum != nil {
		return m.backfill(belowMinimum)
	}
	refused, grown := map[string]bool{}, m.withUnplaced.Len() == 0
	for e, ok := m.turn.Next(); ok; e, ok = m.turn.Next() {
		if m.unfinished = m.opts.MaxStarts > 0 && m.starts >= m.opts.MaxStarts; m.unfinished {
			return false
		}
		g := m.groups[e.Gang]
		if pre := m.preemptions.Exclusive(); pre != nil && pre.Kind == preemption.Reclaim && pre != g.preempts && m.queues.WouldBorrow(e) {
			return false // A gang that would borrow must not take the capacity that is being reclaimed for another gang's MinResources.
		}
		if !grown && m.queues.WouldBorrow(e) {
			m.growWithinShares(true)
			grown = true
		}
		switch m.consider(g, e, refused) {
		case stopTurn:
			return false
		case backfillBehind:
			return m.backfill(g)
		}
	}
	m.unbook()
	return m.preemptions.Exclusive() == nil
}

// outcome determines how the pass over the waiting gangs continues after one gang was considered.
type outcome int

const (
	nextGang       outcome = iota // the gang has started, or blocks no other gang
	stopTurn                      // no later gang may start now
	backfillBehind                // the gang waits for capacity, so later gangs can only be backfilled
)

// consider starts a waiting gang if possible. refused holds the queues for which a search for victims to free quota has
// already failed.
func (m *Machine) consider(g *group, e queue.Entry, refused map[string]bool) outcome {
	// 1. May the gang start now?
	switch {
	case m.mayNotStart(g):
		return nextGang
	case g.preempts != nil: // this preemption keeps other gangs from starting; gangs with other preemptions are skipped earlier
		return backfillBehind
	case g.awaitsReturns():
		return stopTurn
	case !g.retryAt.IsZero() && g.attempts >= m.opts.MaxAttempts:
		m.preemptBlockers(g)
		return nextGang
	case !g.retryAt.IsZero():
		return stopTurn
	}
	if m.startInAnyPool(g, func() bool { m.crowded = m.tooManyChoose(g); return !m.crowded && m.startsNow(g) }) {
		return nextGang
	} else if m.crowded {
		return stopTurn
	}
	m.awaitBestPools(g)
	// 2. Does its queue have quota?
	if m.lacksQuota(g, e) {
		if m.skipIfInadmissible(g) {
			return nextGang
		}
		m.quotaAwaited = m.quotaAwaited || !g.isUnplaceable()
		if !refused[e.Queue] && !g.quota.lacks.OfPart() {
			refused[e.Queue] = !m.preemptForQuota(g) && !g.isUnplaceable()
		}
		if g.preempts != nil && g.preempts.Exclusive {
			return backfillBehind
		}
		return nextGang
	}
	// 3. Is there capacity?
	if !g.attempt.failed && m.isBooked(g) {
		m.unbook() // the gang has changed
	}
	if !m.wouldFailAgain(g) {
		if m.crowded = m.tooManyChoose(g); m.crowded {
			return stopTurn
		}
		if m.tryStart(g); g.phase == Waiting && len(g.heldIn) > 0 && m.awaitBestPools(g) {
			return m.consider(g, e, refused)
		}
	}
	if m.skipIfInadmissible(g) {
		return nextGang
	}
	if g.phase != Waiting || !g.attempt.blocksOthers {
		m.preemptBlockers(g)
		return nextGang
	}
	// 4. Would preemption free enough capacity?
	if m.preemptForCapacity(g) || g.isNonBlocking() {
		return nextGang
	}
	return backfillBehind
}

// wouldFailAgain reports whether planning a gang again would fail as before: no capacity has been freed since, and the
// gang still fits the nodes that it waits for.
func (m *Machine) wouldFailAgain(g *group) bool {
	now := m.book.Changes()
	switch {
	case !g.attempt.failed:
		return false
	case g.isTooBig():
		return now.Nodes == g.attempt.changes.Nodes
	case now.Freed != g.attempt.changes.Freed:
		return false
	}
	if !g.attempt.blocksOthers || now.Taken == g.attempt.changes.Taken {
		return true
	}
	if !m.stillFitsLater(g, m.request(g, m.need(g)).Request) {
		return false
	}
	g.attempt.changes = now
	return true
}
