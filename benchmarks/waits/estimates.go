package waits

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/estimate"
)

const (
	// warmUp is the fraction of each window's jobs whose estimates do not count.
	warmUp = 0.25
	// recentWaits is the number of waits whose median is the naive prediction.
	recentWaits = 20
	// pause is the time after which a submitted job has started, unless it has to wait.
	pause = 2 * time.Second
)

// NewEstimatesCommand returns the command that measures the accuracy of start estimates.
func NewEstimatesCommand() *cobra.Command {
	traces, declare := trace.Clusters(), string(Nothing)
	var reading trace.Options
	c := &cobra.Command{
		Use:   "estimates",
		Short: "Replay job traces in memory and compare estimated with actual starts",
		Long: `The windows of "waits" are replayed at their real speed. Each job that has to wait gets an
estimate at its submission. The first quarter of each window's jobs is a warm-up. The naive
prediction is the median wait of the last 20 jobs that had to wait.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if !slices.Contains([]Hint{Nothing, Model, Runtime}, Hint(declare)) {
				return fmt.Errorf("--declare: must be %s, %s or %s", Nothing, Model, Runtime)
			}
			workloads, err := loadWorkloads(c.OutOrStdout(), traces, reading)
			if err != nil {
				return err
			}
			return writeEstimates(c.Context(), c.OutOrStdout(), c.ErrOrStderr(), workloads, Hint(declare))
		},
	}
	c.Flags().StringSliceVar(&traces, "trace", traces, strings.Join(trace.Names(), ", ")+`, or files as for "evaluate"`)
	c.Flags().StringVar(&declare, "declare", declare, "what jobs declare: nothing, application or runtime")
	reading.AddFlags(c.Flags())
	return c
}

func writeEstimates(ctx context.Context, out, progress io.Writer, workloads []workload, hint Hint) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "trace\tjobs that waited\testimated\tearly\tin range\tlate\tmedian wait\tmedian range\tmedian error\tnaive error\tratio\t")
	for _, workload := range workloads {
		var a accuracy
		replayed := windows(workload.Jobs, 1)
		for i, jobs := range replayed {
			if ctx.Err() != nil { // The finished rows are still printed.
				return errors.Join(w.Flush(), context.Cause(ctx))
			}
			fmt.Fprintf(progress, "replaying %s, window %d of %d\n", workload.name, i+1, len(replayed))
			a.replay(jobs, nodes(jobs, 1), hint)
		}
		if len(a.waits) == 0 {
			fmt.Fprintf(progress, "%s: no job waited after the warm-up, on %s nodes\n", workload.name, clusterSizes(replayed, 1))
		}
		fmt.Fprintf(w, "%s\t%d\t", workload.name, len(a.waits))
		if n := len(a.errors); n > 0 {
			fmt.Fprintf(w, "%.0f %%\t", 100*float64(n)/float64(len(a.waits)))
			for _, count := range []int{a.early, n - a.early - a.late, a.late} {
				fmt.Fprintf(w, "%.0f %%\t", 100*float64(count)/float64(n))
			}
			for _, all := range [][]time.Duration{a.waits, a.widths, a.errors, a.naiveErrors} {
				fmt.Fprintf(w, "%.1f h\t", meter.Quantile(all, .5).Hours())
			}
			fmt.Fprintf(w, "%.2f\t", meter.Quantile(a.errors, .5).Hours()/meter.Quantile(a.naiveErrors, .5).Hours())
		}
		fmt.Fprintln(w)
	}
	return w.Flush()
}

// accuracy describes the estimates of the jobs that had to wait. All lists but waits cover only the jobs with an estimate.
type accuracy struct {
	waits, widths, errors, naiveErrors []time.Duration
	early, late                        int
}

// replay runs the jobs of one window on a new scheduler, and adds their estimates.
func (a *accuracy) replay(jobs []trace.Job, nodes int, hint Hint) {
	s, ended := simulation.New(nodes, simulation.Options(), 0), 0
	var calibration estimate.Calibration
	var recent []time.Duration
	naive := map[*simulation.Job]time.Duration{} // holds the jobs that wait for their first start
	warm := simulation.Epoch.Add(jobs[int(warmUp*float64(len(jobs)))].At)
	s.Ended = func(*simulation.Job) { ended++ }
	s.Started = func(j *simulation.Job) {
		predicted, hasWaited := naive[j]
		if delete(naive, j); !hasWaited {
			return
		}
		waited := s.Now.Sub(j.Submitted)
		recent = append(recent[max(len(recent)+1-recentWaits, 0):], waited)
		if e, isEstimated := calibration.Score(j.ID(), s.Now); !j.Submitted.Before(warm) {
			if a.waits = append(a.waits, waited); isEstimated {
				a.add(e, s.Now, (predicted - waited).Abs())
			}
		}
	}
	s.Tell(core.Synced{})
	for _, j := range jobs {
		job := jobOf(j, hint)
		s.At(simulation.Epoch.Add(j.At), func() { s.Submit(job) })
		s.At(simulation.Epoch.Add(j.At+pause), func() {
			if !job.Waits() {
				return
			}
			naive[job] = meter.Quantile(recent, .5)
			if snapshot := s.Snapshot(); snapshot != nil {
				snapshot.Only = job.ID()
				result := estimate.Simulate(snapshot)
				calibration.Remember(result, calibration.Apply(result))
			}
		})
	}
	for ended < len(jobs) {
		s.RunUntil(s.Now.Add(time.Hour), func(time.Duration) {})
	}
}

func (a *accuracy) add(e estimate.Estimate, start time.Time, naiveError time.Duration) {
	a.widths, a.errors = append(a.widths, e.Latest.Sub(e.Earliest)), append(a.errors, e.At.Sub(start).Abs())
	a.naiveErrors = append(a.naiveErrors, naiveError)
	switch e.Outcome(start) {
	case estimate.Early:
		a.early++
	case estimate.Late:
		a.late++
	}
}
