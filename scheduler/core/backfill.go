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

// backfillState identifies the state of the ledger and the booking in which a backfill attempt failed.
type backfillState struct {
	freed, booking uint64
}

func (m *Machine) backfillState() backfillState {
	if m.booked == nil {
		return backfillState{freed: m.book.Changes().Freed}
	}
	return backfillState{m.book.Changes().Freed, m.booked.serial}
}

// endsBeforeBooked reports whether a gang that starts now would end before the booked gang starts.
func (m *Machine) endsBeforeBooked(g *group) bool { return m.expectedToEndBeforeBooked(g, false) }

// expectedToEndBeforeBooked is like endsBeforeBooked. For a preemptible gang, it also accepts a runtime that is
// predicted from earlier runs, because the gang is preempted if the prediction is wrong.
func (m *Machine) expectedToEndBeforeBooked(g *group, preemptible bool) bool {
	run := m.runOf(g)
	return m.booked.EndsBefore(m.history.Ending(&run, m.now), run.RunsForever, preemptible, func(id gang.ID) (time.Time, bool) {
		if other := m.groups[id]; other != nil {
			return other.launched, true
		}
		return time.Time{}, false
	})
}

// avoidBookedNodes returns a request that excludes the nodes reserved for the booked gang, unless g is that gang.
func (m *Machine) avoidBookedNodes(g *group, r planner.Request) planner.Request {
	if m.booked == nil || m.booked.group == g {
		return r
	}
	return m.booked.AvoidBooked(r)
}

// isBookedNode reports whether a node is reserved for the booked gang.
func (m *Machine) isBookedNode(name string) bool {
	return m.booked != nil && len(m.booked.On) > 0 && (m.booked.ClusterWide || m.booked.IsOn(name))
}

// unbookedNodes returns the nodes that are not reserved for the booked gang.
func (m *Machine) unbookedNodes() cluster.View {
	rows := slices.DeleteFunc(slices.Clone(m.book.View().Rows), func(r cluster.Row) bool { return m.isBookedNode(r.Node.Name) })
	return cluster.View{Rows: rows}
}

// planInterval is the interval between checks of whether a preempting gang can start, and the longest interval between
// backfill rounds. Each check computes a placement plan, and a delay of one second is harmless.
const planInterval = time.Second

const (
	// leastPause is the shortest pause between two backfill rounds. The pause grows by pauseGang for each gang that the
	// round planned. It grows by pauseOther for each node in each of those plans, and for each gang that might end
	// earlier. The values are about ten times the actual computing time.
	leastPause            = 20 * time.Millisecond
	pauseGang, pauseOther = time.Millisecond, 20 * time.Microsecond
)

// pauseAfter returns the pause after a backfill round that considered the given number of gangs. The pause varies
// because a fixed second would be most of a gang's wait in a small cluster, while with thousands of gangs the event
// loop needs time for other work.
func (m *Machine) pauseAfter(gangs int) time.Duration {
	pause := time.Duration(gangs)*(pauseGang+time.Duration(len(m.nodes))*pauseOther) + time.Duration(len(m.groups))*pauseOther
	return max(leastPause, min(pause, planInterval))
}

// backfill reserves a start time and nodes for the first gang that waits for capacity, and starts later gangs that do
// not delay that gang. It reports whether a backfill round ran and considered all gangs.
func (m *Machine) backfill(first *group) bool {
	if next := m.backfilledAt.Add(m.backfillPause); next.After(m.now) {
		m.alarmAt(first, next)
		return false
	}
	m.backfilledAt, m.backfillPause = m.now, m.pauseAfter(1)
	m.bookStart(first)
	m.recheckLimitsBehind(first)
	if m.opts.Backfill == 0 || m.preemptions.Exclusive() != nil {
		return false
	}
	m.growWithinShares(true)
	m.turn.Stop(m.queueOf(first))
	n := m.need(first)
	r := backfillRound{m: m, first: first, demand: m.demand(first, n), request: m.request(first, n).Request, rest: map[equals][]queue.Entry{}}
	headSeen := map[string]bool{m.queueOf(first): true} // queues whose first gang, which may preempt, was already considered
	for considered := range m.opts.Backfill {
		m.backfillPause = m.pauseAfter(1 + considered)
		m.recharge()
		e, more := r.next(headSeen)
		if !more {
			break
		}
		g := m.groups[e.Gang]
		if m.mayNotStart(g) {
			m.turn.Stop(e.Queue)
			continue
		}
		if r.tryAllPools(g, e) {
			continue
		}
		lacks := m.requestQuota(g, e)
		if m.noteQuota(g, lacks); m.skipIfInadmissible(g) {
			continue
		}
		if lacks == nil && (r.tryStart(g, e) || m.checkFitsCluster(g)) || !headSeen[e.Queue] && m.preemptOutOfTurn(g, first) ||
			g.isUnplaceable() {
			if m.preemptions.Exclusive() != nil {
				return false
			}
			continue
		}
		headSeen[e.Queue] = true
		if lacks == nil || !lacks.OfPart() { // if g only exceeds the limit for one part of its demand, later gangs of the queue may still start
			m.turn.Stop(e.Queue)
		}
	}
	return true
}

