package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// backfillState is one of the world in which somebody could not pass the gang that is booked.
type backfillState struct {
	freed, booking uint64
}

func (m *Machine) backfillState() backfillState {
	if m.booked == nil {
		return backfillState{freed: m.book.Changes().Freed}
	}
	return backfillState{m.book.Changes().Freed, m.booked.serial}
}

// endsBeforeBooked says that a gang will have ended when the booked one starts, if it starts now.
func (m *Machine) endsBeforeBooked(g *group) bool { return m.isToEndBeforeBooked(g, false) }

// isToEndBeforeBooked says so too if a forecast does, of a gang that is preempted if that proves wrong.
func (m *Machine) isToEndBeforeBooked(g *group, preemptible bool) bool {
	run := m.runOf(g)
	return m.booked.EndsBefore(m.history.Ending(&run, m.now), run.RunsForever, preemptible, func(id gang.ID) (time.Time, bool) {
		if other := m.groups[id]; other != nil {
			return other.launched, true
		}
		return time.Time{}, false
	})
}

// avoidBookedNodes keeps another gang off the nodes that are kept for the booked one.
func (m *Machine) avoidBookedNodes(g *group, r planner.Request) planner.Request {
	if m.booked == nil || m.booked.group == g {
		return r
	}
	return m.booked.AvoidBooked(r)
}

// isBookedNode reports whether a node is kept for the booked gang.
func (m *Machine) isBookedNode(name string) bool {
	return m.booked != nil && len(m.booked.On) > 0 && (m.booked.ClusterWide || m.booked.IsOn(name))
}

// unbookedNodes returns the nodes that are not kept for the booked gang.
func (m *Machine) unbookedNodes() cluster.View {
	rows := slices.DeleteFunc(slices.Clone(m.book.View().Rows), func(r cluster.Row) bool { return m.isBookedNode(r.Node.Name) })
	return cluster.View{Rows: rows}
}

// planInterval is how often it is planned whether a preemptor can start, and at least who can be
// backfilled: each costs a plan, and a second matters to nobody.
const planInterval = time.Second

const (
	// leastPause is made between two looks at who can be backfilled. Each gang that is planned, each node for
	// it, and each gang that may end before, add so much: about ten times what they take.
	leastPause            = 20 * time.Millisecond
	pauseGang, pauseOther = time.Millisecond, 20 * time.Microsecond
)

// pauseAfter is the pause after a look at so many gangs. Where few wait for few nodes a second would be most of
// their wait, and where thousands do the loop has other things to do.
func (m *Machine) pauseAfter(gangs int) time.Duration {
	pause := time.Duration(gangs)*(pauseGang+time.Duration(len(m.nodes))*pauseOther) + time.Duration(len(m.groups))*pauseOther
	return max(leastPause, min(pause, planInterval))
}

// backfill books the start of the first gang that waits for capacity, and starts gangs behind it
// that do not change that. It reports whether it was time for that, and they were all considered.
func (m *Machine) backfill(first *group) bool {
	if next := m.backfilledAt.Add(m.backfillPause); next.After(m.now) {
		m.alarmAt(first, next)
		return false
	}
	m.backfilledAt, m.backfillPause = m.now, m.pauseAfter(1)
	m.bookStart(first)
	if m.opts.Backfill == 0 || m.preemptions.Exclusive() != nil {
		return false
	}
	m.growWithinShares(true)
	m.turn.Stop(m.queueOf(first))
	n := m.need(first)
	r := backfillRound{m: m, first: first, demand: m.demand(first, n), request: m.request(first, n).Request, rest: map[equals][]queue.Entry{}}
	took := map[string]bool{m.queueOf(first): true} // queues of which one may take from others
	for looked := range m.opts.Backfill {
		m.backfillPause = m.pauseAfter(1 + looked)
		m.recharge()
		e, more := r.next(took)
		if !more {
			break
		}
		g := m.groups[e.Gang]
		if m.mayNotStart(g) {
			m.turn.Stop(e.Queue)
			continue
		}
		lacks := m.requestQuota(g, e)
		if lacks == nil || lacks.OfPart() {
			m.noteQuota(g, lacks) // others of its queue may start before it: it says why
		}
		if lacks == nil && (r.tryStart(g, e) || m.checkFitsCluster(g)) || !took[e.Queue] && m.preemptOutOfTurn(g, first, lacks) ||
			g.isUnplaceable() {
			if m.preemptions.Exclusive() != nil {
				return false
			}
			continue
		}
		took[e.Queue] = true
		if lacks == nil || !lacks.OfPart() { // of that no more is taken from it than it waits for
			m.turn.Stop(e.Queue)
		}
	}
	return true
}

