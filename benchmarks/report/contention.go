package report

import (
	"fmt"
	"slices"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/benchmarks/trial"
)

// contests returns the table that compares schedulers on an oversubscribed cluster.
func contests(list []series) Grid {
	g := Grid{
		Title: "Contention",
		About: "Gangs arrive at fixed times in a cluster that cannot run all of them. The wait times are for the awaited gangs: " +
			"the large gang, the gangs with the highest priority, or the gangs of the tenants that arrive later. " +
			"\"Started\" is the worst round, and a gang that never starts waits until the end of the run. " +
			"CPU utilization is averaged over the scenario. Evicted pods are not re-created, and their work is lost.",
		Heads: []string{
			"scenario", "scheduler", "rounds", "awaited: started", "p50", "last", "CPUs used", "evicted pods", "pod-seconds lost",
			"gang-seconds stranded", "finished gangs", "scheduler CPU", "last: spread", "last × Muster",
		},
	}
	for i, s := range list {
		g.Rows = append(g.Rows, s.contestRow(list))
		if i+1 == len(list) || list[i+1].scenario != s.scenario {
			g.Rows = append(g.Rows, unable(s.scenario, list)...)
		}
	}
	return g
}

func (s series) contestRow(list []series) []string {
	row := s.head()
	if len(s.good) == 0 {
		return append(row, "failed", "", "", "", "", "", "", "", "", "", "")
	}
	of := func(value func(*trial.Contest) float64) float64 {
		return s.of(func(r trial.Result) float64 { return value(r.Contest) }).Median
	}
	seconds := func(value func(*trial.Contest) float64) string { return fmt.Sprintf("%.1f s", of(value)) }
	c := s.good[0].Contest
	row = append(row,
		fmt.Sprintf("%.0f of %d", s.of(func(r trial.Result) float64 { return float64(r.Contest.Started) }).Min, c.Awaited),
		seconds(func(c *trial.Contest) float64 { return c.Waited.P50 }), seconds(func(c *trial.Contest) float64 { return c.Waited.Max }),
		fmt.Sprintf("%.0f %%", 100*of(func(c *trial.Contest) float64 { return c.Utilisation })),
		fmt.Sprintf("%.0f", of(func(c *trial.Contest) float64 { return float64(c.EvictedPods) })),
		fmt.Sprintf("%.0f", of(func(c *trial.Contest) float64 { return c.EvictedS })),
		fmt.Sprintf("%.1f", s.of(func(r trial.Result) float64 { return r.StrandedGangS }).Median),
		fmt.Sprintf("%.0f of %d", of(func(c *trial.Contest) float64 { return float64(c.Finished) }), c.Gangs),
		fmt.Sprintf("%.1f s", s.of(SchedulerCPU).Median),
	)
	return append(row, s.variation(list, func(r trial.Result) float64 { return r.Contest.Waited.Max })...)
}

// unable returns a row for each scheduler that ran other contention scenarios but does not support s.
func unable(s scenario.Scenario, list []series) [][]string {
	var rows [][]string
	for _, c := range contender.All(contender.Folders{}) {
		tookPart := slices.ContainsFunc(list, func(other series) bool { return other.contender == c.Name })
		if why := c.Unsupported(s); tookPart && why != "" {
			head := series{scenario: s, contender: c.Name}.head()
			rows = append(rows, append(head, why, "", "", "", "", "", "", "", "", "", ""))
		}
	}
	return rows
}
