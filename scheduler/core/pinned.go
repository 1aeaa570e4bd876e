package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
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
		if g.check = nil; !g.hasQuotaNow() || !m.placePinned(g) {
			m.cancelPreemption(pre, tookCapacity)
		}
	}
}

// elsewhereInterval is the interval at which a pinned gang looks for other nodes during the notice of its victims.
const elsewhereInterval = 5 * time.Second

// startElsewhere starts a pinned gang on capacity that became free during the notice of its victims, if kube-scheduler's
// filters accept the new nodes.
func (m *Machine) startElsewhere(g *group) {
	pre := g.preempts
	switch c := g.activeCheck(); {
	case c != nil && c.result == nil:
	case c != nil:
		pinned, assigned := g.pinned, g.assigned
		g.check, g.pinned, g.assigned = nil, c.members, c.assigned
		if c.result.Rejection != nil || !m.isPlanOf(g, c.members) || !g.hasQuotaNow() || !m.placePinned(g) {
			g.pinned, g.assigned = pinned, assigned
			m.alarmAt(g, m.now.Add(elsewhereInterval)) // The filters can lag behind, such as after a device recovers.
		}
	case len(m.notices.gangs) == 0:
	case pre.TriedAt.Add(elsewhereInterval).After(m.now):
		m.alarmAt(g, pre.TriedAt.Add(elsewhereInterval))
	case m.noticesEnd(pre).After(m.now):
		pre.TriedAt = m.now
		if assigned := g.assigned; !m.checkFreeNodes(g) && g.phase == Waiting {
			m.inAnyPoolOfPreemptor(g, func() bool { return m.checkFreeNodes(g) })
			g.assigned = assigned // The preemption continues until the check has passed.
		}
	}
}

// checkFreeNodes requests a check of a plan without evictions, and reports whether there is such a plan.
func (m *Machine) checkFreeNodes(g *group) bool {
	n := g.claim()
	r := m.request(g, n)
	d := m.holds.Decide(m.jobOf(g, n, &r))
	if d.Obstacle != admission.None || !g.hasQuotaNow() {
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
		if row, exists := simulation.Row(p.Node); !exists || row.Times(&s.Shape, 1) == 0 {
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

// pinHold protects the nodes that were fixed for a preempting gang until the gang's members are bound. Reserving
// capacity is not enough, because a pod that needs none of that capacity can still violate a constraint such as
// anti-affinity. Other gangs therefore stay off these nodes. If a pod was evicted because it violated a constraint, its
// replacement does not start at all in the meantime.
type pinHold struct {
	claimant *group
	nodes    map[string]bool
	// blockers holds the namespace and shape signature of each pod that was evicted because it violated a constraint.
	blockers map[[2]string]bool
}

type pinHolds []pinHold

func (m *Machine) holdPins(g *group, blockers []preemption.Victim) {
	h := pinHold{g, map[string]bool{}, map[[2]string]bool{}}
	for _, p := range g.pinned {
		h.nodes[p.Node] = true
	}
	for _, b := range blockers {
		blocker := m.groups[b.Gang]
		if blocker == nil {
			continue
		}
		for _, mem := range blocker.order {
			if b.Pod == "" || b.Pod == mem.ID {
				h.blockers[[2]string{blocker.decl.Owner.Namespace, mem.Shape.Signature()}] = true
			}
		}
	}
	m.pinHolds = append(m.pinHolds, h)
	m.book.NoteTaken() // a gang that waits for these nodes must check again whether it will fit
}

// against returns the node holds of other gangs that g must respect. A gang with its own preemption is exempt,
// because its plan does not interfere with those holds.
func (all pinHolds) against(g *group) []pinHold {
	if len(all) == 0 || g.preempts != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(all), func(h pinHold) bool { return h.claimant == g })
}

// excluding returns a node filter that excludes the nodes held for other gangs, in addition to the nodes for
// which excluded returns true. excluded may be nil.
func (all pinHolds) excluding(g *group, excluded func(*gang.Shape, string) bool) func(*gang.Shape, string) bool {
	holds := all.against(g)
	if len(holds) == 0 {
		return excluded
	}
	signatures := map[*gang.Shape]string{}
	return func(s *gang.Shape, node string) bool {
		if signatures[s] == "" {
			signatures[s] = s.Signature()
		}
		return excluded != nil && excluded(s, node) || slices.ContainsFunc(holds, func(h pinHold) bool {
			return h.nodes[node] || h.blockers[[2]string{g.decl.Owner.Namespace, signatures[s]}]
		})
	}
}

// interferes reports whether a plan could conflict with a preemption in progress. kube-scheduler's filters see the
// members of the preempting gang only after they are bound. A conflicting plan waits until then, because evicting pods
// elsewhere instead might be unnecessary.
func (m *Machine) interferes(g *group, r *planner.Request, shares []planner.Share) bool {
	held, hasPodAffinity := m.pinHolds.excluding(g, nil), g.claim().hasPodAffinity()
	return slices.ContainsFunc(shares, func(s planner.Share) bool {
		return held != nil && held(&r.Wants[s.Want].Shape, s.Node) ||
			hasPodAffinity && slices.ContainsFunc(m.preemptions, func(pre *preemption.Preemption) bool { return pre.IsOn(s.Node) })
	})
}

func (n need) hasPodAffinity() bool {
	return slices.ContainsFunc(n.members, func(mem *member) bool { return mem.Shape.HasPodAffinity })
}

// nodesAgainst returns the nodes that a gang must avoid because they are held for other preempting gangs.
func (all pinHolds) nodesAgainst(g *group) (nodes []string) {
	for _, h := range all.against(g) {
		nodes = append(nodes, ordered.Keys(h.nodes)...)
	}
	return nodes
}

// dropPinHolds releases the nodes that are held for preempting gangs whose members are bound, or whose preemption has
// failed.
func (m *Machine) dropPinHolds() {
	m.pinHolds = slices.DeleteFunc(m.pinHolds, func(h pinHold) bool {
		g := h.claimant
		over := m.groups[g.decl.ID] != g || g.pinned == nil && !g.starting() && !g.inFlight()
		if over {
			m.book.NoteFreed()
		}
		return over
	})
}
