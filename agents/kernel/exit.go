package kernel

import (
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/notebook/oom"
	"muster.sh/muster/internal/pod/logtail"
)

// OutOfMemory returns the explanation for a kernel that ran out of memory. limit is the memory limit, or "" if the
// limit is unknown.
func OutOfMemory(limit string) string {
	if limit != "" {
		limit = " (its limit is " + limit + ")"
	}
	return "it ran out of memory" + limit + ". To raise the limit, set KERNEL_MEMORY in the environment of JupyterLab or papermill"
}

// exitCause describes how the process ended.
func (p *process) exitCause() string {
	switch {
	case !p.status.Signaled():
		return fmt.Sprintf("it exited with code %d", p.status.ExitStatus())
	case p.status.Signal() != unix.SIGKILL:
	default:
		kills, known := oom.Own().Kills()
		if !known {
			return "it was killed. Most likely, " + OutOfMemory(oom.Own().Limit())
		}
		if kills > p.earlierKills {
			return OutOfMemory(oom.Own().Limit())
		}
	}
	return "it was killed by " + unix.SignalName(p.status.Signal())
}

// copyStderr copies the stderr of a kernel to the agent's stderr. The returned channel receives the end of the text
// after the last writer has closed the pipe.
func copyStderr(pipe *os.File) <-chan string {
	end := make(chan string, 1)
	go func() {
		defer func() { _ = pipe.Close() }() // It was only read.
		var last tail
		_, _ = io.Copy(io.MultiWriter(&last, os.Stderr), pipe) // There is nowhere to report an error.
		end <- string(last)
	}()
	return end
}

// tail is a writer that keeps only the last bytes.
type tail []byte

// Write implements io.Writer.
func (t *tail) Write(text []byte) (int, error) {
	const size = 4 << 10
	*t = append(*t, text...)
	*t = (*t)[max(0, len(*t)-size):]
	return len(text), nil
}

// lastError returns the line on the stderr of an exited process that best explains its exit, with a leading colon. It
// returns "" if there is no such line.
func (p *process) lastError() string {
	select {
	case text := <-p.stderr:
		if line := logtail.In(text); line != "" {
			return ": " + line
		}
	case <-time.After(time.Second): // A process outside the process group keeps the pipe open.
	}
	return ""
}
