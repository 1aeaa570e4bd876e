package preemption

import (
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// Gang is a started gang that might be preempted. Pods beyond the gang's required minimum can be evicted individually.
// The required pods can be evicted only together with the whole gang, unless they are Replaceable.
type Gang struct {
	ID gang.ID
	// RunsMinimum is true if all required pods of the gang are running. If RunsMinimum is false, the gang's optional
	// pods substitute for the missing required pods, and are evicted only with the whole gang.
	RunsMinimum bool
	// NonPreemptible is true if the gang's required pods must not be evicted. Movable specifies which pods can be moved
	// to other nodes.
	NonPreemptible bool
	Movable        gang.Movable
	// Members lists all pods of the gang, oldest first. Elastic lists only the optional pods (beyond the gang's
	// minimum), in the order of their slots.
	Members, Elastic []Member
	// Replaceable lists the required pods that may be evicted individually if an optional pod of their Kind takes their place.
	Replaceable []Member
	// Slots lists the gang's reservations for pods that are not bound yet.
	Slots []ledger.SlotID
	// Reserved is the total capacity of the reservations in Slots.
	Reserved resource.Vector
	// Loss holds the queue.Loss fields that are the same for every eviction from this gang: the queue, the priority,
	// and whether the gang has exceeded its maximum run time.
	Loss queue.Loss
}

// Member is a member of a Gang.
type Member struct {
	ID gang.PodID
	// Kind is equal for members that can take each other's place. It is needed only if the gang has Replaceable members.
	Kind string
	// Budgets lists the disruption budgets that cover the member.
	Budgets                      []string
	Request                      resource.Vector
	Bound, Terminating, Evicting bool
	// Ran is a lower bound of the member's runtime. Lost is the time since its last checkpoint, which an eviction would
	// waste.
	Ran, Lost time.Duration
}

// mayLeave reports whether the pod may be evicted individually. It checks only the pod's own state, not the state of
// the gang.
func (m *Member) mayLeave(l *Limits) bool {
	return m.Bound && !m.Terminating && !m.Evicting && m.hasRunLongEnough(l)
}

func (m *Member) hasRunLongEnough(l *Limits) bool { return m.Ran >= l.MinRuntime }

func (m *Member) pod() Pod {
	switch len(m.Budgets) {
	case 0:
		return Pod{ID: m.ID}
	case 1:
		return Pod{ID: m.ID, Budget: m.Budgets[0]}
	}
	return Pod{ID: m.ID, Budget: severalBudgets}
}

// Consolidatable returns the Units of a gang (single pods or the whole gang) that may be moved to other nodes. The
// argument all is the cluster's total capacity for gangs. The function elsewhere returns the planner request for
// placing a Unit again.
func (g *Gang) Consolidatable(l *Limits, all resource.Vector, elsewhere func(*Unit) planner.Request) []Unit {
	if g.Movable == gang.MovableNone || !g.RunsMinimum {
		return nil
	}
	units := g.elastic(l, all)
	if g.mayMoveWhole(l) {
		units = append(units, g.whole(all))
	}
	for i := range units {
		units[i].Elsewhere = elsewhere(&units[i])
	}
	return units
}

// mayMoveWhole reports whether all pods of a gang may be moved together. It returns false for a gang that has reserved
// capacity for pods that do not exist yet. Evicting such a gang releases the reserved capacity immediately, and that
// capacity alone might be enough, so the gang's pods would be evicted unnecessarily.
func (g *Gang) mayMoveWhole(l *Limits) bool {
	return g.Movable == gang.MovableWhole && !g.NonPreemptible && len(g.Slots) == 0 &&
		!slices.ContainsFunc(g.Members, func(m Member) bool { return !m.mayLeave(l) })
}

// reclaimable returns the Units of g (single pods or the whole gang) that may be evicted for a waiting gang that is
// entitled to the capacity.
func (g *Gang) reclaimable(l *Limits, all resource.Vector) []Unit {
	var units []Unit
	if g.RunsMinimum {
		units = g.elastic(l, all)
	}
	hasJustCome := func(m Member) bool { return m.Bound && !m.hasRunLongEnough(l) }
	if !g.NonPreemptible && !slices.ContainsFunc(g.Members, hasJustCome) {
		if u := g.whole(all); len(u.Pods) > 0 { // otherwise all pods are already being evicted
			units = append(units, u)
		}
	}
	return units
}

// elastic returns one Unit for each pod that can be evicted individually.
func (g *Gang) elastic(l *Limits, all resource.Vector) []Unit {
	var units []Unit
	spare := map[string]int{}
	for i := range g.Elastic {
		if m := &g.Elastic[i]; m.mayLeave(l) {
			units = append(units, Unit{Gang: g.ID, Pods: []Pod{m.pod()}, Cost: Cost(m.Request, all, m.Lost), kind: m.Kind})
			spare[m.Kind]++
		}
	}
	for i := range g.Replaceable {
		if m := &g.Replaceable[i]; m.mayLeave(l) && spare[m.Kind] > 0 {
			units = append(units, Unit{Gang: g.ID, Pods: []Pod{m.pod()}, Cost: Cost(m.Request, all, m.Lost) * ofReplaceable, kind: m.Kind})
		}
	}
	for i := range units {
		units[i].spare = spare[units[i].kind]
	}
	return units
}

// whole returns the Unit for evicting the whole gang. The Unit contains all the gang's slots, and the gang's bound pods
// except the pods that are already being evicted.
func (g *Gang) whole(all resource.Vector) Unit {
	u := Unit{Gang: g.ID, Whole: true, Slots: append([]ledger.SlotID(nil), g.Slots...)}
	for i := range g.Members {
		if m := &g.Members[i]; m.Bound && !m.Evicting {
			u.Pods = append(u.Pods, m.pod())
			u.Cost += Cost(m.Request, all, m.Lost) * OfGang
		}
	}
	if !g.Reserved.IsZero() {
		u.Cost += Cost(g.Reserved, all, 0) * OfGang
	}
	return u
}
