package core

import (
	"time"

	"muster.sh/muster/scheduler/gang"
)

// A gang's verdict is written to the API server when its code changes. If only the reason changes, the verdict is
// written again at a limited rate.

const (
	// minRepeat is the initial interval between two writes of a verdict whose code is unchanged. The interval doubles
	// each time, up to maxRepeat.
	minRepeat = time.Minute
	maxRepeat = 16 * time.Minute
)

// shown records the last published summary, and when the next update is allowed.
type shown struct {
	summary       string
	isUnplaceable bool
	// pod is the pod that shows the verdict on behalf of all waiting pods.
	pod   gang.PodID
	pause time.Duration
	next  time.Time
}

// pauseUpdates records that a summary was published again, and doubles the interval until the next update.
func (t *shown) pauseUpdates(now time.Time) {
	t.pause = max(minRepeat, min(2*t.pause, maxRepeat))
	t.next = now.Add(t.pause)
}

// shouldRepublish reports whether a gang's published verdict is out of date although its code is unchanged. If the rate
// limit forbids an update now, shouldRepublish schedules a later update and returns false.
func (m *Machine) shouldRepublish(g *group) bool {
	switch {
	case g.phase == Started && g.explained == gang.Short && !m.waitsForNode(g.shown.pod) && len(g.need().members) > 0:
		// A new pod of the gang is waiting. The pod needs its condition now, because autoscalers act on that condition.
	case g.phase != Collecting && g.phase != Waiting && !g.awaitsClaims() || g.isRetrying():
		return false // in the other states the code is sufficient
	default:
		if headline(m, g).Describe().Summary == g.shown.summary {
			return false
		}
	}
	if g.shown.next.After(m.now) {
		m.explainAt(g, g.shown.next)
		return false
	}
	g.shown.pauseUpdates(m.now)
	return true
}

// explainAt schedules a gang's reevaluation for the time when an update might be due.
func (m *Machine) explainAt(g *group, at time.Time) {
	if g.explainsAt.IsZero() || at.Before(g.explainsAt) {
		g.explainsAt = at
	}
	m.alarmAt(g, at)
}

// extraShown records the verdict that was published for waiting members beyond the gang's minimum size.
type extraShown struct {
	shown
	verdict gang.Verdict
}

// extraDelay is how long members beyond the gang's minimum size wait before a verdict is published. During this delay
// such members usually get capacity, or more of them are created.
const extraDelay = 2 * time.Second

// explainExtra publishes why members beyond the gang's minimum size wait. It publishes the reason on the youngest
// waiting member, which gets capacity last.
func (m *Machine) explainExtra(g *group) {
	x := &g.extraShown
	switch {
	case g.phase != Started || g.all[bound] == len(g.order):
		*x = extraShown{}
		return
	case x.next.After(m.now) && (x.verdict.Code == "" || (x.verdict.Code == gang.MakingRoom) == (g.preempts != nil)):
		m.explainAt(g, x.next)
		return
	}
	waiting := g.extraMembers()
	if len(waiting) == 0 {
		return // the extra members have been released to kube-scheduler
	}
	if x.next.IsZero() {
		x.next = m.now.Add(extraDelay)
		m.explainAt(g, x.next)
		return
	}
	v := m.whyExtraWait(g, waiting)
	if summary := v.Describe().Summary; summary != x.summary || !m.waitsForNode(x.pod) {
		x.pauseUpdates(m.now)
		x.summary, x.verdict, x.pod = summary, v, waiting[len(waiting)-1].ID
		v.Elastic = true // The status of a job repeats the message of its pod.
		m.decide(ExplainExtra{Gang: g.decl.ID, Pod: x.pod, Verdict: v})
	}
}

// recountDelay is how long the reported number of running members may be out of date.
const recountDelay = 15 * time.Second

// recount reports whether the number of running members is due to be published, if only that number has changed.
func (m *Machine) recount(g *group, running int) bool {
	if g.phase != Started || running == g.reported.Bound {
		g.recountsAt = time.Time{}
		return false
	}
	if g.recountsAt.IsZero() {
		g.recountsAt = m.now.Add(recountDelay)
	}
	if g.recountsAt.After(m.now) {
		m.explainAt(g, g.recountsAt)
		return false
	}
	return true
}

// waitsForNode reports whether a member exists, is not terminating and has no node yet.
func (m *Machine) waitsForNode(id gang.PodID) bool {
	mem := m.members[id]
	return mem != nil && mem.state != bound && !mem.terminating
}
