package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// Timeline describes how the booked gang gets its capacity.
type Timeline struct {
	Steps []Step
	// Placings lists the nodes that the members get after the last step.
	Placings []Placing
	// Members lists each member, unless the gang has more than maxPlannedMembers.
	Members []PlannedMember
}

// Step is a point in time before a booked start at which more of the waiting gang's members fit.
type Step struct {
	// Ended lists the gangs that must end to reach this step. At is the time by which these gangs are expected to end,
	// or zero if one of them declares no runtime.
	Ended []Ended
	At    time.Time
	// Role is the role that still lacks capacity at this step. Wanted is the number of members that the role needs, and
	// Placed is the number that fit.
	Role           string
	Placed, Wanted int
}

// Ended identifies a gang that must end, and its owner.
type Ended struct {
	Gang  gang.ID
	Owner gang.Object
}

// PlannedMember is a member of a waiting gang and the node that it will get.
type PlannedMember struct {
	// Pod is empty if the member's pod does not exist yet.
	Role, Pod, Node string
	// Step is the number of steps after which the member fits on the node. It is 0 if the member fits now.
	Step int
}

const (
	// maxSteps limits the number of plans that Way computes for the whole gang.
	maxSteps = 12
	// maxPlannedMembers limits the number of members for which Way computes separate plans.
	maxPlannedMembers = 12
)

// Way returns the timeline to the start of the booked gang. If the booked time is unknown, but the gangs with a known
// runtime free enough capacity, the timeline follows those gangs. The result is empty for any other gang.
func (m *Machine) Way(id gang.ID) Timeline {
	holds := m.holds.Clone()
	b, g := holds.Booking(id), m.groups[id]
	if b == nil || b.Repairs || !b.Found {
		return Timeline{}
	}
	n, outlook := g.need(), m.outlook(id, queue.Root)
	r, f, after := m.request(g, n), holds.Future(b), b.After
	if !b.Known {
		known := outlook.KnownFuture()
		if latest, fits := known.Earliest(r.Request); fits {
			f, after = known, latest.After
		}
	}
	_, now := planner.Plan(f.Present().View(), r.Request)
	relevant := slices.DeleteFunc(slices.Clone(after), func(e booking.Ending) bool { // Other gangs only share the nodes.
		return now.Missing.Short(m.book.Charge(e.Gang)).Equal(now.Missing)
	})
	steps, shares := m.steps(r.Request, f, relevant)
	if shares == nil || !f.HasQuota(relevant, b.At) {
		steps, shares = m.steps(r.Request, f, after)
	}
	way := Timeline{Steps: steps, Placings: placings(m.book, r.Request, shares)}
	if slots := r.slots(g, n, shares); len(slots) <= maxPlannedMembers {
		way.Members = g.plannedMembers(slots, f, steps)
	}
	return way
}

// steps groups the awaited gangs into steps, until the request fits. It also returns the final placement.
func (m *Machine) steps(r planner.Request, f *booking.Future, awaited []booking.Ending) (steps []Step, shares []planner.Share) {
	waitsFor := map[gang.ID]bool{}
	for _, e := range awaited {
		waitsFor[e.Gang] = true
	}
	each := (len(awaited) + maxSteps - 1) / maxSteps
	txn := f.Present()
	next, known, left, last := Step{}, true, len(awaited), time.Time{}
	for _, e := range f.Endings {
		if txn.End(e.Gang); !waitsFor[e.Gang] {
			continue
		}
		left--
		other := m.groups[e.Gang]
		if end := other.eviction.notice.Until.Add(GraceAfterNotice); other.isOnNotice() && end.Before(e.At) {
			e.At = end
		}
		last = latest(last, e.At)
		next.Ended, next.At, known = append(next.Ended, Ended{e.Gang, other.decl.Owner}), last, known && e.Known
		if len(next.Ended) < each && left > 0 {
			continue
		}
		if !known {
			next.At = time.Time{}
		}
		shares, v := planner.Plan(txn.View(), r)
		next.Role, next.Placed, next.Wanted = v.Role, v.Placed, v.Wanted
		if v.Code == "" && left > 0 && !f.HasQuota(awaited[:len(awaited)-left], last) {
			continue
		}
		steps = append(steps, next)
		if v.Code == "" {
			return steps, shares
		}
		next, known = Step{}, true
	}
	return steps, nil
}

// plannedMembers returns the members of a placement, each with the step after which it fits on its node.
func (g *group) plannedMembers(slots []ledger.Slot, f *booking.Future, steps []Step) []PlannedMember {
	members := make([]PlannedMember, len(slots))
	txn := f.Present()
	for i, s := range slots {
		members[i] = PlannedMember{Role: s.Role, Node: s.Node, Step: len(steps)}
		if mem := g.members[s.Claimant]; mem != nil {
			members[i].Role, members[i].Pod = mem.task(), mem.Name
		}
	}
	for at, step := range steps {
		for i, s := range slots {
			if members[i].Step > at && fitsOnNode(txn, &s) {
				members[i].Step = at
				txn.Hold(ledger.Slot{Gang: s.Gang, Node: s.Node, Shape: s.Shape})
			}
		}
		for _, e := range step.Ended {
			txn.End(e.Gang)
		}
	}
	slices.SortStableFunc(members, func(a, b PlannedMember) int { return cmp.Compare(a.Step, b.Step) })
	return members
}

func fitsOnNode(txn *ledger.WhatIf, s *ledger.Slot) bool {
	row, exists := txn.Row(s.Node)
	if !exists {
		return false
	}
	_, v := planner.Plan(cluster.View{Rows: []cluster.Row{row}}, planner.Request{Wants: []planner.Want{{Shape: s.Shape, Count: 1}}})
	return v.Code == ""
}
