package core

import (
	"slices"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
)

// storedHolds returns the table of holds in the order in which a new leader restores it. The preemptors follow the holds that they
// have passed, because the forecasts of those holds predate them.
func storedHolds(table *admission.Table, groups map[gang.ID]*group) (holds []StoredHold) {
	passed := 0
	for i, h := range table.All() {
		holds = append(holds, StoredHold{Gang: h.Gang, Nodes: h.On, Queue: h.Class.Queue, Resource: h.Class.Resource, Entitled: h.Entitled})
		if h.Promised {
			holds[i].Promised = h.At
		}
		if h.IsPassed() || h.Promised {
			passed = i + 1
		}
	}
	for _, pre := range slices.Backward(table.Preemptions()) {
		if g := groups[pre.For]; g != nil && !pre.Exclusive {
			holds = slices.Insert(holds, passed, StoredHold{
				Gang: pre.For, Nodes: ordered.Keys(pre.Takes), Entitled: g.entitled, Preempts: true, Growth: g.growth,
			})
		}
	}
	return holds
}

// restoreHolds gives gangs the holds that they had under the previous leader. The stored table can be a minute old, so the first
// pass reviews these holds like any others.
func (m *Machine) restoreHolds() {
	if m.earlierHolds == nil {
		return
	}
	for _, id := range ordered.Keys(m.groups) { // Gangs that can never start must not distort the shares that rank the holds.
		if g := m.groups[id]; g.phase == Waiting && !g.mayNotStart() {
			if m.recheckLimits(g); !m.skipIfInadmissible(g) {
				m.checkFitsCluster(g)
			}
		}
	}
	m.reviewPending()
	renewAll := func() {
		for _, h := range m.holds.Bookings() {
			if m.holds.Of(h.Gang) == h {
				m.renew(h)
			}
		}
	}
	for _, e := range m.earlierHolds {
		g := m.groups[e.Gang]
		if g == nil || !m.deservesHold(g) && (!e.Preempts || g.phase != Started || !m.opts.RunningGangsReclaim) {
			continue
		}
		if g.entitled = e.Entitled; e.Preempts && g.isGrowing() {
			g.growth = e.Growth
		}
		if m.holds.Of(e.Gang) == nil && g.firstAssignment(m.pools.mightFitLater, func() bool {
			_, v := planner.Plan(m.book.Empty(), onlyOn(m.request(g, g.claim()).Request, e.Nodes))
			return v.Code == "" && (e.Resource == "" || g.demand(g.need()).All.Get(e.Resource) > 0)
		}) {
			m.poolsChanged(g)
		}
		switch class := (admission.Class{Queue: e.Queue, Resource: e.Resource}); {
		case e.Preempts:
			if renewAll(); g.claim().empty() || !m.resumePreemption(g, e.Nodes) {
				g.growth = 0
			}
		case class.IsQuota():
			m.hold(g, class)
		default:
			if h := m.holds.Hold(m.claimToBook(g)); !e.Promised.Before(m.now) {
				// This leader knows only when pods were bound, which is slightly after their gangs started.
				h.Booking, h.Known, h.Promised = booking.Booking{Found: true, At: e.Promised.Add(booking.Startup), On: e.Nodes}, true, true
			}
		}
	}
	renewAll()
	m.earlierHolds = nil
	m.unsaved++
}

// onlyOn confines a request to the given nodes, if there are any.
func onlyOn(r planner.Request, nodes []string) planner.Request {
	if len(nodes) == 0 {
		return r
	}
	allowed := make(map[string]bool, len(nodes))
	for _, node := range nodes {
		allowed[node] = true
	}
	return r.Excluding(func(node string) bool { return !allowed[node] })
}
