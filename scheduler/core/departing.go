package core

import (
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
)

// Terminating pods free capacity. As soon as that capacity is free, it is reserved for the preempting gangs, starting
// with the preemption that evicted the pod, and then the oldest. A preemptor that lost its victims' capacity would evict again.

// keepForPreemptions reserves a node's free capacity for the preempting gangs to which that capacity is promised. A
// gang that needs all resources of the ended pod mem, which can be nil, also gets that pod's NUMA zones.
func (m *Machine) keepForPreemptions(node string, mem *member, order preemption.UnderWay) {
	var ended *gang.Shape
	if mem != nil {
		ended = &mem.Shape
	}
	isVictim := mem != nil && (mem.evicting || mem.evicted) // Its replacement must not get the capacity back.
	for _, pre := range order {
		var later resource.Vector
		if len(m.notices.gangs) > 0 && pre.IsOn(node) && !isVictim {
			later = freedAfterNotices(m.book.OnNode(node), m.members, m.holds.Preemptions(), pre)
		}
		held, tookZones := pre.Keep(m.book, node, ended, later)
		if tookZones {
			ended = nil
		}
		if held {
			m.checkSlots(node)
		}
	}
}

// freedAfterNotices returns the requests of the slots' pods that have a notice, and whose capacity a preemption gets first.
func freedAfterNotices(
	slots []*ledger.Slot, members map[gang.PodID]*member, all preemption.UnderWay, pre *preemption.Preemption,
) (sum resource.Vector) {
	for _, s := range slots {
		if mem := members[s.Claimant]; mem != nil && mem.isOnNotice() && all.CountsOn(mem.ID, nil) == pre {
			sum = sum.Add(mem.Shape.Request)
		}
	}
	return sum
}

// keepFreedBy reserves the capacity of an ended member for preemptions.
func (m *Machine) keepFreedBy(mem *member) {
	m.holds.Preemptions().Drop(mem.ID)
	if len(m.holds.Preemptions()) > 0 {
		m.keepForPreemptions(mem.node, mem, m.holds.Preemptions().EvictorFirst(mem.Gang, mem.ID))
	}
}

// keptSlots returns the slots that a preemption has reserved. pre may be nil.
func keptSlots(book *ledger.Book, pre *preemption.Preemption) []ledger.SlotID {
	if pre == nil {
		return nil
	}
	return pre.Kept(book)
}

// terminatingPods returns the terminating members that free capacity because they will not be replaced.
func (m *Machine) terminatingPods() []gang.PodID {
	var out []gang.PodID
	for g := range m.gangsIn(func(c cohort) bool { return c.terminating }) {
		for _, mem := range g.order {
			s := m.book.ClaimedBy(mem.ID)
			if mem.terminating && !mem.stuck && mem.state == bound && (s == nil || s.Elastic || g.phase == Leaving) {
				out = append(out, mem.ID)
			}
		}
	}
	slices.Sort(out)
	return out
}

// terminatingPodsFor returns the terminating pods whose capacity g can get, because that capacity is not promised to
// another gang's preemption.
func (m *Machine) terminatingPodsFor(g *group) []gang.PodID {
	return slices.DeleteFunc(m.terminatingPods(), func(id gang.PodID) bool { return m.holds.Preemptions().CountsOn(id, g.preempts) != nil })
}

// departingPods returns the terminating pods and all pods that are being evicted. An eviction that no preemption waits for, such as
// one from a previous leader, counts until it is refused.
func (m *Machine) departingPods() []gang.PodID {
	pods := append(m.terminatingPods(), m.podsOnNotice()...)
	for g := range m.gangsIn(func(c cohort) bool { return c.leaving }) {
		if !g.isPastNotice() || !g.whyNotEvicted(time.Time{}).IsZero() {
			continue
		}
		for _, mem := range g.order {
			if mem.runs() {
				pods = append(pods, mem.ID)
			}
		}
	}
	return m.holds.Preemptions().Departing(pods)
}

// noteStuckVictims keeps later preemptions from relying on the terminating pods that a gang has awaited in vain. It returns a
// clause that identifies one of them.
func (g *group) noteStuckVictims(members map[gang.PodID]*member) (clause string) {
	for _, id := range ordered.Keys(g.preempts.Departing) {
		if mem := members[id]; mem != nil && mem.terminating {
			mem.stuck, clause = true, "; "+g.describePod(mem)+" is still terminating"
		}
	}
	return clause
}
