package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
)

// During a notice, a preemptor gets freed capacity first, so that it can spare its victims. Other gangs wait briefly while that
// capacity is being checked, or is arriving pod by pod.

const (
	// drainTime allows for a kubelet, which notices ended containers once a second. drainInterval limits the part of the time in
	// which a busy cluster starts no gangs.
	drainTime     = 2 * time.Second
	drainInterval = 10 * time.Second
)

// keepsTurn reports whether later gangs must wait for a preemptor. g can be nil.
func (g *group) keepsTurn() bool {
	return g != nil && g.preempts != nil && (g.awaitsDrainUntil.After(g.now) || g.check != nil && g.check.keepsTurnUntil.After(g.now))
}

func anyKeepsTurn(all preemption.UnderWay, groups map[gang.ID]*group) bool {
	return slices.ContainsFunc(all, func(pre *preemption.Preemption) bool { return groups[pre.For].keepsTurn() })
}

// awaitDrain lets the first suitable preemptor keep its turn, if a pod has ended on a node that has more pods of its workload.
func (m *Machine) awaitDrain(ended *member) {
	if len(m.notices.gangs) == 0 || m.now.Before(m.notices.drainedAt.Add(drainInterval)) {
		return
	}
	node := m.book.Node(ended.node)
	isSibling := func(s *ledger.Slot) bool {
		return ended.Controller != "" && m.members[s.Claimant] != nil && m.members[s.Claimant].Controller == ended.Controller
	}
	if node == nil || !m.book.GangsOn([]string{node.Name})[ended.Gang] && !slices.ContainsFunc(m.book.OnNode(node.Name), isSibling) {
		return
	}
	for _, pre := range m.holds.Preemptions() {
		suits := slices.ContainsFunc(pre.Layout.Wants, func(w planner.Want) bool { return cluster.Takes(node, &w.Shape) })
		if g := m.groups[pre.For]; suits && g != nil && len(m.noticedFor(pre)) > 0 {
			g.awaitsDrainUntil, m.notices.drainedAt = m.now.Add(drainTime), m.now
			m.alarmAt(g, g.awaitsDrainUntil)
			return
		}
	}
}
