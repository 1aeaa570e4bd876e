package explain

import (
	"net/http"
	"time"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// maxHolders is the maximum number of gangs that are listed as users of a quota.
const maxHolders = 12

// addOutlook adds to the response for a waiting gang the steps that lead to its start, an estimated start time, and the
// users of its quota. These require running the planner, so they are omitted if queries have used up their share of the
// scheduler's time.
func (a *API) addOutlook(r *http.Request, id gang.ID, g *v1.Gang) error {
	if g.Start == nil {
		return nil
	}
	var way core.Timeline
	var estimate core.Estimate
	var quota *core.QuotaUse
	var policies []string
	err := a.Query(r.Context(), func(m *core.Machine) {
		a.searchAllowance.spend(a.Now, func() {
			way, estimate, quota = m.Way(id), m.Later(id), m.QuotaUse(id)
			policies = core.DescribeOutlook(m, id, estimate)
		})
	})
	if err != nil {
		return err
	}
	setEstimate(g.Start, estimate)
	g.Verdict.Evidence = append(g.Verdict.Evidence, policies...)
	for _, p := range way.Placings {
		g.Start.Placings = append(g.Start.Placings, v1.Placing(p))
	}
	for _, member := range way.Members {
		g.Start.Members = append(g.Start.Members, v1.PlannedMember(member))
	}
	sees := a.accessChecker(r)
	if g.Start.Steps, err = stepsOf(way.Steps, sees); err != nil || quota == nil {
		return err
	}
	g.Quota, err = quotaOf(quota, sees)
	return err
}

func setEstimate(start *v1.Start, e core.Estimate) {
	if e.Partial {
		start.By, start.Supposed = e.At, time.Time{}
	} else if !e.At.IsZero() {
		start.Supposed = e.At
	}
}

func stepsOf(steps []core.Step, sees func(namespace string) (bool, error)) ([]v1.Step, error) {
	var out []v1.Step
	for _, s := range steps {
		step := v1.Step{At: s.At, Role: s.Role, Placed: s.Placed, Wanted: s.Wanted}
		for _, e := range s.Ended {
			name := nameOf(e.Gang, e.Owner)
			switch may, err := sees(name.Namespace); {
			case err != nil:
				return nil, err
			case may:
				step.Ended = append(step.Ended, name)
			default:
				step.Others++
			}
		}
		out = append(out, step)
	}
	return out, nil
}

func quotaOf(q *core.QuotaUse, sees func(namespace string) (bool, error)) (*v1.QuotaUse, error) {
	format := func(amount int64) string { return formatExact(q.Resource, amount) }
	listed := min(len(q.Holders), maxHolders)
	out := &v1.QuotaUse{
		Queue: q.Queue, Resource: q.Resource, Limit: format(q.Limit), Used: format(q.Used), Requested: format(q.Asked),
		More: len(q.Holders) - listed,
	}
	for _, h := range q.Holders[:listed] {
		holder, name := v1.QuotaHolder{Amount: format(h.Amount), Ends: h.Ends}, nameOf(h.Gang, h.Owner)
		may, err := sees(name.Namespace)
		if err != nil {
			return nil, err
		}
		if may {
			holder.Namespace, holder.Kind, holder.Name = name.Namespace, name.Kind, name.Name
		}
		out.Holders = append(out.Holders, holder)
	}
	return out, nil
}

// accessChecker returns a function that reports whether the caller may see a namespace, and caches the results. After
// maxReviews checks, all further namespaces are hidden.
func (a *API) accessChecker(r *http.Request) func(namespace string) (bool, error) {
	known := map[string]bool{}
	return func(namespace string) (bool, error) {
		if may, asked := known[namespace]; asked || len(known) > maxReviews {
			return may, nil
		}
		if len(known) == 0 {
			all, err := a.MayList(r, "")
			if err != nil {
				return false, err
			}
			known[""] = all
		}
		if known[""] {
			return true, nil
		}
		may, err := a.MayList(r, namespace)
		known[namespace] = may
		return may, err
	}
}
