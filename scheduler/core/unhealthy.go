package core

import (
	"slices"

	"muster.sh/muster/internal/gpushare"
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
				row.GPUs = &gpushare.State{Memory: row.GPUs.Memory, Empty: int(row.Free.Get(resource.GPU) / resource.WholeGPU)}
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
	if ruledOut[gang.Tainted(gang.Taint{Key: gang.QuarantineTaint})] == 0 {
		return gang.Words{}
	}
	r.Wants = slices.Clone(r.Wants)
	for i := range r.Wants {
		s := &r.Wants[i].Shape
		s.Tolerations = append(slices.Clip(s.Tolerations), gang.Toleration{Key: gang.QuarantineTaint, AnyValue: true})
	}
	if _, v := planner.Plan(empty, r.Unvetoed()); v.Code != "" {
		return gang.Words{}
	}
	return gang.Words{
		Summary: "waiting for quarantined nodes to be released",
		Fix:     "Ask an administrator to check the nodes with muster nodes. To start sooner, request less or allow more nodes.",
	}
}
