package core

import (
	"cmp"
	"fmt"
	"slices"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// Invariants of the order of gangs: first come, first served, and no gang waits needlessly.

// started returns the gangs that this step planned and gave capacity to.
func (s Seen) started() []*group {
	var out []*group
	for _, id := range ordered.Keys(s.Machine.groups) {
		g, before := s.Machine.groups[id], s.Before.gangs[id]
		now := g.phase == Storing || g.phase == Starting || g.phase == Started
		if now && g.epoch != before.epoch && g.all[bound] == 0 {
			out = append(out, g)
		}
	}
	return out
}

// waitsForCapacityUncached reports whether a waiting gang will fit once other gangs have ended, ignoring cached plans.
// A gang that was vetoed too often has backed off, and a gang whose Reservation could not be stored keeps its turn.
func (m *Machine) waitsForCapacityUncached(g *group) bool {
	if g.phase != Waiting || m.steppedBack(g) || g.quota.lacks != nil || g.mayNotStart() || g.isNonBlocking() || m.isAsGoodAsServed(g) {
		return false
	}
	r := m.request(g, g.need()).Request
	// With many shapes, or with topology constraints on roles, the planner can find a placement on a few nodes that it
	// misses on all nodes.
	return fits(m.book.Without(m.endsByItself, nil), r) || (g.attempt.blocksOthers && fits(m.book.Without(m.endsByItself, g.attempt.awaitedNodes), r))
}

// isAsGoodAsServed reports whether other pods are being evicted for a gang.
func (m *Machine) isAsGoodAsServed(g *group) bool {
	return g.preempts != nil && !g.preempts.Exclusive
}

func fits(v cluster.View, r planner.Request) bool {
	_, verdict := planner.Plan(v, r)
	return verdict.Code == ""
}

func (m *Machine) steppedBack(g *group) bool {
	return !g.retryAt.IsZero() && g.attempts >= m.opts.MaxAttempts
}

func (m *Machine) shortOfCapacity() *group {
	for e := range m.belowMinimum.All() {
		g := m.groups[e.Gang]
		if g.preempts == nil && !g.awaitsQuota() && fits(m.book.Without(func(id gang.ID) bool { return id != e.Gang && m.endsByItself(id) }, nil), m.request(g, g.need()).Request) {
			return g
		}
	}
	return nil
}

// served returns the started gangs that were not preemptors. A preemptor had its turn when capacity was promised to it.
func (s Seen) served() []*group {
	return slices.DeleteFunc(s.started(), func(g *group) bool { return s.Before.preempts(g.decl.ID) })
}

func firstComeFirstServed(s Seen) error {
	for _, late := range s.served() {
		own := late.queueEntry()
		for e := range s.Machine.queues.All() {
			early := s.Machine.groups[e.Gang]
			// A preemption can begin and start its gang in one step. The earlier gang was then still served by its own preemption.
			if checked, _ := s.Event.(PlanChecked); checked.Gang == late.decl.ID &&
				slices.ContainsFunc(s.Before.preemptions, func(pre *preemption.Preemption) bool { return pre.For == e.Gang && !pre.Exclusive }) {
				continue
			}
			// A new leader resumes the stored preemptions first, and can end them later in the same step.
			if slices.ContainsFunc(s.Before.stored, func(h StoredHold) bool { return h.Preempts && h.Gang == e.Gang }) {
				continue
			}
			// In a backfill queue, a gang that had no quota on its turn might have quota now.
			if e.Queue == own.Queue && byTurn(e, own) < 0 && !s.Machine.backfills(e.Queue) && s.Machine.waitsForCapacityUncached(early) {
				return fmt.Errorf("%s starts, and %s waits for capacity", late.decl.ID, early.decl.ID)
			}
		}
	}
	return nil
}

// byTurn compares two gangs of one queue by queue order.
func byTurn(a, b queue.Entry) int {
	return cmp.Or(cmp.Compare(b.Priority, a.Priority), a.Created.Compare(b.Created), cmp.Compare(a.Gang, b.Gang))
}

func elasticComesLast(s Seen) error {
	for _, slot := range s.Machine.allSlots() {
		mem := s.Machine.members[slot.Claimant]
		if !slot.Elastic || s.Before.slots[slot.ID] != nil || mem == nil || mem.state == bound {
			continue
		}
		if onlyMoved(s, slot) || s.wasPromised(mem.Gang) || s.Machine.queues.IsShared() && s.isWithinShare(slot) {
			continue
		}
		if s.Machine.isGuaranteed(s.Machine.groups[mem.Gang]) {
			continue // capacity that other gangs cannot use does not delay them
		}
		if g := s.Machine.firstWaitingForCapacity(); g != nil && (!s.looked() || s.Machine.outlastsHold(slot)) {
			return fmt.Errorf("%s gets a slot above its minimum on %s, and %s waits", mem.ID, slot.Node, g.decl.ID)
		}
	}
	return nil
}

// wasPromised reports whether capacity was held or kept for more members of a gang before this step.
func (s Seen) wasPromised(id gang.ID) bool {
	g := s.Machine.groups[id]
	return !s.Before.gangs[id].reserve.IsZero() || !g.minResources().IsZero() ||
		slices.ContainsFunc(s.Before.preemptions, func(pre *preemption.Preemption) bool { return pre.For == id }) ||
		s.Machine.opts.RunningGangsReclaim && s.Machine.searcher == g
}

// isWithinShare reports whether the queue of a new slot is within its fair share for one of the slot's resources.
func (s Seen) isWithinShare(slot *ledger.Slot) bool {
	chain := s.Machine.chain(s.Machine.groups[slot.Gang])
	if len(chain) == 0 { // The queue does not exist.
		return false
	}
	q := chain[0]
	return q.Used.MilliCPU <= q.FairShare.MilliCPU || q.Used.Memory <= q.FairShare.Memory
}

// looked reports whether this step ran a backfill round.
func (s Seen) looked() bool {
	return s.Machine.backfilledAt != s.Before.backfilledAt
}

// firstWaitingForCapacity returns the first gang in turn order that has quota and waits for capacity.
func (m *Machine) firstWaitingForCapacity() *group {
	turn := m.queues.ThoroughTurn()
	for e, ok := turn.Next(); ok; e, ok = turn.Next() {
		g := m.groups[e.Gang]
		if !g.mayNotStart() && !m.refuses(turn, e, g) && m.waitsForCapacityUncached(g) {
			return g
		}
	}
	return nil
}

// refuses reports whether a turn refuses quota to a gang that can be helped at all. The turn remembers refusals that
// apply to a whole queue.
func (m *Machine) refuses(turn *queue.Turn, e queue.Entry, g *group) bool {
	if g.exceedsCluster() {
		return false
	}
	return turn.RequestQuota(e, g.demand(g.need())) != nil
}

// noGangWaitsNeedlessly offers the capacity again, ignoring cached plans, and checks that no gang gets any. Behind the
// first gang that waits for capacity, it checks the first gang of each queue against the unreserved capacity.
func noGangWaitsNeedlessly(s Seen) error {
	m := s.Machine
	if !m.synced || m.unfinished || m.crowded || anyKeepsTurn(m.holds.Preemptions(), m.groups) {
		return nil
	}
	for e := range m.belowMinimum.All() {
		if g := m.groups[e.Gang]; g.pinned == nil && m.fitsOne(g, g.need().expected, nil) {
			return fmt.Errorf("%s is short, and there is capacity for one of its members", e.Gang)
		}
	}
	if m.shortOfCapacity() != nil {
		return nil
	}
	turn := m.queues.ThoroughTurn()
	for e, ok := turn.Next(); ok; e, ok = turn.Next() {
		g := m.groups[e.Gang]
		if g.mayNotStart() {
			continue
		}
		if g.awaitsReturns() || g.preempts != nil {
			return nil
		}
		if m.steppedBack(g) {
			continue
		}
		if !g.retryAt.IsZero() {
			return nil
		}
		if ahead := m.holds.Bookings().Where(func(h *admission.Hold) bool { return h.Gang != e.Gang }); len(ahead) > 0 {
			return s.noGangCouldBeBackfilled(m.groups[ahead[0].Gang], m.queues.ThoroughTurn())
		}
		if lacks := m.queues.CheckLimits(e.Queue, g.demand(g.need())); (lacks == nil || g.checks.obstacle == admission.HeldQuota) && m.sharesLimitWithHold(g) ||
			lacks != nil && g.quota.lacks != nil && m.awaitsNodes(g) {
			return nil // TestGuaranteeOfBackfill covers the gangs behind a wait for quota.
		}
		if g.usesPools() && m.inSomePool(g, func() bool {
			return turn.Predict(e.Queue, g.demand(g.need())) == nil && fits(m.book.View(), m.request(g, g.need()).Request)
		}) {
			return fmt.Errorf("%s waits, and one of its flavors has quota and capacity", e.Gang)
		}
		if m.refuses(turn, e, g) {
			continue
		} else if g.quota.lacks != nil {
			return fmt.Errorf("%s waits for quota, and there is some: %s", e.Gang, g.quota.lacks)
		}
		if r := m.request(g, g.need()).Request; fits(g.beginFor().View(), r) {
			return fmt.Errorf("%s waits, and there is capacity for it", e.Gang)
		}
		if m.waitsForCapacityUncached(g) {
			return s.noGangCouldBeBackfilled(g, turn)
		}
	}
	if m.holds.Preemptions().Exclusive() != nil || len(m.holds.All().Promised()) > 0 {
		return nil // A consolidation blocks members above a minimum, and a promise keeps its nodes during a preemption or a backoff.
	}
	for id, g := range m.groups {
		if g.phase == Started && g.preempts == nil && !m.sharesLimitWithHold(g) && m.fitsOne(g, nil, turn) {
			return fmt.Errorf("a member of %s waits, and there is capacity for it", id)
		}
	}
	return nil
}

// skippedGangsCannotStart checks, ignoring cached results, that each gang that turns skip is still too big for the
// cluster or for its queue, and that the gang reports the current limit.
func skippedGangsCannotStart(s Seen) error {
	m := s.Machine
	if !m.synced || m.unfinished {
		return nil
	}
	for e := range m.queues.All() {
		g := m.groups[e.Gang]
		if m.queues.Admits(e) || g.preempts != nil {
			continue
		}
		n := g.need()
		if g.exceedsLimit() {
			if now := m.queues.CheckLimits(e.Queue, g.demand(n)); now == nil || now.Words().Summary != g.quota.lacks.Words().Summary {
				return fmt.Errorf("%s is skipped with the reason %q, and the current reason is %v", e.Gang, g.quota.lacks, now)
			}
		} else if _, big := m.pools.exceedsEmptyCluster(m.request(g, n).Request); !big || !g.exceedsCluster() {
			return fmt.Errorf("%s is skipped, and is not known to be too big for the cluster", e.Gang)
		}
	}
	return nil
}

// noGangCouldBeBackfilled checks the first gang of each queue behind the gang that waits for capacity.
func (s Seen) noGangCouldBeBackfilled(first *group, turn *queue.Turn) error {
	m, seen := s.Machine, map[string]bool{}
	evicts := slices.ContainsFunc(s.Out, func(d Decision) bool { _, ok := d.(Evict); return ok })
	if !s.looked() || m.holds.Booking(first.decl.ID) == nil || first.attempt.changes.Freed != m.book.Changes().Freed || m.opts.Backfill < 100 || evicts || len(s.Before.preemptions)+len(m.holds.Preemptions()) > 0 {
		return nil // a delay of milliseconds is acceptable
	}
	free := m.book.View()
	free = cluster.View{Rows: slices.DeleteFunc(slices.Clone(free.Rows), func(row cluster.Row) bool { return m.holds.All().Covers(row.Node.Name) })}
	turn.Stop(first.queueName())
	for e, ok := turn.Next(); ok; e, ok = turn.Next() {
		g := m.groups[e.Gang]
		if seen[e.Queue] || g.mayNotStart() || g.awaitsReturns() || !g.retryAt.IsZero() {
			seen[e.Queue] = true
			continue
		}
		seen[e.Queue] = true
		r := m.request(g, g.need()).Request
		if more := g.demand(g.need()); turn.RequestQuota(e, more) == nil && !m.sharesLimitWithHold(g) && len(r.NearByRole) == 0 && fits(free, r) {
			return fmt.Errorf("%s waits behind %s, and it fits into the unreserved capacity", e.Gang, first.decl.ID)
		}
	}
	return nil
}

// fitsOne reports whether one more member fits. Without a turn it considers the minimum. With a turn it considers
// members above the minimum, within their queue's quota.
func (m *Machine) fitsOne(g *group, expected []expectation, turn *queue.Turn) bool {
	r := m.request(g, need{members: g.heldWithoutSlot(), expected: expected, elastic: turn != nil})
	if turn == nil && g.isRaising() { // A raised minimum keeps the promises.
		r.Request = m.promisesAgainst(g).Avoid(r.Request)
	}
	for _, w := range r.Wants {
		one := r.Request
		one.Wants = []planner.Want{w}
		if turn != nil && turn.CountWithinQuota(g.queueName(), m.pools.quotaOf(&w.Shape), 1) == 0 {
			continue
		}
		if turn == nil && g.needsQuota && m.queues.CheckLimits(g.queueName(), queue.Demand{All: m.pools.quotaOf(&w.Shape)}) != nil {
			continue
		}
		if g.slotsAllowed(w.Role, turn != nil) > 0 && len(planner.Fill(m.book.View(), one)) > 0 {
			return true
		}
	}
	return false
}

// outlastsHold reports whether a slot is on a booked node, and is still needed at the booked time.
func (m *Machine) outlastsHold(slot *ledger.Slot) bool {
	j := m.jobOf(m.groups[slot.Gang], need{}, &request{})
	return slices.ContainsFunc(m.holds.All(), func(h *admission.Hold) bool { return h.Covers(slot.Node) && !m.holds.EndsBefore(j, h) })
}

// sharesLimitWithHold reports whether another gang holds quota that a gang might need.
func (m *Machine) sharesLimitWithHold(g *group) bool {
	return slices.ContainsFunc(m.holds.Others(g.decl.ID), func(h *admission.Hold) bool {
		return m.queues.CommonLimit(h.Queue, &h.Demand, g.queueName(), &h.Demand) != ""
	})
}
