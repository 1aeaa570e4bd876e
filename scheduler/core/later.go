package core

import (
	"sort"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// maxLine limits the number of consecutive starts that an estimate simulates.
const maxLine = 8

// Estimate is the expected start of a gang that has no booked start time. No scheduling decision depends on it.
type Estimate struct {
	// At is zero if no estimate is possible.
	At time.Time
	// Partial is true if the gang also waits for gangs with an unknown runtime. The estimate assumes that those gangs
	// keep running, so the start can be earlier.
	Partial bool
}

// Later estimates the start of a waiting gang that has no booked start time. It assumes that each earlier gang starts
// as soon as it has quota and fits, that only gangs with a known runtime end, and that no gang of another queue goes
// first, except for the booked gang.
func (m *Machine) Later(id gang.ID) Estimate {
	g := m.groups[id]
	if g == nil || g.phase != Waiting || m.isBooked(g) && m.booked.Known {
		return Estimate{}
	}
	return m.estimate(g, m.queueEntry(g), m.verdictCode(g), maxLine)
}

// estimate simulates the starts of the gangs ahead of g, and then the start of g, whose verdict has the given code. It
// gives up if the simulation would include more than limit gangs.
func (m *Machine) estimate(g *group, e queue.Entry, code gang.Code, limit int) Estimate {
	if !waitsForTurn(code) || g.isUnplaceable() {
		return Estimate{}
	}
	line := m.lineTo(g, e)
	if len(line) == 0 || len(line) > limit {
		return Estimate{}
	}
	estimate := Estimate{At: m.now}
	if m.isBooked(line[0]) && m.booked.Known {
		estimate.At = m.booked.At
	} else {
		estimate.Partial = m.isBooked(line[0]) || m.hasUnknownRuntimes(e.Queue, code != gang.NoRoom)
	}
	capacity, quota := m.outlook(line[0]).KnownFuture(), m.queues.Future()
	for _, next := range line {
		var starts bool
		if estimate.At, starts = m.supposeStart(next, capacity, quota, estimate.At); !starts {
			return Estimate{}
		}
	}
	return estimate
}

// waitsForTurn reports whether a gang with the given verdict starts by itself when other gangs end.
func waitsForTurn(code gang.Code) bool {
	return code == gang.Behind || code == gang.NoRoom || code == gang.OverQuota
}

// lineTo returns the booked gang, the gangs ahead of g in its queue, and g. It returns nil if there are too many such
// gangs, or if these gangs wait for something other than capacity or quota.
func (m *Machine) lineTo(g *group, e queue.Entry) []*group {
	var line []*group
	if m.booked != nil {
		if m.booked.group.phase != Waiting {
			return nil
		}
		line = append(line, m.booked.group)
	}
	if m.isBooked(g) {
		return line
	}
	ahead := m.queues.Ahead(e)
	if ahead > maxLine {
		return nil
	}
	if ahead == 0 {
		return append(line, g)
	}
	for _, before := range m.queues.Before(e, maxLine) {
		other := m.groups[before.Gang]
		switch code := m.verdictCode(other); {
		case m.isBooked(other), other.decl.ID == g.decl.ID, cannotStart(other, code), code == gang.BackedOff:
		case waitsForTurn(code):
			line = append(line, other)
		default:
			return nil
		}
	}
	return append(line, g)
}

// cannotStart reports whether a waiting gang with the given verdict starts only after a person changes something.
func cannotStart(g *group, code gang.Code) bool {
	return code == gang.TooBig || code == gang.Barred || code == gang.NeverInQueue || g.isUnplaceable()
}

// hasUnknownRuntimes reports whether a running job has an unknown runtime. If ownQueue is true, only the jobs of the
// named queue count.
func (m *Machine) hasUnknownRuntimes(name string, ownQueue bool) bool {
	for id, other := range m.groups {
		if other.phase != Started || other.decl.RunsForever || ownQueue && m.queues.ChargedTo(id) != name {
			continue
		}
		if m.knownEnd(other).IsZero() {
			return true
		}
	}
	return false
}

// knownEnd returns the expected end of a gang that has capacity. It returns the zero time if the gang's runtime is
// unknown or exceeded.
func (m *Machine) knownEnd(g *group) time.Time {
	if at, known := m.expectedEnd(g); known && at.After(m.now) {
		return at
	}
	return time.Time{}
}

// supposeStart simulates the start of a gang at the earliest time at which it has quota and fits, beginning at from.
func (m *Machine) supposeStart(g *group, capacity *booking.Future, quota *queue.Future, from time.Time) (time.Time, bool) {
	n := m.need(g)
	name, demand := m.queueOf(g), m.demand(g, n)
	ending := make([]gang.ID, len(capacity.Endings))
	for i, e := range capacity.Endings {
		ending[i] = e.Gang
	}
	ended := sort.Search(len(ending)+1, func(k int) bool { return quota.HasQuota(name, demand, ending[:k]) })
	if ended > len(ending) {
		return from, false
	}
	if ended > 0 && capacity.Endings[ended-1].At.After(from) {
		from = capacity.Endings[ended-1].At
	}
	quota.Start(g.decl.ID, name, demand)
	return capacity.Suppose(&booking.Coming{Gang: g.decl.ID, Request: m.request(g, n).Request, Runtime: m.expectedRuntime(g)}, from)
}
