// Package flavors measures how much flavors slow down the scheduler's state machine.
package flavors

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/queue"
)

const (
	gpu                     = "nvidia.com/gpu"
	flavors, queues, rounds = 8, 4, 5
	// Jobs arrive for an hour. They run for 10 to 30 minutes, with 1 to 16 pods of 1, 2, 4 or 8 GPUs.
	arrivals, meanRuntime, meanGPUs = time.Hour, 20 * time.Minute, 8.5 * 3.75
)

// NewCommand returns the flavors command.
func NewCommand() *cobra.Command {
	nodes, loads := 1000, []float64{0.8}
	c := &cobra.Command{
		Use: "flavors", Short: "Compare the scheduler's planning time with eight flavors and without flavors", Args: cobra.NoArgs,
		Long: `The scheduler's state machine runs the same GPU jobs of four queues on a simulated clock. With
flavors, every job accepts all eight, and each queue may use half of each flavor. The runs
alternate, and each time is the median of five.`,
		RunE: func(c *cobra.Command, _ []string) error {
			if nodes < 256 {
				return fmt.Errorf("--nodes=%d must be at least 256, so that the largest job fits half of a flavor", nodes)
			}
			w := tabwriter.NewWriter(c.OutOrStdout(), 0, 0, 2, ' ', tabwriter.AlignRight)
			fmt.Fprintln(w, "load\twithout flavors\twith flavors\tratio\t")
			for _, load := range loads {
				if !(load > 0 && load <= 2) {
					return fmt.Errorf("--load=%g must be above 0 and at most 2", load)
				}
				times := map[bool][]time.Duration{}
				for i := range 2 * rounds {
					began := time.Now()
					if submitted, ended := run(nodes, load, i%2 == 1); ended != submitted {
						return fmt.Errorf("only %d of %d jobs have ended", ended, submitted)
					}
					times[i%2 == 1] = append(times[i%2 == 1], time.Since(began))
					slices.Sort(times[i%2 == 1])
				}
				plain, flavored := times[false][rounds/2].Seconds(), times[true][rounds/2].Seconds()
				fmt.Fprintf(w, "%.0f %%\t%.2f s\t%.2f s\t%.2f\t\n", 100*load, plain, flavored, flavored/plain)
			}
			return w.Flush()
		},
	}
	c.Flags().IntVar(&nodes, "nodes", nodes, "number of nodes; the workload scales in proportion")
	c.Flags().Float64SliceVar(&loads, "load", loads, "fractions of the GPUs that the jobs ask for; above 1, a run can take minutes")
	return c
}

// run simulates jobs that ask for the given fraction of the GPUs, until a day has passed.
func run(nodes int, load float64, flavored bool) (submitted, ended int) {
	s, limits := simulation.New(0, simulation.Options(), time.Second), map[string]int64{}
	for i := range nodes {
		n := cluster.Node{Name: fmt.Sprintf("node-%05d", i), Ready: true}
		n.Allocatable = simulation.GPUNode
		if flavored {
			n.Flavor = fmt.Sprint("flavor-", i%flavors)
			limits[resource.InFlavor(gpu, n.Flavor)] += n.Allocatable.Get(gpu) / 2
		}
		s.Tell(core.NodeSet{Node: n})
	}
	for i := range queues {
		s.Tell(core.QueueSet{Queue: queue.Spec{Name: fmt.Sprint(i), Weight: 1, Backfill: true, Capability: queue.LimitsOf(limits)}})
	}
	s.Tell(core.Synced{})
	s.Ended = func(*simulation.Job) { ended++ }
	random := rand.New(rand.NewPCG(1, 1)) //nolint:gosec // all runs have the same jobs
	gap := float64(meanRuntime) * meanGPUs / (load * float64(nodes*simulation.GPUsPerNode))
	for at := time.Duration(0); at < arrivals; at += time.Duration(gap * random.ExpFloat64()) {
		job := &simulation.Job{
			Queue: fmt.Sprint(random.IntN(queues)), Pods: 1 + random.IntN(16), GPUs: 1 << random.IntN(4),
			Runs: meanRuntime/2 + time.Duration(random.Int64N(int64(meanRuntime))),
		}
		s.At(simulation.Epoch.Add(at), func() { s.Submit(job) })
	}
	s.RunUntil(simulation.Epoch.Add(24*time.Hour), func(time.Duration) {})
	return s.Jobs(), ended
}
