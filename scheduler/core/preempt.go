package core

import (
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// preemptForCapacity preempts for the first gang that waits for capacity, if that lets the gang start. It reports
// whether the gang will start on capacity that is reserved for it, in which case the next gang can be considered.
func (m *Machine) preemptForCapacity(g *group) bool {
	switch pre := m.holds.Preemptions().Exclusive(); {
	case pre == nil: // consolidation comes first, because its victims run again elsewhere
		return (m.tryPreempt(g, preemption.Consolidate) || m.tryPreempt(g, preemption.Reclaim)) && !g.preempts.Exclusive
	case pre != g.preempts && !g.isNonBlocking(): // the other preemptor is later in the queue
		m.cancelPreemption(pre, "an earlier gang waits for capacity")
	}
	return false
}

// preemptForQuota preempts pods if that gives a gang the quota that it lacks, and reports whether a preemption began.
// It skips a gang that exceeds the queue's separate limit for expected or non-preemptible capacity, because evictions
// would not let that gang start.
func (m *Machine) preemptForQuota(g *group) bool {
	lacks := g.quota.lacks
	return !lacks.Never && !lacks.AwaitsWindow && !lacks.OfPart() && (!lacks.Behind || g.isOwedQuota()) &&
		m.holds.Preemptions().Exclusive() == nil && m.tryPreempt(g, preemption.Reclaim)
}

// isOwedQuota reports whether a gang within its fair share lacks quota because its parent queue is above the parent's
// share. Such a gang is ordered behind the gangs under other parent queues, although reclaiming capacity from a sibling
// queue takes nothing from those gangs.
func (g *group) isOwedQuota() bool {
	e := g.queueEntry()
	return g.queues.IsBorrowedBySiblings(e) && g.queues.CheckLimits(e.Queue, g.demand(g.need())) != nil
}

// preemptBlockers preempts pods for a waiting gang if kube-scheduler's filters reject all nodes that have free capacity
// for the gang. Among the single pods of one workload, only the first pod in each pass over the queues searches for
// victims.
func (m *Machine) preemptBlockers(g *group) {
	if !m.opts.CheckPlans || g.phase != Waiting || !g.isVetoed() || m.holds.Preemptions().Exclusive() != nil {
		return
	}
	if key := workloadOf(g); !m.blocked[key] && !g.exceedsMinimum() {
		m.blocked[key] = !m.tryPreempt(g, preemption.Reclaim)
	}
}

// tryPreempt searches for victims that let a gang start or grow, if a search is due, and starts to evict them. It
// reports whether a preemption began. If kube-scheduler's filters must check the plan, tryPreempt is called again when
// the result arrives.
func (m *Machine) tryPreempt(g *group, kind preemption.Kind) bool {
	switch {
	case !g.mayWaitUnderCaps():
		return false
	case kind != preemption.Reclaim:
	case m.opts.Reclaim.MaxPods == 0:
		m.moveWithoutReclaim(g)
	case g.phase == Waiting && m.resumePreemption(g, nil):
		return true
	}
	limits, c := m.opts.limitsOf(kind), g.activeCheck()
	if limits.MaxPods == 0 || hasReachedAtOnce(m, g, kind) || c != nil && (c.result == nil || c.kind != kind) ||
		!m.mayEvictAgain(g, kind) || !m.isSearchDue(g, kind) {
		return false
	}
	defer m.suspendPlaceholders(g)()
	if c == nil && m.movePlaceholdersFor(g) {
		m.searchLater(g, kind, planInterval)
		return false
	}
	if g.check, m.searchTook = nil, 0; c == nil {
		c = &planCheck{avoid: map[string]bool{}, alternatives: kind == preemption.Reclaim && g.isVetoed()}
	} else if q := m.victimsQuery(g, g.queueEntry(), kind); m.preemptAsChecked(g, q, c) {
		return true
	} else if !m.nextRound(g, c) {
		if g.growth <= 1 {
			m.noteVainSearch(g, q)
			return false
		}
		c = &planCheck{avoid: map[string]bool{}, maxGrowth: g.growth / 2} // the filters may accept fewer members
	}
	q, found, ok := m.searchInAnyPool(g, kind, c.round > 0, func() (*preemption.Query, preemption.Found, bool) {
		return g.searchLargest(c, func() (*preemption.Query, preemption.Found, bool) { return m.search(g, kind, c) })
	})
	switch _, better := m.searchInsteadOfGang(g, &found); {
	case ok && better != nil:
		m.notices.rival, m.nothingToOffer = g.decl.ID, false
		m.searchLater(g, kind, planInterval)
	case !ok, g.growth > 0 && len(found.Units) == 0 && !m.adoptsNotices(found.Shares):
		// A gang that can grow without evictions must not delay the booked gang.
		if c.round == 0 && g.rejection.Reason != "" { // this search did not confirm the earlier rejection
			g.rejection, m.reviewed[g.decl.ID] = gang.Veto{}, true
		}
		m.noteVainSearch(g, q)
	case kind == preemption.Reclaim && len(found.Units) > 0 && m.startsAnyway(g, q, found.Units):
	case g.interferes(m.holds, &q.Request, found.Shares), undoesNotices(m, &found),
		kind == preemption.Reclaim && m.awaitsNewerVictim(g, found.Units):
		m.searchLater(g, kind, planInterval)
	case kind == preemption.Reclaim && len(found.Units) > 0 && yieldSearch(m, g, found.Shares):
		m.searchLater(g, kind, 2*planInterval)
	case m.opts.CheckPlans && len(g.claim().members) > 0 && (len(found.Units) > 0 || c.alternatives || g.claim().hasPodAffinity()):
		m.requestCheck(g, q, &found, c)
	default:
		m.startPreemption(g, q, &found, nil)
		return true
	}
	return false
}

// preemptAsChecked begins a preemption whose plan has passed kube-scheduler's filters, if the plan is still valid and
// useful.
func (m *Machine) preemptAsChecked(g *group, q *preemption.Query, c *planCheck) bool {
	if q.Kind == preemption.Reclaim && m.haveBudgetsExpired(g.blockedSince) {
		q.LiftBudgets()
	}
	found, ok := m.checkedPlan(g, q, c)
	switch {
	case !ok:
	case len(m.holds.All().Promised()) > 0 && !m.holds.KeepsHeldQuota(m.preemptorOf(g, q), found.Units):
		// The promise is newer than the plan.
	case len(found.Units)+len(q.Leaving) == 0 && g.isVetoed(), g.interferes(m.holds, &q.Request, found.Shares):
		c.round = maxCheckRounds // no eviction removes the obstacle now
	default:
		m.startPreemption(g, q, &found, c)
		return true
	}
	return false
}

// search looks for victims outside the nodes in c.avoid. If kube-scheduler's filters will check the plan, it ignores earlier
// node rejections (vetoes), because a victim might have caused them. They still apply if all members are only expected, because
// there is no pod to check.
func (m *Machine) search(g *group, kind preemption.Kind, c *planCheck) (q *preemption.Query, found preemption.Found, ok bool) {
	q = m.victimsQuery(g, g.queueEntry(), kind)
	requests := []planner.Request{q.Request}
	if m.opts.CheckPlans && kind == preemption.Reclaim && g.isVetoed() && len(g.claim().members) > 0 {
		requests = []planner.Request{q.Request.Unvetoed(), q.Request.Unvetoed()}
		requests[0].Excluded = g.nodeVetoTest()
	}
	for _, r := range requests {
		if q.Request = r; len(c.avoid) > 0 {
			q.Request = r.Excluding(func(node string) bool { return c.avoid[node] })
		}
		if found, ok = g.findVictims(m.holds, m.preemptorOf(g, q)); !ok && kind == preemption.Reclaim {
			found, ok = m.searchDespiteBudgets(g, q)
		}
		if ok {
			break
		}
	}
	m.searchTook += preemption.Took(q.Work + gangWork*len(m.groups) + podWork*len(m.members))
	return q, found, ok
}

// noteVainSearch schedules the next search after a search that found no victims.
func (m *Machine) noteVainSearch(g *group, q *preemption.Query) {
	pace, until := &g.pace[q.Kind], time.Time{}
	if q.Kind == preemption.Reclaim {
		if pace.WasInVain() { // not after the first search, because other gangs might end soon
			g.borrower = m.describeBorrower(g, q)
			if g.searchObstacle == admission.Capacity && m.holds.BarsVictims(q) {
				g.searchObstacle = admission.HeldNodes
			}
			if len(m.notices.gangs) > 0 && g.contested.Before(g.waitsSince) {
				m.notices.rival, m.nothingToOffer = g.decl.ID, false
			}
			m.reviewed[g.decl.ID] = true
		}
		if beyond := g.isBeyondShare(); beyond != g.beyondShare {
			g.beyondShare, m.reviewed[g.decl.ID] = beyond, true
		}
		if g.usedInVain = (resource.Vector{}); q.Confined && !g.beyondShare {
			g.usedInVain = m.queues.Used(g.queueName())
		}
		m.probe(g)
		until = m.budgetsHoldUntil(g.blockedSince)
		if next := m.nextLate(g); !until.After(m.now) || !next.IsZero() && next.Before(until) {
			until = next
		}
		// The next search has the share of the pool. Equal gangs search in turn, so their pauses would add up.
		if !g.foundNoVictims && confinementOf(g, &m.tolerances, q.Request.Wants) != nil {
			until = m.now.Add(max(m.searchTook, time.Millisecond))
		}
		g.foundNoVictims = true
	}
	if g.growth > 0 {
		g.growOtherMembers()
	}
	g.growth = 0
	pace.NoteVain(m.now, until, m.opts.limitsOf(q.Kind))
	// The scheduler receives no events for the passing of time, or for the objects that kube-scheduler's filters read.
	polls := until.After(m.now) || m.opts.limitsOf(q.Kind).MinRuntime > 0 || g.needsFilters() || g.growsFirst != ""
	if m.alarmAt(g, pace.Next); !polls && pace.IsSlowest() {
		m.sleeping[search{g.decl.ID, q.Kind}] = true
	}
}

// hastenSearches ends the pause after a failed search for the gangs of the matching holds, because there might be new victims. It
// reports whether it has ended any pause.
func (m *Machine) hastenSearches(matches func(*admission.Hold) bool) (found bool) {
	for _, h := range m.holds.All() {
		g := m.groups[h.Gang]
		if pace := &g.pace[preemption.Reclaim]; g.preempts == nil && pace.WasInVain() && g.futile.until.Before(m.now) && matches(h) {
			delete(m.sleeping, search{h.Gang, preemption.Reclaim})
			pace.Hasten(m.now, planInterval)
			m.searchLater(g, preemption.Reclaim, max(pace.Next.Sub(m.now), time.Millisecond))
			found = true
		}
	}
	return found
}

// search identifies one kind of search for the victims of a gang.
type search struct {
	gang gang.ID
	kind preemption.Kind
}

// wakeSearches schedules the searches that would have failed again while nothing changed.
func (m *Machine) wakeSearches() {
	for s := range m.sleeping {
		if g := m.groups[s.gang]; g != nil {
			m.alarmAt(g, latest(g.pace[s.kind].Next, m.now.Add(time.Millisecond)))
		}
	}
	clear(m.sleeping)
}

const (
	// gangWork and podWork are the cost, in units of search work, of listing one gang and one pod as candidates.
	gangWork, podWork = 8, 2
	// longestPause limits the pause between the victim searches for two gangs. The effective limit is
	// max(longestPause, Limits.After/10).
	longestPause = 100 * time.Millisecond
	// busyPause separates the searches that changes in a queue's usage cause, because a busy queue changes all the time.
	busyPause = 5 * time.Second
)

// isSearchDue reports whether a search for victims may run now. Each step searches for at most one gang, and is
// followed by a pause of similar length for other work.
func (m *Machine) isSearchDue(g *group, kind preemption.Kind) bool {
	if m.sleeping[search{g.decl.ID, kind}] {
		return false
	}
	limits := m.opts.limitsOf(kind)
	pause := max(min(m.searchTook, max(limits.After/10, longestPause)), time.Millisecond)
	switch { // The gang might have come within its share since the last search.
	case kind != preemption.Reclaim:
	case g.beyondShare && !g.isBeyondShare():
		g.beyondShare, m.reviewed[g.decl.ID] = false, true
		g.pace[kind].Restart(m.now, planInterval)
	case !g.usedInVain.Fits(m.queues.Used(g.queueName())): // Only a search computes the share of a pool.
		g.usedInVain = resource.Vector{}
		g.pace[kind].Hasten(m.now, max(limits.After, busyPause))
	}
	if !g.pace[kind].IsDue(m.now, g.waitsSince, pause, limits) {
		m.alarmAt(g, g.pace[kind].Next)
		return false
	}
	if left := g.retriesPoolUntil.Sub(m.now); left > 0 && g.poolChoices(g.nextMembers()) != nil {
		m.searchLater(g, kind, left)
		return false
	}
	if m.searcher != nil && m.searcher != g {
		m.searchLater(g, kind, pause)
		return false
	}
	m.searcher = g
	return true
}

func (m *Machine) searchLater(g *group, kind preemption.Kind, after time.Duration) {
	g.pace[kind].Next = m.now.Add(after)
	m.alarmAt(g, g.pace[kind].Next)
}

// victimsQuery builds the query for the victims that would let a gang start.
func (m *Machine) victimsQuery(g *group, e queue.Entry, kind preemption.Kind) *preemption.Query {
	if kind == preemption.Consolidate {
		return m.query(g, kind, m.addConsolidatable)
	}
	return m.query(g, kind, func(q *preemption.Query) { m.addReclaimable(g, e, q, false) })
}

// queryWithoutVictims builds a query that has the gang's rights, but no candidates.
func (m *Machine) queryWithoutVictims(g *group) (q *preemption.Query, confined *confinement) {
	q = m.query(g, preemption.Reclaim, func(q *preemption.Query) { _, confined = m.addRights(g, g.queueEntry(), q, false) })
	q.Relocate = nil
	return q, confined
}

// query builds a query whose rights and candidates come from add. Pods that are already being evicted for other gangs count as
// gone, and the capacity promised to those gangs counts as used.
func (m *Machine) query(g *group, kind preemption.Kind, add func(*preemption.Query)) *preemption.Query {
	limits := m.opts.limitsOf(kind)
	q := &preemption.Query{
		Kind: kind, Request: m.request(g, g.claim()).WithoutRules(), Leaving: m.departingPods(),
		Promised: m.holds.Preemptions().Promised(m.book, g.preempts),
		Budgets:  m.budgetsAfterNotices(), MaxPods: limits.MaxPods, MaxTries: limits.MaxTries,
	}
	q.Request.Excluded = g.vetoTest() // ignores the nodes that are held for other gangs: see interferes
	add(q)
	if len(m.holds.All().Promised()) > 0 {
		q.Promised = append(q.Promised, m.holds.PromisesAgainst(m.preemptorOf(g, q)).Barriers()...)
	}
	return q
}

// searchDespiteBudgets searches for victims as if there were no disruption budgets. The result is accepted only after
// budgets have been the gang's only obstacle for the maximum allowed time.
func (m *Machine) searchDespiteBudgets(g *group, q *preemption.Query) (preemption.Found, bool) {
	lifted := *q
	if m.opts.Reclaim.BudgetsFor == 0 || !lifted.LiftBudgets() {
		return preemption.Found{}, false
	}
	found, ok := g.findVictims(m.holds, m.preemptorOf(g, &lifted))
	if q.Work = lifted.Work; ok && g.blockedSince.IsZero() {
		g.blockedSince = m.now
		m.storeBlockedSince(g)
	}
	if ok = ok && m.haveBudgetsExpired(g.blockedSince); ok {
		q.Budgets = lifted.Budgets
	}
	return found, ok
}
