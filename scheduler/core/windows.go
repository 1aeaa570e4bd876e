package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/window"
)

// A window enters each decision as the closed nodes of a request. A gang that needs closed nodes is inadmissible, like a gang that is
// too big, and keeps its position until the windows change (but see planner.Gaps).
// A gang that is still on the nodes leaves with a notice, whose period can be zero.
// Disruption budgets and long termination grace periods therefore cannot delay a window.

// setWindows replaces all windows. One event has them all, because a large gang must see the nodes of a window return together.
func setWindows(m *Machine, all []window.Window) {
	nodes := m.book.Empty().Rows
	m.windows = window.NewCalendar(all, nodes)
	for i := range nodes {
		publishWindows(m, nodes[i].Node.Name)
	}
	m.book.NoteNodeRules()
	m.hastenSearches(func(*admission.Hold) bool { return true }) // The end of a window can offer victims.
	for _, id := range ordered.Keys(m.groups) {
		m.groups[id].shown.next = time.Time{} // A summary can name the old times.
		m.touch(m.groups[id])
	}
	m.nothingToOffer = false
}

// publishWindows applies the active windows of a node to the fair shares, and to the pods outside gangs.
func publishWindows(m *Machine, node string) {
	closure, isActive := m.windows.Closure(node)
	m.book.SetWindow(node, closure, isActive)
	m.changedNodes[node] = true
}

// noteWindowsOf applies the windows to a new or changed node.
func noteWindowsOf(m *Machine, n *cluster.Node) {
	if !m.windows.SetNode(n) {
		return
	}
	publishWindows(m, n.Name)
	for id := range m.book.GangsOn([]string{n.Name}) {
		if g := m.groups[id]; g != nil {
			m.touch(g)
		}
	}
}

// staysInWindows reports whether windows do not evict a gang. An administrator chooses when services and VMs move.
func (g *group) staysInWindows() bool {
	willBeNonPreemptible := g.phase == Waiting && g.wantsNonPreemptible()
	return g.decl.RunsForever || g.decl.IsVM || g.isNonPreemptible() || willBeNonPreemptible
}

// stay describes a gang for package window.
func (g *group) stay() *window.Stay {
	name, queues := g.queueName(), g.queues
	s := &window.Stay{IsIn: func(above string) bool { return queues.IsIn(name, above) }}
	if !g.staysInWindows() {
		s.Notice = queues.Notice(name)
	}
	if g.phase == Waiting {
		s.Runtime, s.Since = cmp.Or(g.expectedRuntime(), g.decl.TimeLimit), g.decl.Created
		s.Runtime = min(s.Runtime, cmp.Or(g.decl.TimeLimit, s.Runtime))
		s.GainsQuota = queues.GainsAtWindowEnd(g.quota.lacks)
		return s
	}
	s.End = g.knownEnd()
	limit := g.launched.Add(booking.Startup + g.decl.TimeLimit)
	if isSooner := s.End.IsZero() || limit.Before(s.End); g.decl.TimeLimit > 0 && limit.After(g.now) && isSooner {
		s.End = limit
	}
	return s
}

// addWindows closes the nodes of the windows in a request.
func (g *group) addWindows(r *planner.Request) {
	if len(g.windows.Current) > 0 {
		g.windows.Close(r, g.stay(), g.now, g.book, g.phase == Waiting)
	}
}

// needsClosedNodes reports whether a waiting gang would not fit on the open nodes if they were empty, so that no eviction helps it.
func needsClosedNodes(m *Machine, g *group) bool {
	if len(m.windows.Current) == 0 || g.phase != Waiting {
		return false
	}
	r := m.request(g, g.need()).Request
	r.Gaps = nil
	v, exceeds := m.pools.exceedsEmptyCluster(r)
	return exceeds && v.Code == gang.InWindow
}

// reservedForOthers returns a test for the nodes on which an active window excludes a gang.
func (g *group) reservedForOthers() func(node string) bool {
	s := g.stay()
	if is := g.windows.Nodes(func(w *window.Window) bool { return w.State == window.Active && !s.Owns(w) }); is != nil {
		return is
	}
	return func(string) bool { return false }
}

// avoidedForWindows returns window.Calendar.Avoided for a gang.
func (g *group) avoidedForWindows() func(node string) bool {
	if len(g.windows.Current) == 0 {
		return nil
	}
	return g.windows.Avoided(g.stay(), g.now)
}

// windowKey returns window.Calendar.Key for a gang.
func (g *group) windowKey() (key []byte, until time.Time) {
	if len(g.windows.Current) == 0 {
		return nil, until
	}
	return g.windows.Key(g.stay(), g.now)
}

// recheckAtNextWindow makes a gang that waits for capacity plan again when more nodes close.
func recheckAtNextWindow(m *Machine, g *group) {
	if _, at := g.windowKey(); !at.IsZero() && (g.recheckAt.IsZero() || at.Before(g.recheckAt)) {
		g.recheckAt = at
		m.alarmAt(g, at)
	}
}

// nodesInWindows returns the nodes that a member must not choose instead of its planned node.
func (g *group) nodesInWindows(planned string) (nodes []string) {
	if len(g.windows.Current) == 0 {
		return nil
	}
	s := g.stay()
	closed, avoided := g.windows.Closed(s, g.now), g.windows.Avoided(s, g.now)
	if avoided != nil && (avoided(planned) || g.veto != gang.Veto{}) {
		avoided = nil
	}
	if closed == nil && avoided == nil {
		return nil
	}
	for _, row := range g.book.Empty().Rows {
		if name := row.Node.Name; closed != nil && closed(name) || avoided != nil && avoided(name) {
			nodes = append(nodes, name)
		}
	}
	return nodes
}

