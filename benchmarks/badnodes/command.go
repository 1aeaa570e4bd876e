package badnodes

import (
	"errors"
	"fmt"
	"math"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
)

// NewCommand returns the bad-nodes command.
func NewCommand() *cobra.Command {
	var s Scenario
	var seeds uint64
	c := &cobra.Command{
		Use:   "bad-nodes",
		Short: "Simulate nodes that fail every job, with and without quarantine",
		Long: `The scheduler's state machine and the decisions of the quarantine controller run on a
simulated clock. Jobs have 0 to 3 retries. 3% of the jobs are broken and fail on every
node. All other jobs are valid, but 2% fail their first attempt on any node.

A blind probe releases every node. An exact probe releases only healthy nodes.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if s.Nodes < 8 || s.Bad < 0 || s.Bad > s.Nodes || math.IsNaN(s.Load) || s.Load <= 0 || s.Load > 2 || s.Duration <= 0 || seeds == 0 {
				return errors.New("use at least 8 --nodes, --bad from 0 to --nodes, a --load up to 2, and a positive --load, --duration and --seeds")
			}
			w := tabwriter.NewWriter(c.OutOrStdout(), 0, 0, 2, ' ', tabwriter.AlignRight)
			fmt.Fprintln(w, "quarantine\tjobs\tvalid jobs failed\tfewer\tall jobs failed\tfewer\tquarantines of bad nodes\tof healthy nodes\t")
			var off Outcome
			for _, mode := range []Mode{Off, BlindProbe, ExactProbe} {
				var o Outcome
				for s.Seed = 1; s.Seed <= seeds; s.Seed++ {
					o.Simulate(s, mode)
				}
				if mode == Off {
					off = o
				}
				fmt.Fprintf(w, "%s\t%d\t%d\t%.1f%%\t%d\t%.1f%%\t%d\t%d\t\n", mode, o.Jobs, o.Failed, percentFewer(o.Failed, off.Failed),
					o.Failed+o.Broken, percentFewer(o.Failed+o.Broken, off.Failed+off.Broken), o.BadQuarantines, o.HealthyQuarantines)
			}
			return w.Flush()
		},
	}
	c.Flags().IntVar(&s.Nodes, "nodes", 1000, "number of nodes, each with 8 GPUs")
	c.Flags().IntVar(&s.Bad, "bad", 10, "number of nodes that fail every job")
	c.Flags().Float64Var(&s.Load, "load", 0.8, "fraction of the GPUs that the jobs request")
	c.Flags().DurationVar(&s.Duration, "duration", 24*time.Hour, "simulated time")
	c.Flags().Uint64Var(&seeds, "seeds", 3, "number of simulations to add up")
	return c
}

func percentFewer(count, baseline int) float64 {
	return 100 * float64(baseline-count) / float64(max(baseline, 1))
}
