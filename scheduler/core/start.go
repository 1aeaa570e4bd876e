package core

import (
	"slices"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
)

// start begins to start a gang whose slots are already in the ledger.
func (m *Machine) start(g *group) {
	m.starts++
	m.updateBatch(g)
	g.wasBooked, g.turn = m.holds.Of(g.decl.ID) != nil, m.holds.TurnOf(g.decl.ID)
	m.holds.Drop(g.decl.ID)
	if g.wasBooked && g.obeysRules { // Members that choose one by one might miss the placement that the gang has waited for.
		g.stopRoaming()
	}
	g.epoch, g.phase = m.nextEpoch(), Storing
	g.complete, g.launched, g.startedAhead = false, m.now, backfilled{}
	g.runtimeClasses() // cache the classes while all members exist
	g.quota.lacks = nil
	g.attempt.end()
	if g.hadPreemption = g.preempts != nil; g.hadPreemption { // Capacity that was only promised to the gang could not be reclaimed.
		m.hastenSearches(func(h *admission.Hold) bool { return h.Queue != g.queueName() && m.queues.IsOwed(h.Queue, h.Asks) })
	}
	m.endClaim(g)
	m.queues.Remove(g.decl.ID)
	g.admission = &admitted{named: g.decl.Queue}
	m.openReserve(g, m.now)
	m.holdPlaceholders(g, g.minResources().Short(g.capacityOfMinimum()))
	g.notePending()
	if len(m.windows.Current) > 0 {
		m.touch(g) // sets the alarm for the windows of its nodes
	}
	m.revokeEntitlements(g)
	setGrant(m, g, g.grantAtStart())
	if m.book.Holding(g.decl.ID).Unclaimed() == 0 {
		if g.stored == nil {
			m.dropReservation(g) // a previous leader left this Reservation from an earlier start
		}
		m.releaseMembers(g)
		return
	}
	g.noteReservation()
	m.decide(StoreReservation{Gang: g.decl.ID, Owner: g.decl.Owner, Epoch: g.epoch, Slots: g.stored})
	m.reviewed[g.decl.ID] = true
}

func (m *Machine) reservationStored(e ReservationStored) {
	g, ok := m.groups[e.Gang]
	if ok && g.phase == Leaving && g.epoch == e.Epoch {
		m.evictionStored(g, e.Err)
		return
	}
	if !ok || g.phase != Storing || g.epoch != e.Epoch {
		return
	}
	if e.Err == "" {
		m.releaseMembers(g)
		return
	}
	g.veto = gang.Veto{Reason: e.Err}
	m.abortStart(g, "the reservation could not be stored: "+e.Err)
	m.retryLater(g, m.opts.RetryAfter)
	m.startFailed(g, gang.NotStored)
}

// releaseMembers hands a gang's existing pods to kube-scheduler.
func (m *Machine) releaseMembers(g *group) {
	g.phase, g.preBinds = Starting, false
	check := g.nodesToCheck()
	sent, slots := 0, m.book.OfGang(g.decl.ID)
	if len(g.roaming) > 0 {
		m.constrainedFirst(slots)
	}
	for _, s := range slots {
		if mem := m.members[s.Claimant]; mem != nil && mem.state == held {
			m.releaseMember(mem, s, g.epoch, check)
			sent++
		}
	}
	if sent == 0 {
		m.openLatch(g)
	}
	m.reviewed[g.decl.ID] = true
}

// nodesToCheck returns the nodes that hold capacity for members without a pod.
func (g *group) nodesToCheck() []string {
	var nodes []string
	for _, s := range g.book.OfGang(g.decl.ID) {
		if s.Claimant == "" {
			nodes = append(nodes, s.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// abortStart undoes a start before the members were allowed to be bound. It frees all slots of the gang.
func (m *Machine) abortStart(g *group, reason string) {
	m.decide(ShutLatch{Gang: g.decl.ID, Epoch: g.epoch, Reason: reason})
	m.freeAllSlots(g)
	for _, mem := range g.order {
		m.withdrawPlacement(mem)
	}
	m.expectReturns(g)
	setGrant(m, g, grant{})
	g.phase, g.admission = Waiting, nil
	g.attempt.end()
	m.touch(g)
}
