package explain

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/kube/flavors"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/estimate"
	"muster.sh/muster/scheduler/gang"
)

const (
	// MaxQuestion is the maximum size of a what-if request body, in bytes.
	MaxQuestion = 256 << 10
	// maxKinds and maxMembers limit the number of member entries and the total number of members in a what-if query.
	maxKinds   = 16
	maxMembers = 10_000
)

// hypotheticalKind is the kind in the ID of a hypothetical gang.
const hypotheticalKind = "supposed"

// whatIf predicts the outcome for the gang that the request body describes.
func (a *API) whatIf(r *http.Request) (*v1.Prediction, error) {
	if _, err := readQuery(r); err != nil {
		return nil, err
	}
	var q v1.WhatIf
	if err := Decode(r, &q); err != nil {
		return nil, err
	}
	return a.WhatIf(r, &q)
}

// WhatIf predicts the outcome for a hypothetical gang.
func (a *API) WhatIf(r *http.Request, q *v1.WhatIf) (*v1.Prediction, error) {
	if q.Namespace == "" {
		return nil, invalid("namespace is not set; it determines which queues can be used")
	}
	if err := a.mustList(r, q.Namespace); err != nil {
		return nil, err
	}
	g, err := a.hypotheticalGang(q)
	if err != nil {
		return nil, err
	}
	priority, neverPreempts, err := a.priorityOf(q)
	if err != nil {
		return nil, err
	}
	g.NeverPreempts = neverPreempts
	// The first template declares the gang, as a Spark driver does.
	declared, refusal := a.Settings(&q.Members[0])
	if refusal != nil {
		return new(predictionOf(&core.Prediction{Queue: q.Queue, Verdict: gang.Verdict{Code: gang.Refused, Detail: refusal.Error()}})), nil
	}
	g.Topology, g.NonPreemptible, g.ElasticFlavors = declared.Topology, declared.NonPreemptible, declared.ElasticFlavors
	if a.UserOf != nil {
		g.User = a.UserOf(r)
	}
	if q.AddsTo != nil {
		running, err := a.find(r, q.Namespace, *q.AddsTo)
		if err != nil {
			return nil, err
		}
		g.AddsTo = running.Gang
	}
	predict := func(m *core.Machine) (core.Prediction, bool) { return m.WhatIf(g, priority), true }
	snapshot := func(m *core.Machine) *estimate.Snapshot { return core.EstimateInputWith(m, g, priority, a.Now()) }
	if q.InPlaceOf != nil {
		old, err := a.find(r, q.Namespace, *q.InPlaceOf)
		if err != nil {
			return nil, err
		}
		g.ID = old.Gang
		predict = func(m *core.Machine) (core.Prediction, bool) {
			return m.WhatIfInstead(old.Gang, q.Queue, g.Roles, g.Flavors...)
		}
		snapshot = func(m *core.Machine) *estimate.Snapshot { return core.EstimateInputInstead(m, old.Gang, g, a.Now()) }
	}
	var f core.Prediction
	answered, waits := false, false
	if err := a.Query(r.Context(), func(m *core.Machine) {
		answered = a.searchAllowance.spend(a.Now, func() { f, waits = predict(m) })
	}); err != nil {
		return nil, err
	}
	if !answered {
		return nil, &v1.Problem{
			Title: "too many what-if requests", Status: http.StatusTooManyRequests,
			Detail: "what-if queries have used up their share of the scheduler's time; retry in a few seconds",
		}
	}
	if !waits {
		return nil, &v1.Problem{
			Title: "invalid inPlaceOf: gang " + q.InPlaceOf.Name + " is not waiting in a queue", Status: http.StatusConflict,
			Detail: "set inPlaceOf to a gang that is waiting to start, or omit inPlaceOf to get a prediction for a new gang",
		}
	}
	out := predictionOf(&f)
	if core.AwaitsTurn(f.Verdict.Code) && !f.Verdict.Unplaceable && f.Evicted == "" {
		a.Estimates.suppose(r.Context(), g.ID, snapshot, &out)
	}
	return &out, nil
}

