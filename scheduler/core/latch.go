package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
)

// releaseMember hands a member to kube-scheduler, to be placed on the node of its slot.
func (m *Machine) releaseMember(mem *member, s *ledger.Slot, epoch Epoch, check []string) {
	m.groups[mem.Gang].set(mem, released)
	mem.epoch, mem.roams, mem.hasChosen = epoch, m.groups[mem.Gang].mayRoam(mem), false
	if m.groups[mem.Gang].decl.SinglePod && mem.roams {
		m.choosing[mem.ID] = true
	}
	m.publishPlacement(mem, s, check)
	m.decide(Release{Gang: s.Gang, Pod: mem.ID, Epoch: epoch})
}

// publishPlacement puts a member's placement on the board.
func (m *Machine) publishPlacement(mem *member, s *ledger.Slot, check []string) {
	mem.sentTo = s.Node
	g := m.groups[s.Gang]
	p := &Placement{Gang: s.Gang, Role: s.Role, Node: s.Node, Queue: g.queueName(), Epoch: mem.epoch, Check: check}
	if mem.roams {
		p.Roams, p.Except, p.Within = true, g.vetoedNodes(mem), withLentCapacity(m.book, s, g.withinPool(mem, s, g.nodesWithin(s)))
		avoided := append(m.holds.PinsAgainst(g.decl.ID).Nodes(), m.bookedNodesFor(g, mem, &s.Shape)...)
		avoided = append(avoided, g.nodesInWindows(s.Node)...)
		if g.veto == (gang.Veto{}) { // after kube-scheduler has rejected a node, a node with earlier pod failures might be the only choice left
			avoided = append(avoided, m.failures.nodesToAvoid(g)...)
		}
		p.Except = append(p.Except, slices.DeleteFunc(avoided, func(node string) bool { return node == s.Node })...)
	}
	m.placed[mem.ID] = p
}

// withdrawPlacement removes a member's placement from the Board, so that the member cannot run on any node.
func (m *Machine) withdrawPlacement(mem *member) {
	m.choiceEnded(mem)
	if mem.isOut() {
		m.placed[mem.ID] = nil
	}
}

// advance moves a released member to a later state, and allows the gang to be bound if all of its members are ready.
func (m *Machine) advance(s memberState, id gang.PodID, epoch Epoch) {
	mem, ok := m.members[id]
	if !ok || mem.state < released || mem.state >= s || mem.epoch != epoch {
		return
	}
	g := m.groups[mem.Gang]
	g.set(mem, s)
	if g.epoch == epoch {
		m.openIfReady(g)
	}
}

// openIfReady moves the members of a starting gang to the next stage together. Binding a volume cannot be undone and
// can cost money, so volumes are bound only after every released member has a node. The pods are bound only after every
// member has completed all other steps. openIfReady does not wait for members that another component has bound.
func (m *Machine) openIfReady(g *group) {
	switch {
	case g.phase != Starting || g.present[released] > 0:
	case g.present[reserved] == 0:
		m.openLatch(g)
	case !g.preBinds:
		g.preBinds = true
		watchClaims(m, g)
		m.decide(OpenPreBind{Gang: g.decl.ID, Epoch: g.epoch})
	}
}

// openLatch allows the members to be bound. From this point the start is never aborted: if binding a member fails, that
// member is placed again.
func (m *Machine) openLatch(g *group) {
	g.phase, g.attempts, g.blockedSince = Started, 0, time.Time{}
	g.roamPause, g.allRoam, g.ignorePreferences, g.veto = 0, false, false, gang.Veto{}
	g.obeysRules, g.recheckAt = false, time.Time{}
	clear(g.excludedDomains)
	m.decide(OpenLatch{Gang: g.decl.ID, Epoch: g.epoch})
	for _, s := range m.book.OfGang(g.decl.ID) {
		if s.Claimant == "" {
			m.setDeadline(g, s.ID, g.memberTimeout())
		}
	}
	m.restoreWithin(g, g.memberTimeout())
	m.touch(g)
}

