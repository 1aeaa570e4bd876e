package testcluster

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// Browse runs one file of the console's tests in Chromium. The calling test must be in test/GROUP/PACKAGE, and is
// skipped without a browser. The settings are environment variables in the form NAME=value.
func Browse(ctx context.Context, t *testing.T, file, server, token string, settings ...string) {
	t.Helper()
	for _, program := range []string{"npm", "chromium"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
	settings = append(settings, "MUSTER_SERVER="+server, "MUSTER_TOKEN="+token, "E2E_OUTPUT="+t.ArtifactDir())
	for _, step := range [][]string{{"../../../hack/console-modules"}, {"npm", "run", "e2e", "--", file}} {
		run := exec.CommandContext(ctx, step[0], step[1:]...)
		run.Dir, run.Env = "../../../notebooks-api/console/web", append(os.Environ(), settings...)
		// npm does not pass a signal on to Playwright, so signal the whole process group.
		run.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		run.Cancel = func() error { return syscall.Kill(-run.Process.Pid, syscall.SIGINT) }
		run.WaitDelay = 10 * time.Second
		if text, err := run.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", step, err, text)
		}
	}
}
