package core

import (
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/window"
)

// WindowRecord describes the effect of a window on the cluster as it is now.
type WindowRecord struct {
	window.Window
	// Selected is the sorted list of the window's nodes.
	Selected []string
	// Occupants lists the gangs on the nodes that the window does not admit.
	Occupants []Occupant
	// PodsWithoutQueue maps namespaces to the sorted names of the pods on the nodes that belong to no gang. Only CheckWindow sets it,
	// and only for a reservation.
	PodsWithoutQueue map[string][]string
	// EmptyAt is the time by which the occupants will be gone. It is zero if one of them stays.
	EmptyAt time.Time
	// Conflicts describes the problems that need an administrator, apart from occupants that stay.
	Conflicts []string
}

// Occupant is a gang on the nodes of a window.
type Occupant struct {
	Owner gang.Object
	Queue string
	// Pods lists the names of the members on the nodes.
	Pods []string
	Fate Fate
	// DueAt is the time of the gang's notice. GoneAt is zero if the gang stays for an unknown time.
	DueAt, GoneAt time.Time
	// Conflict describes a gang that stays.
	Conflict string
}

// Fate is the outcome for a gang on the nodes of a window.
type Fate string

// The fates. They repeat the constants of api/explain/v1, which a pure package cannot import.
const (
	EndsInTime Fate = "Ends"
	Shrinks    Fate = "Shrinks"
	IsEvicted  Fate = "Evicted"
	Stays      Fate = "Stays"
)

// WindowRecords describes all windows.
func WindowRecords(m *Machine) []WindowRecord {
	records, nodes := make([]WindowRecord, len(m.windows.All)), nodesByWindow(m)
	for i := range records {
		w := &m.windows.All[i]
		records[i] = describeWindow(m, *w, nodes[w])
	}
	return records
}

// nodesByWindow returns the sorted nodes of the windows that apply.
func nodesByWindow(m *Machine) map[*window.Window][]string {
	if len(m.windows.Current) == 0 {
		return nil
	}
	nodes, rows := map[*window.Window][]string{}, m.book.Empty().Rows
	for i := range rows {
		name := rows[i].Node.Name
		for _, w := range m.windows.On(name) {
			nodes[w] = append(nodes[w], name)
		}
	}
	return nodes
}

// WindowNamed describes the window with a name, and reports whether it exists.
func WindowNamed(m *Machine, name string) (WindowRecord, bool) {
	i := slices.IndexFunc(m.windows.All, func(w window.Window) bool { return w.Name == name })
	if i < 0 {
		return WindowRecord{}, false
	}
	return CheckWindow(m, m.windows.All[i]), true
}

// withoutIdleReservations counts the free capacity of the active reservations whose queues wait for nothing as unusable, until restore
// is called. The other queues reclaim by the resulting fair shares: see confinement.
func withoutIdleReservations(m *Machine) (restore func()) {
	idle := slices.DeleteFunc(slices.Clone(m.windows.Current), func(w *window.Window) bool {
		return w.State != window.Active || len(w.Queues) == 0
	})
	for id, g := range m.groups {
		if len(idle) == 0 {
			break
		}
		if g.phase == Waiting || !m.queues.Pending(id).IsZero() {
			idle = slices.DeleteFunc(idle, g.stay().Owns)
		}
	}
	isIdle := m.windows.Nodes(func(w *window.Window) bool { return slices.Contains(idle, w) })
	if isIdle == nil {
		return func() {}
	}
	m.recharge()
	unusable := m.book.Unusable(m.tolerances.tolerate)
	m.book.Read(func(now cluster.View) {
		for i := range now.Rows {
			if row := &now.Rows[i]; isIdle(row.Node.Name) && !m.book.IsUnusable(row.Node.Name, m.tolerances.tolerate) {
				unusable = unusable.Add(row.Node.Quota(row.Free.Positive()))
			}
		}
	})
	return m.queues.SupposeUnusable(unusable)
}

// BookedStart is a waiting gang that has a start time.
type BookedStart struct {
	Owner gang.Object
	Queue string
	Start
	// Runtime is zero if it is unknown.
	Runtime time.Duration
}

