package core

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// await gives a gang that cannot start a hold, if it is the first of its class. It reports whether no earlier gang of its queue
// waits in that class.
func (p *pass) await(g *group) (isFirst bool) {
	if g.phase == Waiting {
		p.bookInEarliestPools(g)
	}
	m, id, lacks := p.m, g.decl.ID, g.quota.lacks
	rank, key := g.rank(), line{queue: g.queueName()}
	g.leads = line{}
	if g.usesPools() {
		p.pooled = append(p.pooled, g)
	}
	wantsNodes := lacks == nil || m.awaitsNodes(g)
	if wantsNodes {
		key.class = m.classOf(g)
	} else {
		key.class = admission.Class{Queue: lacks.Queue, Resource: lacks.Resource}
	}
	if first, exists := p.first[key]; exists && first.Before(rank.Entry) && m.holds.Of(id) == nil && !rank.Repairs {
		return false
	}
	competes := wantsNodes || len(m.holds.Bookings()) > 0
	g.firstSince, g.entitled = cmp.Or(g.firstSince, m.now), g.entitled || competes && m.isEntitled(g)
	rank = g.rank()
	canHold := m.holds.CanHold(&rank, key.class)
	if canHold && p.round != nil && lacks == nil && g.retryAt.IsZero() && !g.awaitsReturns() && !m.wouldFailAgain(g) {
		m.tryStart(g) // finds out whether waiting helps
	}
	followsOthers := lacks == nil && g.checks.obstacle >= admission.HeldQuota && m.holds.Booking(id) == nil
	switch {
	case !rank.Repairs && (!m.deservesHold(g) || followsOthers || canHold && !wantsNodes && !p.hasNodesLater(g)):
		m.dropHold(id)
		return g.checks.obstacle != admission.HeldShare
	case canHold:
		if h := m.hold(g, key.class); !h.Found && !h.FoundAt.IsZero() {
			return true // A smaller gang might find a start.
		}
	default:
		if m.dropHold(id); wantsNodes {
			m.holds.AwaitShare(&admission.Claim{Rank: rank, Class: key.class})
		}
	}
	if first, exists := p.first[key]; !exists || rank.Before(first) {
		p.first[key] = rank.Entry
	}
	g.leads = key
	return true
}

// hasNodesLater reports whether a gang fits once other jobs have ended. Otherwise its queue would drain in vain.
func (p *pass) hasNodesLater(g *group) bool {
	m, c := p.m, &g.checks
	if nodes := m.book.Changes().Nodes; c.fitsLaterIn != nodes && !p.hopeless[g.kinds().request] {
		_, v := planWithout(m.book, m.request(g, g.need()).Request, m.endsByItself)
		c.fitsLater, c.fitsLaterIn = v.Code == "", nodes
	}
	p.hopeless[g.kinds().request] = !c.fitsLater && !g.isVetoed()
	return c.fitsLater
}

// hold creates or updates the hold of a gang.
func (m *Machine) hold(g *group, class admission.Class) *admission.Hold {
	if h, rank := m.holds.Of(g.decl.ID), g.rank(); class.IsQuota() {
		if h != nil && h.Class == class && h.Entry == rank.Entry && h.Entitled == rank.Entitled && h.Asks.Equal(rank.Asks) {
			return h
		}
		n := g.needToBook()
		h = m.holds.Hold(&admission.Claim{Rank: rank, Class: class, Demand: g.demand(n), Runtime: g.expectedRuntime()})
		h.Pods = m.request(g, n).Request
		h.Pods.MinFree = resource.Vector{} // Otherwise the booking would cover all nodes.
		return h
	}
	isNew := m.holds.Of(g.decl.ID) == nil
	h := m.holds.Hold(m.claimToBook(g))
	if m.renew(h); isNew && g.searchObstacle > admission.Capacity { // The hold that barred its victims has probably ended.
		m.hastenSearches(func(other *admission.Hold) bool { return other == h })
	}
	return h
}

// claimToBook returns the claim for a gang's booking of nodes.
func (m *Machine) claimToBook(g *group) *admission.Claim {
	n := g.needToBook()
	return m.claimOf(g, n, new(m.request(g, n)))
}

// dropHold removes the hold of a gang, and offers its capacity to other gangs.
func (m *Machine) dropHold(id gang.ID) {
	m.nothingToOffer = m.nothingToOffer && m.holds.Of(id) == nil
	m.holds.Drop(id)
}

// renew recomputes a booking, unless it is still valid.
func (m *Machine) renew(h *admission.Hold) {
	why, overran := h.WhyStale(m.now), false
	if h.IsDue(m.now) {
		late := m.describeLateGangs(h)
		why, overran = cmp.Or(late, why), late != ""
	}
	if why == "" {
		return
	}
	m.holds.RenewQuota(&h.Rank)
	m.holds.Renew(h, why)
	g := m.groups[h.Gang]
	if !g.bookedFor.IsZero() && (!h.Known || h.At.After(g.bookedFor)) { // The gang might have lost its earlier hold.
		h.WhyLater, g.delayedByOverrun = why, overran
	}
	if g.bookedFor = (time.Time{}); h.Known && !h.Repairs {
		g.bookedFor = h.At
	}
}

// awaitsNodes reports whether a gang that lacks quota is booked like a gang that lacks capacity. Unused guarantees only make
// the cluster smaller, and a limit does not delay the gang if the quota returns before the nodes are free.
func (m *Machine) awaitsNodes(g *group) bool {
	switch lacks := g.quota.lacks; {
	case g.isUnplaceable():
		return false
	case lacks.OfCluster() && m.queues.IsBookable(lacks):
		return true
	case lacks.Behind || lacks.Never:
		return false
	}
	h := m.holds.Of(g.decl.ID)
	return g.keepsBooking(m.holds) || h != nil && m.holds.LacksNodesAt(h, h.At) && m.holds.CanHold(&h.Rank, m.classOf(g))
}

