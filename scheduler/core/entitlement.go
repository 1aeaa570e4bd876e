package core

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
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

// describeLaterGangs names the later gangs of a queue as the cause of a wait, if only they put a gang beyond its static share.
func (m *Machine) describeLaterGangs(g *group) []string {
	e, later, n := g.queueEntry(), resource.Vector{}, 0
	for other := range m.gangsIn(func(c cohort) bool { return c.charged == e.Queue && c.ends }) {
		if other.hasOvertaken(g, nil, func(*group) bool { return true }) {
			later, n = later.Add(m.book.Charge(other.decl.ID)), n+1
		}
	}
	if g.entitled || m.isEntitled(g) || !m.queues.IsEntitled(e.Queue, m.queues.Request(e.Gang), later) {
		return nil
	}
	return []string{gang.Plural(n, "later job of this queue uses", "later jobs of this queue use") +
		" the share that this job needs. They stop counting against it once it has waited longer than they run."}
}

// isShort returns a test for a later gang. That gang is short if it ends before the booked start, or runs for less time than g has
// waited, by its runtime or by the runs of similar gangs. Every stream of gangs thus becomes short eventually. booked can be nil.
func (g *group) isShort(booked *admission.Hold) func(later *group) bool {
	return func(later *group) bool {
		run := later.run()
		end, known := run.End()
		if known && booked.MayFollow(end) {
			return true
		}
		if !known && !run.RunsForever {
			guess := g.history.Ending(&run, g.now)
			end, known = guess.At, guess.Runs > 0
		}
		return known && end.Sub(g.now) <= g.now.Sub(g.waitsSince)
	}
}

// hasOvertaken reports whether a younger gang of the same queue has taken quota that a waiting gang lacks, or a node that its pods
// can use, or has a runtime with which it can return the share in time.
func (g *group) hasOvertaken(waiting *group, wants []planner.Want, inTime func(*group) bool) bool {
	if g.launched.Before(waiting.waitsSince) || !g.decl.Created.After(waiting.queueEntry().Created) {
		return false
	}
	if lacks := waiting.quota.lacks; lacks != nil && !lacks.OfCluster() {
		return true
	}
	return inTime(g) || slices.ContainsFunc(g.book.Holding(g.decl.ID).Slots, func(s *ledger.Slot) bool {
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
