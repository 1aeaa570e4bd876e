package core

import (
	"cmp"
	"slices"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// equals identifies the gangs of one queue and priority, which are ordered only by age.
type equals struct {
	queue    string
	priority int64
}

// next returns the next gang to consider for backfill. headSeen holds the queues whose first gang was already
// considered. If a cheaper gang was considered instead of the current entry and has since left the queue, next uses the
// current entry again.
func (p *backfillRound) next(headSeen map[string]bool) (queue.Entry, bool) {
	if p.turn.Gang == "" || !p.turn.Before(p.taken) || p.m.queues.Admits(p.taken) {
		e, more := p.m.turn.Next()
		if !more {
			return e, false
		}
		p.turn = e
	}
	p.taken = p.turn
	if headSeen[p.turn.Queue] && p.m.queues.Backfills(p.turn.Queue) {
		p.taken = p.cheapest(p.turn)
	}
	return p.taken, true
}

// cheapest returns the gang to consider in place of e: the gang of the same queue and priority with the lowest product
// of capacity and expected runtime. This order shortens the wait of many small gangs. A large gang waits longer, but
// its start is eventually reserved (shortest-job backfilling: Tsafrir, Etsion, Feitelson, IEEE TPDS 2007).
//
// A gang that lacks quota keeps its position. The turn can skip such a gang, so the gang would otherwise use up the
// position of a gang that can start.
func (p *backfillRound) cheapest(e queue.Entry) queue.Entry {
	if p.isOverQuota(e) {
		return e
	}
	key := equals{e.Queue, e.Priority}
	rest, sorted := p.rest[key]
	if !sorted {
		rest = p.sortByCost(slices.DeleteFunc(p.m.queues.Equals(e, p.m.opts.Backfill), p.isOverQuota))
	}
	if len(rest) == 0 {
		return e
	}
	p.rest[key] = rest[1:]
	return rest[0]
}

// isOverQuota reports whether a gang would exceed a limit of its queue if it started now.
func (p *backfillRound) isOverQuota(e queue.Entry) bool {
	g := p.m.groups[e.Gang]
	return p.m.queues.CheckLimits(e.Queue, p.m.demand(g, p.m.need(g))) != nil
}

func (p *backfillRound) sortByCost(gangs []queue.Entry) []queue.Entry {
	all, costs := p.m.book.ForGangs(), make(map[gang.ID]float64, len(gangs))
	for _, e := range gangs {
		g := p.m.groups[e.Gang]
		run := p.m.runOf(g)
		end := p.m.history.Ending(&run, p.m.now).At
		costs[e.Gang] = p.m.need(g).sum().Share(all) * (end.Sub(p.m.now) - booking.Startup).Seconds()
	}
	slices.SortStableFunc(gangs, func(a, b queue.Entry) int { return cmp.Compare(costs[a.Gang], costs[b.Gang]) })
	return gangs
}
