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
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	file, err := os.OpenFile(path+".lock", os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer file.Close() // releases the lock
	if err := lock(ctx, file); err != nil || exists(path) {
		return err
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

// lock polls for the lock on a file, because a context cannot interrupt a blocking flock call.
func lock(ctx context.Context, file *os.File) error {
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for {
		switch err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); {
		case err == nil:
			return nil
		case !errors.Is(err, unix.EWOULDBLOCK):
			return fmt.Errorf("lock %s: %w", file.Name(), err)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for a build in another process (%s): %w", file.Name(), ctx.Err())
		case <-ticker.C:
		}
	}
}
