package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func at(second int) time.Time { return time.Unix(1e9+int64(second), 0).UTC() }

// run returns a run of a member, which is written as namespace/job/member.
func run(member, node string, outcome Outcome, start, end int) *Run {
	parts := strings.Split(member, "/")
	r := &Run{Node: node, Namespace: parts[0], Job: parts[0] + parts[1], Member: parts[2], Image: "v1", Start: at(start), Outcome: outcome}
	if end > 0 {
		r.End = at(end)
	}
	return r
}

func summary(failures []Failure) string {
	var all []string
	for _, f := range failures {
		all = append(all, f.Node+">"+f.RanOn)
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func TestEvidence(t *testing.T) {
	rebuilt := run("a/j/0", "n2", Succeeded, 30, 40)
	rebuilt.Image = "v2"
	for name, c := range map[string]struct {
		other *Run
		now   int
		want  string
	}{
		"a retry succeeds elsewhere":              {run("a/j/0", "n2", Succeeded, 30, 40), 50, "n1>n2"},
		"a retry runs much longer elsewhere":      {run("a/j/0", "n2", Running, 30, 0), 370, "n1>n2"},
		"a retry has not run long enough":         {run("a/j/0", "n2", Running, 30, 0), 369, "n1>"},
		"a retry never starts":                    {run("a/j/0", "n2", Waiting, 30, 0), 999, "n1>"},
		"the job fails everywhere":                {run("a/j/0", "n2", Failed, 30, 50), 60, "n1> n2>"},
		"the job can use only one node":           {run("a/j/0", "n1", Failed, 30, 50), 60, "n1>"},
		"the image was rebuilt":                   {rebuilt, 50, "n1>"},
		"another member succeeds":                 {run("a/j/1", "n2", Succeeded, 30, 40), 50, "n1>"},
		"a peer fails later":                      {run("a/j/1", "n2", Failed, 0, 21), 50, "n1>"},
		"an earlier failure is reported late":     {run("a/j/1", "n2", Failed, 0, 19), 50, "n2>"},
		"a peer fails in the same second":         {run("a/j/1", "n2", Failed, 0, 20), 50, ""},
		"a peer was evicted first":                {run("a/j/1", "n2", Interrupted, 0, 10), 50, ""},
		"the namespace succeeds on the node":      {run("a/k/0", "n1", Succeeded, 30, 40), 50, ""},
		"another namespace cannot clear the node": {run("b/k/0", "n1", Succeeded, 30, 40), 50, "n1>"},
		"the window has passed":                   {run("a/j/0", "n2", Succeeded, 30, 40), 3621, ""},
	} {
		stored := UpdateEvidence(nil, []*Run{run("a/j/0", "n1", Failed, 0, 20)}, time.Hour, at(20))
		if got := summary(UpdateEvidence(stored, []*Run{c.other}, time.Hour, at(c.now))); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestARetryThatFailsLaterConfirmsNothing(t *testing.T) {
	stored := []Failure{{Run: *run("a/j/0", "n1", Failed, 0, 20), RanOn: "n2"}}
	if got := summary(UpdateEvidence(stored, []*Run{run("a/j/0", "n2", Failed, 30, 900)}, time.Hour, at(900))); got != "n1> n2>" {
		t.Errorf("got %q", got)
	}
}

func TestOneNamespaceCannotDisplaceEvidence(t *testing.T) {
	runs := []*Run{run("a/j/0", "n1", Failed, 0, 10)}
	for i := range 2 * maxFailures {
		runs = append(runs, run(fmt.Sprintf("b/%d/0", i), "n2", Failed, 0, 20))
	}
	if got := UpdateEvidence(nil, runs, time.Hour, at(20)); len(got) != maxFailures || !strings.HasPrefix(summary(got), "n1>") {
		t.Errorf("%d failures are kept: %.20s", len(got), summary(got))
	}
}
