package core

import (
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
)

// tookCapacity is the failure reason of a preemption whose freed capacity was taken by other pods.
const tookCapacity = "others took the capacity"

// startPreemption reserves the free capacity on the planned nodes and evicts the victims. c is the filter check that
// the plan passed, or nil.
func (m *Machine) startPreemption(g *group, q *preemption.Query, found *preemption.Found, c *planCheck) {
	if c != nil {
		m.pin(g, c)
	}
	n := g.claim()
	lacksQuota := g.quota.lacks != nil || g.phase == Started && !g.hasQuotaNow(m.holds)
	pre := preemption.New(m.book, g.decl.ID, q, found, lacksQuota)
	if g.forRunning = g.phase == Started; len(found.Units) > 0 && len(n.members) > 0 {
		g.futile.evictedFor = n.members[0].ID
	}
	pre.Until = m.now.Add(m.opts.limitsOf(pre.Kind).Timeout)
	pre.Words = describePreemption(m, g, pre, pre.Victims)
	for _, u := range pre.Victims {
		m.groups[u.Gang].freeSlots(u.Slots...)
	}
	m.replaceInMinimums(pre)
	m.extendTrail(g, q, pre.Victims)
	g.preempts, g.futile.onlyWaited = pre, len(pre.Victims) == 0
	g.pace[pre.Kind].Next = pre.Until
	g.forgetObstacles()
	if g.quota.lacks != nil {
		g.quota.lacks = nil
		g.attempt.invalidate() // the last attempt predates the quota shortage, so it is stale
	}
	m.holds.Begin(pre, m.claimOf(g, n, &request{}))
	m.unsaved++
	g.skipInTurns()
	m.alarmAt(g, pre.Until)
	for i := range pre.Victims {
		m.evictVictim(g, &pre.Victims[i])
	}
	for _, pods := range unplannedVictims(pre, m.members) {
		m.releaseIfUnneeded(pre, pods)
	}
	for _, node := range ordered.Keys(pre.Takes) {
		m.keepForPreemptions(node, nil, m.holds.Preemptions())
	}
	// The gang must justify the notices of a previous leader that it waits for.
	m.notices.checkRights = m.notices.checkRights || m.notices.keptUntil().After(m.now)
	pre.AwaitsNotice = !m.noticesEnd(pre).IsZero()
	m.awaitNotices()
	m.reviewed[g.decl.ID] = true
}

// hasReachedAtOnce reports whether a gang must let other preemptions end before it begins its own. A notice takes minutes, so
// it delays only the gangs of the preemptor's queue that have no higher priority and could use the same nodes.
func hasReachedAtOnce(m *Machine, g *group, kind preemption.Kind) bool {
	count, limit := len(m.holds.Preemptions()), max(m.opts.limitsOf(kind).AtOnce, 1)
	if count < limit || kind != preemption.Reclaim {
		return count >= limit
	}
	e := g.queueEntry()
	wants, _ := g.wants(g.nextMembers())
	suits := func(node string) bool {
		n := m.book.Node(node)
		return n != nil && slices.ContainsFunc(wants, func(w planner.Want) bool { return cluster.Takes(n, &w.Shape) })
	}
	for _, pre := range m.holds.Preemptions() {
		if other := m.groups[pre.For]; pre.AwaitsNotice && other != nil &&
			(other.queueName() != e.Queue || other.queueEntry().Priority < e.Priority || !slices.ContainsFunc(ordered.Keys(pre.Takes), suits)) {
			count--
		}
	}
	return count >= limit
}

// skipInTurns excludes a preempting gang from the passes over the waiting gangs, because capacity is already promised
// to that gang.
func (g *group) skipInTurns() {
	if g.preempts != nil && !g.preempts.Exclusive && g.phase == Waiting {
		g.queues.MarkInadmissible(g.decl.ID)
	}
}

