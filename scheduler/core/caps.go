package core

import (
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// user returns the name under which a gang counts toward the limits per user. All gangs of a namespace without a submitter have
// the same name.
func (g *group) user() string {
	if g.submitter != "" {
		return g.submitter
	}
	if g.decl.User != "" {
		return g.decl.User
	}
	return g.decl.Owner.Namespace
}

// overCap returns the limit on running gangs or per user that keeps a waiting gang from starting now, or nil.
func (g *group) overCap() *queue.Refusal {
	if g.phase != Waiting || !g.queues.HasCaps() {
		return nil
	}
	return g.overCapWith(g.queues.Request(g.decl.ID))
}

// overCapWith is like overCap, for a given request. A gang can use the room of booked gangs if it ends before their start.
func (g *group) overCapWith(more resource.Vector) *queue.Refusal {
	r := g.checkCaps(more)
	if r == nil || r.Booked == 0 || g.preempts != nil || g.expectedRuntime() == 0 {
		return r
	}
	return g.queues.CheckCaps(g.queueEntry(), g.demandOf(more), g.knownEnd())
}

// mayWaitUnderCaps reports whether a gang is within the limits on running gangs and per user, whenever it starts. Only then may it
// get a hold or preempt.
func (g *group) mayWaitUnderCaps() bool {
	switch {
	case !g.queues.HasCaps():
		return true
	case g.phase == Waiting:
		return g.checkCaps(g.queues.Request(g.decl.ID)) == nil
	}
	return !g.needsQuota || g.checkCaps(g.quotaFor(g.need())) == nil
}

// checkCaps returns the limit on running gangs or per user that a gang would exceed with additional resources, or nil.
func (g *group) checkCaps(more resource.Vector) *queue.Refusal {
	if !g.queues.HasCaps() {
		return nil
	}
	d := g.demandOf(more)
	d.Grows = g.isGrowing()
	return g.queues.CheckCaps(g.queueEntry(), d, time.Time{})
}

// lendCaps lets the booked gangs keep their holds while a gang that is about to start uses their room under a limit.
func lendCaps(m *Machine, g *group) {
	if g.mayWaitUnderCaps() {
		return
	}
	end := g.knownEnd()
	for _, h := range m.holds.All() {
		if booked := m.groups[h.Gang]; booked != nil && h.Known && !h.At.Before(end) {
			booked.lentCapsUntil = latest(booked.lentCapsUntil, end)
		}
	}
}

// checkLimits returns any limit of the queues that a running gang would exceed with additional resources, or nil.
func (g *group) checkLimits(more resource.Vector) *queue.Refusal {
	if r := g.checkCaps(more); r != nil {
		return r
	}
	return g.queues.CheckLimits(g.queueName(), queue.Demand{All: more})
}

// demandOf returns a gang's demand for some resources.
func (g *group) demandOf(more resource.Vector) queue.Demand {
	d := queue.Demand{All: more, User: g.user()}
	if g.phase != Started && g.decl.AddsTo == "" {
		d.Gangs = 1
	}
	return d
}

// exceedsCapAlone reports whether a waiting gang needs more than one user may have.
func (g *group) exceedsCapAlone() bool {
	return g.phase == Waiting && g.queues.HasCaps() && g.queues.ExceedsCapAlone(g.queueName(), g.queues.Request(g.decl.ID))
}

// describeSecondCap names the limit per user that a gang exceeds in addition to a limit on running gangs.
func (g *group) describeSecondCap(first *queue.Refusal) []string {
	if first.Part != queue.Running {
		return nil
	}
	r := g.queues.CheckCaps(g.queueEntry(), queue.Demand{All: g.queues.Request(g.decl.ID), User: g.user()}, time.Time{})
	if r == nil {
		return nil
	}
	return append([]string{"It is also " + r.Words().Summary + "."}, r.Words().Evidence...)
}

// skipsForCap reports whether a cap keeps a gang from starting. If the cap applies to all gangs of the queue, it ends the queue's turn.
func (p *pass) skipsForCap(g *group) bool {
	m, r := p.m, g.overCap()
	if g.mightUseBookedRoom(r) {
		m.holds.RenewQuotaUnder(r.Queue)
		r = g.overCap()
	} else if r != nil && g.cappedIn != m.passes {
		g.cappedIn = m.passes
		m.turn.NoteCapped(g.queueName())
	}
	if (r != nil) != (g.since.code == gang.AtLimit) {
		m.reviewed[g.decl.ID] = true
	}
	if isFull := r != nil && r.Part == queue.Running && r.Used >= r.Limit; isFull && g.since.code == gang.AtLimit {
		m.turn.End(g.queueName())
	}
	return r != nil
}

// mightUseBookedRoom reports whether a refusal by a cap might end once the starts of the booked gangs are known. The start of a gang
// that waits for quota is computed on demand.
func (g *group) mightUseBookedRoom(r *queue.Refusal) bool {
	return r != nil && r.Booked > 0 && g.expectedRuntime() > 0 && !g.queues.Exceeds(g.queueName(), g.queues.Request(g.decl.ID))
}

// predictCaps is like overCapWith, for a hypothetical gang. It changes no hold.
func predictCaps(m *Machine, g *group, more resource.Vector) *queue.Refusal {
	r := g.overCapWith(more)
	if !g.mightUseBookedRoom(r) {
		return r
	}
	holds := m.holds
	defer func() { m.holds = holds }()
	m.holds = holds.Clone()
	m.holds.RenewQuotaUnder(r.Queue)
	return g.overCapWith(more)
}

func waitersOf(m *Machine) queue.Waiters {
	waits := func(id gang.ID) bool {
		g := m.groups[id]
		return g != nil && g.phase == Waiting && g.preempts == nil
	}
	return admission.Waiters(func() *admission.Table { return m.holds }, waits, func(id gang.ID) bool {
		g := m.groups[id]
		return g.preempts == nil && !g.isBarred() && !g.isNonBlocking()
	})
}
