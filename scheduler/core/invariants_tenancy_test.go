package core

import (
	"fmt"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/queue"
)

// Invariants of tenants' queues.

// queuesAreChargedRightly checks the usage charged to queues against the ledger's totals for all gangs.
func queuesAreChargedRightly(s Seen) error {
	m := s.Machine
	want := map[string]resource.Vector{}
	for id, g := range m.groups {
		if g.declared && g.admission != nil {
			want[g.queueName()] = want[g.queueName()].Add(m.book.Charge(id))
		}
	}
	for _, r := range m.queues.Records() {
		// Undeclared gangs, and pods of ended gangs, stay charged to their previous queue.
		if !want[r.Name].Fits(r.Used) {
			return fmt.Errorf("queue %s is charged for %s, its gangs have %s", r.Name, r.Used, want[r.Name])
		}
	}
	if have, all := m.book.ChargedInAll(), m.queues.Used(queue.Root); !have.Equal(all) {
		return fmt.Errorf("all queues are charged for %s, all gangs have %s", all, have)
	}
	return nil
}

// quotasAreKept checks that no start, and no member above a minimum, takes a queue or its ancestors beyond their
// limits.
func quotasAreKept(s Seen) error {
	for _, g := range s.started() {
		if why := g.deniedReason(); why != "" {
			return fmt.Errorf("%s starts, and %s", g.decl.ID, why)
		}
		if b := s.Machine.backoffs[g.decl.Owner.Namespace]; g.decl.Expects() && b.until.After(s.Machine.now) {
			return fmt.Errorf("%s starts with expected members, although members failed to arrive %d times in its namespace", g.decl.ID, b.times)
		}
		granted := s.Machine.book.Charge(g.decl.ID)
		for _, mem := range g.order { // A pod that is being called back from an earlier start is still charged.
			if p, charged := s.Machine.book.Pod(mem.ID); charged && mem.stray {
				granted = granted.Sub(s.Machine.book.PodQuota(&p))
			}
		}
		if err := s.Machine.isWithinQuota(g, granted); err != nil {
			return err
		}
	}
	for _, slot := range s.Machine.allSlots() {
		mem := s.Machine.members[slot.Claimant]
		if slot.Elastic && s.Before.slots[slot.ID] == nil && mem != nil && mem.state != bound && !mem.roams && s.Before.gangs[slot.Gang].reserve.IsZero() {
			if err := s.Machine.isWithinQuota(s.Machine.groups[slot.Gang], s.Machine.book.SlotQuota(slot)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *Machine) isWithinQuota(g *group, more resource.Vector) error {
	for _, at := range m.chain(g) {
		for _, limit := range at.Capability {
			if used := at.Used.Get(limit.Name); more.Get(limit.Name) > 0 && used > limit.Value {
				return fmt.Errorf("%s gets capacity, and queue %s has %s of %s", g.decl.ID, at.Name, resource.Format(limit.Name, used), resource.Format(limit.Name, limit.Value))
			}
		}
	}
	return nil
}

// guaranteesAreKept checks that no start, and no member above a minimum, uses capacity that is guaranteed to other
// queues. It uses plain sums of usage and guarantees.
func guaranteesAreKept(s Seen) error {
	m := s.Machine
	for _, g := range s.started() {
		if err := m.leavesGuarantees(g, m.book.Charge(g.decl.ID)); err != nil {
			return err
		}
	}
	for _, slot := range m.allSlots() {
		mem := m.members[slot.Claimant]
		if slot.Elastic && s.Before.slots[slot.ID] == nil && mem != nil && mem.state != bound && !mem.roams && s.Before.gangs[slot.Gang].reserve.IsZero() {
			if err := m.leavesGuarantees(m.groups[slot.Gang], s.Machine.book.SlotQuota(slot)); err != nil {
				return err
			}
		}
	}
	return nil
}

// leavesGuarantees walks up from a gang's queue while the usage exceeds the guarantee, and checks the capacity left for
// the sibling queues.
func (m *Machine) leavesGuarantees(g *group, got resource.Vector) (err error) {
	records, promised, total := m.queues.Records(), m.recordsWithPromises(), m.book.ForGangs()
	for _, used := range m.book.OnLostNodes() {
		total = total.Add(used)
	}
	got.Each(func(name string, _ int64) {
		for _, at := range m.chain(g) {
			if at.Used.Get(name) <= at.Guaranteed.Get(name) {
				return // nothing was borrowed
			}
			limit, limited, above := total.Get(name), true, queue.Root
			if at.Parent != "" {
				i := slices.IndexFunc(records, func(r queue.Record) bool { return r.Name == at.Parent })
				limit, limited = records[i].Capability.Get(name)
				above = at.Parent
			}
			_, committed := sumsOf(records, at.Parent, name)
			has, due := sumsOf(promised, at.Parent, name)
			if limited && committed > limit && due > has && err == nil {
				err = fmt.Errorf("%s gets capacity, and of %s in %s, which has %s, %s is used or guaranteed to others",
					g.decl.ID, name, above, resource.Format(name, limit), resource.Format(name, committed))
			}
		}
	})
	return err
}

// sumsOf returns the usage and the committed capacity of a queue's children.
func sumsOf(records []queue.Record, parent, name string) (used, committed int64) {
	for _, r := range records {
		if r.Parent == parent {
			used, committed = used+r.Used.Get(name), committed+committedBy(records, r, name)
		}
	}
	return used, committed
}

// recordsWithPromises returns the queue records with the capacity reserved for preemptors counted as usage, because
// that capacity fulfills their guarantee.
func (m *Machine) recordsWithPromises() []queue.Record {
	records := m.queues.Records()
	for _, pre := range m.holds.Preemptions() {
		for _, at := range m.chain(m.groups[pre.For]) {
			i := slices.IndexFunc(records, func(r queue.Record) bool { return r.Name == at.Name })
			if !pre.Exclusive {
				records[i].Used = records[i].Used.Add(m.claimed(m.groups[pre.For]))
			}
		}
	}
	return records
}

// committedBy returns a queue's usage plus the unused guarantees of the queue and its descendants.
func committedBy(records []queue.Record, of queue.Record, name string) int64 {
	own, below := of.Used.Get(name), int64(0)
	for _, r := range records {
		if r.Parent == of.Name {
			own -= r.Used.Get(name)
			below += committedBy(records, r, name)
		}
	}
	return max(own+below, of.Guaranteed.Get(name))
}

// queuesAreInOrder checks that no gang starts before an earlier gang of its queue that waits for quota. A gang that no node
// accepts keeps no quota from later gangs.
func queuesAreInOrder(s Seen) error {
	for _, late := range s.served() {
		e := late.queueEntry()
		for early := range s.Machine.queues.All() {
			g := s.Machine.groups[early.Gang]
			if early.Queue == e.Queue && byTurn(early, e) < 0 && !s.Machine.backfills(e.Queue) && s.Machine.waitsForQuota(g) && !g.isUnplaceable() && s.takesOf(late, g) {
				return fmt.Errorf("%s starts, and %s is before it in queue %s: %s", late.decl.ID, early.Gang, e.Queue, g.quota.lacks)
			}
		}
	}
	return nil
}

// waitsForQuota reports whether only quota keeps a gang waiting. A gang that is too big for the cluster, or has backed
// off, can be overtaken.
func (m *Machine) waitsForQuota(g *group) bool {
	return g.quota.lacks != nil && !g.quota.lacks.Never && !g.mayNotStart() && !m.steppedBack(g) &&
		fits(m.book.Without(m.endsByItself, nil), m.request(g, g.need()).Request)
}

// isGuaranteed reports whether a gang's queue or one of its ancestors has a guarantee.
func (m *Machine) isGuaranteed(g *group) bool {
	return slices.ContainsFunc(m.chain(g), func(r queue.Record) bool { return !r.Guaranteed.IsZero() })
}

// chain returns a gang's queue and its ancestors.
func (m *Machine) chain(g *group) []queue.Record {
	records := map[string]queue.Record{}
	for _, r := range m.queues.Records() {
		records[r.Name] = r
	}
	name := g.queueName()
	if !g.declared || g.admission == nil && g.phase != Waiting { // it stays in the queue that it had while it was declared
		name = m.queues.ChargedTo(g.decl.ID)
	}
	var out []queue.Record
	for at := records[name]; at.Name != ""; at = records[at.Parent] {
		out = append(out, at)
	}
	return out
}

// backfills reports whether a queue lets gangs overtake a gang that lacks quota.
func (m *Machine) backfills(name string) bool {
	return slices.ContainsFunc(m.queues.Records(), func(r queue.Record) bool { return r.Name == name && r.Backfill })
}
