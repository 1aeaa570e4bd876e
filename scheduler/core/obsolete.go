package core

import (
	"slices"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// A notice can last an hour, in which nodes, queues and usage change. This file checks that the announced evictions are still
// useful and allowed. Usage is checked only when a notice ends, because a short gap between two jobs must not restart the notice.

// endObsoletePreemptions ends the preemptions that a change has invalidated, which withdraws their notices. Their gangs search
// for victims again without a cooldown.
func (m *Machine) endObsoletePreemptions() {
	if rival := m.groups[m.notices.rival]; rival != nil {
		m.contestNotices(rival)
	}
	now := m.book.Changes()
	freed := m.notices.checkedIn.Freed != now.Freed
	m.notices.checkedIn.Freed, m.notices.rival = now.Freed, ""
	nodes, queues := m.notices.checkedIn != now, m.notices.checkRights || m.notices.checkedIn.Nodes != now.Nodes // Shares follow the nodes.
	if m.notices.checkedIn, m.notices.checkRights = now, false; len(m.notices.gangs) == 0 {
		return
	}
	ended := m.notices.ended(m.groups)
	if !nodes && !queues && !freed && len(ended) == 0 {
		return
	}
	for _, pre := range slices.Clone(m.holds.Preemptions()) {
		noticed := m.noticedFor(pre)
		if len(noticed) == 0 || !m.stillWaits(pre) {
			continue
		}
		due := slices.ContainsFunc(noticed, func(id gang.PodID) bool { return ended[id] })
		g := m.groups[pre.For]
		if g.pinned == nil { // startElsewhere does that for a pinned gang.
			m.spareVictims(g, noticed, due)
		}
		allowed := !queues && !due || m.queuesStillAllow(g)
		fits := !nodes && !queues || m.nodesStillFit(pre)
		if allowed && fits {
			continue
		}
		queues = true // A later preemption might inherit the victims.
		m.searchAgain(pre, "queues, their usage or nodes changed during the notice")
		if !fits { // A plan for other nodes probably needs most of the same victims.
			m.notices.contestedUntil = m.now.Add(contestTime)
			m.searchLater(g, pre.Kind, planInterval)
		} else {
			g.withdrew = m.now
			m.abandonContest(g)
		}
	}
}

// ended returns the pods that are due to be evicted, because their notice has expired or they have saved their work.
func (n *notices) ended(groups map[gang.ID]*group) map[gang.PodID]bool {
	ended := map[gang.PodID]bool{}
	for id := range n.gangs {
		g := groups[id]
		if g == nil || g.isPastNotice() || g.isOnNotice() && !g.noticeHasEnded() {
			continue
		}
		saved := g.savedAt()
		for _, mem := range g.order {
			if mem.isOnNotice() && (g.isOnNotice() || mem.noticeHasEnded(g.now, saved)) {
				ended[mem.ID] = true
			}
		}
	}
	return ended
}

// isPastNotice reports whether a gang's eviction is final. Its pods keep their notices until the eviction is stored.
func (g *group) isPastNotice() bool { return g.phase == Leaving && !g.isOnNotice() }

// noticedFor returns the sorted pods with a notice that a preemption waits for.
func (m *Machine) noticedFor(pre *preemption.Preemption) []gang.PodID {
	return slices.DeleteFunc(ordered.Keys(pre.Departing), func(id gang.PodID) bool {
		return m.members[id] == nil || !m.members[id].isOnNotice() || m.groups[m.members[id].Gang].isPastNotice()
	})
}

// searchAgain ends a preemption during its notices. Its gang searches for victims again without a cooldown.
func (m *Machine) searchAgain(pre *preemption.Preemption, why string) {
	g := m.groups[pre.For]
	if len(endedVictims(pre, m.members)) > 0 {
		m.trail.NoteWasted(trailKey(g))
	}
	g.futile.evictedFor = ""
	g.attempt.invalidate()
	m.endClaim(g)
	g.preemptionFailure = why
	m.searchLater(g, pre.Kind, max(planInterval, m.notices.keptUntil().Sub(m.now)))
	m.touch(g)
}

// endedVictims returns the losses of a preemption that cannot be revoked any more.
func endedVictims(pre *preemption.Preemption, members map[gang.PodID]*member) (losses []queue.Loss) {
	for _, u := range pre.Victims {
		if slices.ContainsFunc(u.Pods, func(p preemption.Pod) bool { return members[p.ID] == nil || members[p.ID].evicting }) {
			losses = append(losses, u.Loss)
		}
	}
	return losses
}

// nodesStillFit reports whether the planned nodes can take the preemptor once the departing pods have ended.
func (m *Machine) nodesStillFit(pre *preemption.Preemption) bool {
	after := m.book.Suppose()
	after.Evict(m.departingPods()...)
	for _, s := range m.book.Kept() {
		after.Release(s.ID)
	}
	for _, share := range pre.Layout.Shares {
		row, exists := after.Row(share.Node)
		if takes := pre.Takes[share.Node].Request; !exists || !row.Takes(&pre.Layout.Wants[share.Want].Shape) || !takes.Fits(row.Free) {
			return false
		}
	}
	return true
}
