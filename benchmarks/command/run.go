package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"k8s.io/klog/v2"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/report"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/benchmarks/trace"
	"muster.sh/muster/benchmarks/trial"
)

// runOptions are the flags of run.
type runOptions struct {
	scenarios, schedulers []string
	traces                []string
	reading               trace.Options
	rounds, nodes, held   int
	out                   string
	timeout               time.Duration
	folders               contender.Folders
	verbose               bool
}

func newRun() *cobra.Command {
	var o runOptions
	c := &cobra.Command{
		Use: "run", Short: "Run scenarios, and print the report", Args: cobra.NoArgs,
		Long: `Each scheduler runs each scenario once per round, each time on a new cluster. The
order of the schedulers rotates between rounds. Runs that already have a result in
the output directory are skipped, so an interrupted command resumes where it stopped.
A failed run is repeated only if --timeout is longer than before.`,
		RunE: func(c *cobra.Command, _ []string) error {
			ctx := c.Context()
			if !o.verbose {
				ctx = klog.NewContext(ctx, logr.Discard()) // client-go logs every request that a timeout cancels
			}
			return o.run(ctx, c.OutOrStdout())
		},
	}
	f := c.Flags()
	f.StringSliceVar(&o.scenarios, "scenario", nil, "scenario name or name prefix; repeat or separate by commas (default: all scenarios "+
		"with at most 2,000 pods)")
	f.StringSliceVar(&o.traces, "trace", nil, `traces for the trace scenarios, as for "waits" (default: the two production traces)`)
	o.reading.AddFlags(f)
	f.StringSliceVar(&o.schedulers, "scheduler", nil, "scheduler; repeat or separate by commas (default: all whose binaries are available)")
	f.IntVar(&o.rounds, "rounds", 3, "number of times that each scheduler runs each scenario")
	f.IntVar(&o.nodes, "nodes", 0, "number of nodes (default: the scenario's)")
	f.IntVar(&o.held, "held", 0, "number of held gangs in the held/ scenarios that have any (default: the scenario's)")
	f.StringVar(&o.out, "out", "bench-results", "directory for the results")
	f.StringVar(&o.folders.Volcano, "volcano-dir", "", "checkout of Volcano after make vc-scheduler vc-controller-manager")
	f.StringVar(&o.folders.YuniKorn, "yunikorn-dir", "", "checkout of yunikorn-k8shim after make scheduler")
	f.StringVar(&o.folders.KAI, "kai-dir", "", "checkout of KAI Scheduler with the binaries bin/scheduler and bin/binder")
	f.DurationVar(&o.timeout, "timeout", 10*time.Minute, "time limit for each run")
	f.BoolVarP(&o.verbose, "verbose", "v", false, "print every startup step of every cluster")
	return c
}

// runs returns the runs in execution order. It prints the scenarios that a scheduler in --scheduler cannot run.
func (o *runOptions) runs(out io.Writer) ([]trial.Trial, error) {
	scenarios, err := o.chosenScenarios(out)
	if err != nil {
		return nil, err
	}
	contenders, err := o.chosenSchedulers()
	if err != nil {
		return nil, err
	}
	var runs []trial.Trial
	for round := range o.rounds {
		for _, s := range scenarios {
			for i := range contenders {
				c := contenders[(i+round)%len(contenders)]
				if why := c.Unsupported(s); why != "" {
					if round == 0 && len(o.schedulers) > 0 {
						fmt.Fprintf(out, "skipping %s for %s, which %s\n", s.Name, c.Name, why)
					}
					continue
				}
				runs = append(runs, trial.Trial{
					Scenario: s, Contender: c, Round: round + 1, Timeout: o.timeout, Logs: filepath.Join(o.out, "logs"),
				})
			}
		}
	}
	if len(runs) == 0 {
		return nil, errors.New("none of the schedulers can run these scenarios; change --scheduler or --scenario")
	}
	return runs, nil
}

func (o *runOptions) chosenSchedulers() ([]contender.Contender, error) {
	names := o.schedulers
	if len(names) == 0 {
		for _, c := range contender.All(o.folders) {
			if c.Lacks == "" {
				names = append(names, c.Name)
			}
		}
	}
	var chosen []contender.Contender
	for _, name := range names {
		c, err := contender.Find(name, o.folders)
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, c)
	}
	return chosen, nil
}

