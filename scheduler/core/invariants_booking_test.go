package core

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// Invariants of bookings and backfill.

// backfillKeepsBookedStart checks that a gang that starts ahead of the booked gang either leaves the booked capacity
// free or ends before the booked start.
func backfillKeepsBookedStart(s Seen) error { return s.eachBooking(s.isNotDelayed) }

// bookedStart is a booking with its gang.
type bookedStart struct {
	*admission.Hold
	group *group
}

func (s Seen) eachBooking(check func(bookedStart) error) (err error) {
	for _, h := range s.Machine.holds.Bookings() {
		err = errors.Join(err, check(bookedStart{h, s.Machine.groups[h.Gang]}))
	}
	return err
}

func (s Seen) isNotDelayed(b bookedStart) error {
	m := s.Machine
	if b.group.phase != Waiting || !b.group.attempt.blocksOthers || b.FoundAt.Before(m.now) && b.isOld(m) {
		return nil
	}
	if b.group.mayNotStart() {
		return nil // the gang has backed off since it was booked
	}
	if pre := b.group.preempts; pre != nil && !pre.Exclusive || s.begun() != nil {
		return nil // other capacity is promised to the gang, or to a gang that reclaims its share
	}
	// The step has already renewed a booking that it delayed. The earlier forecast counts, unless a hold goes before the booking.
	before := s.Before.booked[b.Hold]
	wasValid := before.Known && before.At.After(m.now) && before.FoundIn.Nodes == b.FoundIn.Nodes
	if isLater := !b.Known || b.At.After(before.At); wasValid && isLater && len(m.holds.Against(&b.Rank)) == 0 {
		b.Hold = new(*b.Hold)
		b.Forecast = before
	}
	n := b.group.need()
	r, passed := m.request(b.group, n).Request, s.passed(b.group)
	var stay []*group
	gone := map[gang.ID]bool{}
	for _, late := range passed {
		if late.hasPassed(b.group) {
			gone[late.decl.ID] = true // or it is preempted: see OnForecasts
			continue
		}
		if d := late.expectedRuntime(); b.Known && (d == 0 || m.now.Add(booking.Startup+d).After(b.At)) || !b.Known && !m.isOutlived(late, b) {
			stay = append(stay, late)
		} else {
			gone[late.decl.ID] = true
		}
	}
	if len(stay) == 0 || len(b.On) == 0 {
		return nil
	}
	for _, slot := range m.allSlots() { // elastic members might also be gone by then
		if g := m.groups[slot.Gang]; slot.Elastic && s.Before.slots[slot.ID] == nil && !b.Known && m.isOutlived(g, b) {
			gone[slot.Gang] = true
		}
	}
	if m.fitsThen(b, r, gone) {
		return nil
	}
	for _, late := range stay {
		gone[late.decl.ID] = true
	}
	if !m.fitsThen(b, r, gone) {
		return nil // a gang that was backfilled earlier has the capacity
	}
	return fmt.Errorf("%s starts, and %s does not fit any more on %v when it is booked, %s or after %v", stay[0].decl.ID, b.group.decl.ID, b.On, b.At, b.After)
}

// fitsThen reports whether the booked gang will fit at its booked start, after the gangs in gone have ended. With many
// shapes, the planner can find a placement on a few nodes that it misses on all nodes.
func (m *Machine) fitsThen(b bookedStart, r planner.Request, gone map[gang.ID]bool) bool {
	var ended []gang.ID
	for id := range m.groups {
		if gone[id] || m.endsInTime(id, b) {
			ended = append(ended, id)
		}
	}
	if !m.queues.Future().HasQuota(b.Queue, b.Demand, ended) {
		return false
	}
	view := m.then(b, gone)
	return fits(view, r) || fits(cluster.View{Rows: slices.DeleteFunc(slices.Clone(view.Rows), func(row cluster.Row) bool { return !slices.Contains(b.On, row.Node.Name) })}, r)
}

