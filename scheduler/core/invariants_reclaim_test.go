package core

import (
	"fmt"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// Invariants of reclaim.

// takesByRight checks the victims against the entitlements of the queues, using plain sums of their usage.
func takesByRight(s Seen) error {
	m, move := s.Machine, s.begun()
	if move == nil || move.Kind != preemption.Reclaim || !s.knew(move.Victims) {
		return nil
	}
	units, g, used, fresh := move.Victims, m.groups[move.For], s.usedBefore(), s.gotNow()
	own, more := m.chain(g), m.claimed(g)
	for k := range units {
		u, v := &units[k], m.groups[units[k].Gang]
		if d := v.maxRuntime(); u.Loss.Late && (d == 0 || m.now.Sub(v.launched) >= booking.Startup+d) {
			continue // the gang exceeded its runtime limit or its forecast: see OnForecasts
		}
		theirs := m.chain(v)
		if own[0].Name == theirs[0].Name {
			preemptorPriority, victimPriority := g.queueEntry().Priority, v.queueEntry().Priority
			if lower, elastic := victimPriority < preemptorPriority && !g.topPriority().NeverPreempts, !u.Whole && victimPriority <= preemptorPriority; !lower && !elastic {
				return fmt.Errorf("%v, whose priority is %d, is preempted by %s, whose priority is %d", *u, victimPriority, g.decl.ID, preemptorPriority)
			}
			continue
		}
		own, theirs := apart(own, theirs), apart(theirs, own)
		top := own[len(own)-1]
		if !slices.ContainsFunc([]string{resource.CPU, resource.Memory, resource.Pods, resource.GPU, resource.GPUMemory, "example.com/gpu", "example.com/gpu@x", "example.com/gpu@y", "cpu@y"}, func(name string) bool {
			within := slices.ContainsFunc([]queue.Record{top, own[0]}, func(q queue.Record) bool {
				_, share := s.shareRange(q, name)
				return used[q.Name].Sub(fresh[q.Name]).Sub(s.returnedBy(units)).Add(more).Get(name) <= share
			})
			return more.Get(name) > 0 && within && !slices.ContainsFunc(theirs, func(q queue.Record) bool {
				share, _ := s.shareRange(q, name)
				if c := confinementOf(g, &m.tolerances, m.request(g, g.claim()).Wants); c != nil && (top.Guaranteed.Get(name)+own[0].Guaranteed.Get(name) > 0 || c.isSharedBy(v) || len(fresh) > 0) {
					share = min(share, q.Guaranteed.Get(name))
				}
				// The unused guarantees of the victim's siblings count as usage of the parent.
				index := func(queueName string) int {
					return slices.IndexFunc(theirs, func(r queue.Record) bool { return r.Name == queueName })
				}
				taken := s.without(k, q.Name, used).Get(name)
				for _, r := range m.QueueRecords() {
					if parent := index(r.Parent); parent >= 0 && parent <= index(q.Name) && index(r.Name) < 0 {
						taken += max(r.Guaranteed.Get(name)-used[r.Name].Get(name), 0)
					}
				}
				return taken <= min(share, q.Entitled.Get(name))
			})
		}) {
			return fmt.Errorf("%v is preempted by %s, and no resource is borrowed there and within the share of %s", *u, g.decl.ID, top.Name)
		}
	}
	return nil
}

// returnedBy returns the usage of the given victims and the departing pods in the preemptor's queue, up to the usage of lower
// priorities there.
func (s Seen) returnedBy(victims []preemption.Unit) (sum resource.Vector) {
	m := s.Machine
	victims, own := slices.Clone(victims), m.groups[s.begun().For].queueName()
	for _, id := range m.departingPods() {
		if !s.goes(id) {
			victims = append(victims, preemption.Unit{Gang: m.members[id].Gang, Pods: []preemption.Pod{{ID: id}}})
		}
	}
	for _, u := range victims {
		if m.groups[u.Gang].queueName() == own {
			sum = sum.Add(s.has(&u))
		}
	}
	var lower resource.Vector
	for id, g := range m.groups {
		if g.queueName() == own && g.queueEntry().Priority < m.groups[s.begun().For].queueEntry().Priority {
			lower = lower.Add(m.book.Charge(id))
			for _, u := range victims {
				if u.Gang == id {
					lower = lower.Add(s.has(&u).Short(m.book.Charge(id))) // Its empty slots are already free.
				}
			}
		}
	}
	return sum.Sub(sum.Short(lower))
}

// borrowsWithout reports whether a subset of the victims spares the preemptor's own queue, and therefore reclaims beyond a share.
func (s Seen) borrowsWithout(units []preemption.Unit) bool {
	g := s.Machine.groups[s.begun().For]
	isOwn := func(u preemption.Unit) bool { return u.Loss.Queue == g.queueName() }
	if !slices.ContainsFunc(s.staying(units), isOwn) || len(slices.DeleteFunc(slices.Clone(units), isOwn)) == 0 {
		return false
	}
	return slices.ContainsFunc(s.Machine.chain(g), func(q queue.Record) bool {
		after := s.usedBefore()[q.Name].Add(s.Machine.claimed(g)).Sub(s.returnedBy(units))
		return !after.Fits(q.FairShare) || !after.Fits(q.Entitled)
	})
}

// claimed returns the quota that a gang's preemption is for.
func (m *Machine) claimed(g *group) resource.Vector { return g.demand(g.claim()).All }

// shareRange returns the fair share of a queue before and after the step, the smaller one first.
func (s Seen) shareRange(q queue.Record, name string) (low, high int64) {
	low, high = q.FairShare.Get(name), q.FairShare.Get(name)
	for _, before := range s.Before.queues {
		if before.Name == q.Name {
			low, high = min(low, before.FairShare.Get(name)), max(high, before.FairShare.Get(name))
		}
	}
	return low, high
}

// apart returns the queues of one path to the root that are not on the other path.
func apart(way, other []queue.Record) []queue.Record {
	return slices.DeleteFunc(slices.Clone(way), func(q queue.Record) bool {
		return slices.ContainsFunc(other, func(o queue.Record) bool { return o.Name == q.Name })
	})
}

// usedBefore returns the usage of each queue before the preemption released any slots.
func (s Seen) usedBefore() map[string]resource.Vector {
	m, used := s.Machine, map[string]resource.Vector{}
	for _, r := range m.recordsWithPromises() {
		used[r.Name] = r.Used
	}
	if pre := s.begun(); !pre.Exclusive { // the capacity promised to the preemptor
		s.addUp(used, &preemption.Unit{Gang: pre.For}, m.claimed(m.groups[pre.For]).Scale(-1))
	}
	for _, u := range s.moved() {
		s.addUp(used, &u, s.heldBy(&u))
	}
	return used
}

// gotNow returns the capacity that each queue got in this step, before or after the search for victims.
func (s Seen) gotNow() map[string]resource.Vector {
	m, got := s.Machine, map[string]resource.Vector{}
	for _, slot := range m.allSlots() {
		if slot.KeptFor == "" && s.Before.slots[slot.ID] == nil {
			s.addUp(got, &preemption.Unit{Gang: slot.Gang}, m.book.SlotQuota(slot))
		}
	}
	return got
}

// heldBy returns the capacity that was held for a unit's expected members.
func (s Seen) heldBy(u *preemption.Unit) resource.Vector {
	var sum resource.Vector
	for _, id := range u.Slots {
		sum = sum.Add(s.Machine.book.SlotQuota(s.Before.slots[id]))
	}
	return sum
}

func (s Seen) addUp(used map[string]resource.Vector, u *preemption.Unit, v resource.Vector) {
	for _, q := range s.Machine.chain(s.Machine.groups[u.Gang]) {
		used[q.Name] = used[q.Name].Add(v)
	}
}

// without returns the usage of a queue without the terminating pods and without all units except unit k.
func (s Seen) without(k int, name string, used map[string]resource.Vector) resource.Vector {
	m, gone := s.Machine, map[string]resource.Vector{}
	for i, u := range s.moved() {
		if i != k && !u.Relocates && !s.moved()[k].Relocates { // A victim that moves must only be a borrower.
			s.addUp(gone, &u, s.has(&u))
		}
	}
	for _, id := range m.departingPods() {
		if mem := m.members[id]; !s.goes(id) {
			p, _ := m.book.Pod(id)
			s.addUp(gone, &preemption.Unit{Gang: mem.Gang}, m.book.PodQuota(&p))
		}
	}
	return used[name].Sub(gone[name])
}

// has returns a unit's requests plus the capacity that was held for it.
func (s Seen) has(u *preemption.Unit) resource.Vector {
	sum := s.heldBy(u)
	for _, p := range u.Pods {
		pod, _ := s.Machine.book.Pod(p.ID)
		sum = sum.Add(s.Machine.book.PodQuota(&pod))
	}
	return sum
}

// lackWithout returns the quota that the preemptor still lacks after the given units are evicted.
func (s Seen) lackWithout(units []preemption.Unit) float64 {
	m, g := s.Machine, s.Machine.groups[s.begun().For]
	if g.replacesAdmitted() {
		return 0
	}
	var losses []queue.Loss
	add := func(u *preemption.Unit, v resource.Vector) {
		losses = append(losses, queue.Loss{Queue: m.queues.ChargedTo(u.Gang), Of: v})
	}
	if !s.begun().Exclusive { // the capacity promised to the preemptor
		losses = append(losses, queue.Loss{Queue: g.queueName(), Of: m.claimed(g)})
	}
	for _, u := range units {
		add(&u, s.has(&u).Sub(s.heldBy(&u)))
	}
	for _, u := range units {
		losses = append(losses, queue.Loss{Unusable: u.Loss.Unusable})
	}
	for _, u := range s.staying(units) {
		add(&u, s.heldBy(&u).Scale(-1))
	}
	for _, id := range m.departingPods() {
		if !s.goes(id) {
			p, _ := m.book.Pod(id)
			add(&preemption.Unit{Gang: p.Gang}, m.book.PodQuota(&p))
			if m.book.IsUnusable(p.Node, m.tolerances.tolerate) {
				losses = append(losses, queue.Loss{Unusable: m.book.PodQuota(&p)})
			}
		}
	}
	return m.queues.ReclaimRights(g.queueEntry(), m.claimed(g), false, nil).MissingQuota(losses)
}