// BookedStarts returns the booked gangs whose start time is known.
func BookedStarts(m *Machine) (all []BookedStart) {
	starts := m.Booked()
	for _, id := range ordered.Keys(starts) {
		if g, s := m.groups[id], starts[id]; !s.At.IsZero() || !s.Estimate.IsZero() {
			all = append(all, BookedStart{g.decl.Owner, g.queueName(), s, g.expectedRuntime()})
		}
	}
	return all
}

// CheckWindow describes a real or hypothetical window. Without a start, the window begins as soon as the gangs with a known runtime
// have ended and the others have had their notice. End then counts from the zero time.
func CheckWindow(m *Machine, w window.Window) WindowRecord {
	var selected []string
	for _, row := range m.book.Empty().Rows {
		if w.Applies() && w.Selects(row.Node.Name, row.Node.Labels) {
			selected = append(selected, row.Node.Name)
		}
	}
	r := describeWindow(m, w, selected)
	if len(w.Queues) > 0 {
		r.PodsWithoutQueue = podsWithoutQueue(m, selected)
	}
	return r
}

func podsWithoutQueue(m *Machine, nodes []string) map[string][]string {
	names := map[string][]string{}
	for _, node := range nodes {
		for p := range m.book.PodsOn(node) {
			if p.Gang == "" {
				names[p.Namespace] = append(names[p.Namespace], p.Name)
			}
		}
	}
	for _, list := range names {
		slices.Sort(list)
	}
	return names
}

// describeWindow is like CheckWindow, given the sorted nodes of the window.
func describeWindow(m *Machine, w window.Window, selected []string) WindowRecord {
	r := WindowRecord{Window: w, Selected: selected}
	if w.Problem != "" {
		r.Conflicts = []string{w.Problem}
	}
	if !w.Applies() {
		return r
	}
	var gangs []*group
	for _, id := range ordered.Keys(m.book.GangsOn(r.Selected)) {
		if g := m.groups[id]; g != nil && !g.stay().Owns(&w) {
			gangs = append(gangs, g)
		}
	}
	if w.Start.IsZero() {
		if r.Start = earliestWindow(m.now, gangs); !w.End.IsZero() {
			r.End = r.Start.Add(w.End.Sub(w.Start))
		}
	}
	r.Conflicts = conflictsOf(m, &r)
	r.EmptyAt = r.Start
	for _, g := range gangs {
		o := g.asOccupant(&r)
		r.Occupants = append(r.Occupants, o)
		if !r.EmptyAt.IsZero() && (o.GoneAt.IsZero() || o.GoneAt.After(r.EmptyAt)) {
			r.EmptyAt = o.GoneAt
		}
	}
	if !r.End.IsZero() && r.EmptyAt.After(r.End) {
		r.Conflicts = append(r.Conflicts, "the window ends before its nodes are free: choose a later start or a longer duration")
	}
	return r
}

func earliestWindow(now time.Time, gangs []*group) time.Time {
	start := now
	for _, g := range gangs {
		s := g.stay()
		start = latest(start, latest(now, s.End).Add(s.Notice+window.Grace))
	}
	return start.Truncate(time.Second).Add(time.Second)
}

func (g *group) asOccupant(r *WindowRecord) Occupant {
	s, w := g.stay(), &r.Window
	o := Occupant{Owner: g.decl.Owner, Queue: g.queueName(), Fate: IsEvicted, DueAt: s.LeavesAt(w)}
	leavesWhole := g.phase != Started
	for _, mem := range g.order {
		if _, isSelected := slices.BinarySearch(r.Selected, mem.node); isSelected {
			o.Pods, leavesWhole = append(o.Pods, mem.Name), leavesWhole || mem.runs() && !g.leavesAlone(mem)
		}
	}
	o.GoneAt = latest(g.now, s.LeavesAt(w)).Add(s.Notice + window.Grace)
	switch endsInTime := !s.End.IsZero() && !s.End.After(s.LeavesAt(w)); {
	case g.isOnNotice():
		o.GoneAt = g.eviction.notice.Until.Add(window.Grace)
	case g.phase == Leaving || !g.declared:
		o.GoneAt = latest(g.eviction.since.Add(window.Grace), w.Start)
	case endsInTime:
		o.Fate, o.GoneAt = EndsInTime, s.End
	case len(o.Pods) > 0 && !slices.ContainsFunc(g.order, (*member).isPresent): // Its workload was deleted.
		o.Fate = EndsInTime
	case g.staysInWindows():
		o.Fate, o.GoneAt, o.Conflict = Stays, s.End, g.describeStay()
	case !leavesWhole:
		o.Fate = Shrinks
	}
	return o
}

