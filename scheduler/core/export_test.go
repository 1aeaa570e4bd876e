package core

import (
	"fmt"
	"reflect"
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// LostReservations is called right after a restart. It returns an error if a stored slot of a running gang was neither
// restored nor claimed although its node has capacity.
func (m *Machine) LostReservations(found map[gang.ID][]ReservedSlot) error {
	for id, stored := range found {
		g := m.groups[id]
		if g == nil || g.phase != Started {
			continue
		}
		left, elsewhere := slices.Clone(stored), 0
		for _, s := range m.book.OfGang(id) {
			if i := slices.Index(left, ReservedSlot{Role: s.Role, Node: s.Node}); i >= 0 {
				left = slices.Delete(left, i, i+1)
			} else if s.Claimant == "" {
				elsewhere++
			}
		}
		for _, r := range left {
			role, ok := g.decl.Role(r.Role)
			if ok && role.Expected && (elsewhere > 0 || g.slotsLacking(r.Role) > 0) && m.hasCapacity(r.Node, role.Shape) {
				return fmt.Errorf("the capacity for a %s of %s on %s is not held", r.Role, id, r.Node)
			}
		}
	}
	return nil
}

// hasCapacity reports whether a node certainly has capacity for a member. It ignores NUMA zones, so it returns false
// for a member that is aligned to them.
func (m *Machine) hasCapacity(name string, s gang.Shape) bool {
	node := m.book.Node(name)
	if node != nil && node.NUMA != nil && s.Aligned != nil {
		return false
	}
	free, _ := m.book.Free(name)
	return node != nil && len(cluster.Suits(node, &s)) == 0 && s.Request.Fits(free)
}

// Differs returns an error if the Machine's view of the cluster differs from the given nodes and pods.
func (m *Machine) Differs(nodes map[string]cluster.Node, pods []cluster.Pod) error {
	view := m.book.View()
	if len(view.Rows) != len(nodes) {
		return fmt.Errorf("%d nodes are known, there are %d", len(view.Rows), len(nodes))
	}
	free := map[string]cluster.Node{}
	for name, n := range nodes {
		if known := m.book.Node(name); known == nil || !reflect.DeepEqual(*known, n) {
			return fmt.Errorf("node %s is known as %+v, it is %+v", name, known, n)
		}
		free[name] = n
	}
	for _, p := range pods {
		if known, ok := m.book.Pod(p.ID); !ok || known.Node != p.Node || !known.Request.Equal(p.Request) {
			return fmt.Errorf("pod %s is known as %+v, it is %+v", p.ID, known, p)
		}
		n := free[p.Node]
		n.Allocatable = n.Allocatable.Sub(p.Request)
		free[p.Node] = n
	}
	for _, s := range m.allSlots() {
		if n := free[s.Node]; m.book.Counts(s) {
			n.Allocatable = n.Allocatable.Sub(s.Shape.Request)
			free[s.Node] = n
		}
	}
	for _, row := range view.Rows {
		if want := free[row.Node.Name].Allocatable; !row.Free.Equal(want) {
			return fmt.Errorf("on node %s %s is known to be free, it is %s", row.Node.Name, row.Free, want)
		}
	}
	return nil
}

// Asked returns the missing capacity of each gang that lacks some.
func (m *Machine) Asked() map[gang.ID][]Lack {
	out := map[gang.ID][]Lack{}
	for id, g := range m.groups {
		if lacks := m.missingCapacity(g); len(lacks) > 0 {
			out[id] = lacks
		}
	}
	return out
}

// Kept returns the number of slots that are reserved for preemptors.
func (m *Machine) Kept() int { return len(m.book.Kept()) }

// Preemptions returns the current preemptors, each with whether one of its victims is a whole gang.
func (m *Machine) Preemptions() map[gang.ID]bool {
	out := map[gang.ID]bool{}
	for _, pre := range m.holds.Preemptions() {
		out[pre.For] = slices.ContainsFunc(pre.Victims, func(u preemption.Unit) bool { return u.Whole })
	}
	return out
}

// UnderWay describes the first decision that has not been acknowledged yet.
func (m *Machine) UnderWay() string {
	for _, id := range ordered.Keys(m.groups) {
		g := m.groups[id]
		if g.phase == Storing || g.phase == Starting {
			return fmt.Sprintf("%s is %s", id, g.phase)
		}
		if g.inFlight() {
			return fmt.Sprintf("members of %s are released", id)
		}
	}
	return ""
}

// Lacks returns the number of members that a role is missing.
func (m *Machine) Lacks(id gang.ID, role string) int { return m.groups[id].slotsLacking(role) }

// MayWait reports whether members of a started gang's minimum may wait although capacity is free: for quota, for the
// nodes of a checked plan, for a gang that has evicted similar pods, or for a promise after raising the minimum.
func (m *Machine) MayWait(id gang.ID) bool {
	g := m.groups[id]
	return g.awaitsQuota() || g.pinned != nil || len(m.holds.Pins()) > 0 || g.isRaising() && len(m.promisesAgainst(g)) > 0
}

// Futile returns a gang whose preemption failed, with the reason, or "".
func (m *Machine) Futile() string {
	for id, g := range m.groups {
		if g.futile.cooldown > 0 {
			return string(id) + ": " + g.preemptionFailure
		}
	}
	return ""
}

// Startable reports whether a gang is complete and would fit the empty cluster.
func (m *Machine) Startable(id gang.ID) bool {
	g := m.groups[id]
	if g == nil || g.phase != Waiting || g.deniedReason() != "" {
		return false
	}
	return m.inSomePool(g, func() bool {
		if r := m.queues.ThoroughTurn().RequestQuota(g.queueEntry(), g.demand(g.need())); r != nil && r.Never {
			return false
		}
		_, v := planner.Plan(m.book.Empty(), m.request(g, g.need()).Request)
		return v.Code == ""
	})
}

// Left describes any state that remains after everything has ended.
func (m *Machine) Left() string {
	for what, n := range map[string]int{
		"gangs": len(m.groups), "members": len(m.members), "slots": len(m.allSlots()), "waiting": m.queues.Len(),
		"short": m.belowMinimum.Len(), "elastic": m.withUnplaced.Len(), "reserving": len(m.reserving), "tolerations": len(m.tolerances.sets),
		"holds": len(m.holds.Pins()) + len(m.holds.All()), "cores charged": int(m.queues.Used(queue.Root).MilliCPU),
	} {
		if n > 0 {
			return fmt.Sprintf("%d %s", n, what)
		}
	}
	return ""
}

// Left describes any published state that remains after everything has ended.
func (b *Board) Left() string {
	left := ""
	b.nodes.Range(func(k, v any) bool { left = fmt.Sprintf("on %v: %v", k, v); return false })
	b.places.Range(func(k, v any) bool { left = fmt.Sprintf("for %v: %v", k, v); return false })
	return left
}

// FirstBooked returns the first booked gang and its expected start.
func (m *Machine) FirstBooked() (gang.ID, Start, bool) {
	if all := m.holds.Bookings(); len(all) > 0 {
		start, waits := m.Booked()[all[0].Gang]
		return all[0].Gang, start, waits
	}
	return "", Start{}, false
}
