package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// queuesChanged makes all gangs earn their promises and their protection from repeated reclaims again.
func (m *Machine) queuesChanged() {
	m.trail = preemption.Trail{}
	m.holds.NoteQueueChange()
	m.quotasChanged()
	m.hastenSearches(func(*admission.Hold) bool { return true })
}

func applyToQueues(m *Machine, e Event) {
	switch e := e.(type) {
	case QueueSet:
		m.queues.Set(e.Queue)
		m.queuesChanged()
	case QueueGone:
		m.queues.Unset(e.Name)
		m.queuesChanged()
	case NamespaceSet:
		m.queues.SetHome(e.Name, e.Queue)
		m.quotasChanged()
	case HoursSpent:
		m.queues.SetSpent(e.ByQueue)
	}
}

// quotasChanged reevaluates all gangs and charges each gang to its current queue. The cost is acceptable because queues
// rarely change.
func (m *Machine) quotasChanged() {
	m.notices.checkRights = true
	for _, id := range ordered.Keys(m.groups) {
		g, before := m.groups[id], m.queues.ChargedTo(id)
		if m.charge(id); before != m.queues.ChargedTo(id) {
			g.extraShown.next = time.Time{} // The published verdict names the former queue.
		}
		m.touch(g)
		if g.explained == gang.AtLimit { // The published verdict might name a former limit.
			g.shown.next = time.Time{}
		}
		if g.entitled, g.turn.Promised = false, false; g.preempts != nil { // The gang might have quota in another flavor now.
			g.attempt.invalidate()
		} else if g.spared.until.After(m.now) {
			g.spared.until = time.Time{}
			m.searchLater(g, preemption.Reclaim, planInterval)
		}
	}
}

// admitted is the queue name with which a gang started. The gang stays in that queue while it holds capacity, even if
// its declaration or its namespace later names another queue.
type admitted struct{ named, formerHome string }

// admitBound admits a gang whose pods were not bound by this Machine. If the gang's namespace may not use the named
// queue, the gang is charged to the namespace's default queue.
func (m *Machine) admitBound(g *group) {
	g.admission = &admitted{named: g.decl.Queue}
	if g.queueName() != m.queues.Charged(g.decl.Queue, g.decl.Owner.Namespace) {
		g.admission.named = ""
	}
	for _, mem := range g.order {
		g.admission.formerHome = cmp.Or(g.admission.formerHome, mem.formerHome(m.queues))
	}
	m.charge(g.decl.ID)
}

// queueName returns the queue that a gang is charged to.
func (g *group) queueName() string {
	if g.admission != nil {
		if home := g.admission.formerHome; home != "" && g.queues.Exists(home) {
			return home
		}
		return g.queues.Of(g.admission.named, g.decl.Owner.Namespace)
	}
	return g.queues.Of(g.decl.Queue, g.decl.Owner.Namespace)
}

func (g *group) queueEntry() queue.Entry {
	e := queue.Entry{Gang: g.decl.ID, Queue: g.queueName(), Created: g.decl.Created, User: g.user()}
	e.HasSubmitter = g.submitter != "" || g.decl.User != ""
	if g.batched != nil {
		e.Created = g.batched.created
	}
	if priority, known := g.priority(); known {
		e.Priority = g.queues.Priority(e.Queue, priority)
	}
	if g.phase == Waiting {
		e.Turn = g.queues.TurnOf(e)
	}
	return e
}

// priority returns the priority that a gang requests. It returns false if the gang declares none and has no members.
func (g *group) priority() (int64, bool) {
	if g.decl.Priority != nil {
		return *g.decl.Priority, true
	}
	if first := g.topPriority(); first != nil {
		return first.Priority, true
	}
	return 0, false
}

// topPriority returns the member with the highest priority, or nil if the gang has no members.
func (g *group) topPriority() *member {
	if len(g.order) == 0 {
		return nil
	}
	return slices.MaxFunc(g.order, func(a, b *member) int { return cmp.Compare(a.Priority, b.Priority) })
}

// neverPreempts reports whether a gang must not evict others because of their lower priority.
func (g *group) neverPreempts() bool {
	if first := g.topPriority(); first != nil {
		return first.NeverPreempts
	}
	return g.decl.NeverPreempts
}

// deniedReason returns why a gang may not use its queue, or "" if it may.
func (g *group) deniedReason() string {
	return g.queues.DeniedReason(g.queueName(), g.decl.Owner.Namespace)
}

// mayNotStart reports whether a gang must wait, regardless of capacity and quota.
func (g *group) mayNotStart() bool { return g.isBarred() || g.overCap() != nil }

// isBarred is like mayNotStart, but ignores the reasons that end when other gangs end.
func (g *group) isBarred() bool { return !g.backedOffUntil().IsZero() || g.deniedReason() != "" }

// formerHome returns FormerHome if it applies, and otherwise "".
func (mem *Member) formerHome(queues *queue.Tree) string {
	if mem.UnverifiedHome && queues.Charged(mem.FormerHome, mem.Namespace) != mem.FormerHome {
		return ""
	}
	return mem.FormerHome
}

// recharge updates the queues with the current usage of gangs. The queue tree also calls it before each query: see
// queue.Tree.KeepCharged.
func (m *Machine) recharge() {
	recharged := m.book.Recharged()
	for _, id := range recharged {
		m.charge(id)
	}
	isResized := m.book.Changes() != m.totalAt || m.tolerances.changed
	if isResized {
		m.totalAt, m.tolerances.changed = m.book.Changes(), false
		m.queues.SetTotal(m.book.ForGangs())
		m.queues.SetLost(m.book.OnLostNodes())
		m.queues.SetUnusable(m.book.Unusable(m.tolerances.tolerate))
		m.queues.SetInMaintenance(m.book.InMaintenance())
	}
	if isResized || len(recharged) > 0 {
		m.queues.SetReserved(m.book.Reserved(m.tolerances.tolerate))
	}
}

// charge charges a gang's current usage to its queue. The remaining pods of an ended gang stay in that queue. If a
// gang's declaration was never seen, its pods are charged to their namespace's queue.
func (m *Machine) charge(id gang.ID) {
	name, usage := m.queues.ChargedTo(id), queue.Demand{All: m.book.Charge(id), Expected: m.book.Expected(id), Gangs: 1}
	usage.User = m.queues.UserOf(id)
	switch g := m.groups[id]; {
	case g == nil, !g.declared && g.wasDeclared:
	case !g.declared:
		_, namespace, _ := id.Split()
		name = m.queues.Of("", namespace)
	default:
		if name = g.queueName(); g.admission == nil && !usage.All.IsZero() {
			name = m.queues.Charged(g.decl.Queue, g.decl.Owner.Namespace)
		}
		if g.grant.queue != name {
			g.grant = grant{} // a gang loses its non-preemptible status when it moves to another queue
		}
		usage.NonPreemptible, usage.User = g.grant.amount, g.user()
	}
	m.queues.Charge(id, name, usage)
	if g := m.groups[id]; g != nil {
		m.cohorts.note(g)
	}
}
