package core

import (
	"slices"
	"strings"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/preemption"
)

// bookedStart is the forecast start of the first gang that waits for capacity. There is at most one booking, and it is
// dropped when another gang becomes the first.
type bookedStart struct {
	group *group
	booking.Forecast
	// serial identifies the booking, so that results cached for one booking are not reused for another.
	serial uint64
	// overrunning holds the gangs that had to end before the booked start, but have exceeded their declared runtime.
	overrunning map[gang.ID]bool
	// drains is true if the gang has waited for several gangs on several nodes, without a known start time. With a known
	// start time, backfill keeps the nodes in use.
	drains bool
	// overtaken is true if a gang that goes first has taken capacity on the booked nodes since the booking was computed.
	overtaken bool
}

// noteOvertaking marks the booking as stale if another gang has got slots on the booked nodes.
func (m *Machine) noteOvertaking(g *group, slots []ledger.Slot) {
	if m.booked != nil && !m.isBooked(g) && slices.ContainsFunc(slots, func(s ledger.Slot) bool { return m.isBookedNode(s.Node) }) {
		m.booked.overtaken = true
	}
}

// isBooked reports whether g is the booked gang.
func (m *Machine) isBooked(g *group) bool { return m.booked != nil && m.booked.group == g }

// bookStart computes when the first gang that waits for capacity can start, unless the existing booking is still valid.
func (m *Machine) bookStart(g *group) {
	if !m.isBooked(g) {
		m.unbook()
		m.booked = &bookedStart{group: g, Forecast: booking.NewForecast(m.now), overrunning: map[gang.ID]bool{}}
		m.renewBooking(m.booked, "")
	} else if why := m.whyStale(m.booked); why != "" {
		m.renewBooking(m.booked, why)
	}
}

// whyStale returns the reason why a booking must be renewed, or "" if it is still valid.
func (m *Machine) whyStale(b *bookedStart) string {
	if b.IsDue(m.now) {
		return m.whyMissed(b)
	}
	if b.overtaken {
		return booking.TookCapacity
	}
	return b.WhyStale(m.now, m.book.Changes())
}

// whyMissed returns the reason why a gang missed its booked start, and records the gangs that have exceeded their
// runtime.
func (m *Machine) whyMissed(b *bookedStart) string {
	var names []string
	n := 0
	for _, e := range b.After {
		g := m.groups[e.Gang]
		if g == nil || g.phase != Started || g.decl.ID == b.group.decl.ID {
			continue
		}
		if at, known := m.expectedEnd(g); !known || at.After(m.now) {
			continue
		}
		n++
		if m.overruns(g) && !b.overrunning[e.Gang] {
			b.overrunning[e.Gang] = true
			if b.group.preempts == nil {
				m.searchLater(b.group, preemption.Reclaim, planInterval)
			}
		}
		if g.decl.Owner.Namespace == b.group.decl.Owner.Namespace {
			names = append(names, g.decl.Owner.Name)
		}
	}
	if n == 0 {
		return booking.TookCapacity
	}
	late := gang.Plural(n, "job runs longer than expected", "jobs run longer than expected")
	if len(names) > 0 {
		late += ": " + strings.Join(names, ", ")
	}
	return late
}

// renewBooking recomputes the start of the booked gang, and keeps that gang first in the queue order until it starts.
func (m *Machine) renewBooking(b *bookedStart, why string) {
	until := b.Until
	found := b.Renew(m.request(b.group, m.need(b.group)).Request, m.outlook(b.group), why)
	m.bookings++
	b.serial, b.overtaken = m.bookings, false
	b.drains = b.drains || !b.Known && len(b.On) > 1 && len(b.After) > 1
	b.group.startsAt = time.Time{}
	if found {
		m.queues.Pin(b.group.decl.ID)
	} else if b.group.preempts == nil { // a preempting gang stays first, or evicting its victims would move it back in the queue order
		m.queues.Pin("")
	}
	if b.Until.After(until) {
		m.alarmAt(b.group, b.Until)
	}
	if b.Known {
		b.group.startsAt = b.At
		m.alarmAt(b.group, b.At)
	}
}

// outlook returns the input for forecasting the start of g: the other gangs that use capacity, and the capacity being
// freed.
func (m *Machine) outlook(g *group) *booking.Outlook {
	return &booking.Outlook{
		Now: m.now, Book: m.book, History: &m.history,
		Runs: func(yield func(booking.Run) bool) {
			for other := range m.gangsIn(func(c cohort) bool { return c.ends }) {
				hasCapacity := other.phase == Started || other.phase == Leaving || other.starting()
				if hasCapacity && other != g && !yield(m.runOf(other)) {
					return
				}
			}
		},
		Exists:  func(id gang.ID) bool { return m.groups[id] != nil },
		Leaving: m.terminatingPodsFor(g), Kept: m.keptSlots(g.preempts), Promised: m.preemptions.Promised(m.book, g.preempts),
	}
}

// dropOldBooking drops the booking if the booked gang no longer waits for capacity.
func (m *Machine) dropOldBooking() {
	if m.booked == nil {
		return
	}
	g := m.booked.group
	waits := g.phase == Waiting && g.quota.lacks == nil && g.attempt.blocksOthers && !g.isUnplaceable() ||
		m.belowMinimum.Position(g.decl.ID) > 0
	if m.groups[g.decl.ID] != g || !waits {
		m.unbook()
		m.nothingToOffer = false // other gangs can now use the reserved capacity
	}
}

// unbook drops the booking, if there is one.
func (m *Machine) unbook() {
	if m.booked != nil {
		m.booked.group.startsAt = time.Time{}
		m.booked = nil
		m.queues.Pin("")
	}
}

// Start is the expected start of a waiting gang.
type Start struct {
	// At is the latest time at which the gang is booked to start, and Nodes is the number of nodes reserved for it. If
	// the time is unknown, At is zero and Unknown gives the reason.
	At      time.Time `json:"at,omitzero"`
	Nodes   int       `json:"nodes,omitempty"`
	Unknown string    `json:"unknown,omitempty"`
	// Moved is the reason why the start is now later than the start that was reported before.
	Moved string `json:"moved,omitempty"`
}

// startOf returns the expected start of a gang, or nil if the gang is not waiting.
func (m *Machine) startOf(g *group) *Start {
	switch b, gone := m.booked, m.victimsGoneBy(g); {
	case g.phase != Waiting:
		return nil
	case g.isUnplaceable():
		return &Start{Unknown: "its constraints cannot be met"}
	case !gone.IsZero():
		return &Start{At: gone, Nodes: len(g.preempts.Takes)}
	case g.preempts != nil && (!m.isBooked(g) || !b.Known):
		return &Start{Unknown: "it starts as soon as the preempted pods have ended"}
	case !m.isBooked(g):
		return &Start{Unknown: "only the next job to start across all queues gets a reserved time"}
	case !b.Known:
		return &Start{Nodes: len(b.On), Unknown: b.WhyUnknown, Moved: b.WhyLater}
	default:
		return &Start{At: b.At, Nodes: len(b.On), Moved: b.WhyLater}
	}
}

// Booked returns the booked gang and its expected start. It returns false if no gang waits for capacity to start.
func (m *Machine) Booked() (gang.ID, Start, bool) {
	if m.booked == nil || m.booked.group.phase != Waiting {
		return "", Start{}, false
	}
	return m.booked.group.decl.ID, *m.startOf(m.booked.group), true
}
