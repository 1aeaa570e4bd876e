package core

import (
	"slices"

	"muster.sh/muster/scheduler/gang"
)

// The jobs that a booked gang waits for also release quota and fair share when they end, which can put another gang first.
// The booked time is then not shown to users. No scheduling decision depends on this prediction.

// aheadOfBooked returns the waiting gangs that will go before the booked gang by the booked time.
func (m *Machine) aheadOfBooked() (ahead []*group) {
	b := m.booked
	booked := m.queueEntry(b.group)
	candidates := m.queues.Before(booked, maxLine)
	if !b.Known || len(candidates) == 0 && len(m.queues.NextGangs()) < 2 {
		return nil
	}
	starts := m.supposeStarts(b.group)
	var ended []gang.ID
	for _, e := range starts.capacity.Endings {
		if !e.At.After(b.At) {
			ended = append(ended, e.Gang)
		}
	}
	for count := max(len(ended)-maxLine, 1); count <= len(ended) && len(candidates) <= maxLine; count++ {
		candidates = append(candidates, starts.quota.Overtaking(booked, ended[:count])...)
	}
	for _, e := range candidates[:min(len(candidates), 2*maxLine)] {
		g := m.groups[e.Gang]
		if !slices.Contains(ahead, g) && waitsForTurn(m.verdictCode(g)) && !g.isUnplaceable() && starts.competesWithBooked(g) {
			ahead = append(ahead, g)
		}
	}
	return ahead
}

// competesWithBooked reports whether a gang will have quota by the booked time, in pools that the booked gang needs.
func (s *supposedStarts) competesWithBooked(g *group) (competes bool) {
	m, n := s.m, s.m.need(g)
	m.inEachAssignment(g, func() {
		at := s.hasQuotaAt(m.queueOf(g), m.demand(g, n), m.now)
		competes = competes || !at.IsZero() && !at.After(m.booked.At) && !useOtherFlavors(m.request(g, n).Wants, m.booked.Layout.Wants)
	})
	return competes
}

// losesBooking reports whether g is the booked gang, and another gang will take its place before it starts.
func (m *Machine) losesBooking(g *group) bool {
	return m.isBooked(g) && g.phase == Waiting && g.preempts == nil && len(m.aheadOfBooked()) > 0
}