// maxRetries is the number of times that a member retries the same node after a scheduling cycle that failed without
// rejecting the node.
const maxRetries = 3

func (m *Machine) parked(e Parked) {
	mem, ok := m.members[e.ID]
	if !ok || mem.epoch != e.Epoch || !mem.isOut() {
		return
	}
	m.withdrawPlacement(mem)
	g := m.groups[mem.Gang]
	if g.futile.evictedFor != "" && (e.BindFailed || e.Veto && mem.state >= reserved) {
		g.futile.rejected = true
	}
	if g.triesAgain(mem, e) {
		mem.retries, g.preBinds = mem.retries+1, false
		m.releaseMember(mem, m.book.ClaimedBy(mem.ID), g.epoch, g.nodesToCheck())
		return
	}
	g.set(mem, held)
	g.memberReturned(mem)
	m.touch(g)
	s := m.book.ClaimedBy(mem.ID)
	if s == nil || g.epoch != e.Epoch {
		return // the member's plan was already canceled
	}
	node, lasts := cmp.Or(e.Node, s.Node), m.opts.VetoTimeout
	if e.Passing {
		lasts = m.opts.RetryAfter
	}
	mem.retries++
	switch {
	case e.Veto && node != s.Node && !mem.hasChosen:
		m.vetoHeld(g, node, lasts)
	case e.Veto && mem.roams && g.roamsByPreference(mem):
		g.ignorePreferences = true
	case e.Veto && mem.roams && g.phase == Starting && !g.allRoam:
		g.allRoam = true
	case e.Veto && mem.roams && g.phase == Starting && e.Node == "" && m.excludeDomain(g, mem):
	case e.Veto && mem.roams:
		g.noteRejectedPool(s.Shape.Pool, &e)
		m.vetoAllNodes(g, mem)
	case e.Veto && !e.Passing && mem.Shape.NeedsFullCycle:
		g.roaming[mem.want()] = true
	case e.Passing && g.phase == Started && mem.retries <= maxRetries+1:
		// Keep the slot, or other pods would take the capacity before kube-scheduler's cache agrees with the ledger.
	case e.Veto || mem.retries > maxRetries:
		m.veto(g, &mem.Shape, s.Node, lasts)
		mem.retries = 0
	}
	g.veto = vetoOf(e, node, mem)
	if g.phase == Starting {
		m.abortStart(g, g.veto.String())
		m.startFailed(g, gang.Vetoed)
		return
	}
	m.retryMember(g, mem, s)
}

// triesAgain reports whether a member of a starting gang should try its node again, because one of its volume or
// resource claims has changed or kube-scheduler's cache may still contain the pods that the gang has waited for. If the start
// were aborted, other pods could take the capacity.
func (g *group) triesAgain(mem *member, e Parked) bool {
	staleCache := e.Passing && (g.futile.evictedFor != "" || g.hadPreemption || g.wasBooked) && mem.state == released
	return (staleCache || e.ClaimChanged) && g.phase == Starting && g.epoch == e.Epoch &&
		!mem.terminating && mem.retries < maxRetries && g.book.ClaimedBy(mem.ID) != nil
}

// retryMember schedules a member of a started gang again after a failed cycle: on the same node or, if that node was
// rejected, on the next node that is reserved for the member.
func (m *Machine) retryMember(g *group, mem *member, s *ledger.Slot) {
	switch {
	case mem.retries > maxRetries && !s.Elastic: // the member claims its slot again shortly
		m.veto(g, &mem.Shape, s.Node, m.opts.RetryAfter)
		m.book.Unclaim(s.ID)
		m.setDeadline(g, s.ID, m.opts.ExpectedTimeout)
	case mem.retries > 0 && mem.retries <= maxRetries:
		m.releaseMember(mem, s, g.epoch, nil)
	default:
		g.freeSlots(s.ID)
	}
}
