package fairness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"runtime"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
)

// NewCommand returns the fairness command.
func NewCommand() *cobra.Command {
	d, seeds := Day{Nodes: 200, Queues: 20, Lasts: 24 * time.Hour, Depth: 100, Pools: 1}, 5
	c := &cobra.Command{
		Use:   "fairness",
		Short: "Simulate a day and compare each queue's share with its fair share",
		Long: `Tenants with queues of different weights share a simulated cluster of nodes with eight
GPUs each. Each tenant alternates between a few hours with a constant backlog of gangs
and a few hours without submissions. For the time in which a queue had waiting gangs,
the table shows its mean share of all GPUs and its fair share, which follows from the
weights of the queues that had demand at that time.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			switch {
			case !isFraction(d.Declared) || !isFraction(d.Overrun):
				return errors.New("--declared and --overrun: must be from 0 to 1")
			case !isFraction(d.Load / 2):
				return errors.New("--load: must be from 0 to 2")
			case d.Pools < 1 || d.Pools > max(d.Nodes/maxPods, 1):
				return fmt.Errorf("--pools=%d: must be at least 1, and each pool needs %d nodes", d.Pools, maxPods)
			case d.Depth < 0:
				return errors.New("--depth: must not be below 0")
			case d.Nodes < 1 || d.Queues < 1 || seeds < 1 || d.Lasts <= 0:
				return fmt.Errorf("--nodes=%d, --queues=%d, --seeds=%d and --lasts=%s: all must be above 0", d.Nodes, d.Queues, seeds, d.Lasts)
			}
			outcomes, err := simulateAll(c.Context(), d, seeds)
			if err != nil {
				return err
			}
			return write(c.OutOrStdout(), d, outcomes)
		},
	}
	c.Flags().IntVar(&d.Nodes, "nodes", d.Nodes, "number of nodes")
	c.Flags().IntVar(&d.Queues, "queues", d.Queues, "number of queues")
	c.Flags().DurationVar(&d.Lasts, "lasts", d.Lasts, "simulated duration")
	c.Flags().Float64Var(&d.Declared, "declared", d.Declared, "fraction of gangs that declare a maximum runtime")
	c.Flags().Float64Var(&d.Overrun, "overrun", d.Overrun, "fraction of the gangs with a declared runtime that run twice as long as declared")
	c.Flags().IntVar(&d.Depth, "depth", d.Depth, "number of gangs behind the first waiting gang that are considered for backfill")
	c.Flags().IntVar(&d.Pools, "pools", d.Pools, "number of node pools, of which each gang selects one")
	c.Flags().Float64Var(&d.Load, "load", d.Load, "replace the backlogs with random arrivals that request this fraction of all GPU time")
	c.Flags().IntVar(&seeds, "seeds", seeds, "number of simulated days to average")
	return c
}

func simulateAll(ctx context.Context, d Day, seeds int) ([]Outcome, error) {
	out := make([]Outcome, seeds)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range seeds {
		group.Go(func() error {
			if ctx.Err() == nil {
				out[i] = simulate(d, uint64(i+1))
			}
			return context.Cause(ctx)
		})
	}
	return out, group.Wait()
}

// write prints one row per queue, with the means over all days and the largest deviation on any day.
func write(out io.Writer, d Day, outcomes []Outcome) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "queue\tweight\twaited\tfair\tgot\tdifference\tworst\tbound\t")
	days := float64(len(outcomes))
	for q, weight := range outcomes[0].Weights {
		var mean Share
		worst := 0.0
		for _, o := range outcomes {
			s := o.Shares[q]
			mean.Waited, mean.Fair, mean.Got = mean.Waited+s.Waited/days, mean.Fair+s.Fair/days, mean.Got+s.Got/days
			if off := s.Got - s.Fair; math.Abs(off) > math.Abs(worst) {
				worst = off
			}
		}
		fmt.Fprintf(w, "%d\t%d\t%.0f %%\t%.2f %%\t%.2f %%\t%+.2f\t%+.2f\t%.2f\t\n",
			q, weight, 100*mean.Waited, 100*mean.Fair, 100*mean.Got, 100*(mean.Got-mean.Fair), 100*worst, 100*d.Bound())
	}
	if err := w.Flush(); err != nil {
		return err
	}
	return writeSums(out, outcomes)
}

func writeSums(out io.Writer, outcomes []Outcome) error {
	var sum Outcome
	days := len(outcomes)
	for _, o := range outcomes {
		sum.Busy, sum.Lost = sum.Busy+o.Busy/float64(days), sum.Lost+o.Lost/float64(days)
		sum.Gangs, sum.Wait, sum.Largest = sum.Gangs+o.Gangs/days, sum.Wait+o.Wait/time.Duration(days), sum.Largest+o.Largest/time.Duration(days)
		sum.Smallest += o.Smallest / time.Duration(days)
		sum.Booked, sum.Promised, sum.Missed = sum.Booked+o.Booked, sum.Promised+o.Promised, sum.Missed+o.Missed
		sum.Overran, sum.Before, sum.Moved = sum.Overran+o.Overran, sum.Before+o.Before, sum.Moved+o.Moved
	}
	_, err := fmt.Fprintf(out, `%d gangs a day; %.1f %% of all GPU time was used, %.1f %% by pods that were evicted
gangs waited %s on average, large ones %s
bookings moved %d times because a gang ran longer than expected, %d times for gangs earlier in the order, and %d times for other reasons
small gangs waited %s on average
%d of %d gangs with a known start time (see --declared) got a promise, and %d started later
`, sum.Gangs, 100*sum.Busy, 100*sum.Lost, sum.Wait.Round(time.Second), sum.Largest.Round(time.Second), sum.Overran, sum.Before, sum.Moved,
		sum.Smallest.Round(time.Second), sum.Promised, sum.Booked, sum.Missed)
	return err
}

// isFraction reports whether x is from 0 to 1. It is false for NaN.
func isFraction(x float64) bool { return x >= 0 && x <= 1 }
