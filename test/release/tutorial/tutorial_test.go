// Package tutorial runs the commands of the tutorial, and compares their output with the page.
package tutorial

import (
	"context"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/guidetest"
)

const page = "../../../docs/getting-started/tutorial.md"

var (
	age = regexp.MustCompile(`\b(\d+[hms])+\b`)
	gap = regexp.MustCompile(` +`)
)

func TestTutorial(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster: run make test-e2e")
	}
	env := guidetest.ClusterEnvironment(t)
	// setup holds the blocks that change the state of the reader's shell.
	setup := ""
	run := func(ctx context.Context, commands string) (string, error) {
		shell := exec.CommandContext(ctx, "bash", "-euc", setup+commands)
		shell.Env = env
		output, err := shell.CombinedOutput()
		return string(output), err
	}
	for _, step := range guidetest.Steps(t, page, 5) {
		commands, want := step.Commands, step.Want
		var got string
		// Commands with expected output only read, so they are repeated until the cluster has caught up.
		err := wait.PollUntilContextTimeout(t.Context(), 500*time.Millisecond, 5*time.Minute, true, func(ctx context.Context) (bool, error) {
			output, err := run(ctx, commands)
			if ctx.Err() == nil {
				got = output
			}
			if want == "" {
				return true, err
			}
			return err == nil && matches(output, want), nil
		})
		if err != nil {
			t.Fatalf("%v\ncommands:\n%s\noutput:\n%s\nwant:\n%s", err, commands, got, want)
		}
		if strings.HasPrefix(commands, "export ") {
			setup += commands
		}
	}
}

// matches reports whether output is as expected, apart from ages and column widths. "..." stands for any text.
func matches(output, want string) bool {
	normalize := func(s string) string {
		return gap.ReplaceAllString(age.ReplaceAllString(strings.TrimSpace(s), "AGE"), " ")
	}
	pattern := strings.ReplaceAll(regexp.QuoteMeta(normalize(want)), `\.\.\.`, ".*")
	return regexp.MustCompile("(?s)^" + pattern + "$").MatchString(normalize(output))
}
