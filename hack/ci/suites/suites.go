// Package suites reads the list of the tests that "make test" may skip.
package suites

import (
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// File is the path of the list in a checkout.
const File = "test/suites.yaml"

// List is the content of [File].
type List struct {
	Suites []Suite `json:"suites"`
	// Skips are the tests that may be skipped in any run.
	Skips Tests `json:"skips"`
}

// Suite is a named set of slow tests.
type Suite struct {
	Name  string `json:"name"`
	About string `json:"about"`
	// Covers lists the files and directories that the suite tests, in addition to the packages of its tests.
	Covers []string `json:"covers"`
	Tests  Tests    `json:"tests"`
	// Tools are built, and then the shell command Prepare runs, so that neither counts against a test's timeout.
	Tools   []string `json:"tools"`
	Prepare string   `json:"prepare"`
	// Env has additional variables in the form NAME=value. In Env and Prepare, $CACHE is Muster's cache directory.
	Env []string `json:"env"`
	// Args are additional flags for "go test".
	Args []string `json:"args"`
	// Command is a shell command that runs the tests, for a suite that needs more than one run of "go test".
	Command string `json:"command"`
}

// Tests maps the directories of packages to names of tests. A name can end with a slash and a regular expression that
// selects subtests.
type Tests map[string][]string

// Read reads a list.
func Read(file string) (List, error) {
	var list List
	data, err := os.ReadFile(file)
	if err != nil {
		return list, err
	}
	if err := yaml.UnmarshalStrict(data, &list); err != nil {
		return list, fmt.Errorf("%s: %w", file, err)
	}
	return list, nil
}

// Runs reports whether any suite runs a test.
func (l List) Runs(dir, test string) bool {
	return slices.ContainsFunc(l.Suites, func(s Suite) bool { return s.Tests.Has(dir, test) })
}

// CoversFile reports whether the suite should run after a change to a file. A test file matters only to the suites that run
// its package, or might do so through their command.
func (s Suite) CoversFile(file string) bool {
	if strings.HasSuffix(file, "_test.go") && len(s.Tests) > 0 {
		return s.Tests[path.Dir(file)] != nil
	}
	// A tool's module is tools/GROUP/NAME.
	if parts := strings.Split(file, "/"); len(parts) > 3 && parts[0] == "tools" && slices.Contains(s.Tools, parts[2]) {
		return true
	}
	return slices.ContainsFunc(slices.Concat(s.Covers, s.Tests.Dirs()), func(covered string) bool {
		return strings.HasPrefix(file+"/", covered+"/")
	})
}

// Dirs returns the directories of the tests, in order.
func (t Tests) Dirs() []string { return slices.Sorted(maps.Keys(t)) }

// Has reports whether a test or subtest is selected.
func (t Tests) Has(dir, test string) bool {
	return slices.ContainsFunc(t[dir], func(name string) bool { return Selects(name, test) })
}

// Selects reports whether a name in [Tests] selects a test or subtest.
func Selects(name, test string) bool {
	wanted, pattern, _ := strings.Cut(name, "/")
	parts := strings.Split(test+"/", "/")
	matches, _ := regexp.MatchString(pattern, parts[1]) // An invalid expression selects nothing, which fails the run.
	return parts[0] == wanted && matches
}

// Pattern returns the value of the flag -run that selects the tests.
func (t Tests) Pattern() string {
	var patterns []string
	for _, dir := range t.Dirs() {
		for _, name := range t[dir] {
			test, subtests, found := strings.Cut(name, "/")
			if test = "^" + test + "$"; found {
				test += "/(" + subtests + ")"
			}
			patterns = append(patterns, test)
		}
	}
	return strings.Join(patterns, "|")
}
