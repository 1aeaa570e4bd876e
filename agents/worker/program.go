package worker

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/pod/reaper"
)

// Outcome is how a command has ended.
type Outcome struct {
	Code int
	// Error is the first exception that the command printed shortly before its end, and At is the time of that line or of the end.
	// For a likely consequence of another worker's failure, At includes causeLead.
	Error string
	At    time.Time
	// Stopped is true if the command was terminated before it ended.
	Stopped bool
}

const (
	// stopTimeout is how long a command may take to end after SIGTERM before a restart. If the pod ends, the kubelet sets the limit.
	stopTimeout = 10 * time.Second
	// errorWindow is how long before the end of a command an exception can be its cause.
	errorWindow = 30 * time.Second
	// causeLead is how much later than its consequence a cause may be seen, because clocks differ and busy nodes read logs late.
	causeLead = 2 * time.Second
	// These are the exit codes of a shell for a missing command, and for a signal.
	notFound, signaled = 127, 128
	// terminated is the exit code of a worker whose pod ends, even if its command exits with 0: the work is not complete.
	terminated = signaled + int(syscall.SIGTERM)
)

// runProgram runs a command with its children, and terminates them when ctx ends.
func runProgram(ctx context.Context, children *reaper.Reaper, cmd *exec.Cmd) Outcome {
	output, input, err := os.Pipe()
	if err != nil {
		return Outcome{Code: 1, Error: err.Error(), At: time.Now()}
	}
	defer output.Close()
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = os.Stdout, input, &syscall.SysProcAttr{Setpgid: true}
	ended, err := children.Start(cmd)
	if _ = input.Close(); err != nil {
		return Outcome{Code: notFound, Error: "cannot start the command: " + whyNotStarted(cmd.Path, err), At: time.Now()}
	}
	var seen exceptions
	var copying sync.WaitGroup
	copying.Go(func() { _, _ = io.Copy(io.MultiWriter(&seen, os.Stderr), output) })
	group, o := -cmd.Process.Pid, Outcome{}
	var deadline <-chan time.Time
	var stopped time.Time
	for stop := ctx.Done(); o.At.IsZero(); {
		select {
		case <-stop:
			stopped = time.Now()
			_ = syscall.Kill(group, syscall.SIGTERM)                           // The command may have ended.
			if stop, o.Stopped = nil, true; context.Cause(ctx) == errRestart { //nolint:errorlint // The cause is not wrapped.
				deadline = time.After(stopTimeout)
			}
		case <-deadline:
			_ = syscall.Kill(group, syscall.SIGKILL)
		case status := <-ended:
			if o.At, o.Code = time.Now(), status.ExitStatus(); status.Signaled() {
				o.Code = signaled + int(status.Signal())
			}
		}
	}
	if os.Getpid() == 1 { // torchrun starts its processes in other groups, and they must not keep a GPU or a port.
		group = -1
	}
	_ = syscall.Kill(group, syscall.SIGKILL)
	_ = output.SetReadDeadline(time.Now().Add(time.Second))
	if copying.Wait(); len(seen.recent) > 0 && o.At.Sub(seen.recent[0].At) < errorWindow {
		o.Error, o.At = seen.recent[0].Error, seen.recent[0].At
	}
	if o.Error == "" && !o.Stopped && o.Code == signaled+int(syscall.SIGKILL) {
		o.Error = "the command was killed with SIGKILL, probably because it ran out of memory"
	}
	if o.Stopped && o.At.After(stopped) {
		o.At = o.At.Add(causeLead)
	} else if o.Code != 0 && lostPeer.MatchString(o.Error) {
		o.At = o.At.Add(causeLead)
		_ = pause.For(ctx, causeLead) // The report stops the peer, which may not have printed its exception yet.
	}
	return o
}

// whyNotStarted explains an error of exec. The kernel reports a missing interpreter as if the script were missing.
func whyNotStarted(path string, err error) string {
	file, notOpened := os.Open(path)
	if notOpened != nil {
		return err.Error()
	}
	defer file.Close()
	first, _ := bufio.NewReader(io.LimitReader(file, 256)).ReadString('\n') // A short line is complete.
	switch {
	case !errors.Is(err, fs.ErrNotExist) || !strings.HasPrefix(first, "#!"):
		return err.Error()
	case strings.HasSuffix(first, "\r\n"):
		return path + " has Windows line endings; save it with LF line endings"
	}
	return fmt.Sprintf("the image lacks the interpreter of %s: %s", path, strings.TrimSpace(first[2:]))
}

// lostPeer matches the errors of Python, PyTorch and TensorFlow for a broken connection.
var lostPeer = regexp.MustCompile(`(?i)connection|broken ?pipe|socket closed|DistNetworkError|ncclRemoteError|UnavailableError`)

// exceptions finds exceptions in a log. The first one usually causes the others, such as the report of a launcher.
type exceptions struct {
	line   []byte
	recent []Outcome
}

// Write reads a part of the log.
func (e *exceptions) Write(part []byte) (int, error) {
	const maxLine, maxRecent = 4 << 10, 100
	for text := range bytes.Lines(part) {
		if e.line = append(e.line, text[:min(len(text), maxLine-len(e.line))]...); !bytes.HasSuffix(text, []byte("\n")) {
			continue
		}
		if exception := logtail.Exception(string(e.line)); exception != "" {
			for len(e.recent) == maxRecent || len(e.recent) > 0 && time.Since(e.recent[0].At) > errorWindow {
				e.recent = e.recent[1:]
			}
			e.recent = append(e.recent, Outcome{Error: exception, At: time.Now()})
		}
		e.line = e.line[:0]
	}
	return len(part), nil
}
