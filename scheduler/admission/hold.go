package admission

import (
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// Rank holds the properties that determine whether a gang goes before a hold.
type Rank struct {
	queue.Entry
	// Asks is the quota that the gang needs to start.
	Asks resource.Vector
	// Repairs is true for a started gang that lacks required members. Raises is true if it lacks them only because it has raised
	// its minimum, which breaks no promise.
	Repairs, Raises bool
	// Entitled is true if the gang has been within its static share, apart from the gangs of its own queue that passed it.
	Entitled bool
	// WaitsSince is the time at which the gang began to wait. FirstSince is the time at which it became the first gang of its
	// queue in its class, or zero.
	WaitsSince, FirstSince time.Time
}

// Claim is the capacity and the quota that a gang needs.
type Claim struct {
	Rank
	Class   Class
	Request planner.Request
	Demand  queue.Demand
	// Runtime is the time for which the gang needs its claim, or zero if that is unknown.
	Runtime time.Duration
	// evicts holds the quota that the gang frees by evicting other gangs.
	evicts map[gang.ID]resource.Vector
}

// Hold reserves quota for a waiting gang from the gang's expected start. It also reserves capacity on nodes. If the gang
// waits for a limit, the hold binds only the gangs under that limit. It reserves nothing while Found is false.
type Hold struct {
	Claim
	booking.Forecast
	// Promised is true if the start time is guaranteed. Only a higher priority then goes first.
	Promised bool
	// Drains is true if the gang has waited for several gangs on several nodes, without a known start time. With a known
	// start time, backfill keeps the nodes in use.
	Drains bool
	// DrainsFrom is set while a costly drain is deferred.
	DrainsFrom time.Time
	// Pods is the request of a gang that waits for a limit, and onNodes is its booking. The quota has a forecast of its own,
	// because other queues may keep taking the nodes, and must not thereby postpone the quota forever.
	Pods    planner.Request
	onNodes *Hold
	// precedes lists the earlier holds that begin only after this gang has ended.
	precedes Holds
	// passedBy lists the preemptions that were admitted on the nodes of the hold, or on quota to which it has a right.
	passedBy preemption.UnderWay
	// disturbed is true if other gangs have taken nodes or quota of the hold since the forecast was made.
	disturbed bool
	// extended is true if a running gang has raised its runtime since the forecast was made.
	extended bool
	book     *ledger.Book
	// future and spare cache Table.Future and Table.spare for the state in futureIn.
	future   *booking.Future
	spare    map[string]resource.Vector
	futureIn state
}

// Covers reports whether the hold needs capacity on a node.
func (h *Hold) Covers(node string) bool {
	if !h.Found || h.Request.MinFree.IsZero() {
		return h.IsOn(node)
	}
	return !h.Request.MinFreeInPool || h.suits(node)
}

// Competes reports whether the gang waits for nodes of a class. Without backfill, all gangs have the zero class.
func (c *Claim) Competes(other Class) bool { return c.Class == other || c.Class.Overlaps(other) }

// suits reports whether a pod of the gang may run on a node.
func (h *Hold) suits(node string) bool {
	n := h.book.Node(node)
	return n != nil && slices.ContainsFunc(h.Request.Wants, func(w planner.Want) bool { return cluster.Takes(n, &w.Shape) })
}

// IsPassed reports whether a preemptor goes first. A new forecast would not know when that gang ends, and would give up the
// nodes, so the old forecast stands until the gang has started.
func (h *Hold) IsPassed() bool { return (h.Promised || h.Entitled && h.Found) && len(h.passedBy) > 0 }

// WhyStale returns the reason why the forecast must be renewed, or "" if it is still valid.
func (h *Hold) WhyStale(now time.Time) string {
	if h.extended {
		return "a running job has raised its runtime"
	}
	if h.IsPassed() && !h.IsDue(now) && h.FoundIn.Nodes == h.book.Changes().Nodes {
		return ""
	}
	if h.disturbed || h.IsDue(now) {
		return booking.TookCapacity
	}
	return h.Forecast.WhyStale(now, h.book.Changes())
}

func (r *Rank) standing() queue.Standing {
	return queue.Standing{Queue: r.Queue, Asks: r.Asks, Entitled: r.Entitled}
}

// Holds is a list of holds.
type Holds []*Hold

// Covers reports whether any hold needs capacity on a node.
func (all Holds) Covers(node string) bool {
	return slices.ContainsFunc(all, func(h *Hold) bool { return h.Covers(node) })
}

// Where returns the matching holds as a new list.
func (all Holds) Where(matches func(*Hold) bool) (out Holds) {
	for _, h := range all {
		if matches(h) {
			out = append(out, h)
		}
	}
	return out
}

// without returns the holds of the gangs that have no hold in others.
func (all Holds) without(others Holds) Holds {
	return all.Where(func(h *Hold) bool {
		return !slices.ContainsFunc(others, func(o *Hold) bool { return o.Gang == h.Gang })
	})
}

// withNodes returns the holds, and the bookings of those that wait for a limit.
func (all Holds) withNodes() (out Holds) {
	for _, h := range all {
		if out = append(out, h); h.onNodes != nil {
			out = append(out, h.onNodes)
		}
	}
	return out
}

// Promised returns the holds with a guaranteed start time.
func (all Holds) Promised() Holds { return all.Where(func(h *Hold) bool { return h.Promised }) }

// Avoid returns a request that excludes the nodes of the holds, and the nodes from which its pods would repel their gangs.
func (all Holds) Avoid(r planner.Request) planner.Request {
	if all = all.Where(hasNodes); len(all) > 0 {
		return all.avoidDomains(r).Excluding(all.Covers)
	}
	return r
}

// Barriers returns slots that fill the nodes of the holds, so that a simulation finds no capacity there.
func (all Holds) Barriers() (slots []ledger.Slot) {
	for _, h := range all {
		for _, name := range h.On {
			if n := h.book.Node(name); n != nil {
				slots = append(slots, ledger.Slot{Node: name, Shape: gang.Shape{Request: n.Allocatable}})
			}
		}
	}
	return slots
}

func hasNodes(h *Hold) bool { return len(h.On) > 0 }

// MayFollow reports whether the gang is booked for a start that is unknown, or not before the given time. h can be nil.
func (h *Hold) MayFollow(end time.Time) bool {
	return h != nil && h.Found && (!h.Known || !end.After(h.At))
}

// countsOnWindowEnd reports whether the booked start may depend on the end of a window, which an administrator can postpone.
func (h *Hold) countsOnWindowEnd() bool {
	return h.Request.Gaps != nil && !h.Request.Gaps.Next(time.Time{}).After(h.At)
}
