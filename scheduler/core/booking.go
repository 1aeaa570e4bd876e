package core

import (
	"strings"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

// bookedStart is what is known of the start of the first gang that waits for capacity. There is one
// at a time, and it is dropped when another gang comes to be the first.
type bookedStart struct {
	group *group
	booking.Forecast
	// serial numbers bookings: what was found out about one holds for no other.
	serial uint64
	// overrunning are gangs that run for longer than they have declared, and that the booking
	// has relied on.
	overrunning map[gang.ID]bool
}

// isBooked says whether a gang is the one of which it was looked when it may start.
func (m *Machine) isBooked(g *group) bool { return m.booked != nil && m.booked.group == g }

// bookStart finds out when the first gang that waits for capacity can start, unless what was found
// before still holds.
func (m *Machine) bookStart(g *group) {
	if !m.isBooked(g) {
		m.unbook()
		m.booked = &bookedStart{group: g, Forecast: booking.NewForecast(m.now), overrunning: map[gang.ID]bool{}}
		m.renewBooking(m.booked, "")
	} else if why := m.whyStale(m.booked); why != "" {
		m.renewBooking(m.booked, why)
	}
}

// whyStale says why a start has to be booked anew; nothing if it still holds.
func (m *Machine) whyStale(b *bookedStart) string {
	if b.IsDue(m.now) {
		return m.whyMissed(b)
	}
	return b.WhyStale(m.now, m.book.Changes())
}

// whyMissed says why a gang did not start when it was booked to, and notes who is late.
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

// renewBooking looks anew for the start of the booked gang, and has it keep its place in the queue
// meanwhile.
func (m *Machine) renewBooking(b *bookedStart, why string) {
	until := b.Until
	found := b.Renew(m.request(b.group, m.need(b.group)).Request, m.outlook(b.group), why)
	m.bookings++
	b.serial = m.bookings
	b.group.startsAt = time.Time{}
	if found {
		m.queues.Pin(b.group.decl.ID)
	} else if b.group.preempts == nil { // else its turn would be over because others are evicted for it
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

// outlook is what a gang may expect of others that have capacity.
func (m *Machine) outlook(g *group) *booking.Outlook {
	return &booking.Outlook{
		Now: m.now, Book: m.book, History: &m.history,
		Runs: func(yield func(booking.Run) bool) {
			for _, other := range m.groups {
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

// dropOldBooking drops the booked start of a gang that does not wait for capacity any more.
func (m *Machine) dropOldBooking() {
	if m.booked == nil {
		return
	}
	g := m.booked.group
	waits := g.phase == Waiting && g.quota.lacks == nil && g.attempt.blocksOthers && !g.isUnplaceable() ||
		m.belowMinimum.Position(g.decl.ID) > 0
	if m.groups[g.decl.ID] != g || !waits {
		m.unbook()
		m.nothingToOffer = false // others may have what was kept for it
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

// Start is what is known of the start of a gang that waits.
type Start struct {
	// At is when it is booked to start, at the latest, on so many Nodes, which are kept for it.
	// It is zero where that is not known, and Unknown says why.
	At      time.Time `json:"at,omitzero"`
	Nodes   int       `json:"nodes,omitempty"`
	Unknown string    `json:"unknown,omitempty"`
	// Moved is why it comes later than was said before.
	Moved string `json:"moved,omitempty"`
}

// startOf is what is known of the start of a gang; nil if it does not wait.
func (m *Machine) startOf(g *group) *Start {
	switch b := m.booked; {
	case g.phase != Waiting:
		return nil
	case g.isUnplaceable():
		return &Start{Unknown: "its constraints cannot be met"}
	case !m.isBooked(g) && g.preempts != nil:
		return &Start{Unknown: "it starts as soon as the preempted pods have ended"}
	case !m.isBooked(g):
		return &Start{Unknown: "only the first job of all queues gets a time"}
	case !b.Known:
		return &Start{Nodes: len(b.On), Unknown: b.WhyUnknown, Moved: b.WhyLater}
	default:
		return &Start{At: b.At, Nodes: len(b.On), Moved: b.WhyLater}
	}
}

// Booked is the gang that is booked, with what is known of its start; false if none waits
// for capacity to start.
func (m *Machine) Booked() (gang.ID, Start, bool) {
	if m.booked == nil || m.booked.group.phase != Waiting {
		return "", Start{}, false
	}
	return m.booked.group.decl.ID, *m.startOf(m.booked.group), true
}
