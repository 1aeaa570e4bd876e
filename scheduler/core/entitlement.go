package core

import (
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// isEntitled reports whether a waiting gang is within its static share, apart from the gangs of its own queue that have passed
// it. Otherwise those gangs could make it a borrower forever.
func (m *Machine) isEntitled(g *group) bool {
	e, passed := g.queueEntry(), resource.Vector{}
	wants, _ := g.wants(g.need())
	for other := range m.gangsIn(func(c cohort) bool { return c.charged == e.Queue && c.ends }) {
		if other.hasOvertaken(g, wants, g.isShort(m.holds.Booking(e.Gang))) {
			passed = passed.Add(m.book.Charge(other.decl.ID))
		}
	}
	return m.queues.IsEntitled(e.Queue, m.queues.Request(e.Gang), passed)
}

// isShort returns a test for the end of a later gang. That gang is short if it ends before the booked start, or runs for less time
// than g has waited. Every stream of gangs with a known runtime thus becomes short eventually. booked can be nil.
func (g *group) isShort(booked *admission.Hold) func(end time.Time) bool {
	return func(end time.Time) bool { return booked.MayFollow(end) || end.Sub(g.now) <= g.now.Sub(g.waitsSince) }
}

// hasOvertaken reports whether a younger gang of the same queue has taken quota that a waiting gang lacks, or a node that its pods
// can use, or has a runtime with which it can return the share in time.
func (g *group) hasOvertaken(waiting *group, wants []planner.Want, inTime func(end time.Time) bool) bool {
	if g.launched.Before(waiting.waitsSince) || !g.decl.Created.After(waiting.queueEntry().Created) {
		return false
	}
	if lacks := waiting.quota.lacks; lacks != nil && !lacks.OfCluster() {
		return true
	}
	if end, known := g.expectedEnd(); known && inTime(end) {
		return true
	}
	return slices.ContainsFunc(g.book.Holding(g.decl.ID).Slots, func(s *ledger.Slot) bool {
		n := g.book.Node(s.Node)
		return n != nil && slices.ContainsFunc(wants, func(w planner.Want) bool { return cluster.Takes(n, &w.Shape) })
	})
}

// revokeEntitlements makes booked gangs earn their entitlement again, if a starting gang uses their queue's share in its own right.
func (m *Machine) revokeEntitlements(starting *group) {
	for _, h := range m.holds.All() {
		g := m.groups[h.Gang]
		if h.Entitled && h.Queue == starting.queueName() && !starting.hasOvertaken(g, h.Request.Wants, g.isShort(m.holds.Booking(h.Gang))) {
			g.entitled = m.isEntitled(g)
			h.Entitled = g.entitled
		}
	}
}