func (g *group) describeStay() string {
	owner, why := g.decl.Owner, "is not preemptible"
	if g.decl.RunsForever || g.decl.IsVM {
		why = "does not end by itself"
	}
	return fmt.Sprintf("%s %s/%s %s, and stays on the nodes: stop or move it", owner.Kind, owner.Namespace, owner.Name, why)
}

// conflictsOf returns the conflicts of a window, except for its occupants.
func conflictsOf(m *Machine, r *WindowRecord) (conflicts []string) {
	for _, required := range r.Nodes {
		for _, name := range required.Values {
			if required.Field && m.book.Node(name) == nil {
				conflicts = append(conflicts, fmt.Sprintf("node %.253s does not exist", name))
			}
		}
	}
	if len(r.Selected)+len(conflicts) == 0 {
		conflicts = append(conflicts, "no node matches the selector")
	}
	for _, name := range r.Queues {
		if !m.queues.Exists(name) {
			conflicts = append(conflicts, fmt.Sprintf("queue %.253s does not exist", name))
		}
	}
	shared := map[*window.Window]int{}
	for _, node := range r.Selected {
		for _, other := range m.windows.On(node) {
			shared[other]++
		}
	}
	for _, other := range m.windows.Current {
		if n := shared[other]; n > 0 && other.Name != r.Name && m.windows.Overlap(other, &r.Window) {
			conflicts = append(conflicts, fmt.Sprintf("window %s overlaps on %s", other.Name, gang.Plural(n, "node", "nodes")))
		}
	}
	exists := slices.ContainsFunc(m.windows.Current, func(w *window.Window) bool { return w.Name == r.Name })
	if exists { // Its bookings have moved already.
		return conflicts
	}
	if n := countBookingsIn(m, r); n > 0 {
		conflicts = append(conflicts, gang.Plural(n, "waiting job loses its", "waiting jobs lose their")+" booked start on the nodes")
	}
	return conflicts
}

// countBookingsIn counts the bookings that a window would end, because their gangs would still run at its start.
func countBookingsIn(m *Machine, r *WindowRecord) (count int) {
	for _, h := range m.holds.Bookings() {
		g, at := m.groups[h.Gang], latest(h.At, m.now)
		if g != nil && g.phase == Waiting && slices.ContainsFunc(r.Selected, h.IsOn) && g.stay().IsClosed(&r.Window, at) {
			count++
		}
	}
	return count
}

// closedWindows returns the windows that keep a gang off nodes which suit it by a time, earliest first.
func closedWindows(m *Machine, g *group, at time.Time) (closed []*window.Window) {
	if len(m.windows.Current) == 0 {
		return nil
	}
	s := g.stay()
	for _, node := range m.reachOf(g).Nodes(m.book) {
		for _, w := range m.windows.On(node) {
			if s.IsClosed(w, at) && !slices.Contains(closed, w) {
				closed = append(closed, w)
			}
		}
	}
	slices.SortStableFunc(closed, byStart)
	return closed
}

// withWindows names the windows that have ruled out nodes in a verdict.
func withWindows(m *Machine, g *group, v gang.Verdict) gang.Verdict {
	if v.Code != gang.InWindow && v.RuledOut[gang.NodeInWindow] == 0 {
		return v
	}
	closed := closedWindows(m, g, m.now)
	if len(closed) == 0 {
		return v
	}
	list := listWindows(closed)
	worst := closed[len(closed)-1]
	if i := slices.IndexFunc(closed, g.stay().ExceedsGaps); i >= 0 {
		worst = closed[i]
	}
	evidence, fix := g.describeStayUntil(worst)
	if v.Code != gang.InWindow {
		return v.Add(append([]string{"Some of its nodes are reserved by the window " + list + "."}, evidence...)...)
	}
	if fix == "" && slices.ContainsFunc(closed, func(w *window.Window) bool { return w.End.IsZero() }) {
		fix = "Ask an administrator when the window will end. The job keeps its position in the queue."
	}
	v.Words.Summary, v.Words.Fix = "waiting for nodes that are reserved by the window "+list, fix
	if v.Unplaceable = g.phase == Waiting && exceedsAllGaps(g, closed); v.Unplaceable {
		v.Words.Summary = "can't start: it does not fit between the occurrences of the window " + list
		v.Words.Fix = "Waiting does not help. Declare a shorter runtime, use other nodes, or use a queue with a preemption notice."
	}
	return v.Add(evidence...)
}

