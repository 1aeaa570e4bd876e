package core

import (
	"cmp"
	"slices"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// pass considers each waiting gang at most once. From the first gang that must wait for capacity, it is a backfill round.
type pass struct {
	m *Machine
	// bookings lists the holds whose gangs have not been considered yet.
	bookings admission.Holds
	// first holds the earliest waiting gang of each line. searched and refused hold the kinds of gangs and the queues for
	// which no preemption could begin.
	first    map[line]queue.Entry
	searched map[peers]bool
	refused  map[string]bool
	// hopeless and shareless hold the kinds of gangs for which hasNodesLater and hasTurnInAnyPool are false.
	hopeless, shareless map[kind]bool
	// deferred is true if the pass has left a queue to the next backfill round.
	deferred bool
	// pooled lists the waiting gangs that might have a choice of pools.
	pooled []*group
	round  *backfillRound
}

// line identifies the gangs of one queue that wait for the same nodes or limit.
type line struct {
	queue string
	class admission.Class
}

// equals identifies the gangs of one line and priority, which are ordered only by age.
type equals struct {
	line
	priority int64
}

func newPass(m *Machine) *pass {
	m.turn = m.queues.Turn()
	m.passes++
	return &pass{
		m: m, bookings: m.holds.Bookings(), first: map[line]queue.Entry{},
		searched: map[peers]bool{}, refused: map[string]bool{}, hopeless: map[kind]bool{}, shareless: map[kind]bool{},
	}
}

// next returns the next gang, or nil. A booked gang goes before every gang that does not outrank it.
func (p *pass) next() *group {
	m := p.m
	e, more := m.turn.Peek()
	for ; more && p.skips(e); e, more = m.turn.Peek() {
		m.turn.Take(e, p.skips)
	}
	if !more { // The turn can skip gangs that lack quota, and a hold must not outlast its reason.
		p.bookings = slices.Clone(m.holds.All())
	}
	p.bookings = slices.DeleteFunc(p.bookings, func(h *admission.Hold) bool {
		return m.holds.Of(h.Gang) != h || m.groups[h.Gang].passed == m.passes || !m.queues.Admits(h.Entry)
	})
	for _, h := range p.bookings {
		switch {
		case m.turn.IsStopped(h.Queue):
			m.dropHold(h.Gang)
		case more && h.Gang == e.Gang:
			m.turn.Take(e, nil)
			return p.take(e.Gang)
		case m.turn.IsNext(h.Entry) && (!more || !m.holds.Outranks(new(m.groups[e.Gang].rank()), h)):
			return p.take(h.Gang)
		}
	}
	if !more {
		return nil
	}
	if cheaper := p.cheapest(e); cheaper != e {
		return p.take(cheaper.Gang)
	}
	m.turn.Take(e, nil)
	return p.take(e.Gang)
}

func (p *pass) take(id gang.ID) *group {
	g := p.m.groups[id]
	g.passed = p.m.passes
	return g
}

// skips reports whether the pass has considered a gang, or need not consider it.
func (p *pass) skips(e queue.Entry) bool {
	g := p.m.groups[e.Gang]
	if g.passed != p.m.passes && p.m.queues.HasCaps() && p.skipsForCap(g) {
		return true
	}
	skipped := g.passed != p.m.passes && p.round != nil && p.isBeyondDepth(g)
	if skipped && !p.m.queues.Backfills(e.Queue) && !g.mayNotStart() {
		p.m.turn.Stop(e.Queue)
	}
	return skipped || g.passed == p.m.passes
}

// cheapest returns the gang to consider before e: the gang of the same line and priority with the lowest product of capacity
// and expected runtime. This order shortens the wait of many small gangs. A large gang waits longer, but its start is
// eventually reserved (shortest-job backfilling: Tsafrir, Etsion, Feitelson, IEEE TPDS 2007).
//
// The first gang of a line and gangs that lack quota keep their positions, so that they get their holds in time.
func (p *pass) cheapest(e queue.Entry) queue.Entry {
	m := p.m
	if p.round == nil || !m.queues.Backfills(e.Queue) || m.holds.Of(e.Gang) != nil {
		return e
	}
	key := equals{line{e.Queue, m.classOf(m.groups[e.Gang])}, e.Priority}
	if first, waits := p.first[key.line]; !waits || e.Before(first) || p.isOverQuota(e) {
		return e
	}
	rest, sorted := p.round.rest[key]
	if !sorted {
		rest = p.sortByCost(slices.DeleteFunc(m.queues.Equals(e, m.opts.Backfill), func(other queue.Entry) bool {
			return m.classOf(m.groups[other.Gang]) != key.class || p.isOverQuota(other)
		}))
	}
	for len(rest) > 0 && (!m.queues.Admits(rest[0]) || p.skips(rest[0])) {
		rest = rest[1:]
	}
	if p.round.rest[key] = rest; len(rest) == 0 {
		return e
	}
	return rest[0]
}

// isOverQuota reports whether a gang would exceed a limit of its queue if it started now.
func (p *pass) isOverQuota(e queue.Entry) bool {
	return p.m.queues.Exceeds(e.Queue, p.m.queues.Request(e.Gang))
}

func (p *pass) sortByCost(gangs []queue.Entry) []queue.Entry {
	all, costs := p.m.book.ForGangs(), make(map[gang.ID]float64, len(gangs))
	for _, e := range gangs {
		costs[e.Gang] = p.m.history.Cost(new(p.m.groups[e.Gang].run()), p.m.queues.Request(e.Gang).Share(all), p.m.now)
	}
	slices.SortStableFunc(gangs, func(a, b queue.Entry) int { return cmp.Compare(costs[a.Gang], costs[b.Gang]) })
	return gangs
}
