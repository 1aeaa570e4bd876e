package core

import (
	"slices"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// This file checks whether the queues still justify the notices of a preemption. The check must accept every plan that a search
// finds in the same state, or the notices would be withdrawn and given again forever. It therefore grants the widest rights that a
// search can use, and disregards the notices, quota and capacity of later preemptions.

// cause identifies the preemption that must justify a notice, by its position. single is true if it evicts the pod without its gang.
type cause struct {
	position int
	single   bool
}

// causesOfNotices assigns each revocable notice to the preemption that chose the pod. If that preemption has ended, the first one
// that waits for the pod or its gang inherits the notice. A notice that no preemption needs gets the position after the last.
func (m *Machine) causesOfNotices() map[gang.PodID]cause {
	all, chosen, heirs := m.holds.Preemptions(), map[gang.PodID]cause{}, map[gang.ID]int{}
	for i, pre := range slices.Backward(all) {
		for _, u := range pre.Victims {
			for _, p := range u.Pods {
				chosen[p.ID] = cause{i, !u.Whole}
			}
		}
		for id, alone := range pre.Departing {
			if mem := m.members[id]; mem != nil && !alone {
				heirs[mem.Gang] = i
			}
		}
	}
	causes := map[gang.PodID]cause{}
	for _, id := range m.podsOnNotice() {
		g := m.groups[m.members[id].Gang]
		c, isChosen := chosen[id]
		switch heir, isNeeded := heirs[g.decl.ID]; {
		case g.isPastNotice():
			continue
		case isChosen:
		case g.isOnNotice() && isNeeded:
			c = cause{heir, false}
		default:
			if c = (cause{slices.Index(all, all.CountsOn(id, nil)), !g.isOnNotice()}); c.position < 0 {
				c.position = len(all)
			}
		}
		causes[id] = c
	}
	return causes
}

// queuesStillAllow reports whether a preemptor may still evict its victims, and has quota afterward.
func (m *Machine) queuesStillAllow(g *group) bool {
	m.recharge()
	all, pre := m.holds.Preemptions(), g.preempts
	position := slices.Index(all, pre)
	var kept []ledger.SlotID
	for _, later := range all[position:] {
		if len(m.noticedFor(later)) > 0 {
			kept = append(kept, later.Kept(m.book)...)
			defer m.queues.SupposeWithdrawn(later.For)()
		}
	}
	confined := confinementOf(g, &m.tolerances, pre.Layout.Wants, kept...)
	d := g.departuresAt(position, m.departingPods(), m.causesOfNotices())
	for i := range d.victims {
		l, other := &d.victims[i].Loss, m.groups[d.victims[i].Gang]
		l.Priority, l.Confined, l.Late = other.queueEntry().Priority, confined.isSharedBy(other), m.holdsUp(other, g)
	}
	e, asks := g.queueEntry(), g.demand(g.claim()).All
	hasQuota := func(lost []queue.Loss) bool {
		return g.replacesAdmitted() || m.queues.ReclaimRights(e, asks, false, d.leaving).MissingQuota(lost) == 0
	}
	allows := func(lost, moved []queue.Loss) bool {
		rights := m.queues.ReclaimRights(e, asks, false, d.leaving)
		if confined != nil {
			rights.Confine(confined.stranded)
		}
		rights.Ended = endedVictims(pre, m.members)
		rights.Widen()
		rights.MayReplace(queue.LostBy(e.Queue, slices.Concat(lost, d.leaving, rights.Ended)))
		return rights.Allows(lost) && !slices.ContainsFunc(moved, func(l queue.Loss) bool { return !rights.Allows([]queue.Loss{l}) })
	}
	losses := preemption.Losses(d.victims)
	if !hasQuota(losses) {
		return false
	}
	if allows(losses, nil) {
		return true
	}
	// As in isEntitled, the gangs that have passed the preemptor cannot make it a borrower. Other later gangs can do so only once
	// in each wait, because a stream of them would undo every notice.
	start, again := m.victimsGoneBy(g), g.phase == Waiting && g.withdrew.After(g.waitsSince)
	endsFirst := func(other *group) bool {
		end, known := other.expectedEnd()
		return known && !end.After(start)
	}
	for other := range m.gangsIn(func(c cohort) bool { return c.charged == g.queueName() }) {
		follows := again && other.launched.After(g.withdrew) && e.Before(other.queueEntry())
		if (other.phase == Started || other.starting()) && (follows || other.hasOvertaken(g, pre.Layout.Wants, endsFirst)) {
			defer m.queues.SupposeEnded(other.decl.ID)()
		}
	}
	if allowed := allows(losses, nil); allowed || !pre.MayRelocate {
		return allowed
	}
	after := m.book.Suppose()
	after.Evict(d.pods...)
	after.Release(kept...)
	after.Hold(all[:position].Promised(m.book, nil)...)
	moved, lost := pre.Relocate(after, d.victims, m.relocated)
	return len(moved) > 0 && hasQuota(lost) && allows(lost, moved)
}

// departures describes the pods that end if a preemption and all earlier ones continue.
type departures struct {
	pods []gang.PodID
	// victims holds the revocable notices that the preemption must justify. leaving is the quota of the other pods.
	victims []preemption.Unit
	leaving []queue.Loss
}

// departuresAt divides the departing pods for the preemption at a position.
func (g *group) departuresAt(position int, departing []gang.PodID, causes map[gang.PodID]cause) (d departures) {
	whole := map[gang.ID]int{}
	for _, id := range departing {
		c, revocable := causes[id]
		if revocable && c.position > position {
			continue
		}
		pod, _ := g.book.Pod(id)
		l := queue.Loss{Queue: g.queues.ChargedTo(pod.Gang), Of: g.book.PodQuota(&pod)}
		if d.pods = append(d.pods, id); g.book.Node(pod.Node) == nil {
			l.Unusable = l.Of
		}
		switch i, listed := whole[pod.Gang]; {
		case !revocable || c.position < position:
			d.leaving = append(d.leaving, l)
		case listed && !c.single:
			u := &d.victims[i]
			u.Pods, u.Loss.Of = append(u.Pods, preemption.Pod{ID: id}), u.Loss.Of.Add(l.Of)
			u.Loss.Unusable = u.Loss.Unusable.Add(l.Unusable)
		default:
			if l.Elastic = c.single; !c.single {
				whole[pod.Gang] = len(d.victims)
			}
			d.victims = append(d.victims, preemption.Unit{Gang: pod.Gang, Whole: !c.single, Pods: []preemption.Pod{{ID: id}}, Loss: l})
		}
	}
	return d
}
