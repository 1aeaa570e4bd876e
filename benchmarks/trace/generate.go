package trace

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// generators holds the generated workloads. In the first three, large jobs are shorter than small jobs, equally long, or longer.
var generators = map[string]func() []Job{
	"large-short": func() []Job { return Generate(1, generatedPeriod, -0.5) },
	"independent": func() []Job { return Generate(1, generatedPeriod, 0) },
	"large-long":  func() []Job { return Generate(1, generatedPeriod, 0.5) },
}

const generatedPeriod = 14 * 7 * day

// Names returns the names of the embedded traces and the generated workloads.
func Names() []string { return append(Clusters(), slices.Sorted(maps.Keys(generators))...) }

// Generate returns jobs with 1 to 32 GPUs, Poisson arrivals and log-normal runtimes. The median runtime is three hours for
// eight GPUs, and is proportional to the number of GPUs raised to the given exponent.
func Generate(seed uint64, period time.Duration, exponent float64) []Job {
	const interval, median, sigma = 150 * time.Minute, 3 * time.Hour, 1.3
	sizes := []int{1, 1, 1, 1, 2, 2, 4, 4, 8, 8, 8, 16, 32}
	random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // The jobs must be reproducible.
	var jobs []Job
	for at := time.Duration(0); at < period; at += time.Duration(random.ExpFloat64() * float64(interval)) {
		gpus := sizes[random.IntN(len(sizes))]
		runs := float64(median) * math.Exp(sigma*random.NormFloat64()) * math.Pow(float64(gpus)/8, exponent)
		jobs = append(jobs, Job{At: at, GPUs: gpus, Runs: time.Duration(runs)})
	}
	return jobs
}
