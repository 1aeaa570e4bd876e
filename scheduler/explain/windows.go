package explain

import (
	"cmp"
	"net/http"
	"slices"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/window"
)

// Windows lists all windows, and the booked gangs that have a start time.
func (a *API) Windows(r *http.Request) (*v1.WindowList, error) {
	if _, err := readQuery(r, "limit"); err != nil { // The list is short, so it has one page.
		return nil, err
	}
	var records []core.WindowRecord
	var booked []core.BookedStart
	if err := a.Query(r.Context(), func(m *core.Machine) { records, booked = core.WindowRecords(m), core.BookedStarts(m) }); err != nil {
		return nil, err
	}
	namespaces := core.Census{}
	for i := range booked {
		namespaces[booked[i].Owner.Namespace] = nil
	}
	sees, err := a.visibleNamespaces(r, "", namespaces)
	if err != nil {
		return nil, err
	}
	list := &v1.WindowList{Items: []v1.Window{}}
	for i := range records {
		records[i].Conflicts = records[i].Conflicts[:min(len(records[i].Conflicts), maxListedConflicts)]
		w := windowOf(&records[i], func(string) bool { return false })
		w.NodeNames = nil
		list.Items = append(list.Items, *w)
	}
	for i := range booked {
		list.Booked = append(list.Booked, bookingOf(&booked[i], sees))
	}
	slices.SortStableFunc(list.Items, func(a, b v1.Window) int { return a.Start.Compare(b.Start) })
	slices.SortStableFunc(list.Booked, func(a, b v1.Booking) int { return a.Start.Compare(b.Start) })
	return list, nil
}

const maxListedConflicts = 10

func bookingOf(s *core.BookedStart, sees func(namespace string) bool) v1.Booking {
	b := v1.Booking{Queue: s.Queue, Nodes: s.Nodes, Start: cmp.Or(s.At, s.Estimate), Promised: !s.At.IsZero()}
	if s.Runtime > 0 {
		b.End = b.Start.Add(s.Runtime)
	}
	if sees(s.Owner.Namespace) {
		b.Namespace, b.Kind, b.Name = s.Owner.Namespace, s.Owner.Kind, s.Owner.Name
	}
	return b
}

// OneWindow returns a window with the workloads that the caller may see.
func (a *API) OneWindow(r *http.Request) (*v1.Window, error) {
	var record core.WindowRecord
	name, exists := r.PathValue("name"), false
	if err := a.Query(r.Context(), func(m *core.Machine) { record, exists = core.WindowNamed(m, name) }); err != nil {
		return nil, err
	}
	if !exists {
		return nil, &v1.Problem{Title: "there is no window " + name, Status: http.StatusNotFound, Detail: `see "muster window list"`}
	}
	namespaces := core.Census{}
	for i := range record.Occupants {
		namespaces[record.Occupants[i].Owner.Namespace] = nil
	}
	for namespace := range record.PodsWithoutQueue {
		namespaces[namespace] = nil
	}
	sees, err := a.visibleNamespaces(r, "", namespaces)
	if err != nil {
		return nil, err
	}
	return windowOf(&record, sees), nil
}

// CheckWindow describes a window that does not exist. Only administrators may ask, because the query is expensive.
func (a *API) CheckWindow(r *http.Request, name string, spec *v1alpha1.NodeWindowSpec) (*v1.Window, error) {
	if may, err := a.MayList(r, ""); err != nil {
		return nil, err
	} else if !may {
		return nil, &v1.Problem{
			Title: "planning a window requires permission to list pods in all namespaces", Status: http.StatusForbidden,
			Detail: "ask an administrator",
		}
	}
	if spec == nil {
		return nil, invalid("the window has no spec")
	}
	w := a.Window(name, spec, a.Now())
	if w.Problem != "" {
		return nil, invalid("%s", w.Problem)
	}
	var record core.WindowRecord
	if err := a.Query(r.Context(), func(m *core.Machine) { record = core.CheckWindow(m, w) }); err != nil {
		return nil, err
	}
	return windowOf(&record, func(string) bool { return true }), nil
}

func windowOf(r *core.WindowRecord, sees func(namespace string) bool) *v1.Window {
	w := &v1.Window{
		Name: r.Name, State: string(r.State), Start: r.Start, End: r.End, Queues: r.Queues, Nodes: len(r.Selected), NodeNames: r.Selected,
		Occupied: len(r.Occupants), EmptyAt: r.EmptyAt, Conflicts: r.Conflicts, Schedule: r.Schedule,
	}
	for _, namespace := range ordered.Keys(r.PodsWithoutQueue) {
		for _, name := range r.PodsWithoutQueue[namespace] {
			if sees(namespace) {
				w.PodsWithoutQueue = append(w.PodsWithoutQueue, namespace+"/"+name)
			}
		}
	}
	for i := range r.Occupants {
		o := &r.Occupants[i]
		if o.Fate == core.Stays {
			w.Staying++
		}
		if !sees(o.Owner.Namespace) {
			continue
		}
		w.Workloads = append(w.Workloads, v1.Occupant{
			Namespace: o.Owner.Namespace, Kind: o.Owner.Kind, Name: o.Owner.Name, Queue: o.Queue, Pods: o.Pods,
			Fate: string(o.Fate), DueAt: o.DueAt, GoneAt: o.GoneAt, EarlierWindow: o.EarlierWindow,
		})
		if o.Fate == core.IsEvicted || o.Fate == core.Shrinks {
			w.Workloads[len(w.Workloads)-1].EvictedAt = o.GoneAt.Add(-window.Grace)
		}
	}
	return w
}
