package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"muster.sh/muster/hack/ci/results"
)

// shownFailures limits the errors that are printed for one package, and the tests that are named in one line.
const shownFailures = 5

// transcript collects the output of a package's tests, and forgets the tests that pass or are skipped. The name "" stands for the
// package itself.
type transcript map[string][]string

// framePattern matches the lines that "go test" prints around the output of tests.
var framePattern = regexp.MustCompile(`^(=== [A-Z]+ |--- [A-Z]+: |(FAIL|PASS)\s|exit status \d+\n)`)

func (t transcript) note(e *event) {
	switch {
	case e.Action == "pass", e.Action == "skip":
		maps.DeleteFunc(t, func(test string, _ []string) bool { return test == e.Test || e.Test == "" })
	case e.Action == "output" && !framePattern.MatchString(e.Output):
		t[e.Test] = append(t[e.Test], e.Output)
	}
}

// incidentalPattern matches the parts of an error that differ between tests with the same cause: the location in the test, and
// temporary files.
var incidentalPattern = regexp.MustCompile(`(?m)^\s+\S+\.go:\d+: |` + regexp.QuoteMeta(os.TempDir()) + `/\S+`)

// repeats reports whether an error equals an earlier error, or quotes an earlier error of several lines.
func repeats(cause, earlier string) bool {
	return cause == earlier || strings.Contains(earlier, "\n") && strings.Contains(cause, earlier)
}

// printFailures prints the output of the failed tests. It prints a repeated error once, and limits the errors of each package. If it
// leaves anything out, it writes the complete output to a file in the store.
func printFailures(w io.Writer, outcomes []*outcome, store results.Store) error {
	var complete strings.Builder
	var seen []string
	omitted := 0
	for _, o := range outcomes {
		shown := 0
		for _, test := range slices.Sorted(maps.Keys(o.output)) {
			output := strings.Join(o.output[test], "")
			report := fmt.Sprintf("\n=== FAIL: ./%s %s\n%s", o.dir, test, output)
			cause := strings.TrimSpace(incidentalPattern.ReplaceAllString(output, ""))
			complete.WriteString(report)
			if shown == shownFailures || slices.ContainsFunc(seen, func(earlier string) bool { return repeats(cause, earlier) }) {
				omitted++
				continue
			}
			seen = append(seen, cause)
			shown++
			fmt.Fprint(w, report)
		}
	}
	if omitted == 0 {
		return nil
	}
	log, err := store.CreateReport()
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "\nRepeated and further errors that are not shown: %d. The complete output is in %s\n", omitted, log.Name())
	_, err = log.WriteString(complete.String())
	return errors.Join(err, log.Close())
}

// describeFailure names the packages and tests that have not passed in a run of "go test".
func describeFailure(outcomes map[string]*outcome, exit error) error {
	var failed []string
	for _, o := range outcomes {
		if o.passed {
			continue
		}
		names := []string{"./" + o.dir}
		for _, test := range o.tests {
			if test.Action == "fail" && !strings.Contains(test.Name, "/") {
				names = append(names, test.Name)
			}
		}
		if more := len(names) - 1 - shownFailures; more > 0 {
			names = append(names[:1+shownFailures], fmt.Sprintf("and %d more", more))
		}
		failed = append(failed, strings.Join(names, " "))
	}
	if len(failed) == 0 {
		return fmt.Errorf("go test: %w", exit)
	}
	slices.Sort(failed)
	return fmt.Errorf("these packages failed:\n  %s", strings.Join(failed, "\n  "))
}