func predictionOf(f *core.Prediction) v1.Prediction {
	out := v1.Prediction{Starts: f.Verdict.Code == gang.Reserved, Queue: f.Queue, Ahead: f.Ahead, Evicted: f.Evicted}
	out.RequestsNodes, out.WhyNoEstimate = f.RequestsNodes, f.WhyNoStart
	if !out.Starts {
		v := verdictOf(&f.Verdict)
		out.Verdict = &v
	} else {
		out.Warnings = f.Verdict.Words.Evidence
	}
	if !f.Start.At.IsZero() {
		out.Estimate = &v1.Start{}
		setEstimate(out.Estimate, f.Start)
	}
	for _, p := range f.Placings {
		out.Placings = append(out.Placings, v1.Placing(p))
	}
	return out
}

// Decode decodes the JSON request body into q. It rejects unknown fields.
func Decode(r *http.Request, q any) error {
	body := json.NewDecoder(io.LimitReader(r.Body, MaxQuestion))
	body.DisallowUnknownFields()
	if err := body.Decode(q); err != nil {
		return invalid("cannot decode the request body, which must be a WhatIf in JSON of at most %d bytes: %v", MaxQuestion, err)
	}
	return nil
}

// hypotheticalGang builds the gang that a what-if query describes. All members of the gang are expected members, which
// means that their pods do not exist yet.
func (a *API) hypotheticalGang(q *v1.WhatIf) (gang.Gang, error) {
	g := gang.Gang{
		ID: gang.NewID(hypotheticalKind, q.Namespace, ""), Owner: gang.Object{Namespace: q.Namespace},
		Queue: q.Queue, Created: a.Now(), RunsForever: q.RunsForever,
	}
	if len(q.Members) == 0 || len(q.Members) > maxKinds {
		return g, invalid("members has %d entries; it must have between 1 and %d", len(q.Members), maxKinds)
	}
	total := 0
	for i := range q.Members {
		m := &q.Members[i]
		if total += m.Count; m.Count < 1 || m.Count > maxMembers || total > maxMembers {
			return g, invalid("invalid count %d: each role needs at least 1 pod, and the job can have at most %d", m.Count, maxMembers)
		}
		if len(m.Template.Spec.Containers) == 0 {
			return g, invalid("members[%d].template.spec.containers is empty; add a container with resource requests", i)
		}
		if memory, err := quantity.Parse(m.GPUMemory); m.GPUMemory != "" && (err != nil || memory.CmpInt64(1<<20) < 0) {
			return g, invalid("members[%d].gpuMemory=%.64q must be an amount of at least 1Mi, such as 10Gi", i, m.GPUMemory)
		}
		shape := a.Shape(q, m)
		negative := ""
		shape.Request.Each(func(name string, value int64) {
			if value < 0 {
				negative = name
			}
		})
		if negative != "" {
			return g, invalid("members[%d].template requests a negative amount of %s", i, negative)
		}
		if _, twice := g.Role(m.Role); twice {
			return g, invalid("members[%d].role=%.64q is a duplicate; give each role a unique name", i, m.Role)
		}
		g.Roles = append(g.Roles, gang.Role{Name: m.Role, Min: m.Count, Max: m.Count, Expected: true, Shape: shape})
		declared, _ := a.Settings(m)
		g.Runtime, g.TimeLimit = max(g.Runtime, declared.Runtime), max(g.TimeLimit, declared.TimeLimit)
		if listed, err := flavors.Listed(m.Template.Annotations, v1alpha1.FlavorsAnnotation); err != nil {
			return g, invalid("members[%d].template: %v", i, err)
		} else if g.Flavors == nil {
			g.Flavors = listed
		}
	}
	return g, nil
}

// priorityOf returns the priority in a query, or else the highest priority of its templates. The preemptionPolicy comes from the
// template with the highest priority.
func (a *API) priorityOf(q *v1.WhatIf) (priority int64, neverPreempts bool, err error) {
	highest := int64(math.MinInt64)
	for i := range q.Members {
		name := q.Members[i].Template.Spec.PriorityClassName
		switch value, never, exists := a.Priority(name); {
		case !exists && q.Priority == 0 && q.InPlaceOf == nil:
			return 0, false, &v1.Problem{
				Title: fmt.Sprintf("the PriorityClass %.64q does not exist", name), Status: http.StatusBadRequest,
				Detail: "correct priorityClassName, or remove it", Code: v1.UnknownPriorityClass,
			}
		case exists && value > highest:
			highest, neverPreempts = value, never
		}
	}
	if q.Priority != 0 || q.InPlaceOf != nil {
		return int64(q.Priority), neverPreempts, nil
	}
	return highest, neverPreempts, nil
}
