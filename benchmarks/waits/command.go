package waits

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/scheduler/core"
)

const (
	// maxSpeed shortens a week to six seconds.
	maxSpeed = 100_000
	// resolution is the precision of the printed waits.
	resolution = 100 * time.Millisecond
)

// NewCommand returns the command that replays traces.
func NewCommand() *cobra.Command {
	speed, options, traces := 60.0, simulation.Options(), trace.Clusters()
	var reading trace.Options
	c := &cobra.Command{
		Use:   "waits",
		Short: "Replay job traces of real clusters in memory and report wait times",
		Long: `Six weeks of training jobs are overlaid into one week, and submitted to a simulated cluster
whose GPU time roughly equals their demand. Runtimes are limited to half a week. The table
shows the mean, median and 99th percentile of the wait, and the mean wait of gangs that need
several nodes. The values cover the jobs of all six-week windows, which start two weeks apart.
Each trace is replayed three times: jobs declare nothing, their application (the column model),
or their exact runtime.

The printed waits are accelerated like the jobs. To turn this off, use --speed 1.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			switch {
			case math.IsNaN(speed) || speed < 1 || speed > maxSpeed:
				return fmt.Errorf("--speed: must be from 1 to %d", maxSpeed)
			case len(traces) == 0:
				return errors.New("--trace: must name at least one trace")
			case options.Backfill < 0:
				return errors.New("--depth: must not be below 0")
			case options.ForecastGrace < 0:
				return errors.New("--grace: must not be below 0")
			}
			workloads, err := loadWorkloads(c.OutOrStdout(), traces, reading)
			if err != nil {
				return err
			}
			return write(c.Context(), c.OutOrStdout(), c.ErrOrStderr(), workloads, speed, options)
		},
	}
	c.Flags().StringSliceVar(&traces, "trace", traces, strings.Join(trace.Names(), ", ")+`, or files as for "evaluate"`)
	reading.AddFlags(c.Flags())
	c.Flags().Float64Var(&speed, "speed", speed, "factor by which arrivals and runtimes are accelerated")
	c.Flags().DurationVar(&options.ForecastGrace, "grace", options.ForecastGrace, "how long a gang that was backfilled on a predicted "+
		"runtime may delay the first waiting gang")
	c.Flags().IntVar(&options.Backfill, "depth", options.Backfill,
		"number of gangs behind the first waiting gang that are considered for backfill")
	return c
}

func write(ctx context.Context, out, progress io.Writer, workloads []workload, speed float64, options core.Options) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "trace\tjobs declare\tmean\tmedian\tp99\tlarge gangs\twindows\tnodes\t")
	for _, workload := range workloads {
		fmt.Fprintf(progress, "replaying %s\n", workload.name)
		replayed := windows(workload.Jobs, speed)
		sizes := clusterSizes(replayed, speed)
		for _, hint := range []Hint{Nothing, Model, Runtime} {
			waits := measure(ctx, replayed, speed, hint, options)
			if ctx.Err() != nil { // The finished rows are still printed.
				return errors.Join(w.Flush(), context.Cause(ctx))
			}
			fmt.Fprintf(w, "%s\t%s\t", workload.name, hint)
			for _, d := range []time.Duration{mean(waits.All), meter.Quantile(waits.All, .5), meter.Quantile(waits.All, .99)} {
				fmt.Fprintf(w, "%s\t", d.Round(resolution))
			}
			if len(waits.Large) == 0 {
				fmt.Fprint(w, "–\t")
			} else {
				fmt.Fprintf(w, "%s\t", mean(waits.Large).Round(resolution))
			}
			fmt.Fprintf(w, "%d\t%s\t\n", len(replayed), sizes)
		}
	}
	fmt.Fprintln(w, "The weeks of each six-week window are overlaid, so jobs of different weeks compete.")
	if speed != 1 {
		fmt.Fprintf(w, "Jobs and waits are accelerated by a factor of %g. To turn this off, use --speed 1.\n", speed)
	}
	for _, workload := range workloads {
		for _, note := range adjustments(workload.Jobs, speed) {
			fmt.Fprintf(w, "%s: %s\n", workload.name, note)
		}
	}
	return w.Flush()
}

// measure returns the waits of the jobs of all windows.
func measure(ctx context.Context, replayed [][]trace.Job, speed float64, hint Hint, options core.Options) (all Waits) {
	for _, jobs := range replayed {
		if ctx.Err() != nil {
			break
		}
		waits := Replay(jobs, nodes(jobs, speed), hint, options)
		all.All, all.Large = append(all.All, waits.All...), append(all.Large, waits.Large...)
	}
	return all
}
