package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// A notice can last an hour, in which nodes, queues and usage change. This file checks that the announced evictions are still
// useful and allowed. Usage is checked only when a notice ends, because a short gap between two jobs must not restart the notice.

// endObsoletePreemptions ends the preemptions that a change has invalidated, which withdraws their notices. Their gangs search
// for victims again without a cooldown.
func (m *Machine) endObsoletePreemptions() {
	now := m.book.Changes()
	now.Freed = 0
	nodes, queues := m.notices.checkedIn != now, m.notices.checkRights
	if m.notices.checkedIn, m.notices.checkRights = now, false; len(m.notices.gangs) == 0 {
		return
	}
	ended := m.notices.ended(m.groups)
	if !nodes && !queues && len(ended) == 0 {
		return
	}
	for _, pre := range slices.Clone(m.holds.Preemptions()) {
		noticed := m.noticedFor(pre)
		if len(noticed) == 0 || !m.stillWaits(pre) {
			continue
		}
		due := slices.ContainsFunc(noticed, func(id gang.PodID) bool { return ended[id] })
		allowed := !queues && !due || m.queuesStillAllow(m.groups[pre.For])
		if allowed && (!nodes && !queues || m.nodesStillFit(pre)) {
			continue
		}
		queues = true // A later preemption might inherit the victims.
		m.searchAgain(pre, "queues, their usage or nodes changed during the notice")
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
	m.searchLater(g, pre.Kind, max(planInterval, m.notices.keptUntil.Sub(m.now)))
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

// cause identifies the preemption that must justify a notice, by its position. single is true if it evicts the pod without its gang.
type cause struct {
	position int
	single   bool
}

// causesOfNotices assigns each revocable notice to the preemption that chose the pod. If that preemption has ended, the first one
// that waits for the pod or its gang inherits the notice. A notice that no preemption needs gets the position after the last.
func (m *Machine) causesOfNotices() map[gang.PodID]cause {
	all, chosen, heirs := m.holds.Preemptions(), map[gang.PodID]cause{}, map[gang.ID]int{}
	for i, pre := range slices.Backward(all) {
		for _, u := range pre.Victims {
			for _, p := range u.Pods {
				chosen[p.ID] = cause{i, !u.Whole}
			}
		}
		for id := range pre.Departing {
			if mem := m.members[id]; mem != nil {
				heirs[mem.Gang] = i
			}
		}
	}
	causes := map[gang.PodID]cause{}
	for _, id := range m.podsOnNotice() {
		g := m.groups[m.members[id].Gang]
		c, isChosen := chosen[id]
		switch heir, isNeeded := heirs[g.decl.ID]; {
		case g.isPastNotice():
			continue
		case isChosen:
		case g.isOnNotice() && isNeeded:
			c = cause{heir, false}
		default:
			if c = (cause{slices.Index(all, all.CountsOn(id, nil)), !g.isOnNotice()}); c.position < 0 {
				c.position = len(all)
			}
		}
		causes[id] = c
	}
	return causes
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

// queuesStillAllow reports whether a preemptor may still evict its victims, and has quota afterward. Only a change of
// usage or queues may alter the result. It therefore grants the widest rights that a search can use, and disregards the notices,
// quota and capacity of later preemptions.
func (m *Machine) queuesStillAllow(g *group) bool {
	m.recharge()
	demand := g.demand(g.claim())
	causes, position := m.causesOfNotices(), slices.Index(m.holds.Preemptions(), g.preempts)
	var kept []ledger.SlotID
	for _, pre := range m.holds.Preemptions()[position:] {
		if len(m.noticedFor(pre)) > 0 {
			kept = append(kept, pre.Kept(m.book)...)
			defer m.queues.SupposeWithdrawn(pre.For)()
		}
	}
	confined := confinementOf(m.book, &m.tolerances, g.preempts.Layout.Wants, kept...)
	var leaving, losses []queue.Loss
	whole := map[gang.ID]int{}
	for _, id := range m.departingPods() {
		pod, _ := m.book.Pod(id)
		l := queue.Loss{Queue: m.queues.ChargedTo(pod.Gang), Of: m.book.PodQuota(&pod)}
		c, revocable := causes[id]
		if !revocable || c.position != position {
			if !revocable || c.position < position {
				leaving = append(leaving, l)
			}
			continue
		}
		if i, listed := whole[pod.Gang]; listed && !c.single {
			losses[i].Of = losses[i].Of.Add(l.Of)
			continue
		}
		other := m.groups[pod.Gang]
		l.Priority, l.Elastic, l.Confined = other.queueEntry().Priority, c.single, confined.isSharedBy(other)
		l.Late = m.holdsUp(other, g)
		if !l.Elastic {
			whole[pod.Gang] = len(losses)
		}
		losses = append(losses, l)
	}
	if !g.replacesAdmitted() && m.queues.ReclaimRights(g.queueEntry(), demand.All, false, leaving).MissingQuota(losses) > 0 {
		return false
	}
	allows := func() bool {
		rights := m.queues.ReclaimRights(g.queueEntry(), demand.All, false, leaving)
		if confined != nil {
			rights.Confine(confined.stranded)
		}
		rights.Ended = endedVictims(g.preempts, m.members)
		rights.AllowOvershoot()
		return rights.Allows(losses)
	}
	if allows() {
		return true
	}
	// As in isEntitled, the gangs that have passed the preemptor cannot make it a borrower.
	start := m.victimsGoneBy(g)
	for other := range m.gangsIn(func(c cohort) bool { return c.charged == g.queueName() }) {
		if other.phase == Started && other.hasOvertaken(g, g.preempts.Layout.Wants, func(end time.Time) bool { return !end.After(start) }) {
			defer m.queues.SupposeEnded(other.decl.ID)()
		}
	}
	return allows()
}
