package core

import (
	"reflect"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
)

func (m *Machine) gangSet(decl gang.Gang) {
	if decl.Min() == 0 {
		decl.MinMember = 1 // a gang without a minimum size starts with its first member
	}
	decl.BelowMinimum = decl.BelowMinimum.Or(m.opts.BelowMinimum)
	g := m.ensureGroup(decl.ID)
	m.recheckNotices(decl.ID)
	before := g.minimums()
	if g.declared && reflect.DeepEqual(withoutProgress(g.decl), withoutProgress(decl)) {
		if !slices.Equal(g.decl.Gates, decl.Gates) {
			m.reviewed[decl.ID] = true
		}
		if decl.Refills && !g.decl.Refills {
			m.touch(g)
		}
		if g.decl = decl; reflect.DeepEqual(before, g.minimums()) {
			return
		}
	}
	if g.starting() {
		m.abortStart(g, "the gang was changed")
	}
	m.tolerances.countRoles(&decl, 1)
	m.tolerances.countRoles(&g.decl, -1)
	if old := g.decl.Runtime; old > 0 && (decl.Runtime > old || decl.Runtime == 0) {
		m.holds.NoteLongerRuntime(decl.ID)
		m.nothingToOffer = false
	}
	g.decl, g.declared, g.refused = decl, true, gang.Verdict{}
	g.revision++
	m.charge(decl.ID)
	if g.phase == Started {
		g.noteRaise(before)
		g.needsQuota = g.needsQuota || g.minimumInAll() > before.inAll
		if g.hasRaised() {
			m.unsaved++
		}
		m.alarmAt(g, m.now) // the policy might have changed, so recheck its deadlines
	}
	g.attempts, g.retryAt = 0, time.Time{}
	g.attempt.invalidate()
	m.touch(g)
}

// withoutProgress clears the fields that change while a gang runs and that do not invalidate its plan.
func withoutProgress(decl gang.Gang) gang.Gang {
	decl.Saved, decl.Gates, decl.MaxNeeded, decl.Refills, decl.Roles = time.Time{}, nil, nil, false, slices.Clone(decl.Roles)
	for i := range decl.Roles {
		decl.Roles[i].MaxNeeded = nil
	}
	return decl
}

func (m *Machine) gangRefused(e GangRefused) {
	g := m.ensureGroup(e.ID)
	if g.phase != Collecting && g.phase != Waiting {
		return // a running gang keeps its last valid declaration
	}
	g.decl.Owner, g.decl.Created = e.Owner, e.Created
	g.declared, g.refused = false, e.Verdict
	m.touch(g)
}

// gangGone ends a gang, and learns from its runtime.
func (m *Machine) gangGone(id gang.ID) {
	if g, ok := m.groups[id]; ok {
		g.noteRun()
	}
	endGang(m, id)
}

// endGang frees all slots of a gang. Members that are still running keep using their own capacity until they end.
func endGang(m *Machine, id gang.ID) {
	g, ok := m.groups[id]
	if !ok {
		return
	}
	if g.phase != Collecting && g.phase != Waiting {
		m.decide(ShutLatch{Gang: id, Epoch: g.epoch, Reason: "the gang has ended"})
	}
	if g.phase == Started {
		m.trail.Forget(trailKey(g))
	}
	for _, mem := range g.order {
		if mem.runs() {
			m.holds.Preemptions().NoteOrphan(mem.ID, m.now)
		}
	}
	m.cancelEvictions(g)
	m.withdrawNotices(g)
	m.dropReservation(g)
	m.freeAllSlots(g)
	fresh := newGroup(id, m.environment)
	fresh.wasDeclared = g.declared || g.wasDeclared
	fresh.launched, fresh.decl.Runtime = g.launched, g.expectedRuntime() // Holds still wait for the remaining pods.
	for _, mem := range g.order {
		m.withdrawPlacement(mem)
		fresh.join(mem)
	}
	m.forget(id)
	if len(fresh.members) > 0 {
		m.groups[id] = fresh
		m.expectReturns(fresh)
		m.touch(fresh)
	}
	m.nothingToOffer = false
}

func (m *Machine) podSet(e PodSet) {
	if e.Pod.Node != "" {
		delete(m.assumed, e.Pod.ID)
		m.recordPod(e.Pod)
		m.neighbors.Set(e.Pod.ID, e.neighbor())
	}
	if e.Member == nil {
		return
	}
	mem := m.upsertMember(*e.Member)
	g := m.groups[mem.Gang]
	if e.Terminating && !mem.terminating {
		m.terminate(g, mem)
		// A previous leader might have waited for the pod in vain.
		mem.stuck = !m.synced && !mem.Drains && !mem.Deleted.IsZero() && m.now.Sub(mem.Deleted) >= m.opts.Reclaim.Timeout
	}
	if e.Pod.Node != "" && mem.state != bound {
		m.memberBound(g, mem, e.Pod.Node)
		m.noteComplete(g)
	}
	m.reviewed[g.decl.ID] = true
}