// firstWindowOn returns the first window on a node that a gang does not own, or nil.
func (g *group) firstWindowOn(node string, s *window.Stay) (first *window.Window) {
	for _, w := range g.windows.On(node) {
		if (first == nil || w.Start.Before(first.Start)) && !s.Owns(w) {
			first = w
		}
	}
	return first
}

// lostBesideWindows returns the part of a member's unsaved work that an eviction costs. If a window will evict the member anyway, only
// the time until then is lost.
func (g *group) lostBesideWindows(mem *member, unsaved time.Duration) time.Duration {
	if len(g.windows.Current) == 0 || len(g.windows.On(mem.node)) == 0 || g.staysInWindows() {
		return unsaved
	}
	s := g.stay()
	if w := g.firstWindowOn(mem.node, s); w != nil && (s.End.IsZero() || s.End.After(w.Start)) {
		return min(unsaved, s.LeavesAt(w).Sub(g.now))
	}
	return unsaved
}

// dueWindows returns a function that finds the window for which a gang must leave a node now, or nil. The function sets an alarm
// for a later window.
func dueWindows(m *Machine, g *group) func(node string) *window.Window {
	s := g.stay()
	return func(node string) *window.Window {
		w := g.firstWindowOn(node, s)
		if w != nil && s.LeavesAt(w).After(m.now) {
			m.alarmAt(g, s.LeavesAt(w))
			return nil
		}
		return w
	}
}

// isDueToLeave reports whether a window needs the node of one of the given members now.
func isDueToLeave(m *Machine, g *group, members ...*member) bool {
	if len(m.windows.Current) == 0 || g.staysInWindows() {
		return false
	}
	due := dueWindows(m, g)
	return slices.ContainsFunc(members, func(mem *member) bool { return mem.runs() && due(mem.node) != nil })
}

// evictingWindow returns a window that needs the node of a bound member now, even if the member is terminating. It returns nil if
// there is none.
func evictingWindow(m *Machine, g *group) *window.Window {
	if len(m.windows.Current) == 0 || g.staysInWindows() {
		return nil
	}
	due := dueWindows(m, g)
	for _, mem := range g.order {
		if w := due(mem.node); w != nil && mem.state == bound {
			return w
		}
	}
	return nil
}

// freeSlotsInWindows gives up the capacity that a gang holds on the nodes that it must leave. That includes the slots of pods
// that are not bound yet, because they can wait for a volume without end.
func freeSlotsInWindows(m *Machine, g *group) {
	if len(m.windows.Current) == 0 {
		return
	}
	due := dueWindows(m, g)
	for _, s := range m.book.OfGang(g.decl.ID) {
		if mem := m.members[s.Claimant]; due(s.Node) != nil && (mem == nil || mem.state != bound) && m.book.Slot(s.ID) != nil {
			m.loseSlot(s)
		}
	}
	if slices.ContainsFunc(m.book.Placeholders(g.decl.ID), func(id ledger.SlotID) bool { return due(m.book.Slot(id).Node) != nil }) {
		m.closeReserve(g)
	}
}

// leavesAlone reports whether a member can leave a window's node without its gang.
func (g *group) leavesAlone(mem *member) bool {
	slot := g.book.ClaimedBy(mem.ID)
	return mem.Replaceable || slot != nil && slot.Elastic
}

// leaveWindows gives notice to the members of a started gang whose nodes a window needs.
func leaveWindows(m *Machine, g *group) {
	if len(m.windows.Current) == 0 || g.staysInWindows() {
		return
	}
	due, alone := dueWindows(m, g), map[gang.PodID]*window.Window{}
	for _, mem := range g.order {
		w := due(mem.node)
		if w == nil || !mem.runs() || mem.evicting {
			continue
		}
		if !g.leavesAlone(mem) {
			m.giveNotice(g, &preemption.Unit{Whole: true, Pods: []preemption.Pod{{ID: mem.ID}}}, evictedFor(w))
			return
		}
		if !mem.isOnNotice() {
			alone[mem.ID] = w
		}
	}
	for _, id := range ordered.Keys(alone) {
		m.giveNotice(g, &preemption.Unit{Pods: []preemption.Pod{{ID: id}}}, evictedFor(alone[id]))
	}
}

// nextWindow returns the first window that will evict a matching member of a running gang, or nil.
func (g *group) nextWindow(matches func(*member) bool) *window.Window {
	if len(g.windows.Current) == 0 || g.staysInWindows() {
		return nil
	}
	var first *window.Window
	s := g.stay()
	for _, mem := range g.order {
		if w := g.firstWindowOn(mem.node, s); w != nil && mem.runs() && matches(mem) && (first == nil || w.Start.Before(first.Start)) {
			first = w
		}
	}
	if first == nil || s.EndsBefore(first) {
		return nil
	}
	return first
}

// evictedFor returns the reason for an eviction by a window.
func evictedFor(w *window.Window) string {
	kind := "reservation"
	if len(w.Queues) == 0 {
		kind = "maintenance window"
	}
	return "the " + kind + " " + w.String() + " needs the nodes"
}