// preemptOutOfTurn evicts others for the first gang of a queue, though a gang of another queue
// waits before it: what a queue has a right to it gets at once. It reports whether anybody is
// evicted.
func (m *Machine) preemptOutOfTurn(g, first *group, lacks *queue.Refusal) bool {
	if g.awaitsReturns() || !g.retryAt.IsZero() || m.preemptions.Exclusive() != nil {
		return false
	}
	// Freed capacity is not kept for MinResources, so the first gang would take it. Only a borrower must wait.
	if !g.minResources().Fits(m.need(g).sum()) && (first.phase != Waiting || !m.queues.WouldBorrow(m.queueEntry(first))) {
		return false
	}
	before := g.quota.lacks
	if g.quota.lacks = lacks; lacks != nil && m.preemptForQuota(g) || lacks == nil && m.tryPreempt(g, preemption.Reclaim) {
		return true
	}
	g.quota.lacks = before
	return false
}

// backfillRound is one walk over the gangs that wait behind the first.
type backfillRound struct {
	m       *Machine
	first   *group
	demand  queue.Demand
	request planner.Request
	// rest are gangs that were not considered yet, the cheapest first. The last one was in the place of
	// another, whose turn it was.
	rest        map[equals][]queue.Entry
	turn, taken queue.Entry
	// future is worked out when it is needed.
	future *booking.Future
}

// tryStart starts a gang if it can be backfilled, and reports whether it did.
func (p *backfillRound) tryStart(g *group, e queue.Entry) bool {
	m, n := p.m, p.m.need(g)
	now := m.backfillState()
	if g.awaitsReturns() || !g.retryAt.IsZero() || g.checks.notBackfilledIn == now {
		return false
	}
	if !m.queues.LeavesQuota(m.queueOf(p.first), p.demand, e.Queue, m.demand(g, n)) {
		return false // though it may give the quota back in time: without it the first one is not the first
	}
	r := m.request(g, n)
	if shares, onForecast := p.placeBesideBooked(g, n, r); shares != nil && m.startOn(g, r.slots(g, n, shares)) == nil {
		if onForecast {
			m.noteBackfilled(g)
		}
		if m.booked.Known {
			p.future = nil // it may be known when this one ends
		}
		return true
	}
	g.checks.notBackfilledIn = now
	return false
}

// placeBesideBooked finds a place for a gang that does not change the booked start; nil if there is
// none. If nothing but a forecast says so, the gang is preempted should that prove wrong.
func (p *backfillRound) placeBesideBooked(g *group, n need, r request) (shares []planner.Share, onForecast bool) {
	m, b := p.m, p.m.booked
	shares, _ = m.plan(g, r.Request)
	preemptible := m.mayPassOnForecast(g)
	if shares == nil || len(b.On) == 0 || !preemptible && m.endsBeforeBooked(g) {
		return shares, false
	}
	if !r.MinFree.IsZero() && !r.MissingFree(m.unbookedNodes()).IsZero() {
		return nil, false
	}
	if others, _ := m.plan(g, m.avoidBookedNodes(g, r.Request)); others != nil {
		return others, false
	}
	switch {
	case p.leavesBookedStart(r.slots(g, n, shares)):
		return shares, false
	case preemptible && m.isToEndBeforeBooked(g, true):
		return shares, true
	}
	return nil, false
}

// leavesBookedStart says whether the first gang still fits when it is booked to start, if these
// slots are held until then.
func (p *backfillRound) leavesBookedStart(held []ledger.Slot) bool {
	if p.future == nil {
		p.future = p.m.booked.Future(p.m.outlook(p.m.booked.group))
	}
	return p.future.Keeps(&p.m.booked.Booking, p.request, held)
}
