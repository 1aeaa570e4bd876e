// Package guidetest runs the commands of a documentation page in a test, and compares their output with the page.
package guidetest

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster.sh/muster/internal/dev/slowtest"
)

// Step is a block of commands, and the expected output if the page shows it.
type Step struct{ Commands, Want string }

var stepPattern = regexp.MustCompile("(?s)```sh\n(.*?)```(?:\n\n```text\n(.*?)```)?")

// Steps returns the steps of a page. It fails the test if fewer than minOutputs steps have expected output.
func Steps(t *testing.T, page string, minOutputs int) (steps []Step) {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	outputs := 0
	for _, match := range stepPattern.FindAllStringSubmatch(string(text), -1) {
		if steps = append(steps, Step{match[1], match[2]}); match[2] != "" {
			outputs++
		}
	}
	if outputs < minOutputs {
		t.Fatalf("%s shows the output of only %d steps", page, outputs)
	}
	return steps
}

// Environment returns an environment with Muster's binaries, but without a cluster or a configuration. It
// skips the test if the binaries are missing.
func Environment(t *testing.T) []string {
	t.Helper()
	local := os.Getenv("MUSTER_LOCAL")
	if local == "" {
		t.Skip("needs the binaries of make build: run make test-e2e")
	}
	return append(os.Environ(), "PATH="+filepath.Dir(local)+":"+os.Getenv("PATH"),
		"MUSTER_LOCAL_DIR="+filepath.Join(t.TempDir(), "cluster"), "XDG_CONFIG_HOME="+t.TempDir())
}

// ClusterEnvironment returns an [Environment] for commands that start a cluster. It runs "muster-local down" when the test
// ends, even if its process is killed.
func ClusterEnvironment(t *testing.T) []string {
	t.Helper()
	env := Environment(t)
	// The binary is passed as an open file, because a killed test runner's copy of the checkout is deleted.
	binary, err := os.Open(os.Getenv("MUSTER_LOCAL"))
	if err != nil {
		t.Fatal(err)
	}
	defer binary.Close()
	janitor := exec.Command("bash", "-c", "read; muster-local down || exec -a muster-local /dev/fd/3 down")
	janitor.Env, janitor.Dir, janitor.ExtraFiles, janitor.SysProcAttr = env, "/", []*os.File{binary}, &syscall.SysProcAttr{Setsid: true}
	alive, err := janitor.StdinPipe()
	if err := errors.Join(err, janitor.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = alive.Close(), janitor.Wait() }) // The command fails if no cluster runs.
	return env
}

// Run follows a page twice: on the local cluster that its first step starts, and as a team's member on the reference
// installation. The standard output must match the page exactly. See Steps for minOutputs.
func Run(t *testing.T, page string, minOutputs int, variables ...string) {
	t.Helper()
	steps := Steps(t, page, minOutputs)
	t.Run("local", func(t *testing.T) { follow(t, steps, variables) })
	t.Run("platform", func(t *testing.T) {
		checkout, err := os.Getwd()
		if err != nil {
			t.Fatal(err)
		}
		start := upCommand.ReplaceAllLiteralString(steps[0].Commands, `env -C "$CHECKOUT" muster-local up --platform > instructions`)
		if start == steps[0].Commands {
			t.Fatalf("the first step of %s starts no cluster", page)
		}
		start = credentials.ReplaceAllString(start, "$1=") + joinTeam
		follow(t, append([]Step{{Commands: start}}, steps[1:]...), append(variables, "CHECKOUT="+checkout))
	})
}

var (
	upCommand   = regexp.MustCompile(`muster-local up .*`)
	credentials = regexp.MustCompile(`(\w+)=\$\(muster-local [^)]*\)`)
)

// joinTeam follows the instructions of "muster-local up --platform". The clients also keep their public CAs, for pip.
const joinTeam = `
public=${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}
eval "$(sed -nE 's/^(console, [^:]*|as a member of nlp): //p' instructions)"
cat "$public" "$SSL_CERT_FILE" > ca.crt
export {SSL_CERT_FILE,CURL_CA_BUNDLE,REQUESTS_CA_BUNDLE,GRPC_DEFAULT_SSL_ROOTS_FILE_PATH}=$PWD/ca.crt
`

// follow runs each step once, in an empty directory and with additional environment variables.
func follow(t *testing.T, steps []Step, variables []string) {
	t.Helper()
	slowtest.Skip(t)
	env, dir := append(ClusterEnvironment(t), variables...), t.TempDir()
	// Each block inherits the exported variables of the previous block, as in the reader's shell.
	run := func(ctx context.Context, commands string) (stdout, stderr string, err error) {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
		defer cancel()
		shell := exec.CommandContext(ctx, "bash", "-euc", "touch .exports; . ./.exports\n"+commands+"\nexport -p > .exports")
		var messages strings.Builder
		shell.Dir, shell.Env, shell.Stderr, shell.WaitDelay = dir, env, &messages, time.Second
		output, err := shell.Output()
		return string(output), messages.String(), err
	}
	for _, step := range steps {
		got, stderr, err := run(t.Context(), step.Commands)
		t.Logf("commands:\n%s\noutput:\n%s%s", step.Commands, got, stderr)
		if err != nil || step.Want != "" && got != step.Want {
			t.Fatalf("got error %v, want the output:\n%s", err, step.Want)
		}
	}
}
