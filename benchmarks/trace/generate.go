package trace

import (
	"math"
	"math/rand/v2"
	"time"
)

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
