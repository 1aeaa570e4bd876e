// Package sparkjobs measures how long real Spark applications on real nodes take to start, to finish, and to get their
// queue's share. It compares Muster with Kubeflow's spark-operator and Volcano.
package sparkjobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/sparkdist"
)

// options are the flags of the command.
type options struct {
	scenarios, stacks    []string
	volcanoDir           string
	applications, rounds int
	timeout              time.Duration
	verbose              bool
}

// NewCommand returns the command that runs the benchmark.
func NewCommand() *cobra.Command {
	var o options
	c := &cobra.Command{
		Use: "spark", Short: "Measure real Spark applications from submission to result", Args: cobra.NoArgs,
		Long: `Run the same SparkApplications with each stack, which is an operator with a scheduler. Each run uses a new
cluster with two real nodes. The tables show the median and the range over the rounds. Indented rows are the
consecutive steps of the row above them, and name the component that causes most of the step's time. Needs root.`,
		RunE: func(c *cobra.Command, _ []string) error {
			return o.compare(c.Context(), c.OutOrStdout(), c.ErrOrStderr())
		},
	}
	f := c.Flags()
	f.StringSliceVar(&o.scenarios, "scenario", []string{"burst", "tenants"}, "scenarios to run")
	f.StringSliceVar(&o.stacks, "stack", nil, "stacks to compare: muster, kubeflow-volcano (default: muster, or both with --volcano-dir)")
	f.StringVar(&o.volcanoDir, "volcano-dir", "", "checkout of Volcano after make vc-scheduler vc-controller-manager")
	f.IntVar(&o.applications, "applications", 4, "even number of applications in the burst; the cluster has capacity for half of them")
	f.IntVar(&o.rounds, "rounds", 1, "number of runs of each scenario with each stack")
	f.DurationVar(&o.timeout, "timeout", 3*time.Minute, "time limit for each phase of a run, such as reaching equal shares")
	f.BoolVarP(&o.verbose, "verbose", "v", false, "print the startup steps of every cluster, and the times of every pod")
	return c
}

// selection validates the flags, and returns the scenarios and stacks that they select.
func (o *options) selection() (scenarios []scenario, stacks []stack, err error) {
	if o.applications < 2 || o.applications%2 != 0 {
		return nil, nil, fmt.Errorf("invalid --applications=%d: use an even number of at least 2", o.applications)
	}
	if o.rounds < 1 || o.timeout <= 0 {
		return nil, nil, errors.New("--rounds and --timeout must be greater than 0")
	}
	known := []scenario{burst(o.applications), tenants()}
	for _, name := range o.scenarios {
		i := slices.IndexFunc(known, func(sc scenario) bool { return sc.name == name })
		if i < 0 {
			return nil, nil, fmt.Errorf("unknown scenario %q: use burst or tenants", name)
		}
		scenarios = append(scenarios, known[i])
	}
	names := o.stacks
	if len(names) == 0 {
		if names = []string{musterStack}; o.volcanoDir != "" {
			names = append(names, kubeflowStack)
		}
	}
	for _, name := range names {
		s, err := findStack(name, o.volcanoDir)
		if err != nil {
			return nil, nil, err
		}
		stacks = append(stacks, s)
	}
	return scenarios, stacks, nil
}

func (o *options) compare(ctx context.Context, out, progress io.Writer) error {
	scenarios, stacks, err := o.selection()
	if err != nil {
		return err
	}
	log.SetLogger(klog.Background()) // for the client
	// Use the demo's image, so that it is built only once.
	dist, err := sparkdist.Ensure(ctx, sparkdist.Options{App: demo.App()}, sparkdist.PrintSteps(progress))
	if err != nil {
		return err
	}
	for _, sc := range scenarios {
		outcomes, err := o.runRounds(ctx, sc, stacks, dist, progress)
		if err := errors.Join(err, writeReport(out, sc, outcomes)); err != nil {
			return err
		}
	}
	return nil
}

// runRounds runs a scenario with the stacks in turn. After an error, it also returns the results of the earlier runs.
func (o *options) runRounds(ctx context.Context, sc scenario, stacks []stack, dist sparkdist.Dist, progress io.Writer) ([]outcome, error) {
	details := io.Discard
	if o.verbose {
		details = progress
	}
	outcomes := make([]outcome, len(stacks))
	for i, s := range stacks {
		outcomes[i].stack = s.name
	}
	for round := range o.rounds {
		for i, s := range stacks {
			fmt.Fprintf(progress, "%s with %s, round %d of %d\n", sc.name, s.name, round+1, o.rounds)
			r := run{stack: s, dist: dist, timeout: o.timeout, details: details}
			switch figures, err := r.do(ctx, sc); {
			case errors.Is(err, errTimeLimit):
				fmt.Fprintln(progress, err)
				outcomes[i].timedOut++
			case err != nil:
				return outcomes, fmt.Errorf("%s with %s: %w", sc.name, s.name, err)
			default:
				outcomes[i].rounds = append(outcomes[i].rounds, figures)
			}
		}
	}
	return outcomes, nil
}
