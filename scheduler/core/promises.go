package core

import (
	"cmp"
	"slices"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/preemption"
)

// confirmHolds promises the start times that no gang has contested in a backfill round, and sets the alarms of all holds.
func (p *pass) confirmHolds() {
	m := p.m
	for _, h := range m.holds.Bookings() {
		if m.holds.Of(h.Gang) != h || m.groups[h.Gang].preempts != nil {
			continue
		}
		if m.renew(h); m.holds.CanPromise(h) && m.groups[h.Gang].isPredictable() && !p.isContested(h) && !p.isRepelled(h) {
			h.Promised = true
			m.unsaved++
		}
	}
	for _, h := range m.holds.All() {
		if at := h.NextCheck(m.now, m.book.Changes()); at.After(m.now) {
			m.alarmAt(m.groups[h.Gang], at)
		}
	}
}

// isRepelled reports whether the anti-affinity of a pod might keep a gang off its booked nodes at the booked time.
func (p *pass) isRepelled(h *admission.Hold) bool {
	repels := func(terms []gang.PodTerm, node string) bool {
		return node != "" && admission.Holds{h}.Repelling(terms, gang.Labeled{}).Contains(node)
	}
	for g := range p.m.gangsIn(func(c cohort) bool { return c.repels }) {
		if end := g.knownEnd(); !end.IsZero() && !end.After(h.At) {
			continue
		}
		for _, mem := range g.order {
			if repels(mem.Shape.Repels, cmp.Or(mem.node, mem.sentTo)) {
				return true
			}
		}
	}
	return false
}

// isPredictable reports whether kube-scheduler can be expected to accept the nodes that the planner chooses for a gang.
func (g *group) isPredictable() bool {
	return !g.needsFilters() || g.isTypical() && !g.need().hasPodAffinity()
}

// isContested reports whether another gang might take the nodes of a booking: a started gang for its MinResources or a raised
// minimum, a preemptor, or an earlier gang that waits for another flavor.
func (p *pass) isContested(h *admission.Hold) bool {
	m := p.m
	for id := range m.reserving {
		if m.groups[id].growthWithinReserve() > 0 ||
			slices.ContainsFunc(m.book.Placeholders(id), func(s ledger.SlotID) bool { return h.IsOn(m.book.Slot(s).Node) }) {
			return true
		}
	}
	for _, id := range raisingGangs(m.belowMinimum, m.groups) {
		if g := m.groups[id]; h.Competes(m.classOf(g)) && !g.awaitsQuota() && m.fitsOnceOthersEnd(g) {
			return true
		}
	}
	isBooked := func(pool gang.Pool) bool { return slices.ContainsFunc(m.pools.nodesIn(pool), h.IsOn) }
	return slices.ContainsFunc(m.holds.Preemptions(), func(pre *preemption.Preemption) bool { return slices.ContainsFunc(h.On, pre.IsOn) }) ||
		slices.ContainsFunc(p.pooled, func(g *group) bool {
			goesFirst := m.holds.Outranks(new(g.rank()), h) || slices.Contains(m.holds.Against(&h.Rank), m.holds.Of(g.decl.ID))
			return goesFirst && m.deservesHold(g) &&
				slices.ContainsFunc(g.poolChoices(g.need()), func(c choice) bool { return slices.ContainsFunc(c.pools, isBooked) })
		})
}

// promisesAgainst returns the promises that a started gang must keep when it claims its MinResources or a raised minimum.
func (m *Machine) promisesAgainst(g *group) admission.Holds {
	if len(m.holds.All().Promised()) == 0 {
		return nil
	}
	return m.holds.PromisesAgainst(m.jobOf(g, need{}, &request{}))
}
