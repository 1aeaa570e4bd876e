package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
)

// pin forces a gang to start on exactly the nodes that kube-scheduler's filters accepted, if the gang has constraints
// that the planner does not model.
func (m *Machine) pin(g *group, c *planCheck) {
	if !c.alternatives && m.constraintRank(c.members[0].Pod) > 0 {
		return
	}
	g.pinned, g.rechecks = c.members, 0
	g.stopRoaming()
	clear(g.vetoes)
	clear(g.excludedDomains)
	g.attempts, g.retryAt = 0, time.Time{}
	if len(c.result.Blockers) > 0 || g.claim().hasPodAffinity() {
		m.holdPins(g, c.result.Blockers)
	}
}

// maxRechecks is the number of times that kube-scheduler's filters may reject the fixed nodes of a preempting gang
// after its victims have ended. Retries are needed because the victims' resource claims are released shortly after the
// pods, and other pods might still be terminating.
const maxRechecks = 45

// startPinned places a preempting gang on the nodes that were fixed for it, once its victims have ended and
// kube-scheduler's filters accept those nodes.
func (m *Machine) startPinned(g *group) {
	pre := g.preempts
	if len(pre.Departing) > 0 {
		m.startElsewhere(g)
		return
	}
	switch c := g.activeCheck(); {
	case pre.AwaitsDeletionUntil.After(m.now):
	case c == nil && pre.TriedAt.Add(planInterval).After(m.now):
		m.alarmAt(g, pre.TriedAt.Add(planInterval))
	case c == nil:
		pre.TriedAt = m.now
		m.sendCheck(g, &planCheck{}, preemption.Check{Members: g.pinned})
	case c.members != nil: // The check was for other nodes.
		g.check, m.nothingToOffer = nil, false
	case c.result == nil:
	case c.result.Rejection != nil:
		g.check, g.rechecks, pre.Obstacle = nil, g.rechecks+1, c.result.Rejection.Reason
		m.alarmAt(g, m.now.Add(planInterval))
	default:
		if g.check = nil; !g.hasQuotaNow(m.holds) || !m.placePinned(g) {
			m.cancelPreemption(pre, tookCapacity)
		}
	}
}

// elsewhereInterval is the interval at which a pinned gang looks for other nodes during the notice of its victims. Until the
// filters reject such nodes, it also looks whenever capacity is freed.
const elsewhereInterval = 5 * time.Second

// startElsewhere starts a pinned gang on capacity that became free during the notice of its victims, if kube-scheduler's
// filters accept the new nodes. If that capacity is not enough, it might replace some of the victims.
func (m *Machine) startElsewhere(g *group) {
	pre := g.preempts
	if c := g.activeCheck(); c != nil && (c.result == nil || m.usePlanElsewhere(g, c)) {
		return
	}
	if len(m.notices.gangs) == 0 || !m.noticesEnd(pre).After(m.now) {
		return
	}
	next, freed := pre.TriedAt.Add(elsewhereInterval), m.book.Changes().Freed
	due := !next.After(m.now)
	if due {
		pre.TriedAt = m.now
	} else if m.alarmAt(g, next); pre.Rejected || pre.TriedIn == freed {
		return
	}
	pre.TriedIn = freed
	if restore := g.keepAssignment(); !m.checkFreeNodes(g) && g.phase == Waiting {
		m.inAnyPoolOfPreemptor(g, func() bool { return m.checkFreeNodes(g) })
		restore() // The preemption continues until the check has passed.
	}
	if g.check == nil {
		m.spareVictims(g, m.noticedFor(pre), due)
	}
	if g.check != nil && !pre.Rejected {
		g.check.keepsTurnUntil = m.now.Add(planInterval)
		m.alarmAt(g, g.check.keepsTurnUntil)
	}
}

