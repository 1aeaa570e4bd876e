// Package buildonce creates the files and directories of a cache that several processes share.
package buildonce

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// Ensure calls build unless path exists, and then renames the result to path. An existing path is therefore always
// complete. Only one process builds at a time, and the others wait for it.
//
// build creates a file or a directory at result. It may write other files next to result. They are removed afterwards,
// or by the next build if the process is killed.
func Ensure(ctx context.Context, path string, build func(result string) error) error {
	if exists(path) {
		return nil
	}
	dir, name := filepath.Split(path)
	unlock, err := Lock(ctx, path+".lock")
	if err != nil {
		return err
	}
	defer unlock()
	if exists(path) {
		return nil
	}
	work := filepath.Join(dir, ".building-"+name)
	if err := errors.Join(os.RemoveAll(work), os.Mkdir(work, 0o755)); err != nil {
		return err
	}
	defer os.RemoveAll(work)
	result := filepath.Join(work, name)
	if err := build(result); err != nil {
		return err
	}
	return os.Rename(result, path)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Lock creates a file and its directory if necessary, and waits for an exclusive lock on the file. It tries once even if ctx is done.
// The kernel releases the lock if the process dies.
func Lock(ctx context.Context, path string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	ticker := time.NewTicker(100 * time.Millisecond) // A context cannot interrupt a blocking flock call.
	defer ticker.Stop()
	for {
		switch err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); {
		case err == nil:
			return func() { _ = file.Close() }, nil
		case !errors.Is(err, unix.EWOULDBLOCK):
			return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), file.Close())
		}
		select {
		case <-ctx.Done():
			return nil, errors.Join(fmt.Errorf("wait for a build in another process (%s): %w", path, ctx.Err()), file.Close())
		case <-ticker.C:
		}
	}
}
