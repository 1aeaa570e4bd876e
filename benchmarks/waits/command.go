package waits

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/scheduler/core"
)

const (
	week = 7 * 24 * time.Hour
	// spans is the number of trace weeks that are overlaid in one replay, and apart is the offset in the trace between
	// two replays.
	spans, apart = 6, 2 * week
	// load is the demand as a fraction of the cluster's GPU time.
	load = .97
	// minNodes is the size of the smallest cluster.
	minNodes = 4
	// maxSpeed shortens a week to six seconds.
	maxSpeed = 100_000
)

// NewCommand returns the command that replays traces.
func NewCommand() *cobra.Command {
	speed, options, traces := 60.0, simulation.Options(), trace.Clusters()
	c := &cobra.Command{
		Use:   "waits",
		Short: "Replay job traces of real clusters in memory and report wait times",
		Long: `Six weeks of training jobs are overlaid into one week, and submitted to a simulated cluster
whose GPU time roughly equals their demand. Runtimes are limited to half a week. The table
shows the mean, median and 99th percentile of the wait, and the mean wait of gangs that need
several nodes. Each value is averaged over all six-week windows, which start two weeks apart.

The printed waits are accelerated like the jobs. For waits in the trace's own time, use --speed 1.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			switch {
			case math.IsNaN(speed) || speed < 1 || speed > maxSpeed:
				return fmt.Errorf("--speed: must be from 1 to %d", maxSpeed)
			case options.Backfill < 0:
				return errors.New("--depth: must not be below 0")
			case options.ForecastGrace < 0:
				return errors.New("--grace: must not be below 0")
			}
			var workloads []workload
			for _, name := range traces {
				w, err := loadWorkload(name)
				if err != nil {
					return err
				}
				workloads = append(workloads, w)
			}
			return write(c.Context(), c.OutOrStdout(), c.ErrOrStderr(), workloads, speed, options)
		},
	}
	c.Flags().StringSliceVar(&traces, "trace", traces, "embedded traces, generated workloads (large-short, independent, large-long), "+
		"or .csv files with the columns arrival_s, gpus, duration_s and model")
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
		replayed := windows(workload.jobs, speed)
		for _, hint := range []Hint{Nothing, Model, Runtime} {
			fmt.Fprintf(w, "%s\t%s\t", workload.name, hint)
			for _, column := range measure(ctx, replayed, speed, hint, options) {
				if len(column) == 0 {
					fmt.Fprint(w, "–\t")
				} else {
					fmt.Fprintf(w, "%s\t", mean(column).Round(100*time.Millisecond))
				}
			}
			fmt.Fprintf(w, "%d\t%s\t\n", len(replayed), clusterSizes(replayed, speed))
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
		}
	}
	if speed != 1 {
		fmt.Fprintf(w, "Jobs and waits are accelerated by a factor of %g. For waits in the trace's own time, use --speed 1.\n", speed)
	}
	return w.Flush()
}

// measure returns the value of each window, in the order of the table's columns. A window without large gangs has no
// value in the last column.
func measure(ctx context.Context, replayed [][]trace.Job, speed float64, hint Hint, options core.Options) (columns [4][]time.Duration) {
	for _, jobs := range replayed {
		if ctx.Err() != nil {
			break
		}
		waits := Replay(jobs, nodes(jobs, speed), hint, options)
		values := []time.Duration{mean(waits.All), quantile(waits.All, .5), quantile(waits.All, .99)}
		if len(waits.Large) > 0 {
			values = append(values, mean(waits.Large))
		}
		for i, d := range values {
			columns[i] = append(columns[i], d)
		}
	}
	return columns
}

// clusterSizes returns the range of the numbers of nodes on which the windows are replayed.
func clusterSizes(replayed [][]trace.Job, speed float64) string {
	var sizes []int
	for _, jobs := range replayed {
		sizes = append(sizes, nodes(jobs, speed))
	}
	if least, most := slices.Min(sizes), slices.Max(sizes); least < most {
		return fmt.Sprintf("%d–%d", least, most)
	}
	return fmt.Sprint(sizes[0])
}

// windows returns the jobs of each six-week window of the trace, with the six weeks overlaid. Every job is in at
// least one window, so the last window can extend beyond the trace.
func windows(jobs []trace.Job, speed float64) (out [][]trace.Job) {
	in := time.Duration(float64(week) / speed)
	f := trace.Fold{Spans: spans, Span: week, In: in, Least: time.Second, Most: in / 2}
	for from := jobs[0].At; ; from += apart {
		if window := f.Window(jobs, from); len(window) > 0 {
			out = append(out, window)
		}
		if from+spans*week > jobs[len(jobs)-1].At {
			return out
		}
	}
}

func nodes(jobs []trace.Job, speed float64) int {
	in := float64(week) / speed
	widest := minNodes
	for _, j := range jobs {
		widest = max(widest, (j.GPUs-1)/simulation.GPUsPerNode+1)
	}
	return max(widest, int(math.Round(float64(trace.Work(jobs))/in/simulation.GPUsPerNode/load)))
}
