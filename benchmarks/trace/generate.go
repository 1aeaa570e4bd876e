package trace

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// generators holds the generated workloads. In the first three, large jobs are shorter than small jobs, equally long, or longer.
var generators = map[string]mix{
	"large-short": {sizes: usualSizes, median: usualMedian, exponent: -0.5, interval: usualInterval},
	"independent": {sizes: usualSizes, median: usualMedian, interval: usualInterval},
	"large-long":  {sizes: usualSizes, median: usualMedian, exponent: 0.5, interval: usualInterval},
	"short-gangs": {sizes: []int{1, 8, 16, 16, 32, 32, 64}, median: usualMedian, exponent: -1, interval: usualInterval},
	// Of these jobs, 96 % use one GPU. With this median, they keep 144 GPUs busy, so that small jobs can run beside the largest gang.
	"rare-gangs": {
		sizes: append(slices.Repeat([]int{1}, 120), 4, 8, 16, 32, 64), median: 10 * time.Hour, exponent: -0.25, interval: 100 * time.Minute,
	},
}

var usualSizes = []int{1, 1, 1, 1, 2, 2, 4, 4, 8, 8, 8, 16, 32}

// mix describes jobs with Poisson arrivals and log-normal runtimes. The median is the runtime for eight GPUs. Runtimes are
// proportional to the number of GPUs raised to the exponent.
type mix struct {
	sizes    []int
	median   time.Duration
	exponent float64
	interval time.Duration
}

const generatedPeriod, usualMedian, usualInterval = 14 * 7 * day, 3 * time.Hour, 150 * time.Minute

// Names returns the names of the embedded traces and the generated workloads.
func Names() []string { return append(Clusters(), slices.Sorted(maps.Keys(generators))...) }

func (m mix) generate() []Job {
	const sigma = 1.3
	random := rand.New(rand.NewPCG(1, 0)) //nolint:gosec // The jobs must be reproducible.
	var jobs []Job
	for at := time.Duration(0); at < generatedPeriod; at += time.Duration(random.ExpFloat64() * float64(m.interval)) {
		gpus := m.sizes[random.IntN(len(m.sizes))]
		runs := float64(m.median) * math.Exp(sigma*random.NormFloat64()) * math.Pow(float64(gpus)/8, m.exponent)
		jobs = append(jobs, Job{At: at, GPUs: gpus, Runs: time.Duration(runs)})
	}
	return jobs
}
