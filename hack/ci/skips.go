package main

import (
	"fmt"
	"slices"
	"strings"

	"muster.sh/muster/hack/ci/results"
	"muster.sh/muster/hack/ci/suites"
)

// unexpectedSkips describes the tests of a package that should have run, but did not.
func (r *testRun) unexpectedSkips(o *outcome) []string {
	if slices.Contains(r.args, "-short") {
		return nil
	}
	var skips []string
	for _, test := range o.tests {
		switch {
		case test.Action != "skip" || r.list.Skips.Has(o.dir, test.Name):
		case !test.Slow || r.suite != nil:
			skips = append(skips, fmt.Sprintf("%s %s: %s", o.dir, test.Name, test.Reason))
		case !r.list.Runs(o.dir, test.Name):
			skips = append(skips, fmt.Sprintf("%s %s: it is slow, and no suite runs it", o.dir, test.Name))
		}
	}
	if r.suite != nil && o.passed {
		for _, name := range r.suite.Tests[o.dir] {
			if !slices.ContainsFunc(o.tests, func(test results.Test) bool { return suites.Selects(name, test.Name) }) {
				skips = append(skips, fmt.Sprintf("%s %s: no test with this name ran", o.dir, name))
			}
		}
	}
	return skips
}

func (o *outcome) hasSkips() bool {
	return slices.ContainsFunc(o.tests, func(test results.Test) bool { return test.Action == "skip" })
}

// checkSkips reports unexpected skips: as an error in a strict run, and as a warning otherwise.
func (r *testRun) checkSkips() error {
	var skips []string
	for _, o := range r.outcomes {
		skips = append(skips, r.unexpectedSkips(o)...)
	}
	if len(skips) == 0 {
		if !slices.Contains(r.args, "-short") && slices.ContainsFunc(r.outcomes, (*outcome).hasSkips) {
			fmt.Printf("All skips are expected: %s lists them, most as slow tests that a suite runs.\n", suites.File)
		}
		return nil
	}
	list := strings.Join(skips, "\n  ")
	if r.strict {
		return fmt.Errorf("these tests did not run; fix the cause, or list them in %s:\n  %s", suites.File, list)
	}
	fmt.Printf("warning: these tests did not run, which would fail CI:\n  %s\n", list)
	return nil
}
