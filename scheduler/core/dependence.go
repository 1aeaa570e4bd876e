package core

import (
	"maps"
	"slices"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// A preemption waits for all departing pods that might affect it, including the victims of earlier preemptions. This file
// determines which of these pods it needs.

// releaseVictims stops other preemptions from waiting for the victims of an ended preemption that they do not need, so
// that the notices of these victims are withdrawn.
func (m *Machine) releaseVictims(ended *preemption.Preemption) {
	if len(m.notices.gangs) == 0 {
		return
	}
	units := map[string][]gang.PodID{}
	for _, id := range ordered.Keys(ended.Departing) {
		if mem := m.members[id]; mem != nil && mem.isOnNotice() && mem.notice.Whole {
			units[string(mem.Gang)] = append(units[string(mem.Gang)], id)
		} else if mem != nil && mem.isOnNotice() {
			units[string(id)] = []gang.PodID{id}
		}
	}
	m.notices.checkRights = m.notices.checkRights || len(units) > 0
	for _, pre := range m.holds.Preemptions() {
		for _, key := range ordered.Keys(units) {
			m.releaseIfUnneeded(pre, units[key])
		}
	}
}

// unplannedVictims returns the pods with a notice that a preemption waits for on other nodes than its own, and did not choose. The
// first list has all of them, because usually none is needed. Each further list has the pods of one gang.
func unplannedVictims(pre *preemption.Preemption, members map[gang.PodID]*member) [][]gang.PodID {
	chosen, byGang := map[gang.ID]bool{}, map[gang.ID][]gang.PodID{}
	for i := range pre.Victims {
		chosen[pre.Victims[i].Gang] = pre.Victims[i].Whole
	}
	var all []gang.PodID
	for _, id := range ordered.Keys(pre.Departing) {
		if mem := members[id]; mem != nil && mem.isOnNotice() && !pre.IsOn(mem.node) && !pre.Departing[id] && !chosen[mem.Gang] {
			all, byGang[mem.Gang] = append(all, id), append(byGang[mem.Gang], id)
		}
	}
	var lists [][]gang.PodID
	if len(byGang) > 1 {
		lists = append(lists, all)
	}
	for _, id := range ordered.Keys(byGang) {
		lists = append(lists, byGang[id])
	}
	return lists
}

func (m *Machine) releaseIfUnneeded(pre *preemption.Preemption, pods []gang.PodID) {
	g, of := m.groups[pre.For], m.members[pods[0]].Gang
	if !m.stillWaits(pre) || pre.Exclusive || g.claim().hasPodAffinity() || pre.Departing[pods[0]] ||
		slices.ContainsFunc(pre.Victims, func(u preemption.Unit) bool { return u.Whole && u.Gang == of }) {
		return
	}
	rest := maps.Clone(pre.Departing)
	for _, id := range pods {
		delete(rest, id)
	}
	r := m.request(g, g.claim()).Request.Unvetoed().Excluding(func(node string) bool { return !pre.IsOn(node) })
	if len(rest) < len(pre.Departing) && m.startsAfter(g, r, ordered.Keys(rest)) {
		pre.Departing = rest
	}
}

// startsAfter reports whether a request of a preempting gang has capacity and quota once the given pods have ended. g can
// be a hypothetical variant of the preemptor.
func (m *Machine) startsAfter(g *group, r planner.Request, pods []gang.PodID) bool {
	after := m.book.Suppose()
	after.Release(keptSlots(m.book, g.preempts)...)
	after.Hold(m.holds.Preemptions().Promised(m.book, g.preempts)...)
	after.Evict(pods...)
	if _, v := planner.Plan(after.View(), r); v.Code != "" {
		return false
	}
	var freed []queue.Loss
	if preemptor := m.groups[g.decl.ID]; !g.preempts.Exclusive { // The promised quota is already charged.
		freed = append(freed, queue.Loss{Queue: preemptor.queueName(), Of: preemptor.demand(preemptor.claim()).All})
	}
	for _, id := range pods {
		p, _ := m.book.Pod(id)
		freed = append(freed, queue.Loss{Queue: m.queues.ChargedTo(p.Gang), Of: m.book.PodQuota(&p)})
	}
	return g.replacesAdmitted() || m.queues.ReclaimRights(g.queueEntry(), g.demand(g.claim()).All, false, nil).MissingQuota(freed) == 0
}
