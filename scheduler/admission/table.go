package admission

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// Cluster gives a Table read access to the scheduler's state.
type Cluster struct {
	Book   *ledger.Book
	Queues *queue.Tree
	Now    func() time.Time
	// Outlook returns the input for forecasting a gang's start. It lists only the runs in a queue and its descendants.
	Outlook func(owner gang.ID, queue string) *booking.Outlook
	// Launched returns the start time of a gang, and whether the gang exists.
	Launched func(gang.ID) (time.Time, bool)
}

// Table holds all holds, in the order in which they are served. A hold keeps its position until a gang outranks it.
type Table struct {
	cluster Cluster
	holds   Holds
	byOwner map[gang.ID]*Hold
	// preemptions and pins hold the capacity of the gangs for which pods are being evicted.
	preemptions preemption.UnderWay
	pins        Pins
	// unbooked holds the first gangs of each queue whose class is booked for another gang.
	unbooked      map[string][]Claim
	version, step uint64
	// endings caches endingsBefore for the state in endingsIn.
	endings   map[gang.ID][]booking.Ending
	endingsIn state
}

// NewTable returns an empty Table.
func NewTable(c Cluster) *Table {
	return &Table{cluster: c, byOwner: map[gang.ID]*Hold{}, unbooked: map[string][]Claim{}}
}

// Clone returns a copy in which a query can renew forecasts.
func (t *Table) Clone() *Table {
	c := NewTable(t.cluster)
	c.unbooked, c.version, c.step = t.unbooked, t.version, t.step+1
	c.preemptions, c.pins = t.preemptions, t.pins
	for _, h := range t.holds {
		c.byOwner[h.Gang] = new(*h)
		c.holds = append(c.holds, c.byOwner[h.Gang])
	}
	return c
}

// Suppose returns the booking that a claim would get in place of its gang's hold, and whether it could be promised.
func (t *Table) Suppose(c *Claim) (h *Hold, canPromise bool) {
	t = t.Clone()
	t.Drop(c.Gang)
	h = t.Hold(c)
	t.Renew(h, "")
	return h, t.CanPromise(h)
}

// All returns all holds. The list is valid until the table changes.
func (t *Table) All() Holds { return t.holds }

// Others returns the holds of all gangs but one.
func (t *Table) Others(id gang.ID) Holds {
	return t.holds.Where(func(h *Hold) bool { return h.Gang != id })
}

// Bookings returns the holds of the gangs that wait for nodes.
func (t *Table) Bookings() Holds {
	return t.holds.Where(func(h *Hold) bool { return !h.Class.IsQuota() })
}

// Of returns the hold of a gang, or nil.
func (t *Table) Of(id gang.ID) *Hold { return t.byOwner[id] }

// Booking returns the hold of a gang that waits for nodes, or nil.
func (t *Table) Booking(id gang.ID) *Hold {
	if h := t.byOwner[id]; h != nil && !h.Class.IsQuota() {
		return h
	}
	return nil
}

// Version returns a number that changes with any hold.
func (t *Table) Version() uint64 { return t.version }

// Outranks reports whether a gang may delay a hold.
//
// Between queues with equal rights, the hold stays. But it yields to a gang that was already first in its own queue when the
// hold's gang arrived, so that endless arrivals in a queue with less usage cannot take every booking.
func (t *Table) Outranks(r *Rank, h *Hold) bool {
	switch {
	case r.Repairs || h.Repairs:
		return !h.Repairs && (!r.Raises || !h.Promised)
	case r.Queue == h.Queue:
		return r.Priority > h.Priority || r.Before(h.Entry) && (!h.Promised || !t.cluster.Queues.Backfills(h.Queue))
	}
	switch t.cluster.Queues.Precedence(r.standing(), h.standing()) {
	case queue.PrecedesByRight:
		return true
	case queue.PrecedesByShare:
		return !h.Promised
	case queue.Ties:
		return !h.Promised && !r.FirstSince.IsZero() && r.FirstSince.Before(h.WaitsSince)
	default:
		return false
	}
}

// Against returns the holds that a gang must not delay.
func (t *Table) Against(r *Rank) Holds {
	own, earlier := t.byOwner[r.Gang], true
	return t.holds.Where(func(h *Hold) bool {
		switch {
		case h == own:
			earlier = false
			return false
		case h.Class.IsQuota() && !t.countsToward(r, h.Class):
			return false
		case own != nil && own.Promised && !h.Promised: // A promise gives no right to other nodes.
			return t.Outranks(&h.Rank, own) ||
				earlier && !t.Outranks(r, h) && !slices.ContainsFunc(own.On, h.Covers) && !t.shareLimit(&own.Claim, &h.Claim)
		}
		return (earlier || h.Promised || own.Class.IsQuota() && !h.Class.IsQuota()) && !t.Outranks(r, h)
	})
}

func (t *Table) countsToward(r *Rank, limit Class) bool {
	return r.Asks.Get(limit.Resource) > 0 && t.cluster.Queues.IsIn(r.Queue, limit.Queue)
}

// maxBookings and maxQueueBookings limit the forecasts in one pass. Tenants choose their node selectors, and so the classes.
const maxBookings, maxQueueBookings = 128, 32

