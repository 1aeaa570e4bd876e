// Package pythondeps runs the commands of the guide to Python dependencies on a real node, and compares their output
// with the page.
package pythondeps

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

const page = "../../../docs/guides/python-dependencies.md"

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
	env := append(os.Environ(), "PATH="+filepath.Dir(local)+":"+os.Getenv("PATH"), "PYTHONWARNINGS=ignore",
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
	t.Cleanup(func() { _, _, _ = run(context.Background(), "muster-local down") }) // Only a failed test leaves a cluster.
	compared := 0
	for _, match := range step.FindAllStringSubmatch(string(text), -1) {
		commands, want := match[1], match[2]
		got, stderr, err := run(t.Context(), commands)
		if err != nil || want != "" && got != want {
			t.Fatalf("%v\ncommands:\n%s\noutput:\n%s%s\nwant:\n%s", err, commands, got, stderr, want)
		}
		if want != "" {
			compared++
		}
	}
	if compared < 4 {
		t.Errorf("compared the output of only %d steps", compared)
	}
}
