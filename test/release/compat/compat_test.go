// Package compat checks that scripts that were written against a release still get the same results.
//
// testdata/script.yaml has HTTP requests and CLI commands, and testdata/releases has the results that each release
// returned. To add a release, or after you add a step, build each release in its own checkout and run:
//
//	MUSTER_LOCAL=CHECKOUT/bin/muster-local go test ./test/release/compat -run Scripts -record RELEASE
package compat

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"
)

var record = flag.String("record", "", "store the results under this release's name instead of comparing them")

// releases lists the recorded releases, from the oldest.
var releases = []string{"fb5af9b1", "4b7bad1f"}

// step is an HTTP request, such as "GET /v1/jobs", or a shell command.
type step struct {
	Do     string            `json:"do"`
	Body   string            `json:"body"` // of the request, or the command's standard input
	Header map[string]string `json:"header"`
	// Given is a shell command that prepares the cluster. It must succeed, and is not recorded.
	Given string `json:"given"`
	// Save names a variable that gets the ID, or else the URL, of the response.
	Save string `json:"save"`
	// Until makes the step poll, as a script would, until its output contains this text.
	Until string `json:"until"`
	// Vary lists the fields that are not compared, because they are random, advisory, or depend on timing.
	Vary []string `json:"vary"`
	// Since is the first release that supports the step.
	Since string `json:"since"`
	// Superseded explains, for a release, why its result conflicts with the result of a later release.
	Superseded map[string]string `json:"superseded"`
}

func (s step) existsIn(release string) bool {
	return slices.Index(releases, s.Since) <= slices.Index(releases, release)
}

// result is the outcome of a step.
type result struct {
	Do   string `json:"do"`
	Code int    `json:"code"` // the HTTP status or the exit code
	Type string `json:"type,omitempty"`
	JSON any    `json:"json,omitempty"`

	output string
}

func recording(release string) string { return "testdata/releases/" + release + ".yaml" }

func read[T any](t *testing.T, file string) (list []T) {
	t.Helper()
	data, err := os.ReadFile(file)
	must(t, err)
	must(t, yaml.UnmarshalStrict(data, &list))
	return list
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestScriptsOfEarlierReleasesGetTheSameResults(t *testing.T) {
	script, u := read[step](t, "testdata/script.yaml"), newUser(t)
	if *record != "" {
		recordScript(t, u, script)
		return
	}
	recorded := map[string][]result{}
	for _, release := range releases {
		recorded[release] = read[result](t, recording(release))
	}
	for _, s := range script {
		want := map[string]result{}
		for release, rest := range recorded {
			if !s.existsIn(release) {
				continue
			}
			if len(rest) == 0 || rest[0].Do != s.Do {
				t.Fatalf("%s lacks the step %q: record it again", recording(release), s.Do)
			}
			rest[0].JSON = generalize(rest[0].JSON, s.Vary)
			want[release], recorded[release] = rest[0], rest[1:]
		}
		got := play(t, u, s, func(got result) bool { return len(s.problems(want, got)) == 0 })
		if problems := s.problems(want, got); len(problems) > 0 {
			t.Errorf("%s\n%s\noutput: %.2000s", s.Do, strings.Join(problems, "\n"), got.output)
		}
	}
}

func (s step) problems(want map[string]result, got result) (problems []string) {
	for release, old := range want {
		found := slices.Concat(differences("code", old.Code, got.Code), differences("", old.JSON, got.JSON))
		if old.Code != http.StatusNoContent {
			found = append(found, differences("type", old.Type, got.Type)...)
		}
		switch superseded := s.Superseded[release] != ""; {
		case superseded && len(found) == 0:
			problems = append(problems, fmt.Sprintf("the result matches %s again: remove the exception", release))
		case !superseded && len(found) > 0:
			problems = append(problems, fmt.Sprintf("since %s: %s", release, strings.Join(found, "; ")))
		}
	}
	slices.Sort(problems)
	return problems
}

func recordScript(t *testing.T, u *user, script []step) {
	if !slices.Contains(releases, *record) {
		t.Fatalf("add %s to the list of releases first", *record)
	}
	var results []result
	for _, s := range script {
		if s.existsIn(*record) {
			got := play(t, u, s, func(result) bool { return true })
			results = append(results, got)
		}
	}
	data, err := yaml.Marshal(results)
	must(t, err)
	must(t, os.WriteFile(recording(*record), data, 0o644))
}

// play runs a step. A step that polls is repeated until its result is settled, because views follow the cluster with a
// delay.
func play(t *testing.T, u *user, s step, settled func(result) bool) (got result) {
	if s.Given != "" {
		if r := u.do(step{Do: s.Given}); r.Code != 0 {
			t.Fatalf("%s: %s", s.Given, r.output)
		}
	}
	// The callers report a result that does not settle.
	_ = wait.PollUntilContextTimeout(t.Context(), 200*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) {
		got = u.do(s)
		return s.Until == "" || strings.Contains(got.output, s.Until) && settled(got), nil
	})
	if !strings.Contains(got.output, s.Until) {
		t.Errorf("%s: the output lacks %q:\n%s", s.Do, s.Until, got.output)
	}
	return got
}
