package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// settleGroup reconciles one gang after a change.
func (m *Machine) settleGroup(g *group) {
	g.adoptVolumes()
	if g.phase == Started || g.starting() {
		freeSlotsInWindows(m, g)
	}
	if g.phase == Started {
		m.updateSlots(g)
		m.noteComplete(g)
		if g.isOver() {
			m.reset(g)
		} else {
			m.enforceMinimum(g)
		}
	}
	if g.phase == Leaving {
		m.continueEviction(g)
	}
	if g.phase == Collecting || g.phase == Waiting {
		m.enqueue(g)
	}
	if g.phase == Started && (g.decl.NonPreemptible || g.isNonPreemptible()) {
		m.grantsToReview[g.decl.ID] = true // After a restart, only the review shows whether windows may evict the gang.
	} else if g.phase == Started {
		leaveWindows(m, g)
	}
	if g.phase == Started && m.withUnplaced.Position(g.decl.ID) > 0 {
		m.awaitBestPools(g)
	}
	g.notePending()
	m.noteOverrun(g)
	m.cohorts.note(g)
	m.reviewed[g.decl.ID] = true
	if len(g.members) == 0 && !g.declared && g.refused.Code == "" {
		m.dropReservation(g)
		m.forget(g.decl.ID)
	}
}

// isOver reports whether a started gang has no bound members and no slots.
func (g *group) isOver() bool {
	return g.all[bound] == 0 && len(g.book.Holding(g.decl.ID).Slots) == 0
}

// reset returns a finished or evicted gang to Collecting, so that it can start again as a whole.
func (m *Machine) reset(g *group) {
	if g.inFlight() {
		m.decide(ShutLatch{Gang: g.decl.ID, Epoch: g.epoch, Reason: "nothing of the gang runs any more"})
	}
	g.noteRun()
	g.wasEvicted = g.phase == Leaving
	m.dropReservation(g)
	clear(g.lost)
	g.restoreBy, g.raised, g.wasComplete = time.Time{}, raise{}, false
	m.belowMinimum.Remove(g.decl.ID)
	m.withUnplaced.Remove(g.decl.ID)
	m.closeReserve(g)
	delete(m.vacancies, g.decl.ID)
	m.endClaim(g)
	setGrant(m, g, grant{})
	g.phase, g.admission, g.needsQuota = Collecting, nil, false
	g.pooling = pooling{}
	g.attempt.invalidate()
	m.nothingToOffer = false
}

// enqueue adds a gang to its queue once all of its required members exist, and removes the gang from the queue while
// required members are missing. A partly bound gang is resumed instead.
func (m *Machine) enqueue(g *group) {
	if !g.declared {
		g.phase = Collecting
		m.queues.Remove(g.decl.ID)
		return
	}
	if g.found != nil && g.found.Leaving && m.resumeEviction(g) {
		return
	}
	if g.runs() && !g.awaitsReturns() {
		m.resume(g)
		return
	}
	if g.found != nil && g.stored == nil && !g.found.Since.IsZero() {
		g.blockedSince, g.stored = g.found.Since, []ReservedSlot{}
	}
	if g.minimumInAll() == 0 {
		clear(g.ended) // the whole gang has completed, and its owner runs it again
	}
	if g.missing() > 0 || len(g.members) == 0 {
		g.phase = Collecting
		m.queues.Remove(g.decl.ID)
		return
	}
	if g.phase != Waiting {
		g.phase, g.waitsSince, g.firstSince, g.entitled = Waiting, m.now, time.Time{}, false
		g.bookedFor, g.delayedByOverrun, g.compared = time.Time{}, false, poolComparison{}
	}
	g.noteClaimProblem()
	wasTooBig := g.checks.tooBig
	g.checks = checks{}
	g.classes = nil // the gang might have changed
	m.queues.Add(g.queueEntry())
	m.queues.SetRequest(g.decl.ID, g.quotaWithReserve(g.need()))
	if !m.recheckInadmissible(g) && wasTooBig { // Its demand must not lower the shares of other queues until its turn.
		m.checkFitsCluster(g)
	}
	g.skipInTurns()
	if until := g.backedOffUntil(); !until.IsZero() {
		m.alarmAt(g, until)
	}
}

// updateSlots reconciles the slots of a started gang. Newly created members take the slots that have no pod. If
// required members are missing or other members are still waiting, the gang is listed as waiting for capacity.
func (m *Machine) updateSlots(g *group) {
	g.adoptBound()
	m.claimSlots(g)
	g.rebalance()
	g.refillMinimum()
	g.restoreMinimumFlavors()
	missing := g.need()
	g.setListed(m.belowMinimum, !missing.empty())
	if !missing.empty() && g.usesPools() { // A replacement can run in another flavor than the member that the queue admitted.
		wants, _ := g.wants(need{members: g.heldWithoutSlot(), expected: missing.expected})
		g.needsQuota = g.needsQuota || slices.ContainsFunc(wants, func(w planner.Want) bool { return w.Shape.Pool != nil })
	}
	g.setListed(m.withUnplaced, len(g.heldWithoutSlot()) > 0)
	g.fillResults = fillResults{}
	if m.belowMinimum.Position(g.decl.ID)+m.withUnplaced.Position(g.decl.ID) == 0 {
		m.endClaim(g)
	}
}

func (g *group) setListed(q *queue.FIFO, in bool) {
	if in {
		q.Add(g.queueEntry())
	} else {
		q.Remove(g.decl.ID)
	}
}

