package core

import (
	"reflect"
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
)

// Lack is a group of members with the same role and shape for which there is no capacity.
type Lack struct {
	Role  string
	Shape gang.Shape
	// Pods lists the members that have a pod. Expected is the number of members without a pod.
	Pods     []gang.PodID
	Expected int
}

// RequestCapacity reports a gang's missing capacity to cluster autoscalers, and replaces any earlier request. It is
// issued after the same capacity has been missing for Options.AskAfter. If the missing capacity changes, the request is
// issued again after the same delay.
type RequestCapacity struct {
	Gang  gang.ID
	Owner gang.Object
	Lacks []Lack
}

// WithdrawCapacityRequest cancels a RequestCapacity because more nodes would no longer help.
type WithdrawCapacityRequest struct{ Gang gang.ID }

// CapacityRequestFound reports that a previous leader requested capacity for a gang.
type CapacityRequestFound struct{ Gang gang.ID }

func (RequestCapacity) isDecision()         {}
func (WithdrawCapacityRequest) isDecision() {}
func (CapacityRequestFound) isEvent()       {}

// capacityRequest is the state of a gang's request to cluster autoscalers.
type capacityRequest struct {
	open bool
	// lacks is nil if a previous leader made the request and its content is unknown.
	lacks []Lack
	owner gang.Object
	// due is the time at which newly missing capacity will be requested. If a previous leader made the request, due is
	// the time at which the request will be withdrawn, unless the gang turns out to still need the capacity.
	due time.Time
}

func (a *capacityRequest) isFor(owner gang.Object, lacks []Lack) bool {
	return a.open && a.owner == owner && reflect.DeepEqual(a.lacks, lacks)
}

func (m *Machine) capacityRequestFound(id gang.ID) {
	g := m.ensureGroup(id)
	g.capacityRequest.open = true
	m.touch(g)
}

// updateCapacityRequest opens, updates or withdraws a gang's capacity request to match the capacity that the gang is
// missing.
func (m *Machine) updateCapacityRequest(g *group) {
	if m.opts.AskAfter == 0 {
		return
	}
	lacks := m.missingCapacity(g)
	switch {
	case len(lacks) == 0 && g.mayLackCapacity():
		if g.capacityRequest.due.IsZero() {
			g.capacityRequest.due = m.now.Add(m.opts.CollectTimeout)
			m.alarmAt(g, g.capacityRequest.due)
		}
	case len(lacks) == 0:
		m.withdrawCapacityRequest(g)
	case g.capacityRequest.isFor(g.decl.Owner, lacks):
		g.capacityRequest.due = time.Time{}
	case g.capacityRequest.due.IsZero():
		g.capacityRequest.due = m.now.Add(m.opts.AskAfter)
		m.alarmAt(g, g.capacityRequest.due)
	case !g.capacityRequest.due.After(m.now):
		g.capacityRequest = capacityRequest{open: true, lacks: lacks, owner: g.decl.Owner}
		m.decide(RequestCapacity{Gang: g.decl.ID, Owner: g.decl.Owner, Lacks: lacks})
	}
}

// mayLackCapacity reports whether a gang might still need the capacity that a previous leader requested for it. The
// answer is uncertain while the gang's members or declaration might not be loaded yet.
func (g *group) mayLackCapacity() bool {
	r := &g.capacityRequest
	return r.open && r.lacks == nil && g.verdictCode() == gang.Collecting && (r.due.IsZero() || r.due.After(g.now))
}

func (m *Machine) withdrawCapacityRequest(g *group) {
	if g.capacityRequest.open {
		m.decide(WithdrawCapacityRequest{Gang: g.decl.ID})
	}
	g.capacityRequest = capacityRequest{}
}

// missingCapacity returns the members of a gang for which there is no capacity. For a waiting gang, it considers the
// members that the gang needs to start. For a started gang, it considers the required members that are missing, and the
// optional members whose pods exist.
func (m *Machine) missingCapacity(g *group) []Lack {
	n := need{}
	switch {
	case g.phase == Waiting && m.waitsForCapacity(g):
		n = g.need()
	case g.phase == Started && m.belowMinimum.Position(g.decl.ID)+m.withUnplaced.Position(g.decl.ID) > 0:
		if n = g.need(); !g.quotaLimited {
			n.members = g.allowedMembers(n.expected)
		}
	}
	lacks := n.lacks()
	if slices.ContainsFunc(lacks, func(l Lack) bool { return l.Shape.Request.HasLent() }) {
		return nil // A new node has no services, so it lends nothing.
	}
	return lacks
}

// waitsForCapacity reports whether more nodes would let a waiting gang start.
func (m *Machine) waitsForCapacity(g *group) bool {
	switch g.verdictCode() {
	case gang.NoRoom, gang.TooBig:
		return true
	case gang.OverQuota, gang.NeverInQueue:
		return g.quota.lacks.OfCluster()
	case gang.Behind:
		return m.capacityAwaited && g.heldBack != admission.HeldQuota
	}
	return false
}

// allowedMembers returns the waiting members of a started gang that may run, given that the expected members also count
// toward the maximum size of each role.
func (g *group) allowedMembers(expected []expectation) []*member {
	left := map[string]int{}
	for _, r := range g.decl.Roles {
		left[r.Name] = max(g.slotsAllowed(r.Name, true), g.slotsAllowed(r.Name, false))
	}
	for _, e := range expected {
		left[e.role.Name] -= e.count
	}
	var out []*member
	for _, mem := range g.heldWithoutSlot() {
		if n, limited := left[mem.Role]; limited && n <= 0 {
			continue
		} else if limited {
			left[mem.Role]--
		}
		out = append(out, mem)
	}
	return out
}

// lacks groups the needed members by role and shape.
func (n need) lacks() []Lack {
	var out []Lack
	index := map[string]int{}
	lackFor := func(key, role string, s *gang.Shape) *Lack {
		i, known := index[key]
		if !known {
			i = len(out)
			index[key] = i
			out = append(out, Lack{Role: role, Shape: *s})
		}
		return &out[i]
	}
	for _, mem := range n.members {
		l := lackFor(mem.want(), mem.Role, &mem.Shape)
		l.Pods = append(l.Pods, mem.ID)
	}
	for _, e := range n.expected {
		lackFor(wantKey(e.role.Name, &e.role.Shape), e.role.Name, &e.role.Shape).Expected += e.count
	}
	return out
}

// reviewWaiting marks all waiting gangs for review when the result of isCapacityAwaited changes, even though the gangs
// themselves have not changed.
func (m *Machine) reviewWaiting() {
	awaited := m.opts.AskAfter > 0 && m.isCapacityAwaited()
	if awaited == m.capacityAwaited {
		return
	}
	m.capacityAwaited = awaited
	for e := range m.queues.All() {
		m.reviewed[e.Gang] = true
	}
}

// isCapacityAwaited reports whether any gang waits for capacity that other gangs must not take. The waiting gang is
// either queued, or has started and lacks required members.
func (m *Machine) isCapacityAwaited() bool {
	if m.belowMinimum.Len() > 0 {
		return true
	}
	for id := range m.blocking {
		switch g := m.groups[id]; {
		case g == nil || !g.attempt.blocksOthers:
			delete(m.blocking, id)
		case m.queues.Position(id) > 0:
			return true
		}
	}
	return false
}