// isOutlived reports whether a gang that the booking waits for, and that started before the booked gang became the
// first, is expected to outlast late.
func (m *Machine) isOutlived(late *group, b bookedStart) bool {
	run := late.run()
	end := m.history.Ending(&run, m.now).At
	return !late.decl.RunsForever && slices.ContainsFunc(b.After, func(e booking.Ending) bool {
		g := m.groups[e.Gang]
		return g != nil && g.launched.Before(b.Since) && !end.After(e.At.Add(time.Second))
	})
}

// OnForecasts holds the gangs that were backfilled on a forecast, each with the gang that it overtook and its expected
// end.
type OnForecasts map[gang.ID]backfilled

// Note checks that a gang is evicted for a forecast only if it overtook the waiting gang and its time has expired. It
// counts the backfills and those evictions.
func (f OnForecasts) Note(s Seen) (passed, gaveWay int, err error) {
	m := s.Machine
	f.forget(m)
	for _, g := range s.started() {
		if delete(f, g.decl.ID); g.backfilled().before == "" {
			continue
		}
		passed++
		f[g.decl.ID] = g.backfilled()
		if !m.isPredictedInTime(g) {
			return 0, 0, fmt.Errorf("%s is backfilled, but is not predicted to end in time: %+v", g.decl.ID, g.backfilled())
		}
	}
	for _, u := range s.moved() {
		if !u.Loss.Late || m.groups[u.Gang].maxRuntime() > 0 {
			continue
		}
		gaveWay++
		if b, noted := f[u.Gang]; !noted || b.before != s.begun().For || b.until.Add(m.opts.ForecastGrace).After(m.now) {
			return 0, 0, fmt.Errorf("%s is preempted for %s at %s, and is backfilled: %+v", u.Gang, s.begun().For, m.now, b)
		}
	}
	return passed, gaveWay, nil
}

// forget removes the entries whose overtaken gang is now running, because its next wait is for another start. A failed
// or partial start does not end a wait. A scheduler that has just started has no gangs yet.
func (f OnForecasts) forget(m *Machine) {
	if !m.synced {
		return
	}
	maps.DeleteFunc(f, func(_ gang.ID, b backfilled) bool {
		first := m.groups[b.before]
		return first == nil || first.phase == Started && !first.isBelowMinimum()
	})
}

// isPredictedInTime reports whether a gang that was just backfilled on a forecast is expected to end in time, unless
// another gang is booked by now.
func (m *Machine) isPredictedInTime(g *group) bool {
	b := bookedStart{Hold: m.holds.Of(g.backfilled().before)}
	switch {
	case g.maxRuntime() > 0:
		return false
	case b.Hold == nil || b.isOld(m):
		return true
	case b.Known:
		return !g.backfilled().until.After(b.At.Add(time.Second))
	}
	return m.isOutlived(g, b)
}

// isOld reports whether a booking was made for a different set of nodes than the current set.
func (b bookedStart) isOld(m *Machine) bool { return b.FoundIn.Nodes != m.book.Changes().Nodes }

// passed returns the gangs that this step started ahead of an earlier gang of the same queue, or ahead of a gang of
// another queue that has a promise and no lower priority.
func (s Seen) passed(first *group) []*group {
	own := first.queueEntry()
	return slices.DeleteFunc(s.served(), func(late *group) bool {
		e := late.queueEntry()
		if s.Before.promised[e.Gang] || late.reclaimEnded.Equal(s.Machine.now) && s.Machine.queues.IsShared() && !s.Before.promised[own.Gang] {
			return true // A reclaim can begin and end in one step.
		}
		if e.Queue != own.Queue {
			return !s.Before.promised[own.Gang] || !s.Machine.holds.Of(own.Gang).Promised ||
				slices.ContainsFunc(s.Machine.queues.Records(), func(q queue.Record) bool { return q.Priority != 0 })
		}
		return byTurn(own, e) >= 0
	})
}