// terminate records that a member is being deleted. If the member is unbound, it can never be bound now, so it loses
// its slot even though the pod might still exist for a while.
func (m *Machine) terminate(g *group, mem *member) {
	g.setTerminating(mem)
	m.holds.Preemptions().NoteTerminating(mem.ID)
	mem.evicted = mem.evicting
	g.attempt.invalidate()
	m.touch(g)
	if mem.state != bound {
		m.withdrawPlacement(mem)
		g.memberReturned(mem)
		m.vacateSlot(g, mem, Deleted)
	}
}

// upsertMember creates or updates the record of a member, and returns it. A pod never changes its gang: a pod that
// appears to do so is a new pod with a reused name and a different UID.
func (m *Machine) upsertMember(t Member) *member {
	mem, known := m.members[t.ID]
	g := m.ensureGroup(t.Gang)
	if !known {
		mem = &member{Member: t}
		m.members[t.ID] = mem
		m.usualWork.note(&mem.Shape)
		m.tolerances.count(&mem.Shape, 1)
		g.noteRevision(mem)
		// The plan changes if the member sorts before other members, or if the gang's flavors stop applying to them.
		firstGPUs := len(g.decl.Flavors) > 0 && g.withGPUs == 0 && t.Shape.Request.HasGPUs()
		if youngest := g.join(mem); !youngest || firstGPUs {
			g.attempt.invalidate()
		}
		if g.phase == Waiting && g.hasOtherTemplate(mem) {
			m.forgetOldTemplate(g)
		} else if g.starting() && g.hasOtherTemplate(mem) {
			g.attempts = 0 // If the old pods fail again, the new pods must not back off.
		}
		m.touch(g)
	}
	mem.Budgets, mem.Bound, mem.Saved, mem.Labels, mem.IdleDeadline = t.Budgets, t.Bound, t.Saved, t.Labels, t.IdleDeadline
	if t.User != "" && t.User != g.submitter {
		g.submitter = t.User
		m.charge(t.Gang)
		m.touch(g)
	}
	mem.FormerHome, mem.UnverifiedHome = t.FormerHome, t.UnverifiedHome
	if home := mem.formerHome(m.queues); home != "" && g.admission != nil && g.admission.formerHome != home {
		g.admission.formerHome = home
		m.charge(t.Gang)
	}
	if delete(m.resizing, t.ID); t.AwaitsResize {
		m.resizing[t.ID] = mem
	}
	m.noteStoredNotice(mem, &t)
	if t.RestartsGang && g.phase == Started { // The replacements must start together.
		m.beginEviction(g, "a pod has lost its GPU")
		m.touch(g)
	}
	if mem.Starting && !t.Starting {
		mem.Starting = false
		m.restartDeadlines(g)
	}
	if mem.Priority != t.Priority || mem.NeverPreempts != t.NeverPreempts || mem.ClaimProblem != t.ClaimProblem ||
		mem.AwaitsProvisioner != t.AwaitsProvisioner {
		mem.Priority, mem.NeverPreempts = t.Priority, t.NeverPreempts
		mem.ClaimProblem, mem.AwaitsProvisioner = t.ClaimProblem, t.AwaitsProvisioner
		m.touch(g)
	}
	if g.phase == Started && m.book.ClaimedBy(mem.ID) != nil {
		t.Role = mem.Role // the member has already claimed a slot of its previous role
	}
	delete(g.newVolumes, mem.ID)
	if (g.starting() || mem.isOut()) && !reflect.DeepEqual(t.Shape.Volumes, mem.Shape.Volumes) { // The start itself binds volumes.
		if g.newVolumes == nil {
			g.newVolumes = map[gang.PodID][][]gang.Term{}
		}
		g.newVolumes[mem.ID], t.Shape.Volumes = t.Shape.Volumes, mem.Shape.Volumes
	}
	if mem.state != bound && (mem.Role != t.Role || !reflect.DeepEqual(mem.Shape, t.Shape)) {
		m.tolerances.count(&t.Shape, 1)
		m.tolerances.count(&mem.Shape, -1)
		g.change(mem, t.Role, t.Shape)
		g.noteRevision(mem)
		g.attempt.invalidate()
		m.touch(g)
		if g.starting() {
			m.abortStart(g, "member "+mem.Name+" was changed")
		}
	}
	return mem
}

// adoptVolumes confines the members that have returned from a failed start to the volumes that it has bound.
func (g *group) adoptVolumes() {
	if g.starting() {
		return
	}
	for id, volumes := range g.newVolumes {
		mem := g.members[id]
		if mem != nil && mem.isOut() {
			continue
		}
		if delete(g.newVolumes, id); mem != nil && mem.state == held {
			shape := mem.Shape
			shape.Volumes = volumes
			g.change(mem, mem.Role, shape)
			g.noteRevision(mem)
			g.attempt.invalidate()
		}
	}
}

