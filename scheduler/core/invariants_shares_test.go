package core

import (
	"fmt"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

// Invariants of checked plans, of running gangs that reclaim, and of the inputs of fair shares.

// evictionsAreChecked checks that the preemptor gets the nodes that the filters accepted, and that all victims of that
// check are evicted unless they are already leaving.
func evictionsAreChecked(s Seen) error {
	m, pre := s.Machine, s.begun()
	if !m.opts.CheckPlans || len(s.moved()) == 0 || len(m.groups[pre.For].claim().members) == 0 {
		return nil
	}
	c := s.Before.gangs[pre.For].check
	if e, ok := s.Event.(PlanChecked); ok && e.Gang == pre.For && e.Epoch == c.epoch {
		c.result = &e.Result
	}
	if c.result == nil || c.result.Rejection != nil {
		return fmt.Errorf("%v are evicted for %s after the check %+v", s.moved(), pre.For, c.result)
	}
	isSpared := func(d Decision) bool {
		set, is := d.(SetNotice)
		return is && !set.Notice.IsZero() && m.members[set.Pod].notice.IsZero()
	}
	if m.groups[pre.For].pinned == nil && slices.ContainsFunc(s.Out, isSpared) {
		return nil // The gang does not depend on the filters, and a smaller plan has replaced the checked one.
	}
	for i, mem := range c.members {
		if c.alternatives {
			mem.Node = c.result.Nodes[i]
		}
		if !pre.IsOn(mem.Node) {
			return fmt.Errorf("%s was checked on %s, and gets %v", mem.Pod, mem.Node, pre.Takes)
		}
	}
	if c.alternatives {
		c.victims = c.result.Victims
	}
	for _, v := range c.victims {
		g := m.groups[v.Gang]
		stays := g != nil && slices.ContainsFunc(g.order, func(mem *member) bool {
			return (v.Pod == "" || v.Pod == mem.ID) && mem.runs() && !mem.evicting && !mem.isOnNotice() && g.phase != Leaving
		})
		if stays {
			return fmt.Errorf("the plan of %s was checked without %v, which stays", pre.For, v)
		}
	}
	return nil
}

func growthTakesLittle(s Seen) error {
	m, pre := s.Machine, s.begun()
	if pre == nil || m.groups[pre.For].growth == 0 {
		return nil
	}
	if g := m.groups[pre.For]; m.reserving[pre.For] && !g.decl.MinResources.Fits(m.book.Charge(pre.For).Sub(g.heldInReserve())) {
		return nil // Members within MinResources count as part of the minimum.
	}
	for _, u := range pre.Victims {
		if g := m.groups[u.Gang]; u.Whole && !g.decl.SinglePod || u.Loss.Queue == m.groups[pre.For].queueName() || pre.Kind != preemption.Reclaim {
			return fmt.Errorf("%s grows at the cost of %v", pre.For, u)
		}
	}
	return nil
}

func queuesAreSticky(s Seen) error {
	if _, edited := s.Event.(GangSet); !edited {
		return nil
	}
	for id, before := range s.Before.gangs {
		g := s.Machine.groups[id]
		if g == before.group && before.phase == Started && g.phase == Started && g.epoch == before.epoch && g.queueName() != before.queue {
			return fmt.Errorf("%s runs, and moves from queue %s to %s", id, before.queue, g.queueName())
		}
	}
	return nil
}

// demandIsKnown compares the incremental inputs of the fair shares with a fresh count.
func demandIsKnown(s Seen) error {
	m := s.Machine
	if !m.synced || m.unfinished {
		return nil
	}
	var shapes []gang.Shape
	for id, g := range m.groups {
		if known, want := m.queues.Pending(id), g.pending(); !known.Equal(want) || g.addsNoDemand != g.cannotStart() {
			return fmt.Errorf("%s waits for %s, but its queue has recorded %s; cannot start: %t", id, want, known, g.addsNoDemand)
		}
		for _, mem := range g.order {
			shapes = append(shapes, mem.Shape)
		}
		for _, r := range g.decl.Roles {
			shapes = append(shapes, r.Shape)
		}
	}
	if known, want := m.book.Unusable(m.tolerances.tolerate), m.unusableFor(shapes); !known.Equal(want) {
		return fmt.Errorf("%s is unusable, but %s is recorded", want, known)
	}
	return nil
}

// unusableFor returns the free capacity of the nodes that accept none of the given shapes, ignoring node affinity.
func (m *Machine) unusableFor(shapes []gang.Shape) resource.Vector {
	var sum resource.Vector
	for _, row := range m.book.View().Rows {
		takes := func(s gang.Shape) bool { return cluster.Takes(row.Node, &gang.Shape{Tolerations: s.Tolerations}) }
		if takes(gang.Shape{}) || slices.ContainsFunc(shapes, takes) {
			continue
		}
		for _, slot := range m.book.OnNode(row.Node.Name) {
			if m.book.Counts(slot) {
				row.Free = row.Free.Add(slot.Shape.Request)
			}
		}
		sum = sum.Add(row.Node.Quota(row.Free.Positive()))
	}
	return sum
}

func minResourcesAreHeld(s Seen) error {
	m := s.Machine
	for _, g := range s.started() {
		if has := m.book.Charge(g.decl.ID); !g.minResources().Fits(has) {
			return fmt.Errorf("%s starts with %s, and needs %s", g.decl.ID, has, g.minResources())
		}
	}
	for id, g := range m.groups {
		held := g.heldInReserve()
		if !held.IsZero() && (g.phase != Started && !g.starting() || g.phase == Started && !g.reserve.until.After(m.now)) {
			return fmt.Errorf("%s is %s and holds %s until %s", id, g.phase, held, g.reserve.until)
		}
	}
	return nil
}
