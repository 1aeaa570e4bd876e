package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
)

// shownTimes is the length of the lists of slow packages and tests.
const shownTimes = 20

type timing struct {
	seconds float64
	text    string
}

// printTimes counts the packages that ran. After a success, it first prints the slowest packages and tests.
func printTimes(w io.Writer, outcomes []*outcome, succeeded bool) {
	var packages, tests []timing
	for _, o := range outcomes {
		if o.cached {
			continue
		}
		packages = append(packages, timing{o.seconds, fmt.Sprintf("%s (CPU: %.0f s)", o.dir, o.CPU.Seconds())})
		for _, test := range o.tests {
			if !strings.Contains(test.Name, "/") {
				tests = append(tests, timing{test.Seconds, o.dir + " " + test.Name})
			}
		}
	}
	if succeeded {
		printSlowest(w, "Slowest packages:", packages)
		printSlowest(w, "Slowest tests:", tests)
	}
	fmt.Fprintf(w, "Packages: %d run, %d cached\n", len(packages), len(outcomes)-len(packages))
}

func printSlowest(w io.Writer, title string, timings []timing) {
	timings = slices.DeleteFunc(timings, func(t timing) bool { return t.seconds < 1 })
	slices.SortStableFunc(timings, func(a, b timing) int { return cmp.Compare(b.seconds, a.seconds) })
	for i, t := range timings[:min(len(timings), shownTimes)] {
		if i == 0 {
			fmt.Fprintln(w, title)
		}
		fmt.Fprintf(w, "%6.0f s  %s\n", t.seconds, t.text)
	}
}
