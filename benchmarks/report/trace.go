package report

import (
	"cmp"
	"fmt"
	"slices"

	"muster.sh/muster/benchmarks/trial"
)

// replays returns the grid that compares schedulers on job traces.
func replays(list []series) Grid {
	g := Grid{
		Title: "Job traces",
		About: "Gangs replay the busiest period of a job trace within minutes, on nodes with eight GPUs each. " +
			"A gang's wait lasts from the creation of its last pod until all of its pods are bound, or until the end of the run. " +
			"Large gangs need several nodes, and small gangs fit on one. " +
			"GPU utilization and demand are measured until the last gang arrives. " +
			"In the trace-declared scenarios, gangs declare their runtime, and only schedulers that use the runtime take part.",
		Heads: []string{
			"scenario", "scheduler", "rounds", "GPUs asked for", "wait: mean", "p50", "p99",
			"of small gangs: mean", "of large gangs: mean", "p99", "GPUs used", "last end",
			"gang-seconds stranded", "finished gangs", "scheduler CPU", "mean: spread", "mean × Muster",
		},
	}
	// Sort the rows so that the two runs of each trace, with and without expected run times on the gangs, are adjacent.
	slices.SortStableFunc(list, func(a, b series) int {
		return cmp.Or(cmp.Compare(a.scenario.Nodes, b.scenario.Nodes), cmp.Compare(a.scenario.Cluster(), b.scenario.Cluster()),
			-cmp.Compare(a.scenario.Name, b.scenario.Name))
	})
	for _, s := range list {
		g.Rows = append(g.Rows, s.replayRow(list))
	}
	return g
}

func (s series) replayRow(list []series) []string {
	row := append(s.head(), fmt.Sprintf("%.0f %%", 100*s.scenario.Offered()))
	if len(s.good) == 0 {
		return append(row, "failed", "", "", "", "", "", "", "", "", "", "", "", "")
	}
	of := func(value func(*trial.Replay) float64) float64 {
		return s.of(func(r trial.Result) float64 { return value(r.Replay) }).Median
	}
	seconds := func(value func(*trial.Replay) float64) string { return fmt.Sprintf("%.1f s", of(value)) }
	row = append(row,
		seconds(func(r *trial.Replay) float64 { return r.All.Mean }), seconds(func(r *trial.Replay) float64 { return r.All.P50 }),
		seconds(func(r *trial.Replay) float64 { return r.All.P99 }), seconds((*trial.Replay).SmallMean),
		seconds(func(r *trial.Replay) float64 { return r.Large.Mean }), seconds(func(r *trial.Replay) float64 { return r.Large.P99 }),
		fmt.Sprintf("%.0f %%", 100*of(func(r *trial.Replay) float64 { return r.Utilisation })),
		seconds(func(r *trial.Replay) float64 { return r.Makespan }),
		fmt.Sprintf("%.1f", s.of(func(r trial.Result) float64 { return r.StrandedGangS }).Median),
		fmt.Sprintf("%.0f of %d", of(func(r *trial.Replay) float64 { return float64(r.Finished) }), s.good[0].Replay.All.Gangs),
		fmt.Sprintf("%.1f s", s.of(SchedulerCPU).Median),
	)
	return append(row, s.variation(list, func(r trial.Result) float64 { return r.Replay.All.Mean })...)
}
