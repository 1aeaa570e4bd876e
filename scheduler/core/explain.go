package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// review brings what is stored and shown of the gangs that the step has touched
// up to date: their Reservations, what autoscalers are asked for, and verdicts and
// statuses where they are of another kind than before.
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

// explain orders the verdict to be shown when its kind has changed.
func (m *Machine) explain(g *group) {
	code := m.verdictCode(g)
	if code != g.since.code {
		g.since.code, g.since.at = code, m.now
	}
	if code != gang.Collecting {
		g.collectingUntil = time.Time{}
	} else if m.collectsInTime(g) {
		return
	}
	if code == gang.Refused && g.explained == gang.Refused {
		m.showRefusalOnPod(g)
	}
	if code == g.explained && !m.hasNews(g) || code == gang.Reserved && g.complete {
		return // nor is it a start where others come in the place of some that have ended
	}
	preemptible := g.decl.NonPreemptible && !g.isNonPreemptible() || g.backfilled.before != ""
	if g.decl.SinglePod && (code == gang.Reserved || code == gang.Running && !preemptible) {
		return // of one pod kube-scheduler tells that itself
	}
	v := m.verdict(g)
	if code != g.explained {
		g.explained, g.shown = code, shown{summary: v.Say().Summary}
	}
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

// showRefusalOnPod shows the verdict of a refused gang on a waiting pod, if no such pod has it. A gang is usually refused
// before its first pod is known.
func (m *Machine) showRefusalOnPod(g *group) {
	if m.waitsForNode(g.shown.pod) {
		return
	}
	if i := slices.IndexFunc(g.order, func(mem *member) bool { return m.waitsForNode(mem.ID) }); i >= 0 {
		g.shown.pod = g.order[i].ID
		m.decide(ExplainExtra{Gang: g.decl.ID, Pod: g.shown.pod, Verdict: g.refused})
	}
}

// collectsInTime says that it is too early to complain of missing members.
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

// report orders a status when it is of another kind than the last one, or when nothing runs any
// more; not for every member, whose number follows at a pace.
func (m *Machine) report(g *group) {
	if !g.declared {
		return
	}
	now := Status{Gang: g.decl.ID, Owner: g.decl.Owner, Phase: g.phase, Members: len(g.members), Bound: g.all[bound], Min: g.minimumInAll()}
	old := g.reported
	noneLeft := old.Bound > 0 && now.Bound == 0
	if old.Phase == now.Phase && old.whole() == now.whole() && old.empty() == now.empty() && !noneLeft && !m.recount(g, now.Bound) {
		return
	}
	g.reported, g.recountsAt = now, time.Time{}
	m.decide(now)
}

func (s Status) whole() bool { return s.Bound >= s.Min }

// empty says that the gang has no member yet. Its owner may wait for a word
// before it creates any.
func (s Status) empty() bool { return s.Gang != "" && s.Phase == Collecting && s.Members == 0 }
