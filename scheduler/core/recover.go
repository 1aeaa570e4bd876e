package core

import (
	"slices"
	"sort"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
)

// takeOver runs once, after the Machine has received all existing objects. Gangs with bound members resume from the
// state that the previous leader left, before any capacity is offered.
func (m *Machine) takeOver() {
	if m.synced {
		return
	}
	m.synced, m.resuming = true, true
	m.notices.adopt(m.now.Add(m.opts.Reclaim.After))
	m.resumesLeft = max(m.opts.Reclaim.AtOnce, 1)
	for _, id := range ordered.Keys(m.groups) {
		m.groups[id].explained = gang.Running // the previous leader has already reported the running gangs
		m.touch(m.groups[id])
	}
}

// resume takes over a gang that is at least partly bound. The gang counts as started, and its missing members are
// placed before any waiting gang.
func (m *Machine) resume(g *group) {
	g.phase, g.epoch = Started, m.nextEpoch()
	m.queues.Remove(g.decl.ID)
	m.admitBound(g)
	m.endClaim(g)
	g.interrupted = m.resuming && !slices.Contains(m.earlierRaising, g.decl.ID)
	g.launched, g.needsQuota = g.firstBoundAt(), !g.interrupted
	m.openReserve(g, g.launched)
	m.restoreBackfilled(g)
	if g.found != nil {
		g.restoreMinimum()
	}
	g.adoptBound()
	if g.found != nil {
		m.restoreSlots(g)
	}
	g.found = nil
	m.restoreWithin(g, g.memberTimeout())
	if m.resuming {
		g.resumeMinimum(g.storedLost)
	}
	if i := slices.IndexFunc(g.order, func(mem *member) bool { return mem.isOnNotice() && mem.notice.Whole }); i >= 0 {
		m.giveGangNotice(g, g.order[i].notice)
		return
	}
	m.decide(OpenLatch{Gang: g.decl.ID, Epoch: g.epoch})
	m.updateSlots(g)
}

// resumePreemption reserves the capacity of terminating pods for a gang, if that lets the gang start without further
// evictions, and reports whether it did. Without this step, the victims' replacements would take the freed capacity before the new
// leader's first search for victims is due. nodes is nil unless the previous leader has stored the preemption.
func (m *Machine) resumePreemption(g *group, nodes []string) bool {
	if !m.resuming || m.resumesLeft <= 0 && nodes == nil {
		return false
	}
	m.resumesLeft--
	var ends []time.Time
	for _, id := range m.departingPods() {
		ends = append(ends, m.members[id].notice.Until)
	}
	if len(ends) == 0 {
		m.resumesLeft = 0
		return false
	}
	slices.SortFunc(ends, time.Time.Compare)
	ends = slices.CompactFunc(ends, time.Time.Equal)
	var query *preemption.Query
	var plan preemption.Found
	first := sort.Search(len(ends), func(i int) bool { // The first gang gets the notices that end first.
		q := m.query(g, preemption.Reclaim, func(q *preemption.Query) {
			q.Leaving = m.holds.Preemptions().Departing(slices.DeleteFunc(q.Leaving, func(id gang.PodID) bool {
				return m.members[id].notice.Until.After(ends[i])
			}))
			m.addRights(g, g.queueEntry(), q, false)
		})
		q.Request = onlyOn(q.Request, nodes)
		found, ok := g.findVictims(m.holds, m.preemptorOf(g, q))
		if ok = ok && !g.interferes(m.holds, &q.Request, found.Shares); ok {
			query, plan = q, found
		}
		return ok
	})
	if first < len(ends) {
		m.startPreemption(g, query, &plan, nil)
	}
	return first < len(ends)
}

// adoptsNotices reports whether a plan uses a node on which the previous leader gave a notice that no preemption has taken over.
func (m *Machine) adoptsNotices(shares []planner.Share) bool {
	return m.notices.adoptedUntil.After(m.now) && slices.ContainsFunc(m.podsOnNotice(), func(id gang.PodID) bool {
		return m.holds.Preemptions().CountsOn(id, nil) == nil &&
			slices.ContainsFunc(shares, func(s planner.Share) bool { return s.Node == m.members[id].node })
	})
}

// firstBoundAt returns the earliest time at which one of the gang's bound members was bound.
func (g *group) firstBoundAt() time.Time {
	first := g.now
	for _, mem := range g.order {
		if mem.state == bound && mem.since.Before(first) {
			first = mem.since
		}
	}
	return first
}

// restoreMinimum lowers the gang's minimum size to the size of the stored reservation, so that the gang does not wait
// for members that ended permanently under the previous leader.
func (g *group) restoreMinimum() {
	if g.stored == nil { // otherwise the reservation was rewritten in the meantime
		g.stored, g.storedLost = append([]ReservedSlot{}, g.found.Slots...), g.found.Lost
	}
	perRole := map[string]int{}
	for _, s := range g.found.Slots {
		perRole[s.Role]++
	}
	for _, r := range g.decl.Roles {
		if r.Expected && perRole[r.Name] < r.Min {
			g.ended[r.Name] = r.Min - perRole[r.Name]
		}
	}
}

// restoreSlots reserves the stored slots again for members whose pods do not exist yet. The stored reservation is only
// a hint: a slot that no longer fits is dropped and planned elsewhere.
func (m *Machine) restoreSlots(g *group) {
	left := slices.Clone(g.found.Slots)
	for _, s := range m.book.OfGang(g.decl.ID) {
		if i := slices.Index(left, ReservedSlot{Role: s.Role, Node: s.Node}); i >= 0 {
			left = slices.Delete(left, i, i+1)
		}
	}
	for _, r := range left {
		role, ok := g.decl.Role(r.Role)
		if !ok || !role.Expected || g.slotsLacking(r.Role) <= 0 {
			continue
		}
		txn := m.book.Begin()
		txn.Hold(ledger.Slot{Gang: g.decl.ID, Role: r.Role, Node: r.Node, Shape: role.Shape})
		slots, err := txn.Commit()
		if err != nil {
			continue
		}
		m.setDeadline(g, slots[0].ID, g.memberTimeout())
		m.checkSlots(r.Node)
	}
}
