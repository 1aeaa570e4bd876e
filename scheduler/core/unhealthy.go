package core

import (
	"slices"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// whyUnhealthy returns the cause for a request that does not fit the empty cluster, if it would fit with the unhealthy GPUs.
func whyUnhealthy(empty cluster.View, r planner.Request) gang.Words {
	if !slices.ContainsFunc(empty.Rows, func(row cluster.Row) bool { return !row.Node.Unhealthy.IsZero() }) {
		return gang.Words{}
	}
	rows := slices.Clone(empty.Rows)
	for i := range rows {
		if row := &rows[i]; !row.Node.Unhealthy.IsZero() {
			row.Free, row.Zones = row.Free.Add(row.Node.Unhealthy), nil
			if row.GPUs != nil {
				row.GPUs = &gpupacking.State{Memory: row.GPUs.Memory, Empty: int(row.Free.Get(resource.GPU) / resource.WholeGPU)}
			}
		}
	}
	if _, v := planner.Plan(cluster.View{Rows: rows}, r.Unvetoed()); v.Code != "" {
		return gang.Words{}
	}
	return gang.Words{
		Summary: "waiting for unhealthy GPUs to recover",
		Fix:     "Ask an administrator to check the GPUs with muster nodes. To start sooner, request fewer GPUs or allow more nodes.",
	}
}

// whyQuarantined is like whyUnhealthy, for a request that would fit with the quarantined nodes.
func whyQuarantined(empty cluster.View, r planner.Request, ruledOut map[gang.Constraint]int) gang.Words {
	if v, tainted := planDespite(empty, r, ruledOut, gang.QuarantineTaint); !tainted || v.Code != "" {
		return gang.Words{}
	}
	return gang.Words{
		Summary: "waiting for quarantined nodes to be released",
		Fix:     "Ask an administrator to check the nodes with muster nodes. To start sooner, request less or allow more nodes.",
	}
}

// whyUnderPressure is like whyUnhealthy, for the taints that a kubelet removes by itself. A node under pressure also stops lending.
func whyUnderPressure(empty cluster.View, r planner.Request, ruledOut map[gang.Constraint]int) gang.Words {
	const prefix = "node.kubernetes.io/"
	v, tainted := planDespite(empty, r, ruledOut, prefix+"memory-pressure", prefix+"disk-pressure", prefix+"pid-pressure")
	if !tainted || v.Code != "" && !v.LacksLent() {
		return gang.Words{}
	}
	return gang.Words{Summary: "waiting for nodes to recover from resource pressure", Fix: "Wait, or allow more nodes."}
}

// planDespite plans a request with tolerations for the given taints. It returns false if they have ruled out no node.
func planDespite(empty cluster.View, r planner.Request, ruledOut map[gang.Constraint]int, taints ...string) (gang.Verdict, bool) {
	if !slices.ContainsFunc(taints, func(key string) bool { return ruledOut[gang.Tainted(gang.Taint{Key: key})] > 0 }) {
		return gang.Verdict{}, false
	}
	r.Wants = slices.Clone(r.Wants)
	for i := range r.Wants {
		for _, key := range taints {
			s := &r.Wants[i].Shape
			s.Tolerations = append(slices.Clip(s.Tolerations), gang.Toleration{Key: key, AnyValue: true})
		}
	}
	_, v := planner.Plan(empty, r.Unvetoed())
	return v, true
}
