package explain

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

func gangOf(r *core.Record) v1.Gang {
	kind, namespace, name := r.Gang.Split()
	g := v1.Gang{
		Kind: kind, Namespace: namespace, Name: name, Owner: objectOf(r.Owner), Queue: r.Queue, Place: r.Position,
		Phase: string(r.Phase), Created: r.Created, Minimum: r.Min, Bound: r.Bound, Verdict: verdictOf(&r.Verdict),
	}
	g.Verdict.Since, g.Ends, g.NonPreemptible, g.WaitsForLent = r.Since, r.Ends, r.NonPreemptible, r.WaitsForLent
	g.EvictingWindow = r.EvictingWindow
	if s := r.Start; s != nil {
		g.Start = &v1.Start{At: s.At, Supposed: s.Estimate, Nodes: s.Nodes, Unknown: s.Unknown, Moved: s.Moved}
	}
	if f := r.Forecast; f != nil {
		g.Forecast = &v1.Forecast{End: f.At, Runs: f.Runs, PreemptibleFrom: f.PreemptibleFrom}
	}
	if x := r.Extra; x != nil {
		why := verdictOf(&x.Verdict)
		g.Extra = &v1.Extra{Running: x.Running, Waiting: x.Waiting, Verdict: &why}
	}
	for _, s := range r.Slots {
		g.Slots = append(g.Slots, v1.Slot{
			Role: s.Role, Node: s.Node, Flavor: s.Flavor, Pod: s.Pod, Elastic: s.Elastic, Request: amountsOf(s.Request),
		})
	}
	return g
}

func objectOf(o gang.Object) v1.Object {
	return v1.Object{APIVersion: o.APIVersion, Kind: o.Kind, Name: o.Name}
}

func verdictOf(verdict *gang.Verdict) v1.Verdict {
	words, counts := verdict.Describe(), verdict.Counts()
	v := v1.Verdict{
		Code: string(verdict.Code), Cause: string(verdict.Cause()), NeedsAction: verdict.Cause().NeedsAction(),
		Message: verdict.String(), Summary: words.Summary, Evidence: words.Evidence, Cure: words.Fix,
		Counts: slices.DeleteFunc(slices.Clone(words.Evidence), func(s string) bool { return !slices.Contains(counts, s) }),
		Role:   verdict.Role, Placed: verdict.Placed, Wanted: verdict.Wanted, Missing: amountsOf(verdict.Missing), Nodes: verdict.Nodes,
	}
	for _, c := range slices.SortedFunc(maps.Keys(verdict.RuledOut), func(a, b gang.Constraint) int {
		return cmp.Or(cmp.Compare(verdict.RuledOut[b], verdict.RuledOut[a]), cmp.Compare(a, b))
	}) {
		v.RuledOut = append(v.RuledOut, v1.RuledOut{Constraint: string(c), Reason: c.Describe(), Nodes: verdict.RuledOut[c]})
	}
	if verdict.WaitingFor.Name != "" {
		first := objectOf(verdict.WaitingFor)
		v.WaitingFor = &first
	}
	return v
}

func queueOf(r *core.QueueRecord, pending resource.Vector) v1.Queue {
	q := v1.Queue{
		Name: r.Name, Parent: r.Parent, State: v1.QueueOpen, Problem: r.Problem, Weight: r.Weight, Priority: r.Priority,
		Guaranteed: amountsOf(r.Guaranteed), Deserved: amountsOf(r.Entitled), FairShare: amountsOf(r.FairShare),
		Capability: limitsOf(r.Capability),
		Used:       amountsOf(r.Used), Borrowed: amountsOf(r.Borrowed), NotReclaimable: r.NotReclaimable,
		Expected: amountsOf(r.Expected), MaxExpected: limitsOf(r.MaxExpected),
		NonPreemptible: amountsOf(r.NonPreemptible), MaxNonPreemptible: limitsOf(r.MaxNonPreemptible),
		Pending: amountsOf(pending), Share: r.Share, Waiting: r.Waiting,
		Running: r.Running, MaxRunning: r.MaxRunning, MaxPerUser: limitsOf(r.MaxPerUser), UserTurns: r.UserTurns,
		IdleGPUs: idlePolicyOf(r.IdleGPUs), Warnings: r.Warnings,
	}
	if r.UsageHalfLife > 0 {
		q.PastUsage, q.UsageHalfLife = amountsOf(r.PastUsage), timespan.Format(r.UsageHalfLife)
		if day := 24 * time.Hour; r.UsageHalfLife%day == 0 {
			q.UsageHalfLife = fmt.Sprint(int64(r.UsageHalfLife/day), "d")
		}
	}
	if r.Budget > 0 {
		q.Budget = &v1.QueueBudget{GPUHours: r.Budget, Used: r.Spent}
	}
	switch {
	case r.Problem != "":
		q.State = v1.QueueRefused
	case r.Closed:
		q.State = v1.QueueClosed
	}
	if len(r.Gangs) > 0 {
		q.Gangs = map[string]int{}
	}
	for code, count := range r.Gangs {
		q.Gangs[string(code)] = count
	}
	return q
}

func amountsOf(v resource.Vector) v1.Amounts {
	if v.IsZero() {
		return nil
	}
	out := v1.Amounts{}
	v.Each(func(name string, value int64) { out[name] = formatExact(name, value) })
	return out
}

func limitsOf(l queue.Limits) v1.Amounts {
	if len(l) == 0 {
		return nil
	}
	out := v1.Amounts{}
	for _, a := range l {
		out[a.Name] = formatExact(a.Name, a.Value)
	}
	return out
}

// formatExact formats an amount without the rounding that human-readable output uses.
func formatExact(name string, value int64) string {
	if resource.Unit(name) > 1 {
		return resource.Format(name, value)
	}
	return strconv.FormatInt(value, 10)
}

func idlePolicyOf(p queue.IdleGPUs) *v1.IdleGPUPolicy {
	if p.Timeout == 0 {
		return nil
	}
	return &v1.IdleGPUPolicy{TimeoutSeconds: timespan.Seconds(p.Timeout), OnlyReports: p.OnlyReports}
}
