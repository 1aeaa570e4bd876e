package core

import (
	"slices"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// A gang with a better claim can arrive while a preemptor waits for its victims. If that gang could evict the preemptor, and fits
// in its place, it gets the freed capacity. That saves an eviction and a second notice period. The check runs when all
// victims are terminating, because the preemptor can start before the last one has ended, and again at that end.

// yieldCapacity gives the capacity that was freed for g to another gang, and reports whether it did.
func (m *Machine) yieldCapacity(g *group) bool {
	pre := g.preempts
	if g.phase != Waiting || pre.Exclusive || pre.Offered && len(pre.Departing) > 0 {
		return false
	}
	for id := range pre.Departing {
		if mem := m.members[id]; mem != nil && (!mem.terminating || m.groups[mem.Gang].isStillLeaving()) {
			return false
		}
	}
	pre.Offered = true
	var rivals []queue.Entry
	for _, h := range m.holds.All() {
		rivals = append(rivals, h.Entry)
	}
	for _, e := range m.queues.NextGangs() {
		if m.holds.Of(e.Gang) == nil {
			rivals = append(rivals, e)
		}
	}
	return slices.ContainsFunc(rivals, func(e queue.Entry) bool {
		rival := m.groups[e.Gang]
		needsCheck := e.Queue != g.queueName() && rival.needsFilters() // kube-scheduler might reject the rival.
		return !needsCheck && rival.mightDisplace(g, m.holds) && m.replacePreemptor(rival, g)
	})
}

// isStillLeaving reports whether an evicted gang has members that are not terminating yet.
func (g *group) isStillLeaving() bool { return g.phase == Leaving && g.present[bound] > 0 }

// isReady reports whether a gang waits only for capacity or quota.
func (g *group) isReady() bool {
	return g.phase == Waiting && g.preempts == nil && !g.mayNotStart() && g.attempts == 0 && !g.awaitsReturns() && !g.isUnplaceable() &&
		!g.futile.until.After(g.now) && g.mayWaitUnderCaps()
}

// mayTakeOver reports whether a gang's priority gives it the capacity that is freed for another gang. other can be nil.
func (g *group) mayTakeOver(other *group) bool { return g.isMoreUrgentThan(other) && g.isReady() }

// isMoreUrgentThan reports whether another gang waits in the same queue with a lower priority. other can be nil.
func (g *group) isMoreUrgentThan(other *group) bool {
	return other != nil && other.phase == Waiting && g.queueName() == other.queueName() &&
		g.queueEntry().Priority > other.queueEntry().Priority
}

// displaceLowerPriorities lets a preemptor spare its victims by starting on the capacity that is reserved for less urgent gangs. It
// ends only the preemptions that wait for nothing but those victims, because they would end with its start anyway.
func (m *Machine) displaceLowerPriorities(g *group) {
	pre := g.preempts
	if g.phase != Waiting || len(m.notices.gangs) == 0 || pre.Rejected || pre.TriedIn == m.book.Changes().Freed {
		return
	}
	var lower preemption.UnderWay
	var kept []ledger.SlotID
	isIndependent := func(id gang.PodID) bool { _, shared := pre.Departing[id]; return !shared }
	for _, other := range m.holds.Preemptions() {
		if len(other.Victims) > 0 || len(other.Departing) == 0 || !m.stillWaits(other) || !g.isMoreUrgentThan(m.groups[other.For]) {
			continue
		}
		if noticed := m.noticedFor(other); len(noticed) == len(other.Departing) && !slices.ContainsFunc(noticed, isIndependent) {
			lower, kept = append(lower, other), append(kept, other.Kept(m.book)...)
		}
	}
	if len(kept) == 0 {
		return
	}
	placeOn := func(reserved []ledger.SlotID) (shares []planner.Share) {
		defer g.keepAssignment()()
		fits := func() bool {
			j := m.jobOf(g, g.need(), new(m.request(g, g.need())))
			j.Kept = slices.Concat(j.Kept, reserved)
			shares = m.holds.Decide(j).Shares
			return len(shares) > 0
		}
		if !fits() {
			g.firstAssignment(g.pools.mightFitLater, fits)
		}
		return shares
	}
	if len(placeOn(nil)) > 0 {
		return
	}
	shares := placeOn(kept)
	for _, other := range lower {
		if slices.ContainsFunc(shares, func(s planner.Share) bool { return other.IsOn(s.Node) }) {
			m.searchAgain(other, g.describeTakeover(m.groups[other.For]))
		}
	}
}

// mightDisplace is a quick test for a better claim. A preemptor that still has a hold was promised its start, and yields only to
// a higher priority.
func (g *group) mightDisplace(preemptor *group, holds *admission.Table) bool {
	return g.mayTakeOver(preemptor) || g.mightReclaimFrom(preemptor) && holds.Of(preemptor.decl.ID) == nil
}

// mightReclaimFrom is a quick test for whether a gang that has found no other victims could reclaim from a preemptor.
func (g *group) mightReclaimFrom(other *group) bool {
	if !g.foundNoVictims || g.queueName() == other.queueName() || !g.isReady() ||
		other.wantsNonPreemptible() || g.opts.Reclaim.MinRuntime > 0 {
		return false
	}
	return !g.isBeyondShare() ||
		!g.queues.ReclaimRights(g.queueEntry(), g.queues.Request(g.decl.ID), false, nil).RulesOut(queue.Loss{Queue: other.queueName()})
}

// asVictim returns a preemptor as if it had started, and whether the query of g could then evict it.
func (m *Machine) asVictim(preemptor, g *group, q *preemption.Query, confined *confinement) (preemption.Unit, bool) {
	own := g.queueName() == preemptor.queueName()
	u := preemption.Unit{
		Gang: preemptor.decl.ID, Whole: true, Cost: 1, Slots: preemptor.preempts.Kept(m.book),
		Loss: queue.Loss{
			Queue: preemptor.queueName(), Priority: preemptor.queueEntry().Priority, Of: preemptor.demand(preemptor.claim()).All,
			Confined: confined.isSharedBy(preemptor),
			Elastic:  own, // No pod is evicted, so the preemptionPolicy of g does not apply.
		},
	}
	return u, q.Rights.(*preemption.ReclaimRights).MayEvict(&u) && (own || !m.trail.Protected(trailKey(g), q.Grievance)[trailKey(preemptor)])
}

// describeTakeover returns the reason why a preemptor lost its capacity to g.
func (g *group) describeTakeover(preemptor *group) string {
	if preemptor.growth > 0 {
		return "a waiting job took the capacity"
	}
	if g.queueName() == preemptor.queueName() {
		return "a job with a higher priority took the capacity"
	}
	return "queue " + g.queueName() + " had a better claim to the capacity"
}

// replacePreemptor searches for victims as if the preemptor had started, and were the only candidate. If that succeeds, g takes
// over the capacity, and the trail records an eviction.
func (m *Machine) replacePreemptor(g, preemptor *group) bool {
	q, confined := m.queryWithoutVictims(g)
	u, allowed := m.asVictim(preemptor, g, q, confined)
	if !allowed {
		return false
	}
	if _, fitsBeside := preemption.Search(m.book, q); fitsBeside {
		return false
	}
	q.Units = []preemption.Unit{u}
	q.Rights.(*preemption.ReclaimRights).Weigh(q.Units)
	q.Promised = slices.DeleteFunc(q.Promised, func(s ledger.Slot) bool { return s.KeptFor == preemptor.decl.ID })
	found, ok := g.findVictims(m.holds, m.preemptorOf(g, q))
	if !ok {
		return false
	}
	m.trail.Add(trailKey(g), trailKey(preemptor), q.Grievance)
	m.searchAgain(preemptor.preempts, g.describeTakeover(preemptor))
	g.check = nil
	m.startPreemption(g, q, &preemption.Found{Shares: found.Shares}, nil)
	m.tryStart(g)
	return true
}