// keepsBooking reports whether a waiting gang has booked nodes, and will have quota by its booked start.
func (g *group) keepsBooking(holds *admission.Table) bool {
	h := holds.Booking(g.decl.ID)
	return h != nil && h.Found && !h.Repairs && (h.IsDue(g.now) || h.IsPassed() || holds.LendsQuota(h) || holds.KeepsQuota(h, nil))
}

// deservesHold reports whether a waiting gang would start sooner if other gangs left it nodes or quota.
func (m *Machine) deservesHold(g *group) bool {
	e, lacks := g.queueEntry(), g.quota.lacks
	switch h, until := m.holds.Of(e.Gang), g.backedOffUntil(); {
	case g.phase != Waiting || g.isUnplaceable() || g.deniedReason() != "":
		return false
	case !g.mayWaitUnderCaps():
		return h != nil && g.lentCapsUntil.After(m.now)
	case !until.IsZero():
		return h != nil && h.Promised && until.Before(h.At)
	case !m.queues.Admits(e):
		return g.preempts != nil && h != nil && h.Promised && !h.IsDue(m.now)
	case !g.retryAt.IsZero() && g.attempts >= m.opts.MaxAttempts, m.queues.Request(e.Gang).HasLent():
		return false
	case lacks != nil:
		return m.queues.IsBookable(lacks) || m.awaitsNodes(g)
	}
	return !g.attempt.failed || g.attempt.blocksOthers && !g.isNonBlocking()
}

// reviewHolds drops the holds that are no longer needed. Among started gangs, only repairs keeps a hold.
func (m *Machine) reviewHolds(repairs *group) {
	nodes := m.book.Changes().Nodes
	for _, h := range slices.Clone(m.holds.All()) {
		g := m.groups[h.Gang]
		if h.Repairs && (g != repairs || m.belowMinimum.Position(h.Gang) == 0) || !h.Repairs && (!m.deservesHold(g) || h.Queue != g.queueName()) {
			m.dropHold(h.Gang)
		} else if m.holdsIn != nodes && !h.Class.IsQuota() {
			h.Class = m.classOf(g)
		}
	}
	m.holdsIn = nodes
}

// describeLateGangs names the gangs that should have ended before a booked start, or returns "".
func (m *Machine) describeLateGangs(b *admission.Hold) string {
	var names []string
	n, owner := 0, m.groups[b.Gang]
	for _, e := range b.After {
		g := m.groups[e.Gang]
		if g == nil || g.phase != Started || g.decl.ID == owner.decl.ID {
			continue
		}
		if at, known := g.expectedEnd(); !known || at.After(m.now) {
			continue
		}
		n++
		if g.decl.Owner.Namespace == owner.decl.Owner.Namespace {
			names = append(names, g.decl.Owner.Name)
		}
	}
	if n == 0 {
		return ""
	}
	late := gang.Plural(n, "job runs longer than expected", "jobs run longer than expected")
	if len(names) > 0 {
		late += ": " + strings.Join(names, ", ")
	}
	return late
}

// outlook returns the input for forecasting the start of a gang: the other gangs that use capacity in a queue and its
// descendants, and the capacity being freed.
func (m *Machine) outlook(id gang.ID, under string) *booking.Outlook {
	g := cmp.Or(m.groups[id], &group{})
	return &booking.Outlook{
		Now: m.now, Book: m.book, History: &m.history,
		Runs: func(yield func(booking.Run) bool) {
			for other := range m.gangsIn(func(c cohort) bool { return c.ends && m.queues.IsIn(c.charged, under) }) {
				hasCapacity := other.phase == Started || other.phase == Leaving || other.starting() || other.wasDeclared && other.all[bound] > 0
				if hasCapacity && other != g && !yield(m.runBefore(other, g)) {
					return
				}
			}
		},
		Exists:  func(id gang.ID) bool { return m.groups[id] != nil },
		Leaving: m.terminatingPodsFor(g), Kept: keptSlots(m.book, g.preempts), Promised: m.holds.Preemptions().Promised(m.book, g.preempts),
	}
}

// bookedNodesFor returns the nodes that a member must not choose instead of its planned node. After kube-scheduler has rejected
// a node, a booked node might be the only choice left, so the member must only keep promises, unless rules explain the rejection.
func (m *Machine) bookedNodesFor(g *group, mem *member, s *gang.Shape) (nodes []string) {
	others := m.holds.Others(g.decl.ID)
	if len(others) == 0 {
		return nil
	}
	j, w := m.jobOf(g, need{}, &request{}), []planner.Want{{Shape: *s, Pods: mem.labeled()}}
	for _, h := range others {
		if m.holds.EndsBefore(j, h) || m.holds.DefersTo(h, j) {
			continue
		}
		switch booked := slices.Concat(h.On, admission.Holds{h}.Repelling(s.Repels, w[0].Pods).Nodes()); {
		case g.veto == gang.Veto{}:
			nodes = append(nodes, booked...)
		case (h.Promised || g.obeysRules) && !m.holds.Outranks(&j.Rank, h) && (g.phase != Started || g.meetsMinimum()):
			nodes = append(nodes, slices.DeleteFunc(booked, func(node string) bool {
				return m.holds.KeepsNodes(h, planner.Layout{Wants: w, Shares: []planner.Share{{Node: node, Count: 1}}})
			})...)
		}
	}
	return nodes
}

func (mem *member) labeled() gang.Labeled {
	return gang.Labeled{Namespace: mem.Namespace, Labels: []map[string]string{mem.Labels}}
}
