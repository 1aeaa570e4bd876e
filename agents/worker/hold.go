package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/script"
	"muster.sh/muster/internal/pause"
)

const holdInterval = 200 * time.Millisecond

// aliveFile returns the file whose time is the last sign of an interactive job's client. It is next to this binary.
func aliveFile() string { return filepath.Join(filepath.Dir(os.Args[0]), "alive") }

// hold creates a file, and waits until the file is removed or has not changed for a timeout.
func hold(ctx context.Context, file string, timeout time.Duration) *Outcome {
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		return &Outcome{Code: 1, Error: err.Error()}
	}
	for pause.For(ctx, holdInterval) == nil {
		info, err := os.Stat(file)
		if err != nil {
			return &Outcome{}
		}
		if time.Since(info.ModTime()) > timeout {
			return &Outcome{Code: script.AbandonedExitCode, Error: "the interactive job had no client for " + timespan.Format(timeout)}
		}
	}
	return &Outcome{Code: terminated}
}

// KeepAlive waits until the folder of an interactive job is unpacked, and then writes a line. It keeps the job running as long as
// it reads bytes, and ends the job if it reads script.Release. The end of the input only means that the connection is lost.
func KeepAlive(ctx context.Context, in io.Reader, out io.Writer) error {
	return keepFile(ctx, aliveFile(), in, out)
}

func keepFile(ctx context.Context, file string, in io.Reader, out io.Writer) error {
	touch := func() error { return os.Chtimes(file, time.Now(), time.Now()) }
	for touch() != nil {
		if err := pause.For(ctx, holdInterval); err != nil {
			return err
		}
	}
	fmt.Fprintln(out, "ready")
	for buffer := make([]byte, 64); ; {
		if n, err := in.Read(buffer); slices.Contains(buffer[:n], script.Release) {
			return os.Remove(file)
		} else if err := errors.Join(err, touch()); err != nil {
			return err
		}
	}
}
