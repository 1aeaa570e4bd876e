package core

import (
	"fmt"
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// The fair shares of queues depend on demand and on usable capacity. This file reports both values to the queues.

// notePending reports a gang's pending requests to the queues.
func (g *group) notePending() {
	g.addsNoDemand = g.cannotStart()
	g.queues.SetPending(g.decl.ID, g.queueName(), g.demandOf(g.pending()))
}

// pending returns the requests of a gang's members that wait for capacity, up to the maximum size of each role. It
// omits the requests that the gang's MinResources placeholders cover, because the queue is already charged for those.
func (g *group) pending() resource.Vector {
	switch {
	case g.phase == Collecting, g.phase == Leaving, g.addsNoDemand:
		return resource.Vector{}
	case g.phase == Waiting:
		expected := g.expected()
		return g.quotaWithReserve(need{members: g.allowedMembers(expected), expected: expected})
	case len(g.order) == g.book.Holding(g.decl.ID).Claimed && g.belowMinimum.Position(g.decl.ID) == 0:
		return resource.Vector{}
	}
	expected := g.expected()
	return g.quotaFor(need{members: g.allowedMembers(expected), expected: expected, elastic: g.isGrowing()}).Short(g.quotaInReserve())
}

func (g *group) expected() []expectation {
	if !g.decl.Expects() {
		return nil
	}
	return g.need().expected
}

// cannotStart reports whether a waiting gang could not start even if its queue had all capacity.
// Such a gang adds no demand, so it does not reduce the shares of other queues.
func (g *group) cannotStart() bool {
	isTooBig := g.attempt.failed && g.isTooBig() || g.quota.lacks != nil && g.checks.tooBig
	return g.phase == Waiting && (g.isBarred() || g.isUnplaceable() || isTooBig || g.exceedsLimit())
}

// isBeyondShare reports whether a waiting gang needs more than the fair share of its queue.
func (g *group) isBeyondShare() bool {
	return g.phase == Waiting && !g.cannotStart() && g.queues.IsShared() && g.queues.WouldBorrow(g.queueEntry())
}

// reviewPending updates the demand of gangs whose ability to start changed in the last pass over the waiting gangs.
func (m *Machine) reviewPending() {
	for id := range m.reviewed {
		if g := m.groups[id]; g != nil && g.addsNoDemand != g.cannotStart() {
			g.notePending()
		}
	}
}

// tolerances counts the distinct sets of tolerations of all members and expected roles.
type tolerances struct {
	sets map[string]*tolerance
	// changed reports whether a set was added or removed since the usable capacity was computed.
	changed bool
}

type tolerance struct {
	shape gang.Shape
	users int
}

// count adjusts the number of members that use a shape's set of tolerations. by is 1 to add a member and -1 to remove
// one.
func (t *tolerances) count(s *gang.Shape, by int) {
	// Kubernetes admission gives every pod tolerations for these taints, but nodes with these taints never count as
	// usable capacity.
	if !slices.ContainsFunc(s.Tolerations, func(o gang.Toleration) bool {
		return !strings.HasSuffix(o.Key, "kubernetes.io/not-ready") && !strings.HasSuffix(o.Key, "kubernetes.io/unreachable")
	}) {
		return
	}
	key := fmt.Sprint(s.Tolerations)
	set := t.sets[key]
	if set == nil {
		set = &tolerance{shape: gang.Shape{Tolerations: s.Tolerations}}
		t.sets[key], t.changed = set, true
	}
	if set.users += by; set.users == 0 {
		delete(t.sets, key)
		t.changed = true
	}
}

func (t *tolerances) countRoles(decl *gang.Gang, by int) {
	for i := range decl.Roles {
		t.count(&decl.Roles[i].Shape, by)
	}
}

// tolerate reports whether some workload tolerates all of the taints.
func (t *tolerances) tolerate(taints []gang.Taint) bool {
	for _, set := range t.sets {
		if !slices.ContainsFunc(taints, func(taint gang.Taint) bool { return !set.shape.Tolerates(taint) }) {
			return true
		}
	}
	return false
}

// supposeTolerations counts the nodes that a hypothetical gang tolerates as usable, until restore is called.
func (m *Machine) supposeTolerations(decl *gang.Gang) (restore func()) {
	m.recharge()
	own := tolerances{sets: map[string]*tolerance{}}
	own.countRoles(decl, 1)
	return m.queues.SupposeUnusable(m.book.Unusable(func(taints []gang.Taint) bool {
		return own.tolerate(taints) || m.tolerances.tolerate(taints)
	}))
}
