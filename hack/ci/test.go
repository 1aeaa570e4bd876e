package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"muster.sh/muster/hack/ci/results"
	"muster.sh/muster/hack/ci/suites"
)

// The values of --race.
const (
	raceNone       = "none"
	raceConcurrent = "concurrent"
	raceAll        = "all"
)

// longTimeout is the default time limit for the tests of one package.
const longTimeout = 40 * time.Minute

// testRun is one run of a set of tests.
type testRun struct {
	*options
	patterns, exceptions []string
	race                 string
	timeout              time.Duration // for each package
	args, env            []string      // for "go test"
	suite                *suites.Suite // nil outside a suite

	list     suites.List
	store    results.Store
	events   io.Writer // the input of gotestsum
	outcomes []*outcome
}

func testCommand(o *options) *cobra.Command {
	r := testRun{options: o}
	cmd := &cobra.Command{
		Use:   "test PACKAGE... [-- FLAGS OF GO TEST]",
		Short: "Run the tests of the packages whose inputs have changed since they last passed",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains([]string{raceNone, raceConcurrent, raceAll}, r.race) {
				return fmt.Errorf("invalid --race %q: use none, concurrent or all", r.race)
			}
			r.patterns = args
			if dash := cmd.ArgsLenAtDash(); dash >= 0 {
				r.patterns, r.args = args[:dash], args[dash:]
			}
			return r.run()
		},
	}
	cmd.Flags().StringArrayVar(&r.exceptions, "except", nil, "a pattern of packages to leave out")
	cmd.Flags().StringVar(&r.race, "race", raceNone, "the packages that run with the race detector: none, concurrent or all")
	cmd.Flags().DurationVar(&r.timeout, "timeout", longTimeout, "the time limit for the tests of one package")
	return cmd
}

// run runs the tests, and prints their results.
func (r *testRun) run() (err error) {
	if r.list, err = suites.Read(suites.File); err != nil {
		return err
	}
	if r.store, err = r.openStore("test", true); err != nil {
		return err
	}
	defer r.store.Files.Close()
	plain, raced, err := r.packages()
	if err != nil {
		return err
	}
	formatter := exec.Command(r.gotestsum, "--format", "pkgname", "--hide-summary=skipped,failed",
		fmt.Sprint("--no-color=", os.Getenv("NO_COLOR") != "" || !term.IsTerminal(int(os.Stdout.Fd()))),
		"--jsonfile", filepath.Join(r.store.Files.Dir, "..", "events.json"), "--raw-command", "--", "cat")
	// The output passes through this process, so that it ends with an interrupted run. Its summary would count failures.
	formatter.Stdout, formatter.Stderr = struct{ io.Writer }{os.Stdout}, os.Stderr
	events, err := formatter.StdinPipe()
	if err := errors.Join(err, formatter.Start()); err != nil {
		return err
	}
	r.events = events
	err = errors.Join(r.test(build{env: r.env}, plain), r.test(build{race: true, env: r.env}, raced), events.Close(), formatter.Wait())
	printTimes(os.Stdout, r.outcomes, err == nil)
	return errors.Join(err, printFailures(os.Stdout, r.outcomes, r.store), r.checkSkips())
}

// packages returns the packages that run without and with the race detector.
func (r *testRun) packages() (plain, raced []testPackage, err error) {
	if r.race != raceAll {
		if plain, err = listTests(r.store.Files, build{}, r.patterns, r.exceptions); err != nil || r.race == raceNone {
			return plain, nil, err
		}
	}
	plain = slices.DeleteFunc(plain, func(p testPackage) bool { return p.concurrent })
	// Build constraints can select other files for the race detector.
	raced, err = listTests(r.store.Files, build{race: true}, r.patterns, r.exceptions)
	return plain, slices.DeleteFunc(raced, func(p testPackage) bool {
		return slices.ContainsFunc(plain, func(other testPackage) bool { return other.dir == p.dir })
	}), err
}

// test replays the cached results of the packages, and runs the others. By default, the go command runs as many
// compilers, linkers and test binaries at a time as there are cores.
func (r *testRun) test(b build, packages []testPackage) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	files := r.store.Files
	// Vet runs as part of lint.
	cmd := b.test(files.Dir, "-json", "-vet=off", "-ldflags=-s -w", "-count=1", "-timeout="+r.timeout.String(),
		fmt.Sprintf("-exec='%s' exec '%s' '%s'", self, files.Dir, files.Scratch))
	running := map[string]*outcome{}
	for _, p := range packages {
		key := resultKey(cmd.Environ(), append([]string{p.dir, p.digest, fmt.Sprint(b.race)}, r.args...)...)
		o := &outcome{testPackage: p, key: key, output: transcript{}}
		r.outcomes = append(r.outcomes, o)
		if result, found := r.store.Get(o.key); found && !r.fresh {
			o.tests, o.cached, o.passed = result.Tests, true, true
			err = errors.Join(err, o.replay(r.events))
			continue
		}
		running[p.importPath] = o
		cmd.Args = append(cmd.Args, p.importPath)
	}
	if err != nil || len(running) == 0 {
		return err
	}
	cmd.Args = append(cmd.Args, r.args...)
	stream, err := cmd.StdoutPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		return err
	}
	err = follow(io.TeeReader(stream, r.events), running, r.save)
	if exit := cmd.Wait(); exit != nil {
		return errors.Join(err, describeFailure(running, exit))
	}
	return err
}

// save stores a package's result as soon as it is known, so that an interrupted run can resume.
func (r *testRun) save(o *outcome) error {
	if !o.passed {
		return r.store.Forget(o.key)
	}
	if err := o.readObservation(r.store.Files.Scratch); err != nil {
		return err
	}
	if len(r.unexpectedSkips(o)) > 0 { // The cause may be gone by the next run.
		fmt.Printf("!  %s has unexpected skips, which are listed at the end\n", o.dir)
		return r.store.Forget(o.key)
	}
	return r.store.Put(o.key, results.Result{Inputs: o.Inputs, Tests: o.tests})
}
