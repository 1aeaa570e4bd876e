package core

import (
	"fmt"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// Invariants of the parts of the demand that queues limit separately: capacity for expected members, and
// non-preemptible capacity.

// expectedCapacityIsLimited checks that no start takes a queue or its ancestors beyond their limit for expected
// members.
func expectedCapacityIsLimited(s Seen) error {
	fresh := map[gang.ID]bool{}
	for _, g := range s.started() {
		fresh[g.decl.ID] = true
	}
	for _, g := range s.started() {
		own := s.Machine.unclaimedOf(g)
		for _, at := range s.Machine.chain(g) {
			for _, limit := range at.MaxExpected {
				held := s.expectedIn(at.Name, fresh).Get(limit.Name)
				if own.Get(limit.Name) > 0 && held > limit.Value {
					return fmt.Errorf("%s starts, and queue %s holds %s of %s for members without a pod", g.decl.ID, at.Name, resource.Format(limit.Name, held), resource.Format(limit.Name, limit.Value))
				}
			}
		}
	}
	return nil
}

func (m *Machine) unclaimedOf(g *group) resource.Vector {
	var sum resource.Vector
	for _, slot := range m.book.OfGang(g.decl.ID) {
		if slot.Claimant == "" {
			sum = sum.Add(slot.Shape.Request)
		}
	}
	return sum
}

// expectedIn returns the capacity held for expected members in a queue and its descendants, by gangs that start in this
// step and by gangs that held it before. Lost members of a started gang are expected again regardless of the limit.
func (s Seen) expectedIn(name string, fresh map[gang.ID]bool) resource.Vector {
	var sum resource.Vector
	for id, g := range s.Machine.groups {
		if !s.Machine.isIn(g, name) {
			continue
		}
		for _, slot := range s.Machine.book.OfGang(id) {
			if slot.Claimant == "" && (fresh[id] || s.Before.slots[slot.ID] != nil) {
				sum = sum.Add(slot.Shape.Request)
			}
		}
	}
	return sum
}

func (m *Machine) isIn(g *group, name string) bool {
	for _, at := range m.chain(g) {
		if at.Name == name {
			return true
		}
	}
	return false
}

// grantsAreLimited checks that no queue exceeds its non-preemptible limit, and that a starting gang is granted all that
// it asks for.
func grantsAreLimited(s Seen) error {
	m := s.Machine
	for _, g := range s.started() {
		if g.wantsNonPreemptible() && !g.capacityOfMinimum().Fits(g.grant.amount) {
			return fmt.Errorf("%s starts, and is granted %s of %s", g.decl.ID, g.grant.amount, g.capacityOfMinimum())
		}
	}
	for id, g := range m.groups {
		if !g.isNonPreemptible() {
			continue
		}
		before := s.Before.gangs[id].grant
		if g.phase == Waiting || g.phase == Collecting || g.phase == Started && (!g.decl.NonPreemptible || g.grant.queue != g.queueName()) {
			return fmt.Errorf("%s is %s, and is granted %s", id, g.phase, g.grant.amount)
		}
		if before.queue != g.grant.queue || s.Before.gangs[id].epoch != g.epoch && g.phase != Leaving {
			before = grant{}
		}
		if err := m.isWithinGrants(g, g.grant.amount.Short(before.amount)); err != nil {
			return err
		}
	}
	return nil
}

// isWithinGrants checks the grants of a gang's queues against their limits, for the newly granted resources.
func (m *Machine) isWithinGrants(g *group, more resource.Vector) (err error) {
	for _, at := range m.chain(g) {
		var granted resource.Vector
		for _, other := range m.groups {
			if m.isIn(other, at.Name) {
				granted = granted.Add(other.grant.amount)
			}
		}
		more.Each(func(name string, _ int64) {
			limit := at.Entitled.Get(name)
			hasShare := func(q queue.Record) bool { return q.Parent == at.Parent && q.Entitled.Get(name) > 0 }
			if (resource.HasFlavor(name) || name == resource.GPUMemory) && !slices.ContainsFunc(m.queues.Records(), hasShare) {
				return // The resource is not divided among these queues.
			}
			if own, named := at.MaxNonPreemptible.Get(name); named {
				limit = min(limit, own)
			}
			if has := granted.Get(name); has > limit && err == nil {
				err = fmt.Errorf("%s is granted more, and queue %s has granted %s of %s", g.decl.ID, at.Name, resource.Format(name, has), resource.Format(name, limit))
			}
		})
	}
	if !more.IsZero() && !m.queues.Grants(g.queueName()) {
		return fmt.Errorf("%s is granted %s, and no queue grants any", g.decl.ID, more)
	}
	return err
}

// nonPreemptibleIsKept checks that a non-preemptible gang loses only members above its minimum to preemption.
func nonPreemptibleIsKept(s Seen) error {
	for _, u := range s.moved() {
		if g := s.Machine.groups[u.Gang]; u.Whole && g.isNonPreemptible() {
			return fmt.Errorf("%s is evicted, and queue %s has granted that it is not", u.Gang, g.grant.queue)
		}
	}
	return nil
}

// takesOf reports whether a started gang took quota that an earlier gang waits for. If the earlier gang has waited for
// one part of the demand, every part that it requests counts.
func (s Seen) takesOf(late, early *group) bool {
	if !early.quota.lacks.OfPart() {
		return true
	}
	if before := s.Before.gangs[early.decl.ID].quota; before == nil || !before.OfPart() {
		return false
	}
	asks, takes := early.demand(early.need()), false
	asks.Expected.Each(func(name string, _ int64) { takes = takes || s.Machine.unclaimedOf(late).Get(name) > 0 })
	asks.NonPreemptible.Each(func(name string, _ int64) { takes = takes || late.grant.amount.Get(name) > 0 })
	return takes
}

// Parts returns the separately limited parts that gangs wait for, and the number of non-preemptible gangs. Tests use it
// to check their coverage.
func (m *Machine) Parts() (waits map[queue.Part]bool, granted int) {
	waits = map[queue.Part]bool{}
	for _, g := range m.groups {
		if g.phase == Waiting && g.quota.lacks != nil && !g.quota.lacks.Never {
			waits[g.quota.lacks.Part] = true
		}
		if g.isNonPreemptible() {
			granted++
		}
	}
	return waits, granted
}
