package core

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/window"
)

// If the queue of a victim grants a notice period, a preemption first announces the eviction. The victim is evicted when
// it reports a checkpoint or the period ends. The notice is withdrawn when no preemption needs the victim's capacity.
//
// Notices are stored on the pods. The eviction of a whole gang is stored only when its notice ends.

// Notice announces the eviction of a member. The zero value means that there is no notice.
type Notice struct {
	Given time.Time `json:"given"`
	Until time.Time `json:"until"`
	// Whole is true if the member is evicted with its whole gang.
	Whole  bool   `json:"whole,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// IsZero reports whether there is no notice.
func (n Notice) IsZero() bool { return n.Until.IsZero() }

// hasEnded reports whether a notice has expired, or its gang has saved its work since.
func (n Notice) hasEnded(now, saved time.Time) bool {
	return !n.Until.After(now) || !saved.Before(n.Given)
}

// SetNotice stores a notice on a pod, or removes it if Notice is zero. A later Evict of the pod replaces the decision.
type SetNotice struct {
	Gang   gang.ID
	Pod    gang.PodID
	Notice Notice
}

func (SetNotice) isDecision() {}

const (
	// GraceAfterNotice limits the termination grace period of a pod whose notice has ended.
	GraceAfterNotice = window.Grace
	// adoptionTime is how long a new leader keeps notices that no preemption needs, beyond the delay of its first search.
	// The gangs whose preemptions were not stored yet must first find their victims again.
	adoptionTime = 15 * time.Second
)

// notices tracks the gangs that have members with a notice.
type notices struct {
	gangs map[gang.ID]bool
	// adoptedUntil and contestedUntil end the periods in which gangs find their victims again, after a restart or a change
	// of plans.
	adoptedUntil, contestedUntil time.Time
	// drainedAt is the last time at which a preemptor began to wait for a node to drain.
	drainedAt time.Time
	// checkedIn is the state of the ledger when the preemptions were last checked. checkRights is true if queues have changed since,
	// or if a preemption might have taken over victims that it did not choose.
	checkedIn   ledger.Changes
	checkRights bool
	// rival is the gang whose search has just failed, or "".
	rival gang.ID
}

// keptUntil returns the time until which the notices that no preemption needs are kept.
func (n *notices) keptUntil() time.Time { return latest(n.adoptedUntil, n.contestedUntil) }

// isOnNotice reports whether a member has a notice and has not been evicted yet.
func (mem *member) isOnNotice() bool { return !mem.notice.IsZero() && mem.runs() && !mem.evicting }

func (mem *member) noticeHasEnded(now, gangSaved time.Time) bool {
	return mem.Checkpointed || mem.notice.hasEnded(now, gangSaved)
}

// noticePeriod returns the notice period that a gang's queue grants.
func (g *group) noticePeriod() time.Duration {
	return g.queues.Notice(g.queues.ChargedTo(g.decl.ID))
}

// giveNotice announces the eviction of a victim. A single member that drains when it is deleted, such as a Spark
// executor, gets the period as its termination grace period instead.
func (m *Machine) giveNotice(g *group, u *preemption.Unit, why string) {
	period := g.noticePeriod()
	n := Notice{Given: m.now.Truncate(time.Second), Until: m.now.Add(period).Round(time.Second), Whole: u.Whole, Reason: why}
	switch mem := m.members[u.Pods[0].ID]; {
	case u.Whole:
		m.giveGangNotice(g, n)
	case mem.Drains:
		mem.notice, mem.evicting, mem.deleting = n, true, true
		m.decide(Evict{Gang: mem.Gang, Pod: mem.ID, Reason: why, Delete: true, Grace: cmp.Or(period, GraceAfterNotice), Drain: true})
	default:
		m.setNotice(mem, n)
	}
}

func (m *Machine) giveGangNotice(g *group, n Notice) {
	m.beginEviction(g, n.Reason)
	g.eviction.notice, m.notices.gangs[g.decl.ID] = n, true
	for _, mem := range g.order {
		if mem.runs() && !mem.evicting && (!mem.notice.Whole || !mem.notice.Until.Equal(n.Until)) {
			m.setNotice(mem, n)
		}
	}
	m.touch(g)
}

func (m *Machine) setNotice(mem *member, n Notice) {
	if mem.notice = n; !n.IsZero() {
		m.notices.gangs[mem.Gang] = true
	}
	m.decide(SetNotice{Gang: mem.Gang, Pod: mem.ID, Notice: n})
	m.reviewed[mem.Gang], m.nothingToOffer = true, false
}

// adopt takes over the notices of a previous leader.
func (n *notices) adopt(firstSearch time.Time) {
	if len(n.gangs) > 0 {
		n.adoptedUntil = firstSearch.Add(adoptionTime)
	}
}

// noteStoredNotice handles the notice that a pod has. A new leader adopts it, and a running leader removes a notice that
// it did not give.
func (m *Machine) noteStoredNotice(mem *member, t *Member) {
	mem.Checkpointed, mem.ReportsCheckpoint = t.Checkpointed, t.ReportsCheckpoint
	switch {
	case !m.synced:
		if mem.notice = t.Notice; !t.Notice.IsZero() {
			m.notices.gangs[mem.Gang] = true
		}
	case !t.Notice.IsZero() && mem.notice.IsZero() && !mem.evicting && mem.runs():
		m.setNotice(mem, Notice{})
	case t.NoticeHidden && mem.isOnNotice():
		m.setNotice(mem, mem.notice)
	}
	m.recheckNotices(mem.Gang)
}

// recheckNotices makes the step review the notices of a gang.
func (m *Machine) recheckNotices(id gang.ID) {
	m.nothingToOffer = m.nothingToOffer && !m.notices.gangs[id]
}

// reviewNotices evicts the victims whose notice has ended, and withdraws the notices that are no longer needed.
func (m *Machine) reviewNotices() {
	if len(m.notices.gangs) == 0 {
		return
	}
	for _, id := range ordered.Keys(m.notices.gangs) {
		g := m.groups[id]
		if g == nil || !g.isOnNotice() && (g.phase == Leaving || !slices.ContainsFunc(g.order, (*member).isOnNotice)) {
			delete(m.notices.gangs, id)
			continue
		}
		if g.isOnNotice() {
			m.reviewGangNotice(g)
			continue
		}
		saved := g.savedAt()
		for _, mem := range g.order {
			if mem.isOnNotice() {
				m.reviewMemberNotice(g, mem, saved)
			}
		}
	}
	m.settle()
}

// isOnNotice reports whether the whole gang has a notice that has not ended.
func (g *group) isOnNotice() bool { return g.phase == Leaving && !g.eviction.notice.IsZero() }

func (m *Machine) reviewGangNotice(g *group) {
	n := g.eviction.notice
	evictor := g.evictorAmong(m.holds.Preemptions())
	isInWindow := isDueToLeave(m, g, g.order...)
	needed := evictor != nil || isInWindow
	if evictor != nil && !isInWindow {
		g.eviction.why = m.inheritedReason(evictor, g, g.eviction.why)
	}
	switch {
	case !g.runs(), needed && g.noticeHasEnded():
		g.eviction.notice = Notice{}
		m.touch(g)
	case needed:
		m.alarmAt(g, n.Until)
	case m.notices.keptUntil().After(m.now):
		m.alarmAt(g, m.notices.keptUntil())
	case !g.inFlight():
		m.withdrawNotices(g)
		g.phase, g.epoch, g.eviction, g.needsQuota = Started, m.nextEpoch(), gangEviction{}, true
		m.decide(OpenLatch{Gang: g.decl.ID, Epoch: g.epoch})
		m.restoreWithin(g, g.memberTimeout())
		m.touch(g)
	}
}

// evictorAmong returns the first preemption that waits for the whole gang, or nil. It prefers a preemption that has chosen the gang
// or gets one of its nodes.
func (g *group) evictorAmong(all preemption.UnderWay) (first *preemption.Preemption) {
	for _, pre := range all {
		if !slices.ContainsFunc(g.order, func(mem *member) bool { alone, counts := pre.Departing[mem.ID]; return counts && !alone }) {
			continue
		}
		if slices.ContainsFunc(g.order, func(mem *member) bool { return pre.IsOn(mem.node) }) ||
			slices.ContainsFunc(pre.Victims, func(u preemption.Unit) bool { return u.Gang == g.decl.ID }) {
			return pre
		}
		first = cmp.Or(first, pre)
	}
	return first
}

func (g *group) noticeHasEnded() bool {
	return g.eviction.notice.hasEnded(g.now, g.savedAt()) || g.hasCheckpointed()
}

// hasCheckpointed reports whether some running members report checkpoints through their readiness, and all of them have.
func (g *group) hasCheckpointed() bool {
	return slices.ContainsFunc(g.order, func(mem *member) bool { return mem.Checkpointed }) &&
		!slices.ContainsFunc(g.order, func(mem *member) bool { return mem.runs() && mem.ReportsCheckpoint && !mem.Checkpointed })
}

func (m *Machine) reviewMemberNotice(g *group, mem *member, saved time.Time) {
	pre, slot := m.holds.Preemptions().Evicts(mem.ID), m.book.ClaimedBy(mem.ID)
	if pre == nil {
		pre = m.holds.Preemptions().CountsOn(mem.ID, nil)
	}
	isInWindow := g.leavesAlone(mem) && isDueToLeave(m, g, mem)
	switch n := mem.notice; {
	case isInWindow && pre == nil && mem.noticeHasEnded(m.now, saved):
		m.evictMember(mem, n.Reason, time.Time{})
	case isInWindow && pre == nil:
		m.alarmAt(g, n.Until)
	case slot == nil || !slot.Elastic, pre == nil && !m.notices.keptUntil().After(m.now):
		m.holds.Preemptions().Drop(mem.ID)
		if m.setNotice(mem, Notice{}); pre != nil && m.stillWaits(pre) { // The member has joined the minimum, or has lost its gang.
			m.searchAgain(pre, "a pod with a notice is no longer above its job's minimum")
		}
	case pre == nil:
		m.alarmAt(g, m.notices.keptUntil())
	case !mem.noticeHasEnded(m.now, saved):
		m.alarmAt(g, n.Until)
	default:
		if !pre.Departing[mem.ID] {
			n.Reason = m.inheritedReason(pre, g, n.Reason)
		}
		pre.Departing[mem.ID] = true
		m.evictMember(mem, n.Reason, time.Time{})
	}
}

func (m *Machine) withdrawNotices(g *group) {
	for _, mem := range g.order {
		if mem.isOnNotice() {
			m.holds.Preemptions().Drop(mem.ID)
			m.setNotice(mem, Notice{})
		}
	}
}

// podsOnNotice returns the members that have a notice and have not been evicted yet, in unspecified order.
func (m *Machine) podsOnNotice() (pods []gang.PodID) {
	for id := range m.notices.gangs {
		if g := m.groups[id]; g != nil {
			for _, mem := range g.order {
				if mem.isOnNotice() {
					pods = append(pods, mem.ID)
				}
			}
		}
	}
	return pods
}

// budgetsAfterNotices returns the evictions that disruption budgets allow in addition to the announced ones. Budgets apply
// when a notice is given and not when it ends, so that a tenant cannot extend the period with a budget.
func (m *Machine) budgetsAfterNotices() map[string]int {
	pods := m.podsOnNotice()
	if len(pods) == 0 {
		return m.budgets
	}
	left := maps.Clone(m.budgets)
	for _, id := range pods {
		for _, name := range m.members[id].Budgets {
			left[name] = max(left[name]-1, 0)
		}
	}
	return left
}

// noticesEnd returns the end of the last notice that a preemption waits for, or the zero time.
// It ignores notices that ended early.
func (m *Machine) noticesEnd(pre *preemption.Preemption) (end time.Time) {
	for id := range pre.Departing {
		if mem := m.members[id]; mem != nil && (mem.isOnNotice() || mem.Drains || !mem.notice.Until.After(m.now)) {
			end = latest(end, mem.notice.Until)
		}
	}
	return end
}

// victimsGoneBy returns the time by which the victims of a gang will have ended, or the zero time if none has a notice.
func (m *Machine) victimsGoneBy(g *group) time.Time {
	if g.preempts != nil {
		if end := m.noticesEnd(g.preempts).Add(GraceAfterNotice); end.After(m.now) {
			return end
		}
	}
	return time.Time{}
}

// awaitNotices starts the timeout of each preemption at the end of its notices.
func (m *Machine) awaitNotices() {
	for _, pre := range m.holds.Preemptions() {
		if end, g := m.noticesEnd(pre), m.groups[pre.For]; end.After(m.now) && g != nil && g.preempts == pre {
			pre.Until = latest(pre.Until, end.Add(m.opts.limitsOf(pre.Kind).Timeout))
			g.pace[pre.Kind].Next = pre.Until
		}
	}
}

// describeNotices returns notes on the notices that a gang waits for, and on the notices of its optional members.
func (m *Machine) describeNotices(g *group) (notes []string) {
	if g.preempts != nil {
		if end := m.noticesEnd(g.preempts); end.After(m.now) {
			notes = append(notes, "The preempted pods can save their work until "+gang.ExactClock(end)+".")
		}
	}
	if !m.notices.gangs[g.decl.ID] || g.phase != Started {
		return notes
	}
	count, end := 0, time.Time{}
	for _, mem := range g.order {
		if mem.isOnNotice() {
			count, end = count+1, latest(end, mem.notice.Until)
		}
	}
	if count > 0 {
		notes = append(notes, gang.Count(count, "")+" above the minimum will be preempted by "+gang.ExactClock(end)+".")
	}
	return notes
}