// describeLaterWindows names the windows that close nodes to a waiting gang between now and its expected start, and the reservations
// that could let it start sooner.
func describeLaterWindows(m *Machine, g *group, start time.Time) (sentences []string) {
	s := g.stay()
	later := slices.DeleteFunc(closedWindows(m, g, start), func(w *window.Window) bool { return s.IsClosed(w, m.now) })
	if len(later) > 0 {
		sentences = []string{"Before its start, some of its nodes are reserved by the window " + listWindows(later) + "."}
	}
	if g.overCap() != nil { // A reservation lifts no limit.
		return sentences
	}
	own := slices.DeleteFunc(slices.Clone(m.windows.Current), func(w *window.Window) bool {
		isTooLate := !start.IsZero() && w.Start.After(start)
		return w.State != window.Upcoming || !s.Owns(w) || isTooLate
	})
	if slices.SortStableFunc(own, byStart); len(own) > 0 {
		sentences = append(sentences, "It can start sooner in its queue's reservation "+listWindows(own)+", which estimates ignore.")
	}
	return sentences
}

func byStart(a, b *window.Window) int { return a.Start.Compare(b.Start) }

func listWindows(all []*window.Window) string {
	if more := len(all) - 1; more > 0 {
		return fmt.Sprintf("%s and %d more", all[0], more)
	}
	return all[0].String()
}

// exceedsAllGaps reports whether none of the windows ever opens its nodes to a gang.
func exceedsAllGaps(g *group, closed []*window.Window) bool {
	s := g.stay()
	return len(closed) > 0 && !slices.ContainsFunc(closed, func(w *window.Window) bool { return !s.ExceedsGaps(w) })
}

// describeStayUntil explains why a waiting gang cannot use the time before a window, and how it could.
func (g *group) describeStayUntil(w *window.Window) (evidence []string, fix string) {
	s := g.stay()
	if s.LeavesAt(w).Sub(g.now) > 2*booking.Startup {
		fix = "If the job ends before the window, declare its runtime in muster.sh/runtime. Otherwise it starts after the window."
	}
	switch {
	case g.phase == Waiting && s.ExceedsGaps(w):
		return []string{"The window " + w.Name + " recurs after " + gang.Duration(w.LongestGap()) + ", which is too short for the job."}, ""
	case g.phase != Waiting || w.State != window.Upcoming:
		return nil, ""
	case g.decl.RunsForever, g.decl.IsVM:
		return []string{"It does not end by itself, so it would still run when the window begins."}, ""
	case s.Runtime > 0:
		runtime, margin := gang.Duration(s.Runtime.Round(time.Second)), gang.Duration(booking.Startup+window.Grace+s.Notice)
		return []string{"Its runtime of " + runtime + ", plus " + margin + " to start and stop, does not end before the window."}, ""
	}
	return []string{"Its runtime is unknown, so it could still run when the window begins."}, fix
}

// startAfterWindows describes the start of a gang that waits for windows to end. The gang has no booking until then.
func startAfterWindows(m *Machine, g *group) *Start {
	switch closed := closedWindows(m, g, m.now); {
	case exceedsAllGaps(g, closed):
		return &Start{Unknown: "it does not fit between two occurrences of a window"}
	case len(closed) == 1 && !closed[0].End.IsZero():
		return &Start{Unknown: "it cannot start before " + window.FormatTime(closed[0].End)}
	}
	return &Start{Unknown: "it waits for the end of a maintenance window or a reservation"}
}