// recheckLimitsBehind records whether the next gang of each queue lacks quota while the gang first waits for capacity.
// A backfill round does not reach all queues if its depth is too low.
func (m *Machine) recheckLimitsBehind(first *group) {
	for _, e := range m.queues.NextGangs() {
		if g := m.groups[e.Gang]; g != first && g.preempts == nil && !m.mayNotStart(g) {
			m.recheckLimits(g)
			m.skipIfInadmissible(g)
		}
	}
}

// preemptOutOfTurn starts a preemption for the first gang of a queue, even though a gang of another queue is next to
// start. A queue thus gets the capacity that it is entitled to immediately. preemptOutOfTurn reports whether a
// preemption began.
func (m *Machine) preemptOutOfTurn(g, first *group) bool {
	if g.awaitsReturns() || !g.retryAt.IsZero() || m.preemptions.Exclusive() != nil {
		return false
	}
	// A preemption reserves no capacity for the extra MinResources of g. The first waiting gang would therefore take
	// the freed capacity, unless that gang would have to borrow.
	if !g.minResources().Fits(m.need(g).sum()) && (first.phase != Waiting || !m.queues.WouldBorrow(m.queueEntry(first))) {
		return false
	}
	if g.quota.lacks != nil {
		return m.preemptForQuota(g)
	}
	return m.tryPreempt(g, preemption.Reclaim)
}

// backfillRound is one pass over the gangs that wait behind the first gang.
type backfillRound struct {
	m       *Machine
	first   *group
	demand  queue.Demand
	request planner.Request
	// rest holds the gangs that have not been considered yet, cheapest first. turn is the gang that came up last in
	// queue order, and taken is the cheaper gang that was considered instead.
	rest        map[equals][]queue.Entry
	turn, taken queue.Entry
	// future is the capacity that is expected to become free. It is computed on first use.
	future *booking.Future
}

// tryAllPools backfills a gang that has a choice of pools, or else assigns it to the pools that are best to wait for. It
// reports whether the gang has started.
func (p *backfillRound) tryAllPools(g *group, e queue.Entry) bool {
	if g.checks.notBackfilledIn != p.m.backfillState() {
		try := func() bool {
			defer func() { g.checks.notBackfilledIn = backfillState{} }() // The result is valid only for these pools.
			return p.tryStart(g, e)
		}
		if p.m.startInAnyPool(g, try) {
			return true
		}
	}
	p.m.awaitBestPools(g)
	return false
}

// tryStart starts a gang if it can be backfilled, and reports whether it did.
func (p *backfillRound) tryStart(g *group, e queue.Entry) bool {
	m, n := p.m, p.m.need(g)
	now := m.backfillState()
	if g.awaitsReturns() || !g.retryAt.IsZero() || g.checks.notBackfilledIn == now {
		return false
	}
	r := m.request(g, n)
	if m.lacksPoolCapacity(&r.Request) {
		g.checks.notBackfilledIn = now
		return false
	}
	if !m.queues.LeavesQuota(m.queueOf(p.first), p.demand, e.Queue, m.demand(g, n)) {
		return false // even if g would end in time: the first waiting gang would be left without quota and lose its position
	}
	if shares, onForecast := p.placeBesideBooked(g, n, r); shares != nil && m.startOn(g, r.slots(g, n, shares)) == nil {
		if onForecast {
			m.noteBackfilled(g)
		}
		if m.booked.Known {
			p.future = nil // the end time of g may be known
		}
		return true
	}
	g.checks.notBackfilledIn = now
	return false
}

// placeBesideBooked returns a placement for g that does not delay the booked gang, or nil. onForecast is true if the
// placement relies on a predicted runtime, in which case g is preempted if the prediction is wrong.
func (p *backfillRound) placeBesideBooked(g *group, n need, r request) (shares []planner.Share, onForecast bool) {
	m, b := p.m, p.m.booked
	shares = m.placement(g, r.Request)
	preemptible := m.mayPassOnForecast(g)
	if shares == nil || len(b.On) == 0 || !preemptible && m.endsBeforeBooked(g) {
		return shares, false
	}
	if !r.MinFree.IsZero() && !r.MissingFree(m.unbookedNodes()).IsZero() {
		return nil, false
	}
	if others := m.placement(g, m.avoidBookedNodes(g, r.Request)); others != nil {
		return others, false
	}
	switch {
	case p.leavesBookedStart(r.slots(g, n, shares)):
		return shares, false
	case preemptible && m.expectedToEndBeforeBooked(g, true):
		return shares, true
	}
	return nil, false
}

// leavesBookedStart reports whether the first gang still fits at its booked start if the given slots are held until
// then.
func (p *backfillRound) leavesBookedStart(held []ledger.Slot) bool {
	if p.future == nil {
		p.future = p.m.booked.Future(p.m.outlook(p.m.booked.group))
	}
	return p.future.Keeps(&p.m.booked.Booking, p.request, held)
}
