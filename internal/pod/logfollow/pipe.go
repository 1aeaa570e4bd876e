package logfollow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// OpenPipe creates and opens a named pipe. Both sides open the pipe for reading and writing, so that either side can
// restart without the other side losing data.
func OpenPipe(path string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	if err := unix.Mkfifo(path, 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("create pipe %s: %w", path, err)
	}
	return os.OpenFile(path, os.O_RDWR|unix.O_NOFOLLOW, 0)
}

// Relay copies a named pipe to out until ctx is done and the pipe is empty.
func Relay(ctx context.Context, path string, out io.Writer) error {
	pipe, err := OpenPipe(path)
	if err != nil {
		return err
	}
	defer func() { _ = pipe.Close() }() // it is only read
	defer context.AfterFunc(ctx, func() { _ = pipe.SetReadDeadline(time.Now()) })()
	// Hide the file's WriteTo method, so that the copy uses plain reads that respect the deadline.
	if _, err := io.Copy(out, struct{ io.Reader }{pipe}); !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	raw, err := pipe.SyscallConn()
	if err != nil {
		return err
	}
	rest, n := make([]byte, 1<<20), 0 // A pipe holds at most 1 MiB, and an empty pipe fails with EAGAIN.
	if err := raw.Control(func(fd uintptr) { n, _ = unix.Read(int(fd), rest) }); err != nil || n <= 0 {
		return err
	}
	_, err = out.Write(rest[:n])
	return err
}
