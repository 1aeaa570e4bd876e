package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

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
	// EmptyAt is the time by which the occupants will be gone. It is zero if one of them stays.
	EmptyAt time.Time
	// Conflicts describes the problems that need an administrator, apart from occupants that stay.
	Conflicts []string
}

// Occupant is a gang on the nodes of a window.
type Occupant struct {
	Owner gang.Object
	Queue string
	Fate  Fate
	// GoneAt is zero if the gang stays for an unknown time.
	GoneAt time.Time
	// Conflict describes a gang that stays.
	Conflict string
}

// Fate is the outcome for a gang on the nodes of a window.
type Fate string

// The fates.
const (
	EndsInTime Fate = "Ends"
	IsEvicted  Fate = "Evicted"
	Stays      Fate = "Stays"
)

// WindowRecords describes all windows.
func WindowRecords(m *Machine) []WindowRecord {
	records := make([]WindowRecord, len(m.windows.All))
	for i := range records {
		records[i] = CheckWindow(m, m.windows.All[i])
	}
	return records
}

// WindowNamed describes the window with a name, and reports whether it exists.
func WindowNamed(m *Machine, name string) (WindowRecord, bool) {
	i := slices.IndexFunc(m.windows.All, func(w window.Window) bool { return w.Name == name })
	if i < 0 {
		return WindowRecord{}, false
	}
	return CheckWindow(m, m.windows.All[i]), true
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
	r := WindowRecord{Window: w}
	if w.Problem != "" {
		r.Conflicts = []string{w.Problem}
	}
	if !w.Applies() {
		return r
	}
	for _, row := range m.book.Empty().Rows {
		if w.Selects(row.Node.Name, row.Node.Labels) {
			r.Selected = append(r.Selected, row.Node.Name)
		}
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
		o := g.asOccupant(&r.Window)
		r.Occupants = append(r.Occupants, o)
		if !r.EmptyAt.IsZero() && (o.GoneAt.IsZero() || o.GoneAt.After(r.EmptyAt)) {
			r.EmptyAt = o.GoneAt
		}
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

func (g *group) asOccupant(w *window.Window) Occupant {
	s := g.stay()
	o := Occupant{Owner: g.decl.Owner, Queue: g.queueName(), Fate: IsEvicted}
	o.GoneAt = latest(g.now, s.LeavesAt(w)).Add(s.Notice + window.Grace)
	switch endsInTime := !s.End.IsZero() && !s.End.After(s.LeavesAt(w)); {
	case g.isOnNotice():
		o.GoneAt = g.eviction.notice.Until.Add(window.Grace)
	case g.phase == Leaving || !g.declared:
		o.GoneAt = latest(g.eviction.since.Add(window.Grace), w.Start)
	case endsInTime:
		o.Fate, o.GoneAt = EndsInTime, s.End
	case g.staysInWindows():
		o.Fate, o.GoneAt, o.Conflict = Stays, s.End, g.describeStay()
	}
	return o
}

func (g *group) describeStay() string {
	owner, why := g.decl.Owner, "is not preemptible"
	if g.decl.RunsForever {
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
	shared := map[string]int{}
	for _, node := range r.Selected {
		for _, other := range m.windows.On(node) {
			if other.Name != r.Name && other.Overlaps(&r.Window) {
				shared[other.String()]++
			}
		}
	}
	for _, other := range ordered.Keys(shared) {
		conflicts = append(conflicts, fmt.Sprintf("window %s overlaps on %s", other, gang.Plural(shared[other], "node", "nodes")))
	}
	return conflicts
}

// closedWindows returns the windows that keep a gang off nodes which suit it, earliest first.
func closedWindows(m *Machine, g *group) (closed []*window.Window) {
	if len(m.windows.Current) == 0 {
		return nil
	}
	s := g.stay()
	for _, node := range m.reachOf(g).Nodes(m.book) {
		for _, w := range m.windows.On(node) {
			if s.IsClosed(w, m.now) && !slices.Contains(closed, w) {
				closed = append(closed, w)
			}
		}
	}
	slices.SortStableFunc(closed, func(a, b *window.Window) int { return a.Start.Compare(b.Start) })
	return closed
}

// withWindows names the windows that have ruled out nodes in a verdict.
func withWindows(m *Machine, g *group, v gang.Verdict) gang.Verdict {
	if v.Code != gang.InWindow && v.RuledOut[gang.NodeInWindow] == 0 {
		return v
	}
	const maxNamed = 3
	closed := closedWindows(m, g)
	if len(closed) == 0 {
		return v
	}
	var names []string
	for _, w := range closed[:min(len(closed), maxNamed)] {
		names = append(names, w.String())
	}
	list := strings.Join(names, ", ")
	if more := len(closed) - maxNamed; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	if v.Code == gang.InWindow {
		v.Words.Summary = "waiting for nodes that are reserved by the window " + list
	} else {
		v = v.Add("Some of its nodes are reserved by the window " + list + ".")
	}
	return v.Add(g.describeStayUntil(closed[len(closed)-1])...)
}

// describeStayUntil explains why a waiting gang cannot use the time before a window.
func (g *group) describeStayUntil(w *window.Window) []string {
	s := g.stay()
	left := s.LeavesAt(w).Sub(g.now).Truncate(time.Minute) - time.Minute
	switch {
	case g.phase != Waiting || g.decl.RunsForever || left < time.Minute:
		return nil
	case s.Runtime > 0:
		return []string{"Its runtime of " + gang.Duration(s.Runtime.Round(time.Second)) + " does not end before the window."}
	}
	return []string{"A job that declares a runtime (muster.sh/runtime) can use the nodes if it ends before the window."}
}

// startAfterWindows returns the expected start of a gang that waits for windows to end.
func startAfterWindows(m *Machine, g *group) *Start {
	s := &Start{Unknown: "it waits for the end of a maintenance window or a reservation"}
	if closed := closedWindows(m, g); len(closed) == 1 {
		s.Estimate = closed[0].End
	}
	return s
}