// adoptBound creates slots for bound members that have none, because a previous leader or another component bound them.
// Departing members go last, so that an evicted member does not join the minimum and keep its capacity for a replacement.
func (g *group) adoptBound() {
	members := slices.Clone(g.withoutSlot())
	for _, terminating := range []bool{false, true} {
		for _, mem := range members {
			if mem.state == bound && (mem.terminating || !mem.notice.IsZero() && !mem.notice.Whole) == terminating {
				g.book.Adopt(ledger.Slot{
					Gang: g.decl.ID, Role: mem.Role, Node: mem.node, Shape: mem.Shape, Claimant: mem.ID,
					Elastic: g.slotsLacking(mem.Role) <= 0,
				})
			}
		}
	}
}

// claimSlots assigns slots that have no pod to newly created members.
func (m *Machine) claimSlots(g *group) {
	if m.book.Holding(g.decl.ID).Unclaimed() == 0 {
		return
	}
	excluded := g.vetoTest()
	for _, mem := range g.heldWithoutSlot() {
		slots := m.book.Holding(g.decl.ID).Slots
		i := slices.IndexFunc(slots, func(s *ledger.Slot) bool { return s.Claimant == "" && mayClaim(m.book, mem, s, excluded) })
		if i < 0 {
			continue
		}
		delete(g.deadlines, slots[i].ID)
		s := m.moveOffFailedNode(g, mem, slots[i])
		m.book.Claim(s.ID, mem.ID)
		m.releaseMember(mem, s, g.epoch, nil)
	}
}

func mayClaim(book *ledger.Book, mem *member, s *ledger.Slot, excluded func(*gang.Shape, string) bool) bool {
	node := book.Node(s.Node)
	return s.Role == mem.Role && mem.Shape.Covers(&s.Shape) && node != nil &&
		cluster.Takes(node, &mem.Shape) && aligns(node, &mem.Shape, &s.Shape) && (excluded == nil || !excluded(&mem.Shape, s.Node))
}

// aligns reports whether a member's NUMA demand matches the demand that was held for it on a node.
func aligns(n *cluster.Node, s, held *gang.Shape) bool {
	return s.Aligned == nil || n.NUMA == nil || !n.NUMA.Refuses() || (held.Aligned != nil && s.Aligned.Equal(held.Aligned))
}

// rebalance reclassifies a gang's slots as required or optional (elastic). An optional member takes the place of a lost
// required member. If the gang has more required slots than its minimum size, the slots without a pod are freed first,
// and the remaining surplus slots become optional. Departing members are the last to join the minimum, and the first to leave it.
func (g *group) rebalance() {
	if g.isBalanced() {
		return
	}
	slots := g.book.OfGang(g.decl.ID)
	rank := func(s *ledger.Slot) int {
		switch {
		case s.Claimant == "":
			return 0
		case s.Elastic != g.isDeparting(s):
			return 1
		}
		return 2
	}
	slices.SortStableFunc(slots, func(a, b *ledger.Slot) int { return cmp.Compare(rank(a), rank(b)) })
	for _, s := range slots {
		lack := g.slotsLacking(s.Role)
		switch {
		case s.Elastic && lack > 0:
			g.book.SetElastic(s.ID, false)
		case !s.Elastic && lack < 0 && s.Claimant == "":
			g.freeSlots(s.ID)
		case !s.Elastic && lack < 0:
			g.book.SetElastic(s.ID, true)
		}
	}
}

// hasSubstitute reports whether an optional member can take the place of a required member of a role.
func (g *group) hasSubstitute(role string) bool {
	h := g.book.Holding(g.decl.ID)
	return h.Roles[role].Elastic > 0 &&
		slices.ContainsFunc(h.Slots, func(s *ledger.Slot) bool { return s.Elastic && s.Role == role && !g.isDeparting(s) })
}

// isDeparting reports whether the member in a slot is terminating or being evicted.
func (g *group) isDeparting(s *ledger.Slot) bool {
	mem := g.members[s.Claimant]
	return mem != nil && (mem.terminating || mem.evicting)
}

// refillMinimum turns running optional members into required members, in place of required members that have succeeded.
func (g *group) refillMinimum() {
	if !g.decl.Refills || sum(g.ended) == 0 {
		return
	}
	for _, s := range g.book.OfGang(g.decl.ID) {
		mem := g.members[s.Claimant]
		if !s.Elastic || g.ended[s.Role] == 0 || mem == nil || !mem.stays() {
			continue
		}
		if g.ended[s.Role]--; g.slotsLacking(s.Role) > 0 && g.meetsMinimum() {
			g.book.SetElastic(s.ID, false)
		} else {
			g.ended[s.Role]++ // MaxNeeded allows no more required members, or the gang would then count as lacking required members.
		}
	}
	g.rebalance() // With MaxNeeded, a member that its own role requires takes the place of a required member of another role.
}

func (g *group) isBalanced() bool {
	for role, t := range g.book.Holding(g.decl.ID).Roles {
		if lack := g.slotsLacking(role); (lack > 0 && t.Elastic > 0) || (lack < 0 && t.Minimum > 0) {
			return false
		}
	}
	return true
}

// forget removes all state of a gang that has no members left.
func (m *Machine) forget(id gang.ID) {
	m.withdrawCapacityRequest(m.groups[id])
	m.tolerances.countRoles(&m.groups[id].decl, -1)
	m.queues.SetPending(id, "", queue.Demand{})
	delete(m.groups, id)
	m.cohorts.remove(id)
	m.holds.Drop(id)
	delete(m.inadmissible, id)
	delete(m.vacancies, id)
	m.belowMinimum.Remove(id)
	m.withUnplaced.Remove(id)
	m.queues.Remove(id)
}
