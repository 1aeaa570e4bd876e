package admission

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// Line estimates start times by simulating the starts of waiting gangs, in the order in which they are added. It changes
// neither the ledger nor the queues.
type Line struct {
	now      time.Time
	queues   *queue.Tree
	capacity *booking.Future
	quota    *queue.Future
	earlier  []supposedStart
}

// Waiter is a gang in a Line.
type Waiter struct {
	Gang  gang.ID
	Queue string
	// Runtime is zero if it is unknown. The gang then never ends.
	Runtime time.Duration
	// Awaited is the option that the gang waits for. Options lists all ways in which it can start.
	Awaited Option
	Options []Option
}

// Option is one assignment of a gang to pools.
type Option struct {
	Request planner.Request
	Demand  queue.Demand
	// Booked is the time for which the option is booked, or zero.
	Booked time.Time
}

type supposedStart struct {
	gang  gang.ID
	queue string
	// wants holds the members in the pools that the gang waits for, and in the pools in which it starts.
	wants []planner.Want
	// at is zero if the start time is unknown.
	at time.Time
}

// NewLine returns an empty Line in which only the gangs with a known runtime end.
func NewLine(o *booking.Outlook, queues *queue.Tree) *Line {
	return &Line{now: o.Now, queues: queues, capacity: o.KnownFuture(), quota: queues.Future()}
}

// Add simulates the start of a gang with the option that becomes available first. It returns the start time, which is zero
// if it is unknown, and the flavor if the gang uses only one.
func (l *Line) Add(w *Waiter) (start time.Time, flavor string) {
	best, capacity, demand := supposedStart{gang: w.Gang, queue: w.Queue, wants: w.Awaited.Request.Wants}, l.capacity, w.Awaited.Demand
	for i := range w.Options {
		o := &w.Options[i]
		from := l.turnOf(w.Queue, o.Request.Wants)
		if len(l.earlier) == 0 {
			from = cmp.Or(o.Booked, from)
		}
		if at, after := l.earliest(w, o, from); after != nil && (best.at.IsZero() || at.Before(best.at)) {
			best.at, best.wants, capacity, demand = at, slices.Concat(w.Awaited.Request.Wants, o.Request.Wants), after, o.Demand
			flavor = onlyFlavor(o.Request.Wants)
		}
	}
	l.quota.Start(w.Gang, w.Queue, demand)
	l.capacity, l.earlier = capacity, append(l.earlier, best)
	return best.at, flavor
}

// earliest returns the start of a gang with one option and the capacity afterward, or nil. The gang can use the quota of the earlier
// gangs that start after its end.
func (l *Line) earliest(w *Waiter, o *Option, from time.Time) (time.Time, *booking.Future) {
	passes := func(start time.Time) (gangs []gang.ID) {
		for _, e := range l.earlier {
			if w.Runtime > 0 && e.at.After(start.Add(w.Runtime+booking.Startup)) {
				gangs = append(gangs, e.gang)
			}
		}
		return gangs
	}
	for {
		passed, after := passes(from), *l.capacity
		if from = l.hasQuotaAt(w.Queue, o.Demand, from, passed); from.IsZero() {
			return from, nil
		}
		at, fits := after.Suppose(&booking.Coming{Gang: w.Gang, Request: o.Request, Runtime: w.Runtime}, from)
		if !fits {
			return at, nil
		}
		if from = at; len(passes(at)) >= len(passed) {
			return at, &after
		}
	}
}

func onlyFlavor(wants []planner.Want) (flavor string) {
	for i := range wants {
		if pool := wants[i].Shape.Pool; pool != nil {
			if flavor != "" && flavor != pool.Flavor {
				return ""
			}
			flavor = pool.Flavor
		}
	}
	return flavor
}

// turnOf returns the time by which all earlier gangs that block the given members have started, or the zero time if that
// time is unknown. Backfill lets a gang pass the gangs in other flavors, and those whose capacity is already set aside.
func (l *Line) turnOf(queue string, wants []planner.Want) time.Time {
	from := l.now
	for _, e := range l.earlier {
		backfills := l.queues.Policy().Backfills && (e.queue != queue || l.queues.Backfills(queue))
		if backfills && (!e.at.IsZero() || useOtherFlavors(e.wants, wants)) {
			continue
		}
		if e.at.IsZero() {
			return time.Time{}
		}
		if e.at.After(from) {
			from = e.at
		}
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
// if from is zero or no such time is known. The passed gangs use no quota.
func (l *Line) hasQuotaAt(name string, demand queue.Demand, from time.Time, passed []gang.ID) time.Time {
	endings := l.capacity.Endings
	gangs := make([]gang.ID, len(endings))
	for i, e := range endings {
		gangs[i] = e.Gang
	}
	hasQuota := func(k int) bool { return l.quota.HasQuota(name, demand, slices.Concat(passed, gangs[:k])) }
	switch ended := sort.Search(len(gangs)+1, hasQuota); {
	case from.IsZero() || ended > len(gangs):
		return time.Time{}
	case ended > 0 && endings[ended-1].At.After(from):
		return endings[ended-1].At
	}
	return from
}