func (m *Machine) evictVictim(preemptor *group, u *preemption.Unit) {
	why, g, since := m.evictionReason(preemptor, u), m.groups[u.Gang], preemptor.blockedSince
	if preemptor.preempts.Kind == preemption.Consolidate {
		since = time.Time{} // consolidation never overrides budgets
	}
	if g.noticePeriod() > 0 {
		m.giveNotice(g, u, why)
		return
	}
	if u.Whole {
		m.beginEviction(g, why)
		if !since.IsZero() {
			g.eviction.since = since
		}
		m.touch(g)
		return
	}
	for _, p := range u.Pods {
		m.evictMember(m.members[p.ID], why, since)
	}
}

// startPreemptors starts the preemptors that fit now, on capacity from their victims or from elsewhere. While victims
// are still terminating, it tries at most once per planInterval. During a notice it tries whenever capacity is freed, because
// a later gang would take that capacity, and the victims would be evicted needlessly.
func (m *Machine) startPreemptors() {
	isTurnKept := false
	for _, pre := range slices.Clone(m.holds.Preemptions()) {
		g := m.groups[pre.For]
		mayStart := m.stillWaits(pre) && !g.awaitsReturns() && (g.phase != Waiting || g.retryAt.IsZero())
		if mayStart && !isTurnKept {
			m.displaceLowerPriorities(g)
		}
		switch next := pre.RetryAt(planInterval); {
		case !mayStart:
		case isTurnKept && len(m.noticedFor(pre)) > 0, m.yieldCapacity(g):
		case g.pinned != nil:
			m.startPinned(g)
		case g.phase == Waiting && m.wouldFailAgain(g):
		case next.After(m.now) && (pre.TriedIn == m.book.Changes().Freed || len(m.noticedFor(pre)) == 0):
			m.alarmAt(g, next)
		case g.phase == Waiting && len(pre.Departing) > 0 && m.inAnyPoolOfPreemptor(g, func() bool { return m.startsNow(g) }):
		default:
			if pre.TriedAt, pre.TriedIn = m.now, m.book.Changes().Freed; g.phase == Started {
				m.placeClaim(g)
			} else {
				m.tryStart(g)
			}
		}
		isTurnKept = isTurnKept || g.keepsTurn()
	}
}

// stillWaits reports whether the gang of a preemption still needs the capacity, and may use it.
func (m *Machine) stillWaits(pre *preemption.Preemption) bool {
	switch g := m.groups[pre.For]; {
	case g == nil || g.preempts != pre || g.pinned != nil && !m.isPlanOf(g, g.pinned):
		return false
	case g.forRunning:
		return g.phase == Started && g.isGrowing() == (g.growth > 0) && !g.claim().empty()
	default:
		return g.phase == Waiting && !g.mayNotStart()
	}
}

// hasQuotaNow reports whether the quota that was promised to a gang is available now.
func (g *group) hasQuotaNow(holds *admission.Table) bool {
	return g.replacesAdmitted() || holds.HasPromisedQuota(g.decl.ID, g.queueName(), g.demand(g.claim()))
}

// cancelFailedPreemptions cancels the preemptions that can no longer start their gang.
func (m *Machine) cancelFailedPreemptions() {
	for _, pre := range slices.Clone(m.holds.Preemptions()) {
		if g := m.groups[pre.For]; g != nil && g.preempts == pre && g.forRunning && !m.stillWaits(pre) {
			g.futile.evictedFor = "" // the gang's members found other capacity, or are gone
			m.endClaim(g)
			m.touch(g)
		} else if why := m.whyPreemptionFailed(pre); why != "" {
			m.cancelPreemption(pre, why)
		}
	}
}

