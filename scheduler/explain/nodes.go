package explain

import (
	"cmp"
	"net/http"
	"strings"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// Nodes lists all nodes. Gangs that the caller may not see appear only as totals.
func (a *API) Nodes(r *http.Request) (*v1.NodeList, error) {
	q, err := readQuery(r, "limit", "continue")
	if err != nil {
		return nil, err
	}
	var records []core.NodeRecord
	if err := a.Query(r.Context(), func(m *core.Machine) { records = m.Nodes(q.after, q.limit+1) }); err != nil {
		return nil, err
	}
	list := &v1.NodeList{Items: []v1.Node{}}
	if len(records) > q.limit {
		records = records[:q.limit]
		list.Continue = token(records[q.limit-1].Name)
	}
	sees := a.accessChecker(r)
	for i := range records {
		n, err := a.nodeOf(&records[i], sees)
		if err != nil {
			return nil, err
		}
		list.Items = append(list.Items, n)
	}
	return list, nil
}

// Node returns one node.
func (a *API) Node(r *http.Request) (*v1.Node, error) {
	if _, err := readQuery(r); err != nil {
		return nil, err
	}
	name, found := r.PathValue("name"), false
	var record core.NodeRecord
	if err := a.Query(r.Context(), func(m *core.Machine) { record, found = m.Node(name) }); err != nil {
		return nil, err
	}
	if !found {
		return nil, &v1.Problem{Title: "node " + name + " not found", Status: http.StatusNotFound, Detail: "list nodes with: kubectl get nodes"}
	}
	n, err := a.nodeOf(&record, a.accessChecker(r))
	return &n, err
}

func (a *API) nodeOf(r *core.NodeRecord, sees func(namespace string) (bool, error)) (v1.Node, error) {
	n := v1.Node{Name: r.Name, State: stateOf(r), GPU: modelOf(r.Labels), Allocatable: amountsOf(r.Allocatable), Free: amountsOf(r.Available)}
	n.Flavor, n.Window, n.InMaintenance = r.Flavor, r.Window, r.InMaintenance
	if a.Quarantine != nil {
		n.Quarantine = a.Quarantine(r.Name)
	}
	if n.Quarantine != "" && n.State == v1.NodeReady {
		n.State = v1.NodeQuarantined
	}
	system := r.Allocatable.Sub(r.Available)
	var others resource.Vector
	hidden := 0
	for _, h := range r.Holders {
		system = system.Sub(h.Request)
		_, namespace, _ := h.Gang.Split()
		switch may, err := sees(namespace); {
		case err != nil:
			return n, err
		case !may:
			others, hidden = others.Add(h.Request), hidden+h.Members
		default:
			name := nameOf(h.Gang, h.Owner)
			n.Holders = append(n.Holders, v1.Holder{
				Namespace: name.Namespace, Kind: name.Kind, Name: name.Name,
				Held: v1.Held{Pods: h.Members, Request: amountsOf(h.Request)},
			})
		}
	}
	if hidden > 0 {
		n.Others = &v1.Held{Pods: hidden, Request: amountsOf(others)}
	}
	n.System = amountsOf(system.Positive())
	for _, z := range r.Zones {
		zone := v1.Zone{ID: z.ID, Allocatable: amountsOf(z.Allocatable), Ill: amountsOf(z.Ill)}
		if z.Available != nil {
			free := amountsOf(*z.Available)
			zone.Free = &free
		}
		n.Zones = append(n.Zones, zone)
	}
	return n, nil
}

func stateOf(r *core.NodeRecord) string {
	switch {
	case !r.Ready:
		return v1.NodeNotReady
	case r.Unschedulable:
		return v1.NodeCordoned
	}
	return v1.NodeReady
}

// modelOf returns the GPU model from a node's labels. The label's prefix depends on the vendor.
func modelOf(labels map[string]string) string {
	for key, value := range labels {
		if strings.HasSuffix(key, "/gpu.product") {
			return value
		}
	}
	return ""
}

// nameOf returns the user-facing name of a gang. That is the name of the gang's owner, or the gang's own name if the
// owner does not exist yet.
func nameOf(id gang.ID, owner gang.Object) v1.Ended {
	kind, namespace, name := id.Split()
	return v1.Ended{Namespace: namespace, Kind: cmp.Or(owner.Kind, kind), Name: cmp.Or(owner.Name, name)}
}
