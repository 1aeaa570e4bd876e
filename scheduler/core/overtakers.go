package core

import (
	"slices"

	"muster.sh/muster/internal/resource"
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
	known := map[gang.ID][]resource.Vector{}
	requests := func(id gang.ID) []resource.Vector {
		if g := m.groups[id]; known[id] == nil {
			m.inEachAssignment(g, func() { known[id] = append(known[id], m.demand(g, m.need(g)).All) })
		}
		return known[id]
	}
	for count := max(len(ended)-maxLine, 1); count <= len(ended) && len(candidates) < 2*maxLine; count++ {
		for _, e := range starts.quota.Overtaking(booked, ended[:count], maxLine, requests) {
			if len(candidates) < 2*maxLine && !slices.Contains(candidates, e) {
				candidates = append(candidates, e)
			}
		}
	}
	var starting []*group
	quota := m.queues.Future()
	for _, e := range candidates {
		g := m.groups[e.Gang]
		if !waitsForTurn(m.verdictCode(g)) || g.isUnplaceable() {
			continue
		}
		hasQuota, competes := starts.beforeBooked(g)
		if hasQuota {
			starting = append(starting, g)
			quota.Start(e.Gang, e.Queue, m.demand(g, m.need(g)))
		}
		if competes {
			ahead = append(ahead, g)
		}
	}
	if !quota.HasQuota(booked.Queue, m.demand(b.group, m.need(b.group)), ended) {
		return starting // Gangs in other flavors can take the quota that the booked gang needs.
	}
	return ahead
}

// beforeBooked reports whether a gang will have quota by the booked time, and whether that is in pools that the booked gang
// needs.
func (s *supposedStarts) beforeBooked(g *group) (hasQuota, competes bool) {
	m, n := s.m, s.m.need(g)
	m.inEachAssignment(g, func() {
		if at := s.hasQuotaAt(m.queueOf(g), m.demand(g, n), m.now); !at.IsZero() && !at.After(m.booked.At) {
			hasQuota, competes = true, competes || !useOtherFlavors(m.request(g, n).Wants, m.booked.Layout.Wants)
		}
	})
	return hasQuota, competes
}

// losesBooking reports whether g is the booked gang, and another gang will take its place before it starts.
func (m *Machine) losesBooking(g *group) bool {
	return m.isBooked(g) && g.phase == Waiting && g.preempts == nil && len(m.aheadOfBooked()) > 0
}