// usePlanElsewhere applies the result of a check from startElsewhere, and reports whether the gang has its capacity.
func (m *Machine) usePlanElsewhere(g *group, c *planCheck) bool {
	pre, pinned, assigned := g.preempts, g.pinned, g.assigned
	switch pre.Rejected = c.result.Rejection != nil; {
	case pre.Rejected: // The filters can lag behind, such as after a device recovers, so the gang keeps trying.
	case c.smaller != nil:
		m.spareVictims(g, m.noticedFor(pre), true)
	default:
		if g.pinned, g.assigned = c.members, c.assigned; m.isPlanOf(g, c.members) && g.hasQuotaNow(m.holds) && m.placePinned(g) {
			return true
		}
		g.pinned, g.assigned = pinned, assigned
	}
	g.check = nil
	return false
}

// checkFreeNodes requests a check of a plan without evictions, and reports whether there is such a plan.
func (m *Machine) checkFreeNodes(g *group) bool {
	n := g.claim()
	r := m.request(g, n)
	d := m.holds.Decide(m.jobOf(g, n, &r))
	if d.Obstacle != admission.None {
		return false
	}
	members := plannedMembers(r.slots(g, n, d.Shares), d.Shares)
	m.sendCheck(g, &planCheck{members: members, assigned: g.assigned}, preemption.Check{Members: members})
	return true
}

func (m *Machine) placePinned(g *group) bool {
	r, simulation := m.request(g, g.claim()), m.book.Suppose()
	simulation.Release(keptSlots(m.book, g.preempts)...)
	var slots []ledger.Slot
	for _, p := range g.pinned {
		want := &r.Wants[p.Want]
		s := ledger.Slot{Gang: g.decl.ID, Role: want.Role, Node: p.Node, Shape: want.Shape, Claimant: p.Pod}
		if row, exists := simulation.Row(p.Node); !exists || row.Times(&s.Shape, 1) == 0 || r.Closed != nil && r.Closed(p.Node) {
			return false
		}
		simulation.Hold(s)
		slots = append(slots, s)
	}
	if g.phase == Started {
		return m.placeClaimOn(g, slots)
	}
	return g.minResources().Fits(g.beginFor().View().Total()) && m.startOn(g, slots) == nil
}

func (m *Machine) holdPins(g *group, blockers []preemption.Victim) {
	h := admission.Pin{Gang: g.decl.ID, Blockers: map[admission.Blocker]bool{}}
	for _, p := range g.pinned {
		h.Nodes = append(h.Nodes, p.Node)
	}
	for _, b := range blockers {
		blocker := m.groups[b.Gang]
		if blocker == nil {
			continue
		}
		for _, mem := range blocker.order {
			if b.Pod == "" || b.Pod == mem.ID {
				h.Blockers[admission.Blocker{Namespace: blocker.decl.Owner.Namespace, Signature: mem.Shape.Signature()}] = true
			}
		}
	}
	m.holds.Pin(h)
}

// interferes reports whether a plan could conflict with a preemption in progress. kube-scheduler's filters see the
// members of the preempting gang only after they are bound. A conflicting plan waits until then, because evicting pods
// elsewhere instead might be unnecessary.
func (g *group) interferes(holds *admission.Table, r *planner.Request, shares []planner.Share) bool {
	held, hasPodAffinity := holds.PinsAgainst(g.decl.ID).Excluding(g.decl.Owner.Namespace, nil), g.claim().hasPodAffinity()
	return slices.ContainsFunc(shares, func(s planner.Share) bool {
		return held != nil && held(&r.Wants[s.Want].Shape, s.Node) ||
			hasPodAffinity && slices.ContainsFunc(holds.Preemptions(), func(pre *preemption.Preemption) bool { return pre.IsOn(s.Node) })
	})
}

func (n need) hasPodAffinity() bool {
	return slices.ContainsFunc(n.members, func(mem *member) bool { return mem.Shape.HasPodAffinity })
}

// dropPinHolds releases the nodes that are held for preempting gangs whose members are bound, or whose preemption has
// failed.
func (m *Machine) dropPinHolds() {
	m.holds.Unpin(func(id gang.ID) bool {
		g := m.groups[id]
		return g == nil || g.pinned == nil && !g.starting() && !g.inFlight()
	})
}
