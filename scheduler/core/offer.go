package core

import (
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/queue"
)

// offer assigns free capacity in this order: to started gangs that lack required members, to preempting gangs, to
// waiting gangs in queue order, and to optional members of started gangs. Optional members go before waiting gangs of
// other queues only if their own queue is below its fair share and the other queue would exceed its share.
func (m *Machine) offer() {
	m.restoreHolds()
	m.dropPinHolds()
	for !m.nothingToOffer || m.offeredIn != m.book.Changes() || m.offeredQueues != m.queues.Changes() {
		m.nothingToOffer, m.offeredIn, m.offeredQueues = true, m.book.Changes(), m.queues.Changes()
		m.endObsoletePreemptions()
		m.reviewNotices()
		m.reviewReserves()
		holds, short := m.holds.Version(), m.repairStarted()
		m.startPreemptors()
		m.cancelFailedPreemptions() // before more pods are evicted for capacity that might be free now
		m.reclaimForRunning(m.belowMinimum, false)
		if considered := m.admit(short); m.notices.checkRights { // A preemptor might have to wait for capacity again.
			m.nothingToOffer = false
		} else if considered {
			m.growStarted()
		}
		if !m.unfinished {
			m.reclaimForRunning(m.withUnplaced, true)
		}
		m.settle()
		m.reviewPending()
		m.dropPinHolds()
		m.reviewHolds(short)
		if holds != m.holds.Version() && len(raisingGangs(m.belowMinimum, m.groups)) > 0 { // A promise might have ended.
			m.nothingToOffer = false
		}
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
	m.reviewHolds(belowMinimum)
	if anyKeepsTurn(m.holds.Preemptions(), m.groups) {
		return false
	}
	p := newPass(m)
	m.quotaAwaited, m.crowded = false, false
	clear(m.blocked)
	if belowMinimum != nil {
		return p.backfill(p.take(belowMinimum.decl.ID))
	}
	grown := m.withUnplaced.Len() == 0
	for g := p.next(); g != nil; g = p.next() {
		if m.unfinished = m.opts.MaxStarts > 0 && m.starts >= m.opts.MaxStarts; m.unfinished {
			return false
		}
		e := g.queueEntry()
		if !grown && m.queues.WouldBorrow(e) {
			m.growWithinShares(true)
			grown = true
		}
		switch p.consider(g, e) {
		case stopTurn:
			return false
		case backfillBehind:
			return p.backfill(g)
		}
	}
	m.holds.ForgetShares()
	clear(m.cutOff)
	return m.holds.Preemptions().Exclusive() == nil && !p.deferred
}

// outcome determines how the pass over the waiting gangs continues after one gang was considered.
type outcome int

const (
	nextGang       outcome = iota // the gang has started, or blocks no other gang
	stopTurn                      // no later gang may start now
	backfillBehind                // the gang waits for capacity, so later gangs can only be backfilled
)

// consider starts a waiting gang if possible.
func (p *pass) consider(g *group, e queue.Entry) outcome {
	m := p.m
	// 1. May the gang start now?
	switch {
	case g.mayNotStart():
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
	case p.defersQueue(g):
		return nextGang
	}
	if m.startInAnyPool(g, func() bool { m.crowded = m.tooManyChoose(g); return !m.crowded && m.startsNow(g) }) {
		return nextGang
	} else if m.crowded {
		return stopTurn
	}
	m.awaitBestPools(g)
	// 2. Does its queue have quota?
	if m.lacksQuota(g, e) {
		if m.skipIfInadmissible(g) || m.checkFitsCluster(g) {
			return nextGang
		}
		return p.awaitQuota(g, e)
	}
	// 3. Is there capacity?
	if !m.wouldFailAgain(g) {
		if m.crowded = m.tooManyChoose(g); m.crowded {
			return stopTurn
		}
		if m.tryStart(g); g.phase == Waiting && len(g.heldIn) > 0 && m.awaitBestPools(g) {
			return p.consider(g, e)
		}
	}
	if m.skipIfInadmissible(g) {
		return nextGang
	}
	if held := !g.attempt.failed; g.phase != Waiting || !held && !g.attempt.blocksOthers {
		m.preemptBlockers(g)
		return nextGang
	}
	// 4. Would preemption free enough capacity?
	if g.checks.obstacle != admission.HeldShare && m.preemptForCapacity(g) || g.isNonBlocking() || p.defersQueue(g) {
		return nextGang
	}
	return backfillBehind
}

// defersQueue leaves the rest of a queue to the next backfill round if a gang would take held quota, so that other queues need
// not wait for that round. It returns false if a round is due.
func (p *pass) defersQueue(g *group) bool {
	m, next := p.m, p.m.backfilledAt.Add(p.m.backfillPause)
	if g.checks.obstacle != admission.HeldQuota || len(m.holds.Against(new(g.rank()))) == 0 || !next.After(m.now) {
		return false
	}
	m.alarmAt(g, next)
	m.turn.End(g.queueName())
	p.deferred = true
	return true
}

// awaitQuota preempts or reserves quota for a gang that lacks it.
func (p *pass) awaitQuota(g *group, e queue.Entry) outcome {
	m, books := p.m, p.m.awaitsNodes(g)
	m.quotaAwaited = m.quotaAwaited || !g.isUnplaceable() && !books
	switch {
	case g.quota.lacks.OfPart():
	case books || !p.refused[e.Queue] && !p.hopeless[g.kinds().request]:
		p.refused[e.Queue] = !m.preemptForQuota(g) && !g.isUnplaceable() && (books || p.hasNodesLater(g))
	case !g.isOwnLimit(g.quota.lacks) && len(p.searched) < m.opts.Backfill:
		p.preemptOutOfTurn(g, false)
	}
	switch {
	case g.preempts != nil:
	case books:
		return backfillBehind
	default:
		p.await(g)
	}
	return nextGang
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
	if !g.stillFitsWithout(m.request(g, g.need()).Request, m.endsByItself) {
		return false
	}
	g.attempt.changes = now
	return true
}