func (o *runOptions) chosenScenarios(out io.Writer) ([]scenario.Scenario, error) {
	all, chosen, err := o.offeredScenarios(out)
	if err != nil {
		return nil, err
	}
	if len(o.scenarios) > 0 {
		chosen = nil
	}
	for _, name := range o.scenarios {
		named := scenariosNamed(name, all)
		if len(named) == 0 {
			return nil, fmt.Errorf("--scenario: no scenario begins with %q; muster-bench list names them", name)
		}
		chosen = append(chosen, named...)
	}
	if len(o.traces) > 0 && !slices.ContainsFunc(chosen, isTrace) {
		return nil, errors.New("--trace: --scenario selects no trace; add trace to it, or trace/ for the variants without declared runtimes")
	}
	for i := range chosen {
		if o.nodes > 0 {
			chosen[i].Nodes = o.nodes
			if least := chosen[i].MinNodes(); o.nodes < least {
				return nil, fmt.Errorf("--nodes: %s needs at least %d nodes", chosen[i].Name, least)
			}
		}
		if o.held > 0 && chosen[i].Mode == scenario.Stream && chosen[i].Held > 0 {
			chosen[i] = chosen[i].Holding(o.held)
		}
	}
	return chosen, nil
}

// offeredScenarios returns the scenarios that --scenario can select, and those that run without it. The traces of --trace replace the
// production traces.
func (o *runOptions) offeredScenarios(out io.Writer) (all, defaults []scenario.Scenario, err error) {
	if len(o.traces) == 0 {
		return scenario.All(), scenario.Small(), nil
	}
	for _, name := range o.traces {
		both, notes, err := scenario.OfSource(scenario.Source{Name: name, Options: o.reading})
		if err != nil {
			return nil, nil, fmt.Errorf("--trace: %w", err)
		}
		for _, note := range notes {
			fmt.Fprintf(out, "%s: %s\n", name, note)
		}
		defaults = append(defaults, both...)
	}
	return append(slices.DeleteFunc(scenario.All(), isTrace), defaults...), defaults, nil
}

func isTrace(s scenario.Scenario) bool { return s.Mode == scenario.Trace }

// scenariosNamed returns the scenario with the given name, or else all scenarios whose name begins with it.
func scenariosNamed(name string, all []scenario.Scenario) []scenario.Scenario {
	if i := slices.IndexFunc(all, func(s scenario.Scenario) bool { return s.Name == name }); i >= 0 {
		return all[i : i+1]
	}
	return slices.DeleteFunc(slices.Clone(all), func(s scenario.Scenario) bool { return !strings.HasPrefix(s.Name, name) })
}

func (o *runOptions) run(ctx context.Context, out io.Writer) error {
	switch {
	case o.rounds < 1:
		return errors.New("--rounds: must be at least 1")
	case o.nodes < 0:
		return errors.New("--nodes: must not be below 0")
	case o.held < 0:
		return errors.New("--held: must not be below 0")
	case o.timeout <= 0:
		return errors.New("--timeout: must be above 0")
	}
	runs, err := o.runs(out)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	if err := build(ctx, runs, out); err != nil {
		return err
	}
	began, done := time.Now(), 0
	for i, t := range runs {
		path := filepath.Join(o.out, t.Name()+".json")
		head := fmt.Sprintf("[%d/%d] %s %s, round %d", i+1, len(runs), t.Scenario.Name, t.Contender.Name, t.Round)
		if why := reasonToSkip(path, t.Timeout); why != "" {
			fmt.Fprintf(out, "%s: %s\n", head, why)
			continue
		}
		fmt.Fprintf(out, "%s: running\n", head)
		if o.verbose {
			t.Progress = out
		}
		r, err := t.Run(ctx)
		if ctx.Err() != nil {
			interrupted := fmt.Errorf("%s: interrupted; to resume, run the same command again", head)
			if i == 0 {
				return interrupted
			}
			return errors.Join(writeReport(o.out, out), interrupted)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", head, err)
		}
		if err := r.Write(path); err != nil {
			return err
		}
		done++
		left := time.Since(began) / time.Duration(done) * time.Duration(len(runs)-i-1)
		fmt.Fprintf(out, "%s: %s; about %s left\n", head, report.Line(r), left.Round(time.Second))
		if r.Failed != "" {
			fmt.Fprintf(out, "%s: the logs are in %s*\n", head, t.LogDir())
		}
	}
	return writeReport(o.out, out)
}

// reasonToSkip returns why the stored result of a run makes it unnecessary to repeat the run, or "".
func reasonToSkip(path string, timeout time.Duration) string {
	r, err := trial.Read(path)
	switch {
	case err != nil, r.Failed != "" && r.Timeout < timeout:
		return ""
	case r.Failed != "":
		return fmt.Sprintf("already failed with --timeout %s; to repeat it, raise --timeout or delete %s", r.Timeout, path)
	}
	return "already done, at " + r.At.Format(time.DateTime)
}
