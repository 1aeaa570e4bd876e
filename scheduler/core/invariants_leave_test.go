package core

import (
	"fmt"
	"slices"

	"muster.sh/muster/scheduler/gang"
)

// Invariants of the eviction of a gang that has fallen below its minimum.

// evictionsAreInOrder checks that only running members of a leaving gang are evicted, and only after the eviction is
// stored. The owner must be evicted before the members that it would replace, and no pod is evicted twice at the same
// time.
func evictionsAreInOrder(s Seen) error {
	answered, _ := s.Event.(Evicted)
	for _, d := range s.Out {
		e, ok := d.(Evict)
		if !ok {
			continue
		}
		g := s.Machine.groups[e.Gang]
		switch mem := s.Machine.members[e.Pod]; {
		case g == nil || mem == nil || mem.Gang != e.Gang:
			return fmt.Errorf("%s is evicted, but is not a member of %s", e.Pod, e.Gang)
		case s.Machine.movedAlone(e.Pod) != nil, slices.Contains(s.Out, Decision(CancelEviction{Gang: e.Gang, Pod: e.Pod})):
			// The pod is moved individually, or its eviction is canceled immediately.
		case g.phase != Leaving || !s.Leaving(e.Gang):
			return fmt.Errorf("%s of %s is evicted, and the gang is %s; eviction stored: %t", e.Pod, e.Gang, g.phase, s.Leaving(e.Gang))
		case mem.state != bound || mem.terminating:
			return fmt.Errorf("%s is evicted, and does not run", e.Pod)
		case s.Before.evicting[e.Pod] && answered.ID != e.Pod && !e.Delete:
			return fmt.Errorf("%s is evicted twice", e.Pod)
		}
		if owner := g.members[gang.PodID(g.decl.Owner.UID)]; g.phase == Leaving && owner != nil && owner.ID != e.Pod && owner.state == bound && !owner.terminating {
			return fmt.Errorf("%s is evicted before the owner of its gang, %s", e.Pod, owner.ID)
		}
	}
	return nil
}

// departuresGoOn checks that a leaving gang holds capacity only for its bound members, and that each running member is
// being evicted unless a reason is recorded.
func departuresGoOn(s Seen) error {
	m := s.Machine
	for id, g := range m.groups {
		if g.phase != Leaving {
			continue
		}
		for _, slot := range m.book.Holding(id).Slots {
			if mem := m.members[slot.Claimant]; mem == nil || mem.state != bound {
				return fmt.Errorf("%s is leaving, but holds capacity for a %s on %s", id, slot.Role, slot.Node)
			}
		}
		if g.all[bound] == 0 {
			return fmt.Errorf("%s is leaving, but has no members left", id)
		}
		if g.eviction.requested != g.eviction.stored || !g.retryAt.IsZero() || g.isOnNotice() {
			continue // the eviction is announced or being stored, or a write is pending
		}
		if !g.eviction.stored {
			return fmt.Errorf("%s is leaving, but that is not being stored", id)
		}
		if evicting := countMembers(g, func(mem *member) bool { return mem.evicting }); g.runs() && evicting == 0 {
			return fmt.Errorf("%s is leaving, but no member is being evicted", id)
		}
		kept := countMembers(g, func(mem *member) bool { return mem.evictionError != "" && mem.runs() })
		if reported := g.verdictCode() == gang.Kept; reported != (kept > 0) {
			return fmt.Errorf("%s is leaving, and %d members cannot be evicted; reported: %t", id, kept, reported)
		}
	}
	return nil
}

func countMembers(g *group, test func(*member) bool) int {
	n := 0
	for _, mem := range g.order {
		if test(mem) {
			n++
		}
	}
	return n
}

// minimumIsEnforced checks that a gang is evicted exactly when it has been below its minimum for as long as its policy
// allows.
func minimumIsEnforced(s Seen) error {
	m := s.Machine
	for id, g := range m.groups {
		policy, before := g.decl.BelowMinimum.Policy, s.Before.gangs[id]
		if g.phase == Leaving && before.phase == Started && !m.movesWhole(id) && !s.gaveWay(g) {
			early := before.restoreBy.After(m.now) || (before.restoreBy.IsZero() && policy == gang.EvictAfterTimeout)
			if policy == gang.Continue || early || hasMinimum(g, g.raised) {
				return fmt.Errorf("%s goes under policy %s, its time is up at %s, it has lost members: %t", id, policy, before.restoreBy, !hasMinimum(g, g.raised))
			}
		}
		if g.phase != Started || policy == gang.Continue {
			continue
		}
		harmed := !hasMinimum(g, g.raised)
		if late := !g.restoreBy.After(m.now); harmed == g.restoreBy.IsZero() || (harmed && late) {
			return fmt.Errorf("%s has lost members: %t, its time is up at %s, under policy %s", id, harmed, g.restoreBy, policy)
		}
	}
	return nil
}

// gaveWay reports whether the capacity that a gang held let another gang start in the same step.
func (s Seen) gaveWay(g *group) bool {
	return g.eviction.why != lostMembers && (len(s.started()) > 0 || s.restored())
}

// hasMinimum reports whether a gang's bound members meet its minimum, ignoring the given raise.
func hasMinimum(g *group, but raise) bool {
	isBound := func(mem *member) bool { return mem.state == bound }
	for _, r := range g.decl.Roles {
		if countMembers(g, func(mem *member) bool { return isBound(mem) && mem.Role == r.Name }) < g.minimum(r)-but.byRole[r.Name] {
			return false
		}
	}
	return countMembers(g, isBound) >= g.minimumInAll()-but.inAll
}

// Unharmed holds the gangs that have had their whole minimum since they started, with the pods that ran at that time.
// None of those pods has ended since, across leader changes.
type Unharmed map[gang.ID][]gang.PodID

// Note returns an error if an unharmed gang is evicted for missing members, because it can only have raised its
// minimum.
func (u Unharmed) Note(m *Machine, runs func(gang.PodID) bool) error {
	for id, pods := range u {
		if slices.ContainsFunc(pods, func(id gang.PodID) bool { return !runs(id) }) {
			delete(u, id)
		}
	}
	for id, g := range m.groups {
		if _, unharmed := u[id]; unharmed && g.phase == Leaving && g.eviction.why == lostMembers {
			return fmt.Errorf("%s asks for %d members, and its existing members are evicted", id, g.minimumInAll())
		}
		if g.phase != Started || g.all[bound] == 0 || !hasMinimum(g, raise{}) {
			continue
		}
		u[id] = nil
		for _, mem := range g.order {
			if mem.state == bound {
				u[id] = append(u[id], mem.ID)
			}
		}
	}
	return nil
}
