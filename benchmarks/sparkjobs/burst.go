package sparkjobs

import (
	"context"
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/benchmarks/meter"
)

// burst returns the scenario in which n applications are submitted at once to a cluster with capacity for half of
// them. n must be even.
func burst(n int) scenario {
	var applications []application
	for i := range n {
		applications = append(applications, application{name: fmt.Sprintf("burst-%d", i), tasks: 1})
	}
	return scenario{
		name: "burst", cpus: n,
		about: fmt.Sprintf("%d applications with one executor each are submitted at once, with capacity for %d", n, n/2),
		measure: func(ctx context.Context, r *run) ([]figure, error) {
			submitted, err := r.submit(ctx, applications...)
			if err != nil {
				return nil, err
			}
			all, err := r.awaitResults(ctx, applications...)
			if err != nil {
				return nil, err
			}
			results := map[string]time.Time{}
			for _, a := range applications {
				results[a.name] = r.shared.resultTime(a.name)
			}
			return burstFigures(submitted, all, results), nil
		},
	}
}

// burstFigures evaluates a burst in which all applications have succeeded. results holds the time of each
// application's result.
func burstFigures(submitted time.Time, all pods, results map[string]time.Time) []figure {
	var toTask, toResult, toBind []time.Duration
	var paths [][]figure
	for name, result := range results {
		driver, executor := all.driver(name), all.workers(name)[0]
		toTask, toResult = append(toTask, executor.firstTask.Sub(submitted)), append(toResult, result.Sub(submitted))
		toBind = append(toBind, driver.bound.Sub(submitted))
		paths = append(paths, steps(submitted,
			milestone{"driver created (operator)", driver.created},
			milestone{"capacity free (other applications)", all.lastEndedBefore(driver.bound).ended},
			milestone{"driver bound (scheduler)", driver.bound},
			milestone{"driver running (kubelet)", driver.running},
			milestone{"executor created (Spark)", executor.created},
			milestone{"executor bound (scheduler)", executor.bound},
			milestone{"executor running (kubelet)", executor.running},
			milestone{"first task (Spark)", executor.firstTask},
			milestone{"result (Spark)", result},
		))
	}
	// The application with the k-th result frees the capacity for the k-th application that had to wait.
	slices.Sort(toResult)
	slices.Sort(toBind)
	var handovers []time.Duration
	for k, bound := range toBind[len(toBind)/2:] {
		handovers = append(handovers, bound-toResult[k])
	}
	figures := []figure{
		{"submission to first task, median", meter.Median(toTask)},
		{"submission to first task, last", slices.Max(toTask)},
		{"result to next driver bound, median", meter.Median(handovers)},
		{"submission to result, last", slices.Max(toResult)},
		{"submission to result, median", meter.Median(toResult)},
	}
	for i, step := range paths[0] {
		figures = append(figures, figure{step.name, meter.Median(column(paths, i))})
	}
	return figures
}
