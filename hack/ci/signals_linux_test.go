package main

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

// endless is a shell command that does not forward signals to its child.
const endless = `sh -c "echo started; exec tail -f /dev/null"; true`

// interrupt signals a command after it has printed "started", and returns the rest of its output. The output ends only when
// all descendants have exited, so a process that survives fails the test by its timeout.
func (c checkout) interrupt(cmd *exec.Cmd, signal syscall.Signal) string {
	c.Helper()
	pipe, err := cmd.StdoutPipe()
	c.must(err)
	c.must(cmd.Start())
	output := bufio.NewReader(pipe)
	for line := ""; line != "started\n"; {
		line, err = output.ReadString('\n')
		c.must(err)
	}
	c.must(cmd.Process.Signal(signal))
	rest, err := io.ReadAll(output)
	c.must(err)
	if cmd.Wait() == nil {
		c.Errorf("the command succeeded after the signal %q:\n%s", signal, rest)
	}
	return string(rest)
}

func TestATerminatedCheckLeavesNoProcess(t *testing.T) {
	c := newCheckout(t, t.TempDir(), nil)
	c.interrupt(c.command("run", "endless", "--", "sh", "-c", endless), syscall.SIGTERM)
}

func TestAnInterruptedScriptLeavesNoProcess(t *testing.T) {
	script, err := os.ReadFile("../../.ci/run")
	if err != nil {
		t.Fatal(err)
	}
	for signal, want := range map[syscall.Signal]string{syscall.SIGTERM: "ci: interrupted in build\n", syscall.SIGKILL: ""} {
		c := newCheckout(t, t.TempDir(), map[string]string{
			".ci/run": string(script), "Makefile": "lint-prose setup lint-console histories:\nbuild:\n\t@" + endless,
		})
		cmd := exec.Command(c.dir + "/.ci/run")
		cmd.Env = append(cmd.Environ(), "TMPDIR="+t.TempDir())
		if got := c.interrupt(cmd, signal); !strings.HasSuffix(got, want) {
			t.Errorf("after the signal %q, the output does not end with %q:\n%s", signal, want, got)
		}
	}
}
