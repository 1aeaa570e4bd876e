package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
)

// A gang that accepts several pools is booked where it can start soonest. Otherwise a long wait in one pool would let small
// gangs pass it in the others. A move gives up the nodes that have drained so far, so it must halve the wait, and each move
// doubles the time until the next one.

// poolComparison records the last comparison of a gang's pools.
type poolComparison struct {
	// open lists the other classes in which the gang could have been booked. A change allows a comparison before next.
	open     []admission.Class
	next     time.Time
	patience time.Duration
}

// comparePoolsAfter is the least time between two forecasts for the same pools.
const comparePoolsAfter = 5 * time.Second

// bookInEarliestPools moves a waiting gang to the pools with the earliest start, and keeps its promise.
func (p *pass) bookInEarliestPools(g *group) {
	m, c := p.m, &g.compared
	if !g.usesPools() || m.opts.Backfill == 0 || g.preempts != nil || g.activeCheck() != nil || !m.deservesHold(g) {
		return
	}
	if lacks := g.quota.lacks; lacks != nil && m.holds.Of(g.decl.ID) == nil &&
		!p.canBook(g, admission.Class{Queue: lacks.Queue, Resource: lacks.Resource}) {
		return
	}
	own, open := m.classOf(g), []admission.Class(nil)
	var options []assignment
	g.firstAssignment(m.pools.mightFitLater, func() bool {
		wants, keys := g.wants(g.need())
		if class := m.classes.Of(m.book, wants, keys, g.decl.Topology); class != own && p.canBook(g, class) {
			open, options = append(open, class), append(options, g.assigned)
		}
		return false
	})
	isDue := !c.next.After(m.now) || !slices.Equal(open, c.open) && (c.patience == 0 || m.holds.Booking(g.decl.ID) == nil)
	if c.open = open; len(open) == 0 || !isDue {
		return
	}
	c.next = m.now.Add(comparePoolsAfter)
	old, current := m.holds.Booking(g.decl.ID), g.assigned
	best := old
	if old == nil && p.canBook(g, own) {
		best, _ = m.holds.Suppose(m.claimToBook(g))
	}
	if old != nil && old.IsPassed() {
		return
	}
	chosen, promised := assignment(nil), old != nil && old.Promised
	_, lacks := m.prospectOf(g)
	for _, g.assigned = range options {
		// For another limit, assignBestPools would undo the move.
		if rank, other := m.prospectOf(g); rank != awaitsCapacity && (rank != awaitsQuota || lacks == nil || other.Queue != lacks.Queue) {
			continue
		}
		h, canPromise := m.holds.Suppose(m.claimToBook(g))
		isSooner := best == nil || !best.Found || 2*h.At.Sub(m.now) < best.At.Sub(m.now)
		if h.Found && isSooner && (!promised || canPromise && !p.isContested(h) && !p.isRepelled(h)) {
			best, chosen = h, g.assigned
		}
	}
	if g.assigned = current; chosen == nil {
		return
	}
	if g.assigned = chosen; old != nil && old.Found {
		c.patience = cmp.Or(2*c.patience, comparePoolsAfter)
		c.next = m.now.Add(c.patience)
	}
	if m.poolsChanged(g); promised {
		h := m.hold(g, m.classOf(g))
		h.Promised = h.Known
		m.unsaved++
	}
}

// canBook reports whether a gang would be the first to wait for a class of nodes.
func (p *pass) canBook(g *group, class admission.Class) bool {
	rank := g.rank()
	first, exists := p.first[line{rank.Queue, class}]
	return (!exists || !first.Before(rank.Entry)) && p.m.holds.CanHold(&rank, class)
}