func (m *Machine) whyPreemptionFailed(pre *preemption.Preemption) string {
	if !m.stillWaits(pre) {
		return "the job or its queue changed"
	}
	g := m.groups[pre.For]
	switch ended := len(pre.Departing) == 0; {
	case pre.AwaitsDeletionUntil.After(m.now) && pre.Until.After(m.now):
		m.alarmAt(g, pre.AwaitsDeletionUntil)
	case g.pinned != nil && g.rechecks >= maxRechecks:
		g.futile.rejected = g.futile.evictedFor != ""
		return pre.Obstacle
	case g.phase == Waiting && g.pinned == nil && g.attempt.failed && !g.attempt.blocksOthers:
		return "it would not help any more"
	case ended && !g.hasQuotaNow(m.holds):
		return "others took the quota"
	case ended && g.pinned == nil && g.hasTriedInVain(pre):
		return tookCapacity
	case !pre.Until.After(m.now):
		return pre.WhyTimedOut(m.opts.limitsOf(pre.Kind)) + g.noteStuckVictims(m.members)
	}
	return ""
}

// hasTriedInVain reports whether a preemptor has found no place on the capacity that is free now, or only a place where it would
// delay a hold. startPreemptors tries to place a running gang in every step.
func (g *group) hasTriedInVain(pre *preemption.Preemption) bool {
	return g.forRunning || g.attempt.failed && g.attempt.changes.Freed == g.book.Changes().Freed ||
		g.heldBack > admission.Quota && pre.TriedAt.Equal(g.now)
}

// cancelPreemption ends a preemption without a start. Victims that have not been evicted yet keep running.
func (m *Machine) cancelPreemption(pre *preemption.Preemption, why string) {
	g := m.groups[pre.For]
	waited := g != nil && g.preempts == pre
	m.endPreemption(pre)
	if waited {
		m.noteFutile(g, pre.Kind, why)
		m.touch(g)
	}
}

// endPreemption releases the reserved capacity and cancels the pending evictions, except evictions that another
// preempting gang relies on.
func (m *Machine) endPreemption(pre *preemption.Preemption) {
	if g := m.groups[pre.For]; g != nil && g.preempts == pre {
		g.preempts, g.pinned, g.check, g.growth = nil, nil, nil, 0
		if pre.Kind == preemption.Reclaim {
			g.reclaimEnded = m.now
		}
	}
	m.nothingToOffer = m.nothingToOffer && len(m.notices.gangs) == 0
	m.holds.End(pre)
	m.queues.Requeue(pre.For)
	m.releaseVictims(pre)
	for _, id := range ordered.Keys(pre.Departing) {
		mem := m.members[id]
		if !pre.Departing[id] || mem == nil || !m.isEvictedAlone(mem) {
			continue
		}
		if other := m.holds.Preemptions().CountsOn(id, nil); other != nil {
			other.Departing[id] = true
		} else if mem.evicting = false; mem.runs() {
			m.cancelEviction(mem)
		}
	}
}

// isEvictedAlone reports whether a member is being evicted individually, not with its whole gang.
func (m *Machine) isEvictedAlone(mem *member) bool {
	return mem.evicting && m.groups[mem.Gang].phase != Leaving
}

// handleVictimEviction handles the result of the eviction of a single member. It returns false if the eviction is not
// part of a preemption.
func (m *Machine) handleVictimEviction(mem *member, e Evicted) bool {
	pre := m.holds.Preemptions().Evicts(mem.ID)
	if pre == nil || !m.isEvictedAlone(mem) {
		return false
	}
	if e.Err == "" {
		return true
	}
	pre.Obstacle = "a pod can't be evicted"
	if g := m.groups[pre.For]; g != nil && mem.Namespace == g.decl.Owner.Namespace {
		pre.Obstacle = fmt.Sprintf("pod %s can't be evicted: %s", mem.Name, e.Err)
	}
	if !e.Again {
		if mem.evicting = false; mem.isOnNotice() {
			m.setNotice(mem, Notice{})
		}
		m.holds.Preemptions().Drop(mem.ID)
		m.cancelPreemption(pre, pre.Obstacle)
	}
	return true
}
