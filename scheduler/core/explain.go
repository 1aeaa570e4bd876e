package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// review updates the stored and published state of the gangs that changed in this step: their Reservations, their
// capacity requests, and any verdict or status whose kind has changed.
func (m *Machine) review() {
	m.reviewWaiting()
	for _, id := range ordered.Keys(m.reviewed) {
		if g := m.groups[id]; g != nil {
			m.updateReservation(g)
			m.explain(g)
			m.explainExtra(g)
			g.noteRestored()
			m.report(g)
			m.updateCapacityRequest(g)
		}
	}
	if len(m.reviewed) > 0 {
		m.reviewed = map[gang.ID]bool{}
	}
}

// explain publishes a gang's verdict if its code or its reason has changed.
func (m *Machine) explain(g *group) {
	watchClaims(m, g)
	code := g.verdictCode()
	switch {
	case code == gang.Running && (m.resuming || g.since.code == gang.Leaving):
		g.since.at = g.launched
	case m.resuming: // The verdict is older than this leader.
		g.since.at = time.Time{}
	case code != g.since.code:
		g.since.at = m.now
	}
	g.since.code = code
	if code != gang.Collecting {
		g.collectingUntil = time.Time{}
	} else if m.collectsInTime(g) {
		return
	}
	if code == gang.Refused && g.explained == gang.Refused {
		m.showRefusalOnPod(g)
	}
	if code == g.explained && !m.shouldRepublish(g) || code == gang.Reserved && g.complete {
		return // replacing ended members does not count as a new start
	}
	preemptible := g.decl.NonPreemptible && !g.isNonPreemptible() || g.backfilled().before != ""
	if g.decl.SinglePod && (code == gang.Reserved && !g.awaitsClaims() || code == gang.Running && !preemptible) {
		return // for a single pod, kube-scheduler publishes this state itself
	}
	v := m.verdict(g)
	if code != g.explained {
		g.explained, g.shown = code, shown{}
	}
	g.shown.summary, g.shown.isUnplaceable = v.Describe().Summary, v.Unplaceable
	var waiting []gang.PodID
	for _, mem := range g.order {
		if m.waitsForNode(mem.ID) {
			waiting = append(waiting, mem.ID)
		}
	}
	if len(waiting) > 0 {
		g.shown.pod = waiting[0]
	}
	m.decide(Explain{Gang: g.decl.ID, Owner: g.decl.Owner, Verdict: v, Waiting: waiting, Gated: len(g.decl.Gates) > 0})
}

// showRefusalOnPod publishes the reason why a gang was refused on one of its waiting pods, unless a waiting pod already
// shows that reason. A gang is usually refused before its first pod is known.
func (m *Machine) showRefusalOnPod(g *group) {
	if m.waitsForNode(g.shown.pod) {
		return
	}
	if i := slices.IndexFunc(g.order, func(mem *member) bool { return m.waitsForNode(mem.ID) }); i >= 0 {
		g.shown.pod = g.order[i].ID
		m.decide(ExplainExtra{Gang: g.decl.ID, Pod: g.shown.pod, Verdict: g.refused})
	}
}

// collectsInTime reports whether it is too early to report missing members.
func (m *Machine) collectsInTime(g *group) bool {
	switch {
	case g.explained == gang.Collecting:
		return false
	case g.collectingUntil.IsZero():
		g.collectingUntil = m.now.Add(m.opts.CollectTimeout)
		m.alarmAt(g, g.collectingUntil)
		return true
	default:
		return g.collectingUntil.After(m.now)
	}
}

// report issues a Status when the kind of status changes or the last bound member ends. Other changes of the member
// count are rate-limited.
func (m *Machine) report(g *group) {
	if !g.declared {
		return
	}
	now := Status{Gang: g.decl.ID, Owner: g.decl.Owner, Phase: g.phase, Members: len(g.members), Bound: g.all[bound], Min: g.minimumInAll()}
	if g.isOnNotice() {
		now.Phase = Started
	}
	old := g.reported
	noneLeft := old.Bound > 0 && now.Bound == 0
	if old.Phase == now.Phase && old.whole() == now.whole() && old.empty() == now.empty() && !noneLeft && !m.recount(g, now.Bound) {
		return
	}
	g.reported, g.recountsAt = now, time.Time{}
	m.decide(now)
}

func (s Status) whole() bool { return s.Bound >= s.Min }

// empty reports whether the gang has no members yet. The gang's owner might wait for a status before it creates any
// pods.
func (s Status) empty() bool { return s.Gang != "" && s.Phase == Collecting && s.Members == 0 }
