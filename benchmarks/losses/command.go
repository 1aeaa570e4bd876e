package losses

import (
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/benchmarks/simulation"
)

// NewCommand returns the losses command.
func NewCommand() *cobra.Command {
	days := 5
	c := &cobra.Command{
		Use:   "losses",
		Short: "Simulate preemption in memory and report the lost work",
		Long: `The scheduler's state machine runs two scenarios on a simulated clock. Lost work is
the GPU time that an evicted pod used since its last checkpoint.

"tiers" is the scenario contention/tiers: three priorities, each with gangs for 60% of
the cluster. The column "at least" shows the loss if each tier starts on arrival and
the lowest tier is evicted first.

In "training", training gangs fill a cluster for half a day, and urgent gangs arrive
every few minutes. Two thirds of the training gangs checkpoint periodically.

The second table repeats "training" with checkpoints that take 30 to 300 seconds, with
and without a preemption notice. The loss to preemption is the repeated work plus the
checkpoints on notice. The total loss also includes the periodic checkpoints.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if days < 1 {
				return fmt.Errorf("--days=%d must be above 0", days)
			}
			w := tabwriter.NewWriter(c.OutOrStdout(), 0, 0, 2, ' ', tabwriter.AlignRight)
			fmt.Fprintln(w, "scenario\tlost\tat least\tevicted gangs\twait of the highest\t")
			o := Tiers(simulation.Options())
			fmt.Fprintf(w, "tiers\t%.0f GPU-seconds\t%.0f\t%d\t%s\t\n",
				o.Lost.Seconds(), LeastOfTiers().Seconds(), o.Evicted, o.Wait.Round(100*time.Millisecond))
			o = mean(days, func(seed uint64) Outcome { return Training(simulation.Options(), seed) })
			fmt.Fprintf(w, "training\t%.1f GPU-hours\t\t%d\t%s\t\n", o.Lost.Hours(), o.Evicted, o.Wait.Round(100*time.Millisecond))
			reportNotices(w, days)
			return w.Flush()
		},
	}
	c.Flags().IntVar(&days, "days", days, "number of simulated half days of training to average")
	return c
}
