package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// maxLine limits the number of consecutive starts that an estimate simulates.
const maxLine = 8

// Estimate is the expected start of a waiting gang. No scheduling decision depends on it.
type Estimate struct {
	// At is zero if no estimate is possible.
	At time.Time
	// Partial is true if the gang also waits for gangs with an unknown runtime. The estimate assumes that those gangs
	// keep running, so the start can be earlier.
	Partial bool
	// Flavor is the flavor in which the gang starts, if it uses only one.
	Flavor string
}

// Later estimates the start of a waiting gang that has no promised start time, or that can start before that time in another
// flavor. It assumes that each earlier gang starts as soon as it has quota and fits, that only gangs with a known runtime end,
// and that no gang of another queue goes first unless it has a hold.
func (m *Machine) Later(id gang.ID) Estimate {
	g := m.groups[id]
	if g == nil || g.phase != Waiting {
		return Estimate{}
	}
	start, estimate := m.startOf(g), Estimate{}
	if start.At.IsZero() || g.usesPools() {
		estimate = m.estimate(g, g.queueEntry(), g.verdictCode(), maxLine)
	}
	if estimate.At.IsZero() || !start.At.IsZero() && !estimate.At.Before(start.At) {
		return Estimate{At: start.Estimate}
	}
	return estimate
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
	starts := admission.NewLine(m.outlook(line[0].decl.ID, queue.Root), m.queues)
	var at time.Time
	var flavor string
	for _, next := range line {
		at, flavor = starts.Add(m.waiterOf(next))
	}
	if at.IsZero() {
		return Estimate{}
	}
	h := m.holds.Booking(line[0].decl.ID)
	if h != nil && (!h.Known || !g.usesPools()) { // With flavors, the booking does not cover the jobs in other flavors.
		return Estimate{At: at, Flavor: flavor, Partial: !h.Known}
	}
	return Estimate{At: at, Flavor: flavor, Partial: m.hasUnknownRuntimes(e.Queue, code != gang.NoRoom)}
}

// waitsForTurn reports whether a gang with the given verdict starts by itself when other gangs end.
func waitsForTurn(code gang.Code) bool {
	return code == gang.Behind || code == gang.NoRoom || code == gang.OverQuota
}

// lineTo returns the competing gangs that are booked or ahead of g in its queue, and g. It returns nil if there are too many such
// gangs, or if these gangs wait for something other than capacity or quota.
func (m *Machine) lineTo(g *group, e queue.Entry) []*group {
	var line []*group
	demand := g.demand(g.need())
	competes := func(other *group) bool {
		name := other.queueName()
		return m.opts.Backfill == 0 || g.usesPools() || m.classOf(g).Overlaps(m.classOf(other)) ||
			name == e.Queue && !m.queues.Backfills(name) || m.queues.CommonLimit(e.Queue, &demand, name, new(other.demand(other.need()))) != ""
	}
	rank := g.rank()
	rank.Asks = demand.All
	for _, h := range m.holds.Against(&rank) {
		switch other := m.groups[h.Gang]; {
		case !competes(other):
		case h.Repairs:
			return nil
		default:
			line = append(line, other)
		}
	}
	position := func(other *group) int {
		return slices.IndexFunc(line, func(first *group) bool { return first.decl.ID == other.decl.ID })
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
		switch code := other.verdictCode(); {
		case position(other) >= 0, other.decl.ID == g.decl.ID, cannotStart(other, code), code == gang.BackedOff, !competes(other):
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
		if other.knownEnd().IsZero() {
			return true
		}
	}
	return false
}

// knownEnd returns the expected end of a gang that has capacity. It returns the zero time if the gang's runtime is
// unknown or exceeded.
func (g *group) knownEnd() time.Time {
	if at, known := g.expectedEnd(); known && at.After(g.now) {
		return at
	}
	return time.Time{}
}
