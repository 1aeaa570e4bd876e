package fleet

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/benchmarks/simulation"
)

const maxNodes, maxSpeed = 20_000, 100_000

// NewCommand returns the fleet command.
func NewCommand() *cobra.Command {
	d := Day{Nodes: 500, Speed: 24}
	c := &cobra.Command{
		Use:   "fleet",
		Short: "Simulate one day of a large cluster in memory",
		Long: `The simulated fleet runs services that scale with the time of day, notebooks during the
day, Spark at night, and training jobs all the time. With 5,000 nodes of 46 CPUs and 160 GB,
it has up to 67,000 pods, one node fails every minute, and 1,500 Spark applications of 25
pods arrive together in the evening. With fewer nodes, the workload scales down and the
simulation is much faster. The scheduler's state machine runs on a simulated clock.
--speed accelerates everything except the scheduler's own timers, such as timeouts. The
printed times refer to the day before acceleration, so they change only where a timer matters.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			switch {
			case d.Nodes < 1 || d.Nodes > maxNodes:
				return fmt.Errorf("--nodes: must be from 1 to %d", maxNodes)
			case math.IsNaN(d.Speed) || d.Speed < 1 || d.Speed > maxSpeed:
				return fmt.Errorf("--speed: must be from 1 to %d", maxSpeed)
			}
			began := time.Now()
			var o Outcome
			done := make(chan struct{})
			go func() { defer close(done); o = Simulate(d, simulation.Options()) }()
			select {
			case <-done:
			case <-c.Context().Done():
				return context.Cause(c.Context())
			}
			burst := fmt.Sprintf("the last pod got its node after %s", o.Burst.Round(time.Second))
			if o.Waiting > 0 {
				burst = fmt.Sprintf("applications that never started: %d", o.Waiting)
			}
			_, err := fmt.Fprintf(c.OutOrStdout(), `nodes: %d; node failures: %d; most pods at a time: %d
evening burst: %s
%.1f %% of all CPU time was used, %.2f %% by pods that were evicted or lost; %d jobs restarted
longest time for which a running application lacked a pod: %s
the simulation took %s, with a day of %s
`, d.Nodes, o.LostNodes, o.MostPods, burst,
				100*o.Used, 100*o.Lost, o.Evicted, o.Lacked.Round(time.Second), time.Since(began).Round(100*time.Millisecond),
				d.in(24*time.Hour).Round(time.Millisecond))
			return err
		},
	}
	c.Flags().IntVar(&d.Nodes, "nodes", d.Nodes, "number of nodes; the workload scales in proportion")
	c.Flags().Float64Var(&d.Speed, "speed", d.Speed, "factor by which the workload is accelerated")
	return c
}
