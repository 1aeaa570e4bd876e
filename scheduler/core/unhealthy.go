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
