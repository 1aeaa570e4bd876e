package core

import (
	"time"
	"unique"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// planInterval is the interval between checks of whether a preempting gang can start, and the longest interval between
// backfill rounds. Each check computes a placement plan, and a delay of one second is harmless.
const planInterval = time.Second

const (
	// leastPause is the shortest pause between two backfill rounds. The pause grows by pauseGang for each gang that the
	// round planned. It grows by pauseOther for each node in each of those plans, and for each gang that might end
	// earlier. The values are about ten times the actual computing time.
	leastPause            = 20 * time.Millisecond
	pauseGang, pauseOther = time.Millisecond, 20 * time.Microsecond
)

// pauseAfter returns the pause after a backfill round that considered the given number of gangs. The pause varies
// because a fixed second would be most of a gang's wait in a small cluster, while with thousands of gangs the event
// loop needs time for other work.
func (p *pass) pauseAfter(gangs int) time.Duration {
	m := p.m
	pause := time.Duration(gangs)*(pauseGang+time.Duration(len(m.nodes))*pauseOther) + time.Duration(len(m.groups))*pauseOther
	return max(leastPause, min(pause, planInterval))
}

// recheckLimitsBehind records whether the next gang of each queue lacks quota while the gang first waits for capacity.
// A backfill round does not reach all queues if its depth is too low.
func (m *Machine) recheckLimitsBehind(first *group) {
	for _, e := range m.queues.NextGangs() {
		if g := m.groups[e.Gang]; g != first && g.preempts == nil && !g.mayNotStart() {
			m.recheckLimits(g)
			m.skipIfInadmissible(g)
		}
	}
}

// backfillState holds the versions of the state that an obstacle depends on.
type backfillState struct{ freed, holds, queues uint64 }

// backfillRound is the part of a pass behind the first gang that waits for capacity.
type backfillRound struct {
	m *Machine
	// rest holds the gangs that have not been considered yet, cheapest first.
	rest map[equals][]queue.Entry
	// failed holds the kinds of gangs that cannot start.
	failed map[kind]bool
	// depth counts the distinct requests of each group of competitors. considered counts all gangs, and planned those with quota.
	depth               map[competitors]int
	considered, planned int
	// seen holds the last distinct request of each backlog.
	seen cutOff
	// retries lists the gangs behind the first of their line whose searches for victims have failed before.
	retries []*group
}

// competitors identifies the gangs that can use the same nodes, or that wait for quota in the same queue.
type competitors struct {
	// class holds the nodes that the gangs wait for, and reach those that they accept.
	class admission.Class
	reach reach
}

// reach identifies the nodes on which a gang can start, in any of its pools.
type reach struct {
	nodes   admission.Class
	flavors string
}

func (r *backfillRound) competitorsOf(g *group) competitors {
	if name := g.queueName(); g.checks.obstacle == admission.HeldQuota || r.m.queues.Exceeds(name, r.m.queues.Request(g.decl.ID)) {
		return competitors{class: admission.Class{Queue: name}}
	}
	return competitors{r.m.classOf(g), reachOf(r.m, g)}
}

func reachOf(m *Machine, g *group) reach {
	m.classOf(g) // updates g.checks
	return g.checks.reach
}

// maxDepths limits the gangs with quota in one round, as a multiple of the depth.
const maxDepths = 16

// backfill reserves nodes and quota for the first gang of each class, and starts later gangs that delay none of them. It reports
// whether a backfill round ran and considered all gangs.
func (p *pass) backfill(first *group) bool {
	m := p.m
	if next := m.backfilledAt.Add(m.backfillPause); next.After(m.now) {
		m.alarmAt(first, next)
		return false
	}
	m.backfilledAt, m.backfillPause, m.cutOff = m.now, p.pauseAfter(1), cutOff{}
	m.holds.ForgetShares()
	p.await(first)
	defer p.confirmHolds()
	m.recheckLimitsBehind(first)
	if m.opts.Backfill == 0 || m.holds.Preemptions().Exclusive() != nil {
		return false
	}
	m.growWithinShares(true)
	m.turn.Stop(first.queueName())
	p.round = &backfillRound{
		m: m, rest: map[equals][]queue.Entry{}, failed: map[kind]bool{}, depth: map[competitors]int{}, seen: cutOff{},
	}
	if first.phase == Waiting {
		p.searched[first.peersIn(first.kinds().request)] = true
	}
	for m.recharge(); ; m.recharge() {
		g := p.next()
		if g == nil {
			p.round.retrySearches()
			return true
		}
		if p.round.considered++; !p.round.competitorsOf(g).class.IsQuota() {
			p.round.planned++
		}
		m.backfillPause = p.pauseAfter(1 + p.round.considered)
		if p.blocksQueue(g) {
			m.turn.Stop(g.queueName())
		}
	}
}

// blocksQueue starts a gang, or reserves or preempts for it. It reports whether later gangs of a FIFO queue must wait.
func (p *pass) blocksQueue(g *group) bool {
	m := p.m
	if g.mayNotStart() || p.round.tryStart(g) || m.skipIfInadmissible(g) || m.checkFitsCluster(g) {
		return false
	}
	isFirst := p.await(g)
	if g.phase != Waiting || p.preemptOutOfTurn(g, isFirst) || g.isUnplaceable() {
		return false
	}
	if g.quota.lacks != nil {
		return !g.quota.lacks.OfPart()
	}
	return m.deservesHold(g) || !g.isNonBlocking() && !m.wouldFailAgain(g)
}

// isBeyondDepth reports whether the round skips a gang. Copies of a failed request do not count toward the depth. The first
// copies are still considered, so that they report their quota. No queue can use up the turn of another queue's first gang.
func (p *pass) isBeyondDepth(g *group) bool {
	m, r := p.m, p.round
	if r.considered < m.opts.Backfill || m.holds.Of(g.decl.ID) != nil {
		return false
	}
	if k := r.kindsOf(g); r.failed[k.request] || r.failed[k.run] || g.mayNotStart() {
		return true
	}
	return r.endsLine(g, r.competitorsOf(g))
}

// endsLine reports whether the round has used up its depth for the line of a gang, and records that for explanations.
func (r *backfillRound) endsLine(g *group, c competitors) bool {
	own, depth := backlog{g.queueName(), c.reach}, r.m.opts.Backfill
	last, seen := r.seen[own]
	ends := r.planned >= maxDepths*depth || r.depth[c] >= depth && seen
	if ends && seen {
		r.m.cutOff[own] = last
	}
	return ends
}

// cutOff holds the last gang that a backfill round considered, for each backlog in which it reached its depth.
type cutOff map[backlog]queue.Entry

// backlog identifies the gangs of one queue that accept the same nodes. reach is zero for those that wait for quota.
type backlog struct {
	queue string
	reach reach
}

// omits reports whether the round did not reach an entry.
func (c cutOff) omits(e queue.Entry, nodes reach) bool {
	last, exists := c[backlog{e.Queue, nodes}]
	return exists && last.Before(e)
}

// explain adds a note to a verdict if the round did not reach an entry.
func (c cutOff) explain(v gang.Verdict, e queue.Entry, nodes reach) gang.Verdict {
	if !c.omits(e, nodes) {
		return v
	}
	v.InOrder = true
	return v.Add("It is not backfilled yet, because more different jobs are ahead of it than backfill.depth allows.")
}

// tryStart starts a gang if it is admitted in any of its pools, and reports whether it did. It updates the gang's quota.
func (r *backfillRound) tryStart(g *group) bool {
	m, k := r.m, r.kindsOf(g)
	if !r.failed[k.request] && !r.failed[k.run] {
		c := r.competitorsOf(g)
		r.depth[c]++
		e := g.queueEntry()
		if last, seen := r.seen[backlog{e.Queue, c.reach}]; !seen || last.Before(e) {
			r.seen[backlog{e.Queue, c.reach}] = e
		}
		r.endsLine(g, c)
	}
	isReady := !g.awaitsReturns() && g.retryAt.IsZero()
	tries := isReady && g.checks.notBackfilledIn != r.stateOf(g)
	if tries {
		if g.checks.obstacle = admission.Capacity; g.attempts > 0 {
			m.reviewed[g.decl.ID] = true // The gang is no longer between two attempts.
		}
	}
	if tries = tries && !r.failed[k.request]; tries && m.startInAnyPool(g, func() bool { return m.startsNow(g) }) {
		return true
	}
	m.awaitBestPools(g)
	if m.noteQuota(g, g.requestQuota(m.turn, g.queueEntry())); tries && g.quota.lacks == nil {
		if m.startsNow(g) {
			return true
		}
		g.checks.notBackfilledIn = r.stateOf(g)
	}
	if isReady && g.isTypical() && len(m.holds.Pins()) == 0 {
		r.failed[k.run] = true
		r.failed[k.request] = r.failed[k.request] || g.checks.obstacle == admission.Capacity
	}
	return false
}

// kindsOf returns the kinds of a gang. Labels count only if the anti-affinity of a booked gang selects them.
func (r *backfillRound) kindsOf(g *group) kinds {
	k := *g.kinds()
	for _, h := range r.m.holds.All() {
		if len(g.order) > 0 && h.Repels() && !(admission.Holds{h}).Repelling(nil, g.order[0].labeled()).IsEmpty() {
			k.run = unique.Make(k.run.Value() + string(h.Gang))
		}
	}
	return k
}

// stateOf returns the state that must change before a gang's last obstacle can disappear.
func (r *backfillRound) stateOf(g *group) backfillState {
	if g.checks.obstacle <= admission.Capacity && !g.usesPools() {
		return backfillState{freed: r.m.book.Changes().Freed}
	}
	return backfillState{r.m.book.Changes().Freed, r.m.holds.Version(), r.m.queues.Version()}
}
