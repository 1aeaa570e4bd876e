package core

import (
	"slices"
	"sort"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// supposedStarts simulates the starts of waiting gangs, in queue order.
type supposedStarts struct {
	m        *Machine
	capacity *booking.Future
	quota    *queue.Future
	earlier  []supposedStart
}

type supposedStart struct {
	queue string
	// wants holds the members in the pools that the gang waits for, and in the pools in which it starts.
	wants []planner.Want
	// at is zero if the start time is unknown.
	at time.Time
}

// supposeStarts begins a simulation in which the given gang is the first to start.
func (m *Machine) supposeStarts(first *group) *supposedStarts {
	return &supposedStarts{m: m, capacity: m.outlook(first.decl.ID, queue.Root).KnownFuture(), quota: m.queues.Future()}
}

// inEachAssignment calls visit for each assignment of a waiting gang to pools, or once if the gang has no choice.
func (m *Machine) inEachAssignment(g *group, visit func()) {
	if m.usesPools(g) && m.choices(g, m.need(g)) != nil {
		m.firstAssignment(g, m.mightFitLater, func() bool { visit(); return false })
	} else {
		visit()
	}
}

// add simulates the start of a gang in the pools that become available first. It returns the start time, or the zero time
// if that time is unknown.
func (s *supposedStarts) add(g *group) time.Time {
	m, n := s.m, s.m.need(g)
	awaited, demand := m.request(g, n).Wants, m.demand(g, n)
	best, capacity := supposedStart{queue: m.queueOf(g), wants: awaited}, s.capacity
	try := func() {
		r, after := m.request(g, n).Request, *s.capacity
		from := s.turnOf(best.queue, r.Wants)
		if h := m.holds.Booking(g.decl.ID); len(s.earlier) == 0 && h != nil && h.Known && g == m.groups[h.Gang] &&
			slices.EqualFunc(r.Wants, awaited, samePool) {
			from = h.At
		}
		if from = s.hasQuotaAt(best.queue, m.demand(g, n), from); from.IsZero() {
			return
		}
		at, fits := after.Suppose(&booking.Coming{Gang: g.decl.ID, Request: r, Runtime: m.expectedRuntime(g)}, from)
		if fits && (best.at.IsZero() || at.Before(best.at)) {
			best.at, best.wants, capacity, demand = at, slices.Concat(awaited, r.Wants), &after, m.demand(g, n)
		}
	}
	if g.preempts == nil || g != m.groups[g.decl.ID] { // The victims of a real preemptor end before their expected times.
		m.inEachAssignment(g, try)
	}
	s.quota.Start(g.decl.ID, best.queue, demand)
	s.capacity, s.earlier = capacity, append(s.earlier, best)
	return best.at
}

// turnOf returns the time by which all earlier gangs that block the given members have started, or the zero time if that
// time is unknown. Backfill lets a gang pass the gangs in other flavors.
func (s *supposedStarts) turnOf(queue string, wants []planner.Want) time.Time {
	from := s.m.now
	for _, e := range s.earlier {
		if s.m.opts.Backfill > 0 && (e.queue != queue || s.m.queues.Backfills(queue)) && useOtherFlavors(e.wants, wants) {
			continue
		}
		if e.at.IsZero() {
			return time.Time{}
		}
		from = latest(from, e.at)
	}
	return from
}

// useOtherFlavors reports whether two gangs have members in pools, and have no flavor in common.
func useOtherFlavors(a, b []planner.Want) bool {
	differ := false
	for i := range a {
		for j := range b {
			if x, y := a[i].Shape.Pool, b[j].Shape.Pool; x != nil && y != nil {
				if differ = x.Flavor != y.Flavor; !differ {
					return false
				}
			}
		}
	}
	return differ
}

// hasQuotaAt returns the earliest time at which a queue has quota for a demand, beginning at from. It returns the zero time
// if from is zero or no such time is known.
func (s *supposedStarts) hasQuotaAt(name string, demand queue.Demand, from time.Time) time.Time {
	endings := s.capacity.Endings
	gangs := make([]gang.ID, len(endings))
	for i, e := range endings {
		gangs[i] = e.Gang
	}
	switch ended := sort.Search(len(gangs)+1, func(k int) bool { return s.quota.HasQuota(name, demand, gangs[:k]) }); {
	case from.IsZero() || ended > len(gangs):
		return time.Time{}
	case ended > 0:
		return latest(from, endings[ended-1].At)
	}
	return from
}
