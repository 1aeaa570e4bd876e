package evaluate

import (
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"testing"
)

// BenchmarkLargeSite evaluates 100,000 jobs in 20 queues on 1,000 nodes with eight GPUs. The load is 90 %, and each job declares up to
// three times its runtime.
func BenchmarkLargeSite(b *testing.B) {
	const jobs, gpus, load, median, sigma = 100_000, 8000, 0.9, 2 * 3600, 1.3
	sizes, meanSize := []int{1, 1, 1, 1, 2, 2, 4, 4, 8, 8, 8, 16, 32, 64}, 152.0/14
	interval := meanSize * median * math.Exp(sigma*sigma/2) / (gpus * load)
	random, at, text := rand.New(rand.NewPCG(1, 0)), 0.0, []byte("submit,duration,time_limit,gpus,queue\n")
	for range jobs {
		at += random.ExpFloat64() * interval
		runs := 1 + median*math.Exp(sigma*random.NormFloat64())
		text = fmt.Appendf(text, "%.0f,%.0f,%.0f,%d,q%d\n", at, runs, runs*(1+2*random.Float64()), sizes[random.IntN(len(sizes))], random.IntN(20))
	}
	b.Chdir(b.TempDir())
	if err := os.WriteFile("jobs.csv", text, 0o600); err != nil {
		b.Fatal(err)
	}
	for _, reclaim := range []string{"reclaim=false", "reclaim=true"} {
		b.Run(reclaim, func(b *testing.B) {
			for b.Loop() {
				c := NewCommand()
				c.SetOut(io.Discard)
				c.SetArgs([]string{"--jobs", "jobs.csv", "--nodes", "1000:cpu=64,memory=512Gi,gpu=8", "--" + reclaim})
				if err := c.Execute(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
