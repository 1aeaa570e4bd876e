package explain

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/scheduler/core"
)

// maxChoices is the maximum number of gangs that are listed for an ambiguous name.
const maxChoices = 50

// Gang returns the details of one gang. The name may be the name of the gang, of its owner, or of any object that its
// pods belong to.
func (a *API) Gang(r *http.Request) (*v1.Gang, error) {
	q, err := readQuery(r, "kind", "alternatives", "gpus", "alsoIdle")
	if err != nil {
		return nil, err
	}
	namespace := r.PathValue("namespace")
	if err := a.mustList(r, namespace); err != nil {
		return nil, err
	}
	record, err := a.find(r, namespace, v1.Named{Kind: q.Get("kind"), Name: r.PathValue("name")})
	if err != nil {
		return nil, err
	}
	g := a.gangsOf(func() *Starts { return a.Estimates.Current(r.Context()) }, *record)[0]
	if a.PrePull != nil {
		g.PrePull = a.PrePull(record.Gang)
	}
	if q.Get("alternatives") == "true" {
		if err := a.addAlternatives(r, record.Gang, &g); err != nil {
			return nil, err
		}
	}
	if q.Get("gpus") == "true" {
		if g.GPUs, err = a.heldGPUs(r, record.Gang, q.Get("alsoIdle")); err != nil {
			return nil, err
		}
	}
	return &g, a.addOutlook(r, record.Gang, &g)
}

// find returns the record of the gang that a name refers to.
func (a *API) find(r *http.Request, namespace string, named v1.Named) (*core.Record, error) {
	name, kind := named.Name, named.Kind
	var records []core.Record
	if err := a.Query(r.Context(), func(m *core.Machine) { records = m.Named(namespace, name) }); err != nil {
		return nil, err
	}
	records = slices.DeleteFunc(records, func(r core.Record) bool { return !isOfKind(&r, kind) })
	if len(records) == 0 && a.PodsOf != nil {
		pods, ofGated := a.PodsOf(namespace, kind, name)
		if err := a.Query(r.Context(), func(m *core.Machine) { records = m.WithPods(pods, ofGated, maxChoices+1) }); err != nil {
			return nil, err
		}
	}
	switch len(records) {
	case 1:
		return &records[0], nil
	case 0:
		return nil, &v1.Problem{
			Title: fmt.Sprintf("gang %s not found in namespace %s", name, namespace), Status: http.StatusNotFound,
			Detail: "a gang exists only for pods that use this scheduler and have not ended",
		}
	}
	return nil, ambiguousName(records)
}

// isOfKind reports whether a gang or its owner is of the given kind. An empty kind matches all gangs.
func isOfKind(r *core.Record, kind string) bool {
	own, _, _ := r.Gang.Split()
	return kind == "" || kind == own || strings.EqualFold(kind, r.Owner.Kind)
}

// ambiguousName returns the error for a name that matches several gangs.
func ambiguousName(records []core.Record) *v1.Problem {
	count := fmt.Sprint(len(records))
	if len(records) > maxChoices {
		records, count = records[:maxChoices], fmt.Sprintf("more than %d", maxChoices)
	}
	owners := map[string]int{}
	for i := range records {
		owners[ownerOf(&records[i])]++
	}
	p := &v1.Problem{
		Status: http.StatusConflict,
		Detail: "the gangs are listed as KIND/NAMESPACE/NAME; to select a gang, request its NAME with the parameter kind=KIND",
	}
	var names []string
	for i := range records {
		kind, _, name := records[i].Gang.Split()
		choice := ownerOf(&records[i])
		if owners[choice] > 1 {
			choice = kind + "/" + name
		}
		p.Choices = append(p.Choices, choice)
		names = append(names, string(records[i].Gang))
	}
	p.Title = fmt.Sprintf("the name matches %s gangs: %s", count, strings.Join(names, ", "))
	return p
}

// ownerOf returns the gang's owner in the form kind/name.
func ownerOf(r *core.Record) string { return strings.ToLower(r.Owner.Kind) + "/" + r.Owner.Name }
