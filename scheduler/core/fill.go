package core

import (
	"fmt"
	"math"
	"slices"
	"sort"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// fillResults caches the result of offering capacity to a started gang. It is valid until the gang or the free capacity
// changes.
type fillResults struct {
	minimum, elastic fillAttempt
	// fitsLater is true if the missing members will fit after other gangs have ended. fitsLaterIn is the version of the
	// ledger for which that result is valid.
	fitsLater, known bool
	fitsLaterIn      ledger.Changes
}

// fillGoal selects the members of a started gang that get capacity.
type fillGoal int

const (
	fillMinimum fillGoal = iota // required members that are missing
	fillShare                   // optional members, within the fair share of the queue
	fillAll                     // all optional members
)

// fillAttempt is an attempt to give slots to members. exhausted is true if no further member fit.
type fillAttempt struct {
	exhausted bool
	at        backfillState
}

// repairStarted gives capacity to started gangs that lack required members, oldest gang first. It returns the first
// such gang that must wait for capacity to be freed. That gang takes precedence over all gangs that have not started.
// A gang that has raised its minimum first lets the promised gangs start.
func (m *Machine) repairStarted() (first *group) {
	for e := range m.belowMinimum.All() {
		g := m.groups[e.Gang]
		if g.pinned != nil {
			continue
		}
		m.fillIfChanged(g, g.need().expected, fillMinimum)
		m.awaitBestPools(g)
		if g.stuck() {
			m.freeAllSlots(g)
			m.reset(g)
			m.enqueue(g)
			g.notePending()
		}
		competes := func(h *admission.Hold) bool { return h.Competes(m.classOf(g)) }
		if g.isRaising() && slices.ContainsFunc(m.holds.All().Promised(), competes) {
			continue
		}
		if first == nil && m.belowMinimum.Position(e.Gang) > 0 && g.preempts == nil && !g.awaitsQuota() && m.fitsOnceOthersEnd(g) {
			first = g
		}
	}
	if first == nil {
		m.fillVacancies()
	}
	return first
}

// stuck reports whether a started gang has no member that is bound or being scheduled, and cannot place one of its
// existing members. A gang gets stuck when binding a member fails after the gang was allowed to start. The capacity
// held for the other members is useless without that member.
func (g *group) stuck() bool {
	return g.all[bound] == 0 && !g.inFlight() && len(g.need().members) > 0 && g.book.Holding(g.decl.ID).Claimed == 0
}

// awaitsQuota reports whether a started gang has raised its minimum size beyond the quota of its queue.
func (g *group) awaitsQuota() bool {
	return g.needsQuota && g.checkLimits(g.quotaFor(g.need())) != nil
}

// growStarted gives capacity to the optional members of started gangs: first within the fair shares of their queues,
// then beyond those shares. Older gangs go first.
func (m *Machine) growStarted() {
	m.growWithinShares(false)
	for e := range m.withUnplaced.All() {
		if g := m.groups[e.Gang]; g.preempts == nil {
			m.fillIfChanged(g, nil, fillAll)
		}
	}
}

// growWithinShares gives capacity to the optional members of started gangs, as long as their queues stay within their
// fair shares. If beforeWaiting is set, it skips queues that have waiting gangs.
func (m *Machine) growWithinShares(beforeWaiting bool) {
	if m.withUnplaced.Len() == 0 || m.holds.Preemptions().Exclusive() != nil || !m.queues.IsShared() {
		return
	}
	for e := range m.withUnplaced.All() {
		if g := m.groups[e.Gang]; g.preempts == nil && (!beforeWaiting || !m.queues.HasWaiting(g.queueName())) {
			m.fillIfChanged(g, nil, fillShare)
		}
	}
}

// fitsOnceOthersEnd reports whether all missing members of a started gang will fit once other gangs have ended.
func (m *Machine) fitsOnceOthersEnd(g *group) bool {
	if f := &g.fillResults; !f.known || f.fitsLaterIn != m.book.Changes() {
		others := func(id gang.ID) bool { return id != g.decl.ID && m.endsByItself(id) }
		_, v := planWithout(m.book, m.request(g, g.need()).Request, others)
		f.fitsLater, f.known, f.fitsLaterIn = v.Code == "", true, m.book.Changes()
	}
	return g.fillResults.fitsLater
}

// fillIfChanged calls fill, unless the last call found that no more members fit and no capacity has been freed since.
func (m *Machine) fillIfChanged(g *group, expected []expectation, goal fillGoal) {
	last := &g.fillResults.minimum
	if goal != fillMinimum {
		last = &g.fillResults.elastic
	}
	if last.exhausted && last.at == (backfillState{freed: m.book.Changes().Freed, holds: m.holds.Version()}) {
		return
	}
	placed, quotaLimited, shareLimited := m.fill(g, expected, goal)
	if placed {
		m.settleGroup(g)
	}
	if shareLimited {
		return
	}
	if goal != fillMinimum || g.needsQuota {
		if quotaLimited || g.quotaLimited {
			m.reviewed[g.decl.ID] = true // the gang's missing capacity may have changed
		}
		g.quotaLimited = quotaLimited
	}
	*last = fillAttempt{!quotaLimited, (backfillState{freed: m.book.Changes().Freed, holds: m.holds.Version()})}
}

// fill reserves capacity for waiting and expected members, within the free capacity and the gang's limits, and releases
// those members to kube-scheduler. Any member can count toward the gang's minimum size, so a member that fits on no
// node is skipped in favor of another member. fill reports whether any member got capacity, and whether the queue's
// quota or fair share limited the number of members.
func (m *Machine) fill(g *group, expected []expectation, goal fillGoal) (placed, quotaLimited, shareLimited bool) {
	elastic := goal != fillMinimum
	waiting := func() need { return need{members: g.heldWithoutSlot(), expected: expected, elastic: elastic} }
	m.inEachPool(g, waiting, func(n need, r *request, w int) {
		want, key := r.Wants[w], r.keys[w]
		if want.Shape.Pool != nil {
			key += fmt.Sprint(*want.Shape.Pool)
		}
		want.Count = min(want.Count, g.slotsAllowed(want.Role, elastic))
		if goal == fillShare && want.Count > 0 {
			within := m.pools.countWhile(&want, func(sum resource.Vector) bool { return m.queues.IsWithinShare(g.queueName(), sum) })
			want.Count, shareLimited = within, shareLimited || within < want.Count
		}
		var holds admission.Holds
		if elastic && want.Count > 0 {
			holds = m.holdsAgainstGrowth(g, &want, goal)
		} else if !elastic && g.isRaising() {
			holds = m.promisesAgainst(g)
		}
		if goal == fillShare && len(holds) > 0 { // A guarantee goes before all holds.
			if within := m.pools.countWhile(&want, func(sum resource.Vector) bool { return m.queues.IsGuaranteed(g.queueName(), sum) }); within > 0 {
				want.Count, holds, shareLimited = within, nil, true
			}
		}
		if (elastic || g.needsQuota) && want.Count > 0 {
			within := m.countWithinQuota(g, &want, elastic, holds)
			want.Count, quotaLimited = within, quotaLimited || within < want.Count
		}
		if want.Count <= 0 || m.hasNoCapacityFor(key) {
			return
		}
		one := holds.Avoid(r.Request)
		var slots []ledger.Slot
		m.book.Read(func(v cluster.View) { slots = r.slots(g, n, m.fillWant(g, v, one, w, want)) })
		if len(slots) < want.Count && one.Anywhere() && one.Closed == nil {
			m.noCapacityFor[key] = true
		}
		placed = len(slots) > 0 && m.placeMembers(g, m.book.Begin(), slots, elastic) || placed
	})
	return placed, quotaLimited, shareLimited
}

// holdsAgainstGrowth returns the holds that optional members must respect, including the hold for their own gang's required
// members. They can ignore a hold if they end before it begins, or if they would reclaim the capacity from its gang anyway.
func (m *Machine) holdsAgainstGrowth(g *group, w *planner.Want, goal fillGoal) admission.Holds {
	if len(m.holds.All()) == 0 {
		return nil
	}
	j := m.jobOf(g, need{}, &request{})
	j.Asks = m.pools.quotaOf(&w.Shape)
	m.holds.RenewQuota(&j.Rank)
	return m.holds.All().Where(func(h *admission.Hold) bool {
		reclaims := goal == fillShare && m.opts.RunningGangsReclaim && m.groups[h.Gang].decl.SinglePod &&
			!h.Repairs && !h.Promised && h.Queue != j.Queue && m.queues.WouldBorrow(h.Entry)
		return h.Found && (h.Gang == j.Gang || !reclaims && !m.holds.EndsBefore(j, h))
	})
}

// countWhile returns the largest number of the identical members in w whose total request is acceptable.
func (x *poolIndex) countWhile(w *planner.Want, acceptable func(sum resource.Vector) bool) int {
	return sort.Search(w.Count, func(n int) bool { return !acceptable(x.quotaOf(&w.Shape).Scale(int64(n + 1))) })
}

// hasNoCapacityFor reports whether a member with this key is known not to fit, from an attempt made since capacity was
// last freed.
func (m *Machine) hasNoCapacityFor(key string) bool {
	if freed := m.book.Changes().Freed; m.noCapacityIn != freed {
		m.noCapacityIn = freed
		clear(m.noCapacityFor)
	}
	return m.noCapacityFor[key]
}

// slotsAllowed returns how many more slots a role may get: the number of required members that are missing or, if
// elastic is set, the number that remains until the role's maximum.
func (g *group) slotsAllowed(role string, elastic bool) int {
	r, declared := g.decl.Role(role)
	switch t := g.book.Holding(g.decl.ID).Roles[role]; {
	case !elastic:
		return g.slotsLacking(role)
	case !declared || r.Max < 0:
		return math.MaxInt
	default:
		return r.Max - t.Minimum - t.Elastic
	}
}

// placeMembers holds slots for a started gang as part of a transaction, and releases their members.
// It reports whether the transaction succeeded.
func (m *Machine) placeMembers(g *group, txn *ledger.Txn, slots []ledger.Slot, elastic bool) bool {
	for i := range slots {
		slots[i].Elastic = elastic
	}
	txn.Hold(slots...)
	m.holds.NoteStart(g.queueName(), slots)
	held, err := txn.Commit()
	for _, s := range held {
		if mem := m.members[s.Claimant]; mem != nil {
			m.releaseMember(mem, s, g.epoch, nil)
		} else {
			m.setDeadline(g, s.ID, g.memberTimeout())
		}
	}
	return err == nil
}

// fillWant places as many of the identical members in want as fit. It avoids nodes where the gang's members have
// failed, if possible.
func (m *Machine) fillWant(g *group, v cluster.View, r planner.Request, w int, want planner.Want) []planner.Share {
	r.Wants = []planner.Want{want}
	shares := planner.Fill(v, r)
	if avoiding, some := m.failures.avoid(g, r); some {
		if others := planner.Fill(v, avoiding); countOf(others) == countOf(shares) {
			shares = others
		}
	}
	for i := range shares {
		shares[i].Want = w
	}
	return shares
}

func countOf(shares []planner.Share) (n int) {
	for _, s := range shares {
		n += s.Count
	}
	return n
}
