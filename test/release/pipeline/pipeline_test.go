// Package pipeline runs the commands of the guide to schedules on a real node: a PySpark job is developed, scheduled
// with a second step, and repaired after a failure.
package pipeline

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/dev/slowtest"
)

const page = "../../../docs/guides/schedules.md"

// step matches a block of commands, and the block of expected output that may follow it.
var step = regexp.MustCompile("(?s)```sh\n(.*?)```(?:\n\n```text\n(.*?)```)?")

func TestGuide(t *testing.T) {
	slowtest.Skip(t)
	local := os.Getenv("MUSTER_LOCAL")
	if local == "" {
		t.Skip("needs the binaries of make build: run make test-e2e")
	}
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	env := append(os.Environ(), "PATH="+filepath.Dir(local)+":"+os.Getenv("PATH"),
		"MUSTER_LOCAL_DIR="+filepath.Join(t.TempDir(), "cluster"), "XDG_CONFIG_HOME="+t.TempDir())
	// Each block inherits the exported variables of the previous block, as in the reader's shell.
	run := func(ctx context.Context, commands string) (stdout, stderr string, err error) {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
		defer cancel()
		shell := exec.CommandContext(ctx, "bash", "-euc", "touch .exports; . ./.exports\n"+commands+"\nexport -p > .exports")
		var errors strings.Builder
		shell.Dir, shell.Env, shell.Stderr, shell.WaitDelay = dir, env, &errors, time.Second
		output, err := shell.Output()
		return string(output), errors.String(), err
	}
	t.Cleanup(func() { _, _, _ = run(context.Background(), "muster-local down") })
	compared := 0
	for _, match := range step.FindAllStringSubmatch(string(text), -1) {
		commands, want := match[1], match[2]
		got, stderr, err := run(t.Context(), commands)
		t.Logf("commands:\n%s\noutput:\n%s%s", commands, got, stderr)
		if err != nil || want != "" && got != want {
			t.Fatalf("got error %v, want the output:\n%s", err, want)
		}
		if want != "" {
			compared++
		}
	}
	if compared < 7 {
		t.Errorf("compared the output of only %d steps", compared)
	}
}
