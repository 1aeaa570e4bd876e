package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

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
	// EarlierWindow names another window that evicts the gang first. GoneAt then follows that window.
	EarlierWindow string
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
	goneFor := func(w *window.Window) time.Time { return latest(g.now, s.LeavesAt(w)).Add(s.Notice + window.Grace) }
	o.GoneAt = goneFor(w)
	switch first := g.nextWindow(func(mem *member) bool { return !g.leavesAlone(mem) }); {
	case g.isOnNotice():
		o.GoneAt = g.eviction.notice.Until.Add(window.Grace)
	case g.phase == Leaving || !g.declared:
		o.GoneAt = latest(g.eviction.since.Add(window.Grace), w.Start)
	case first != nil && first.Name != w.Name && goneFor(first).Before(o.GoneAt):
		o.EarlierWindow, o.GoneAt = first.Name, goneFor(first)
	case s.EndsBefore(w):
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
	if exists { // Its bookings have moved already. Besides, all users can read its conflicts.
		return conflicts
	}
	if losers := bookingsIn(m, r); len(losers) > 0 {
		count := gang.Plural(len(losers), "waiting job loses its", "waiting jobs lose their")
		conflicts = append(conflicts, fmt.Sprintf("%s booking on the nodes: %.500s", count, strings.Join(losers, ", ")))
	}
	return conflicts
}

// bookingsIn names the gangs whose bookings a window would end, because they would still run at its start.
func bookingsIn(m *Machine, r *WindowRecord) (names []string) {
	for _, h := range m.holds.Bookings() {
		g, at := m.groups[h.Gang], latest(h.At, m.now)
		if g != nil && g.phase == Waiting && slices.ContainsFunc(r.Selected, h.IsOn) && g.stay().IsClosed(&r.Window, at) {
			names = append(names, g.decl.Owner.Namespace+"/"+g.decl.Owner.Name)
		}
	}
	return names
}
