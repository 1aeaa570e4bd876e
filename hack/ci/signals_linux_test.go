package main

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// endless is a shell command that does not forward SIGTERM to its child, and succeeds when that child ends.
const endless = `trap : TERM; sh -c "echo started; exec tail -f /dev/null"; true`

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

func TestATerminatedCheckFailsAndLeavesNoProcess(t *testing.T) {
	c := newCheckout(t, t.TempDir(), nil)
	c.interrupt(c.command("run", "endless", "--", "sh", "-c", endless), syscall.SIGTERM)
}

func TestTestsStopWithTheRunnerAndWithItsOwner(t *testing.T) {
	c := newCheckout(t, t.TempDir(), map[string]string{"a/a_test.go": `package a
import ("os/exec"; "testing")
func TestEndless(*testing.T) { exec.Command("sh", "-c", "exec > $ALIVE; echo started; exec tail -f /dev/null").Run() }`})
	fifo := t.TempDir() + "/alive"
	c.must(syscall.Mkfifo(fifo, 0o600))
	t.Setenv("ALIVE", fifo)
	for _, target := range []string{"runner", "owner"} {
		owner := exec.CommandContext(t.Context(), "tail", "-f", "/dev/null")
		c.must(owner.Start())
		runner := c.command("--owner", strconv.Itoa(owner.Process.Pid), "test", "./a")
		c.must(runner.Start())
		alive, err := os.Open(fifo) // returns when the test's child runs
		c.must(err)
		stopped := map[string]*exec.Cmd{"runner": runner, "owner": owner}[target]
		c.must(stopped.Process.Signal(syscall.SIGTERM))
		_ = stopped.Wait()
		_, err = io.ReadAll(alive) // returns when that child has ended
		c.must(errors.Join(err, alive.Close()))
		if _ = runner.Wait(); runner.ProcessState.Success() {
			t.Errorf("the runner succeeded after the %s was terminated", target)
		}
	}
}

// script returns CI's script in a checkout whose build never ends.
func script(t *testing.T, uid string) (checkout, *exec.Cmd) {
	source, err := os.ReadFile("../../.ci/run")
	c := newCheckout(t, t.TempDir(), map[string]string{
		".ci/run": string(source), "bin/id": "#!/bin/sh\necho " + uid,
		"Makefile": "lint-prose setup lint-console histories:\nbuild:\n\t@" + endless,
	})
	c.must(err)
	cmd := exec.Command(c.dir + "/.ci/run")
	cmd.Env = append(cmd.Environ(), "TMPDIR="+t.TempDir(), "PATH="+c.dir+"/bin:"+os.Getenv("PATH"))
	return c, cmd
}

func TestTheScriptNeedsRoot(t *testing.T) {
	_, cmd := script(t, "1000")
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "need root") {
		t.Errorf("got the error %v and:\n%s", err, out)
	}
}

func TestAnInterruptedScriptLeavesNoProcess(t *testing.T) {
	for signal, want := range map[syscall.Signal]string{syscall.SIGTERM: "ci: interrupted in build\n", syscall.SIGKILL: ""} {
		c, cmd := script(t, "0")
		if got := c.interrupt(cmd, signal); !strings.HasSuffix(got, want) {
			t.Errorf("after the signal %q, the output does not end with %q:\n%s", signal, want, got)
		}
	}
}
