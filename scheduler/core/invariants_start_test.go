package core

import (
	"fmt"
	"slices"

	"muster.sh/muster/scheduler/gang"
)

// Invariants of a gang's start: the whole minimum is reserved first and then passes the latch.

func preBindsForTheWhole(s Seen) error {
	for i, d := range s.Out {
		open, ok := d.(OpenPreBind)
		if !ok {
			continue
		}
		g := s.Machine.groups[open.Gang]
		if g == nil || g.epoch != open.Epoch || g.phase != Starting {
			return fmt.Errorf("volumes of %s are bound for epoch %d", open.Gang, open.Epoch)
		}
		if err := s.whole(g, reserved, s.Out[i:]); err != nil {
			return fmt.Errorf("volumes of %s are bound: %w", open.Gang, err)
		}
	}
	return nil
}

func latchOpensForTheWhole(s Seen) error {
	for i, d := range s.Out {
		open, ok := d.(OpenLatch)
		if !ok {
			continue
		}
		g := s.Machine.groups[open.Gang]
		if g == nil || g.epoch != open.Epoch {
			return fmt.Errorf("the latch of %s opens for epoch %d", open.Gang, open.Epoch)
		}
		before := s.Before.gangs[open.Gang]
		planned := (before.phase == Storing || before.phase == Starting) && before.epoch == open.Epoch
		if !planned && g.all[bound] > 0 {
			continue // already partly bound, so the gang is completed
		}
		if err := s.whole(g, latched, s.Out[i:]); err != nil {
			return fmt.Errorf("the latch of %s opens: %w", open.Gang, err)
		}
	}
	return nil
}

// whole checks that every member of the minimum has a slot, and has either reached the given state or is expected and
// stored. A member that was released later in the same step than the latch opened counts as expected.
func (s Seen) whole(g *group, far memberState, after []Decision) error {
	perRole, sum, expected := map[string]int{}, 0, false
	for _, slot := range s.Machine.book.OfGang(g.decl.ID) {
		if slot.Elastic {
			continue
		}
		perRole[slot.Role]++
		sum++
		late := slices.ContainsFunc(after, func(d Decision) bool { r, ok := d.(Release); return ok && r.Pod == slot.Claimant })
		if slot.Claimant == "" {
			expected = true
		} else if mem := s.Machine.members[slot.Claimant]; mem.state < far && !late {
			return fmt.Errorf("%s has not reached that state", mem.ID)
		}
	}
	for _, r := range g.decl.Roles {
		if perRole[r.Name] < g.minimum(r) {
			return fmt.Errorf("%d of %d %s are held", perRole[r.Name], g.minimum(r), r.Name)
		}
	}
	if sum < g.minimumInAll() {
		return fmt.Errorf("%d of %d members are held", sum, g.minimumInAll())
	}
	if expected {
		return s.stored(g)
	}
	return nil
}

// stored checks that the Reservation contains the slots of expected members. Existing members need no entry.
func (s Seen) stored(g *group) error {
	left := slices.Clone(s.Stored(g.decl.ID))
	for _, slot := range s.Machine.book.OfGang(g.decl.ID) {
		if slot.Claimant != "" {
			continue
		}
		i := slices.Index(left, ReservedSlot{Role: slot.Role, Node: slot.Node})
		if i < 0 {
			return fmt.Errorf("a %s is held on %s, stored is %v", slot.Role, slot.Node, s.Stored(g.decl.ID))
		}
		left = slices.Delete(left, i, i+1)
	}
	return nil
}

// startsTogether checks that members with a required topology are planned into one domain.
func startsTogether(s Seen) error {
	for id, g := range s.Machine.groups {
		if before := s.Before.gangs[id]; before.epoch == g.epoch || !g.starting() {
			continue
		}
		for _, t := range g.allTopologyRules() {
			nodes, excluded := g.nodesOf(t.role), g.excludedDomain(t.scope)
			if len(nodes) > 0 && !s.inOneDomain(nodes, t.Levels, excluded) {
				return fmt.Errorf("%s starts on %v, which share no domain of %v, or only an excluded domain", id, nodes, t.Levels)
			}
		}
	}
	return nil
}

func (g *group) allTopologyRules() []topologyRule {
	out := (&group{decl: gang.Gang{Topology: g.decl.Topology}}).topologyRules("")
	for i := range g.decl.Roles {
		if r := &g.decl.Roles[i]; r.Topology.Required {
			out = append(out, topologyRule{r.Topology, ofRole(r.Name), r})
		}
	}
	return out
}

func (s Seen) inOneDomain(nodes, levels []string, excluded func(level, name string) bool) bool {
	return slices.ContainsFunc(levels, func(level string) bool {
		first := s.Machine.book.Node(nodes[0]).Domain(level)
		return first != "" && (excluded == nil || !excluded(level, first)) &&
			!slices.ContainsFunc(nodes, func(n string) bool { return s.Machine.book.Node(n).Domain(level) != first })
	})
}

// staysTogether checks that members with a required topology are still in one domain after one of them has chosen its
// node.
func staysTogether(s Seen) error {
	chose, _ := s.Event.(NodeChosen)
	mem := s.Machine.members[chose.ID]
	if mem == nil || !s.Machine.groups[mem.Gang].starting() {
		return nil
	}
	g := s.Machine.groups[mem.Gang]
	for _, t := range g.topologyRules(mem.Role) {
		var before []string
		for _, slot := range s.Before.slots {
			if slot.Gang == mem.Gang && (t.role == nil || slot.Role == t.role.Name) {
				before = append(before, slot.Node)
			}
		}
		if now := g.nodesOf(t.role); s.inOneDomain(before, t.Levels, nil) && !s.inOneDomain(now, t.Levels, nil) {
			return fmt.Errorf("%s of %s goes to %s, and the members are on %v, which share no domain of %v", mem.ID, mem.Gang, chose.Node, now, t.Levels)
		}
	}
	return nil
}

// strayedAreNotAwaited checks that members that lost their placement return in time or are marked as strays.
func strayedAreNotAwaited(s Seen) error {
	for id, g := range s.Machine.groups {
		for _, mem := range g.order {
			if mem.isOut() && mem.isPresent() && s.Machine.book.ClaimedBy(mem.ID) == nil && !g.returnBy.After(s.Machine.now) {
				return fmt.Errorf("%s waits for %s, which has lost its place and does not come back", id, mem.ID)
			}
		}
	}
	return nil
}

func storedBeforeRelease(s Seen) error {
	for _, d := range s.Out {
		r, ok := d.(Release)
		if !ok {
			continue
		}
		g := s.Machine.groups[r.Gang]
		if g != nil && g.phase == Starting && s.Machine.book.Holding(g.decl.ID).Unclaimed() > 0 {
			if err := s.stored(g); err != nil {
				return fmt.Errorf("%s is released: %w", r.Pod, err)
			}
		}
	}
	return nil
}

func releasesAreInOrder(s Seen) error {
	out := map[gang.PodID]Epoch{}
	for _, d := range s.Out {
		r, ok := d.(Release)
		if !ok {
			continue
		}
		if _, twice := out[r.Pod]; twice {
			return fmt.Errorf("%s is released twice in one step", r.Pod)
		}
		out[r.Pod] = r.Epoch
		if g := s.Machine.groups[r.Gang]; g == nil || g.members[r.Pod] == nil || g.members[r.Pod].epoch != r.Epoch {
			return fmt.Errorf("%s is released with epoch %d", r.Pod, r.Epoch)
		}
	}
	return nil
}
