package waits

import (
	"context"
	"fmt"
	"io"
	"math"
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
)

// NewCommand returns the command that replays traces.
func NewCommand() *cobra.Command {
	speed, options, traces := 60.0, simulation.Options(), trace.Clusters()
	c := &cobra.Command{
		Use:   "waits",
		Short: "Replay job traces of real clusters in memory and report wait times",
		Long: `Six weeks of training jobs are overlaid and submitted to a cluster whose GPU time roughly
equals their demand. The scheduler's state machine runs on a simulated clock, so a replay
takes about a second. The table shows the mean, median and 99th percentile of the wait, and
the mean wait of gangs that need several nodes. Each value is averaged over all six-week
windows, which start two weeks apart.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if speed < 1 || options.Backfill < 0 || options.ForecastGrace < 0 {
				return fmt.Errorf("--speed=%g must be 1 or more, --depth=%d and --grace=%s must not be negative",
					speed, options.Backfill, options.ForecastGrace)
			}
			var workloads []workload
			for _, name := range traces {
				w, err := loadWorkload(name)
				if err != nil {
					return err
				}
				workloads = append(workloads, w)
			}
			return write(c.Context(), c.OutOrStdout(), workloads, speed, options)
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

func write(ctx context.Context, out io.Writer, workloads []workload, speed float64, options core.Options) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "cluster\tjobs declare\tmean\tmedian\tp99\tlarge gangs\t")
	for _, cluster := range workloads {
		replayed := windows(cluster.jobs, speed)
		for _, hint := range []Hint{Nothing, Model, Runtime} {
			fmt.Fprintf(w, "%s\t%s\t", cluster.name, hint)
			for _, d := range means(ctx, replayed, speed, hint, options) {
				fmt.Fprintf(w, "%s\t", d.Round(100*time.Millisecond))
			}
			fmt.Fprintln(w)
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
		}
	}
	return w.Flush()
}

// means returns the means over all windows, in the order of the table's columns.
func means(ctx context.Context, replayed [][]trace.Job, speed float64, hint Hint, options core.Options) (result [4]time.Duration) {
	for _, jobs := range replayed {
		if ctx.Err() != nil {
			break
		}
		waits := Replay(jobs, nodes(jobs, speed), hint, options)
		for i, d := range []time.Duration{mean(waits.All), quantile(waits.All, .5), quantile(waits.All, .99), mean(waits.Large)} {
			result[i] += d / time.Duration(len(replayed))
		}
	}
	return result
}

// windows returns the jobs of each six-week window of the trace, with the six weeks overlaid.
func windows(jobs []trace.Job, speed float64) (out [][]trace.Job) {
	in := time.Duration(float64(week) / speed)
	f := trace.Fold{Spans: spans, Span: week, In: in, Least: time.Second, Most: in / 2}
	for from := jobs[0].At; len(out) == 0 || from+spans*week <= jobs[len(jobs)-1].At+week; from += apart {
		if window := f.Window(jobs, from); len(window) > 0 {
			out = append(out, window)
		}
	}
	return out
}

func nodes(jobs []trace.Job, speed float64) int {
	in := float64(week) / speed
	widest := minNodes
	for _, j := range jobs {
		widest = max(widest, (j.GPUs-1)/simulation.GPUsPerNode+1)
	}
	return max(widest, int(math.Round(float64(trace.Work(jobs))/in/simulation.GPUsPerNode/load)))
}