// CanHold reports whether a gang is the first of a class. A hold for which no start was found yields to smaller gangs.
func (t *Table) CanHold(r *Rank, class Class) bool {
	own, bookings, inQueue := t.byOwner[r.Gang], 0, 0
	if own != nil && own.Class == class { // Renew drops the holds that another hold replaces.
		return true
	}
	for _, h := range t.holds {
		if h == own || h.Class != class && (h.Class.IsQuota() || class.IsQuota()) || t.Outranks(r, h) {
			continue
		}
		if bookings++; h.Queue == r.Queue {
			inQueue++
		}
		if bookings == maxBookings || inQueue == maxQueueBookings || h.Class == class && (h.Found || h.disturbed || h.Asks.Fits(r.Asks)) {
			return false
		}
	}
	return true
}

// IsAtLimit reports whether so many earlier gangs have bookings that a gang gets none, whatever its class.
func (t *Table) IsAtLimit(r *Rank) bool {
	earlier := t.Bookings().Where(func(h *Hold) bool { return h.Gang != r.Gang && !t.Outranks(r, h) })
	return len(earlier) >= maxBookings || len(earlier.Where(func(h *Hold) bool { return h.Queue == r.Queue })) >= maxQueueBookings
}

// Hold creates or updates the hold of a gang for which CanHold is true. A new hold has no forecast until Renew.
func (t *Table) Hold(c *Claim) *Hold {
	h := t.byOwner[c.Gang]
	if h == nil || h.Queue != c.Queue || h.Class != c.Class || !h.Asks.Equal(c.Asks) && !c.Repairs {
		t.Drop(c.Gang)
		h = &Hold{Forecast: booking.NewForecast(t.cluster.Now()), disturbed: true, book: t.cluster.Book}
		t.holds, t.byOwner[c.Gang] = append(t.holds, h), h
		t.version++
	}
	h.Claim = *c
	t.advance(h)
	return h
}

// advance moves a hold ahead of the holds that it outranks, but not ahead of a hold that outranks it.
func (t *Table) advance(h *Hold) {
	from := slices.Index(t.holds, h)
	to := from
	for i := from - 1; i >= 0; i-- {
		switch other := t.holds[i]; {
		case other.Class.IsQuota() && !t.countsToward(&h.Rank, other.Class):
		case t.Outranks(&other.Rank, h):
			i = 0
		case t.Outranks(&h.Rank, other):
			to = i
		}
	}
	if to < from {
		t.holds, h.disturbed = slices.Insert(slices.Delete(t.holds, from, from+1), to, h), true
	}
}

// Drop removes the hold of a gang, if it has one.
func (t *Table) Drop(id gang.ID) {
	h := t.byOwner[id]
	if h == nil {
		return
	}
	delete(t.byOwner, id)
	t.holds = slices.DeleteFunc(t.holds, func(other *Hold) bool { return other == h })
	t.version++
	for _, other := range t.holds {
		other.disturbed = other.disturbed || h.Found && (other.Class.Overlaps(h.Class) || t.shareLimit(&h.Claim, &other.Claim))
	}
}

// NoteStart records that a gang has taken slots, which may have delayed holds.
func (t *Table) NoteStart(name string, slots []ledger.Slot) {
	for _, h := range t.holds {
		h.disturbed = h.disturbed || h.Found && (slices.ContainsFunc(slots, func(s ledger.Slot) bool { return h.Covers(s.Node) }) ||
			t.cluster.Queues.CommonLimit(h.Queue, &h.Demand, name, &h.Demand) != "")
	}
}

// NoteLongerRuntime records that a running gang has raised or removed its runtime.
func (t *Table) NoteLongerRuntime(id gang.ID) {
	for _, h := range t.holds {
		h.extended = h.extended || h.Known && slices.ContainsFunc(h.After, func(e booking.Ending) bool { return e.Gang == id })
	}
}

// NoteQueueChange makes all holds earn their rights again.
func (t *Table) NoteQueueChange() {
	for _, h := range t.holds {
		h.Promised, h.Entitled, h.disturbed = false, false, true
	}
}

func (t *Table) shareLimit(a, b *Claim) bool {
	return t.cluster.Queues.CommonLimit(a.Queue, &a.Demand, b.Queue, &b.Demand) != ""
}

// CanPromise reports whether the start time of a booking can now be guaranteed without denying another gang its rights.
func (t *Table) CanPromise(h *Hold) bool {
	if h.Promised || !h.Known || h.disturbed || h.Repairs || len(h.After) == 0 || !h.Request.MinFree.IsZero() || h.countsOnWindowEnd() {
		return false
	}
	against := t.Against(&h.Rank)
	ahead := make([]queue.Standing, len(against))
	for i, earlier := range against {
		ahead[i] = earlier.standing()
	}
	return t.cluster.Queues.IsUnrivaled(h.standing(), ahead) && !slices.ContainsFunc(against, func(earlier *Hold) bool {
		return t.shareLimit(&h.Claim, &earlier.Claim) || slices.ContainsFunc(h.On, earlier.Covers) || h.conflictsWith(earlier) ||
			!earlier.Promised && slices.ContainsFunc(h.On, earlier.suits)
	})
}

// Waiters describes the holds of the current table for the caps of the queues. waits reports whether a gang waits to start and
// is not charged yet, and blocks is queue.Waiters.Blocks.
func Waiters(table func() *Table, waits, blocks func(gang.ID) bool) queue.Waiters {
	return queue.Waiters{
		Holders: func(yield func(queue.Entry) bool) {
			for _, h := range table().holds {
				if !yield(h.Entry) {
					return
				}
			}
		},
		Version: func() uint64 { return table().version },
		Booked: func(id gang.ID) (e queue.Entry, start time.Time, ok bool) {
			h := table().Of(id)
			if h == nil || !waits(id) {
				return e, start, false
			}
			if h.Found && h.Known {
				start = h.At
			}
			return h.Entry, start, true
		},
		Blocks: blocks,
	}
}
