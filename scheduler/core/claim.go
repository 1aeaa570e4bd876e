package core

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// A running gang can claim capacity that other gangs use. To replace required members that were lost, a running gang
// can preempt in the same way as a waiting gang. To add optional (elastic) members, the gang may grow up to the fair
// share of its queue, and evicts only elastic members and single pods of other queues. Growth never takes a queue
// beyond its share, and every queue keeps the capacity within its share, so two elastic gangs cannot keep evicting each
// other.

// claim returns the members for which a gang preempts other pods: the required members that are missing or, if there
// are none, the oldest optional members that wait.
func (g *group) claim() need {
	if g.growth == 0 {
		return g.need()
	}
	members := g.growthMembers()
	return need{members: members[:min(g.growth, len(members))], elastic: true}
}

// growthMembers returns the waiting members beyond the gang's minimum size, in the order in which the gang reclaims
// capacity for them.
func (g *group) growthMembers() []*member {
	members := g.allowedMembers(nil)
	slices.SortStableFunc(members, func(a, b *member) int { return a.vainSearches - b.vainSearches })
	if g.growsFirst == "" {
		return members
	}
	var first, rest []*member
	for _, mem := range members {
		if mem.want() == g.growsFirst {
			first = append(first, mem)
		} else {
			rest = append(rest, mem)
		}
	}
	return append(first, rest...)
}

// growOtherMembers makes a growing gang's next search for victims begin with members of another role or shape.
// Otherwise members that cannot start would block the remaining members. Members of one shape can use different
// volumes, so the order within a shape is rotated too.
func (g *group) growOtherMembers() {
	if members := g.growthMembers(); len(members) > 0 && members[0].Shape.NeedsFullCycle {
		members[0].vainSearches++
	}
	var wants []string
	for _, mem := range g.allowedMembers(nil) {
		if want := mem.want(); !slices.Contains(wants, want) {
			wants = append(wants, want)
		}
	}
	if tried := max(slices.Index(wants, g.growsFirst), 0); len(wants) > 1 {
		g.growsFirst = wants[(tried+1)%len(wants)]
	}
}

// growthWindow is how long after a reclaim a gang can reclaim for optional members without waiting for Reclaim.After
// again. A Spark application requests its executors in several steps, and would otherwise wait before each step.
const growthWindow = time.Minute

// reclaimForRunning preempts pods on behalf of the running gangs that need more capacity.
func (m *Machine) reclaimForRunning(gangs *queue.FIFO, grows bool) {
	reclaims := m.opts.RunningGangsReclaim && m.opts.Reclaim.MaxPods > 0
	if !reclaims && len(m.reserving) == 0 {
		return
	}
	for e := range gangs.All() {
		g := m.groups[e.Gang]
		if g.phase != Started || g.preempts != nil || g.inFlight() || m.holds.Preemptions().Exclusive() != nil || grows != g.isGrowing() {
			continue
		}
		if grows && !g.mayGrow() {
			g.pace[preemption.Reclaim], g.check, g.growth = preemption.Pace{}, nil, 0
			continue
		}
		if !reclaims {
			m.moveWithoutReclaim(g)
			continue
		}
		if !grows {
			g.growth = 0
		}
		continuesWait := grows && m.now.Before(g.reclaimEnded.Add(growthWindow))
		if g.pace[preemption.Reclaim].Next.IsZero() && !continuesWait {
			g.waitsSince = m.now
		}
		m.tryPreempt(g, preemption.Reclaim)
	}
}

// mayGrow reports whether a gang could reclaim capacity for at least one more member.
func (g *group) mayGrow() bool {
	if g.growthWithinReserve() > 0 {
		return g.deniedReason() == ""
	}
	if !g.queues.IsShared() {
		return false
	}
	defer g.keepAssignment()()
	n := g.nextMembers()
	isWithin := func() bool { return g.mayClaim(g.quotaFor(n)) }
	return !n.empty() && (isWithin() || g.firstAssignment(g.pools.mightFitLater, isWithin)) && g.deniedReason() == ""
}

// mayClaim reports whether additional resources are within the fair share of a gang's queue, and within the limit of its user.
func (g *group) mayClaim(more resource.Vector) bool {
	return g.queues.IsWithinShare(g.queueName(), more) && g.checkCaps(more) == nil
}

// growthWithinShare returns how many of a gang's waiting optional members fit the fair share of the gang's queue.
func (g *group) growthWithinShare() int {
	members := g.growthMembers()
	return sort.Search(len(members), func(i int) bool {
		return !g.mayClaim(g.quotaFor(need{members: members[:i+1], elastic: true}))
	})
}

// searchLargest returns the result of a search. For a growing gang, it finds the largest number of new members that have victims,
// because each further round would take another notice period.
func (g *group) searchLargest(c *planCheck, search func() (*preemption.Query, preemption.Found, bool)) (
	q *preemption.Query, found preemption.Found, ok bool,
) {
	if g.growth = 0; g.isGrowing() {
		g.growth = max(min(cmp.Or(g.growthWithinReserve(), g.growthWithinShare()), cmp.Or(c.maxGrowth, math.MaxInt)), 1)
	}
	possible, tooMany, obstacle := 0, g.growth+1, admission.None
	for ; ; g.growth = (possible + tooMany) / 2 {
		query, victims, fits := search()
		if fits || !ok {
			q, found, ok, obstacle = query, victims, fits, g.searchObstacle
		}
		if fits {
			possible = g.growth
		} else {
			tooMany = g.growth
		}
		if tooMany-possible <= 1 {
			g.growth, g.searchObstacle = cmp.Or(possible, g.growth), obstacle
			return q, found, ok
		}
	}
}

// isGrowing reports whether a gang claims capacity for members beyond its minimum size.
func (g *group) isGrowing() bool {
	return g.phase == Started && g.belowMinimum.Position(g.decl.ID) == 0
}

// placeClaim gives a running gang the capacity that was freed for it, once all of that capacity is free.
func (m *Machine) placeClaim(g *group) {
	n := g.claim()
	r := m.request(g, n)
	if d := m.holds.Decide(m.jobOf(g, n, &r)); d.Obstacle == admission.None {
		m.placeClaimOn(g, r.slots(g, n, d.Shares))
	}
}

func (m *Machine) placeClaimOn(g *group, slots []ledger.Slot) bool {
	if !m.placeMembers(g, g.beginFor(), slots, g.growth > 0) {
		return false
	}
	if !g.reserve.until.IsZero() {
		m.openReserve(g, m.now)
	}
	m.endClaim(g)
	m.settleGroup(g)
	return true
}

// endClaim ends the search for victims when a gang has received its capacity or no longer needs it.
func (m *Machine) endClaim(g *group) {
	if g.preempts != nil {
		m.endPreemption(g.preempts)
	}
	g.pace, g.spared, g.check, g.growth = [preemption.Kinds]preemption.Pace{}, period{}, nil, 0
	g.awaitsBindUntil = time.Time{}
	if g.phase == Started {
		g.blockedSince = time.Time{}
	}
	g.forgetObstacles()
}