// then returns the capacity that will be free at the booked start. If the time is known, all gangs are assumed to end
// as expected. Otherwise the gangs that the booking relies on, and the gangs in more, are assumed to have ended.
func (m *Machine) then(b bookedStart, more map[gang.ID]bool) cluster.View {
	txn := m.book.Suppose()
	txn.Evict(m.terminatingPodsFor(b.group)...)
	txn.Release(keptSlots(m.book, b.group.preempts)...)
	txn.Hold(m.holds.Preemptions().Promised(m.book, b.group.preempts)...)
	for id, g := range m.groups {
		if !m.endsInTime(id, b) && !more[id] {
			continue
		}
		for _, mem := range g.order { // including strays, which also use capacity
			txn.Evict(mem.ID)
		}
		txn.Release(ids(m.book.OfGang(id))...)
		txn.Release(m.book.Placeholders(id)...)
	}
	return txn.View()
}

func ids(slots []*ledger.Slot) []ledger.SlotID {
	var out []ledger.SlotID
	for _, s := range slots {
		out = append(out, s.ID)
	}
	return out
}

// bookingsHold checks that a new booking is feasible, and that a delayed booking has a reason.
func bookingsHold(s Seen) error { return s.eachBooking(s.isFeasible) }

func (s Seen) isFeasible(b bookedStart) error {
	m, before := s.Machine, s.Before.booked[b.Hold]
	switch {
	case b.group.phase != Waiting && m.belowMinimum.Position(b.group.decl.ID) == 0:
		return fmt.Errorf("%s is booked, and is %s", b.group.decl.ID, b.group.phase)
	case b.Known && !b.At.After(b.FoundAt):
		return fmt.Errorf("%s is booked for the past", b.group.decl.ID)
	case len(b.On) > 0 && !b.FoundAt.Equal(before.FoundAt) && !s.gives() && !fits(m.then(b, nil), m.request(b.group, b.group.need()).Request):
		return fmt.Errorf("%s is booked for %s, and does not fit then", b.group.decl.ID, b.At)
	case before.Known && (!b.Known || b.At.After(before.At)) && b.WhyLater == "":
		return fmt.Errorf("the booking of %s moves from %s to %s without a reason", b.group.decl.ID, before.At, b.At)
	}
	return nil
}

// gives reports whether any gang got capacity in this step, or the capacity of its victims.
func (s Seen) gives() bool {
	return s.begun() != nil || slices.ContainsFunc(s.Machine.allSlots(), func(slot *ledger.Slot) bool { return s.Before.slots[slot.ID] == nil })
}

func (m *Machine) endsInTime(id gang.ID, b bookedStart) bool {
	if g := m.groups[id]; b.Known {
		end, known := g.expectedEnd()
		if g.hasPassed(b.group) {
			return g.backfilled().until.After(m.now) && !g.backfilled().until.After(b.At) || known && !end.After(b.At)
		}
		return known && !end.After(b.At) && end.After(m.now) && (g.phase == Started || g.phase == Leaving || g.starting() || g.wasDeclared)
	}
	return slices.ContainsFunc(b.Awaited, func(e booking.Ending) bool { return e.Gang == id })
}

// bookedBefore holds the forecasts before a step.
type bookedBefore map[*admission.Hold]booking.Forecast

func (m *Machine) snapBooking() bookedBefore {
	before := bookedBefore{}
	for _, h := range m.holds.All() {
		before[h] = h.Forecast
	}
	return before
}

// Passed counts the gangs that a step started ahead of a booked gang.
func (s Seen) Passed() (n int) {
	for _, h := range s.Machine.holds.Bookings() {
		n += len(s.passed(s.Machine.groups[h.Gang]))
	}
	return n
}

// Books reports whether a gang is booked for a known time, and whether such a booking was delayed.
func (m *Machine) Books() (known, late bool) {
	for _, h := range m.holds.Bookings() {
		known, late = known || h.Known, late || h.Known && h.WhyLater != ""
	}
	return known, late
}