// forgetOldTemplate clears the recorded reasons why a waiting gang could not start, when its required members now
// include pods of a newer pod template: see supersededLast.
func (m *Machine) forgetOldTemplate(g *group) {
	g.attempts, g.retryAt = 0, time.Time{}
	g.attempt.invalidate()
	clear(g.vetoes)
	if g.preempts == nil {
		m.endClaim(g)
	}
}

// noteRevision records that a waiting member was created or has changed. Additional optional members do not affect the
// plans of a running gang.
func (g *group) noteRevision(mem *member) {
	if g.phase != Started || g.slotsLacking(mem.Role) > 0 {
		g.revision++
	}
}

// memberBound records that a member is bound. If its slot is on another node, the slot moves to the member's node. A
// member of a started gang that is bound as planned needs no further work.
func (m *Machine) memberBound(g *group, mem *member, node string) {
	m.withdrawPlacement(mem)
	g.setStray(mem, false)
	g.set(mem, bound)
	if g.futile.evictedFor == mem.ID || g.futile.pausedFor == mem.ID || g.meetsMinimum() && g.all[bound] == len(g.order) {
		g.futile = futility{}
	}
	mem.node, mem.retries, mem.since = node, 0, m.now
	if !m.synced {
		mem.since = mem.Bound
		if mem.since.IsZero() {
			mem.since = mem.Created
		}
	}
	s := m.book.ClaimedBy(mem.ID)
	if s != nil && s.Node != node {
		moved := *s
		moved.Node = node
		m.book.Adopt(moved)
		m.slotMoved(g)
	}
	m.openIfReady(g)
	if s == nil || g.phase != Started || len(g.decl.ElasticFlavors) > 0 && g.misplaced(s.Role) != nil {
		m.touch(g)
	}
}

func (m *Machine) podGone(e PodGone) {
	delete(m.assumed, e.ID)
	m.book.RemovePod(e.ID)
	m.neighbors.Remove(e.ID)
	mem, ok := m.members[e.ID]
	if !ok {
		return
	}
	g := m.groups[mem.Gang]
	if e.End == Failed && mem.state == bound && !mem.terminating && !mem.evicting && mem.notice.IsZero() {
		m.failures.note(g, mem)
	}
	if e.End != Succeeded && mem.state == bound && !mem.evicting && g.phase == Started {
		m.openReserve(g, m.now)
	}
	if mem.state == bound && g.phase == Started && !mem.evicted && !mem.evicting && mem.notice.IsZero() {
		m.trail.Forget(trailKey(g))
	}
	delete(m.members, e.ID)
	delete(m.resizing, e.ID)
	m.tolerances.count(&mem.Shape, -1)
	g.leave(mem)
	g.attempt.invalidate() // another member replaces this member in the plan
	m.withdrawPlacement(mem)
	m.vacateSlot(g, mem, e.End)
	m.keepFreedBy(mem)
	if mem.state == bound && !mem.evicted && !mem.evicting {
		m.awaitDrain(mem)
	}
	m.touch(g)
}

// vacateSlot handles the slot of a member that is gone. The slot waits for a replacement, or is freed if no replacement
// is expected.
func (m *Machine) vacateSlot(g *group, mem *member, end End) {
	s := m.book.ClaimedBy(mem.ID)
	if s != nil && g.starting() {
		m.abortStart(g, "member "+mem.Name+" is gone")
		s = nil
	}
	if s == nil {
		if end == Succeeded {
			g.noteEndedUnseen(mem.Role)
		}
		return
	}
	role, _ := g.decl.Role(s.Role)
	switch {
	case s.Elastic:
		if end == Succeeded && g.lost[s.Role] > 0 {
			// This optional member did the work of a required member whose pod was never created.
			g.lost[s.Role]--
			g.ended[s.Role]++
		}
		g.freeSlots(s.ID)
	case end == Succeeded, end == Deleted && role.ScalesDown:
		g.ended[s.Role]++
		g.freeSlots(s.ID)
	case g.phase == Leaving, end == Deleted && g.hasSubstitute(s.Role):
		g.freeSlots(s.ID)
	default:
		m.book.Unclaim(s.ID)
		m.setDeadline(g, s.ID, g.decl.BelowMinimum.Timeout)
		m.checkSlots(s.Node)
	}
}

// noteEndedUnseen counts a member that succeeded without having a slot. In this case, binding the pod appeared to fail
// but succeeded, and the pod was never seen running. If the gang is missing a member, this pod counts as that member
// and needs no replacement.
func (g *group) noteEndedUnseen(role string) {
	lacked := g.need().absent
	if g.ended[role]++; g.need().absent == lacked {
		g.ended[role]--
	}
}
