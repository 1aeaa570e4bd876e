package simulation

import (
	"cmp"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// Bookings counts how often the planned start (the booking) of a waiting gang was postponed. The causes are a
// gang that ran longer than expected (Overran), the start of a gang that was ahead in the order (Before), and any other
// reason (Moved).
type Bookings struct {
	Overran, Before, Moved int

	// Booked counts the gangs that had a booked time, and Promised those for which it was guaranteed. Missed counts the gangs that
	// still waited after a promised time.
	Booked, Promised, Missed int
	last                     map[gang.ID]core.Start
	// promises holds the waiting gangs that have had a booked time, each with its earliest promise, if any.
	promises map[gang.ID]time.Time
}

// note checks whether the last step of the state machine postponed a booked start, or started a gang too late.
func (b *Bookings) note(m *core.Machine, now time.Time, decisions []core.Decision) {
	for _, d := range decisions {
		if open, starts := d.(core.OpenLatch); starts {
			if at := b.promises[open.Gang]; !at.IsZero() && now.After(at) {
				b.Missed++
			}
			delete(b.promises, open.Gang)
		}
	}
	booked := m.Booked()
	for id, start := range booked {
		at, was := cmp.Or(start.At, start.Estimate), cmp.Or(b.last[id].At, b.last[id].Estimate)
		switch {
		case !at.IsZero() && (was.IsZero() || !at.After(was)):
			b.notePromise(id, start.At)
		case was.IsZero():
		case at.IsZero() && start.Nodes == 0 && start.Moved == "": // The gang preempts instead of waiting.
		case start.Overrun:
			b.Overran++
		case start.Moved == booking.TookCapacity:
			b.Before++
		default:
			b.Moved++
		}
	}
	b.last = booked
}

func (b *Bookings) notePromise(id gang.ID, at time.Time) {
	if b.promises == nil {
		b.promises = map[gang.ID]time.Time{}
	}
	promised, known := b.promises[id]
	if !known {
		b.Booked++
	}
	if promised.IsZero() && !at.IsZero() {
		b.Promised++
	}
	if promised.IsZero() || !at.IsZero() && at.Before(promised) {
		b.promises[id] = at
	}
}
