package sparkdist

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"muster.sh/muster/internal/dev/buildonce"
)

// cache is the directory that stores build results. A result is written under a temporary name, which contains
// tempMark, and is renamed when complete. Any other name therefore refers to a complete result.
type cache struct{ dir string }

const tempMark = ".tmp-"

// defaultCacheDir returns $XDG_CACHE_HOME/muster/spark.
func defaultCacheDir() (string, error) {
	base, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the user's cache directory (set XDG_CACHE_HOME): %w", err)
	}
	return filepath.Join(base, "muster", "spark"), nil
}

func (c cache) path(elem ...string) string {
	return filepath.Join(append([]string{c.dir}, elem...)...)
}

// lock waits for exclusive access to the cache, and returns a function that releases it.
func (c cache) lock(ctx context.Context, progress Progress) (unlock func(), err error) {
	withoutWaiting, cancel := context.WithCancel(ctx)
	cancel()
	if unlock, err = buildonce.Lock(withoutWaiting, c.path("lock")); errors.Is(err, context.Canceled) {
		err = progress.step("wait for another build of Spark", 0, func(func(int64)) error {
			unlock, err = buildonce.Lock(ctx, c.path("lock"))
			return err
		})
	}
	return unlock, err
}

// sweep removes temporary files that interrupted builds have left in dirs. The caller must hold the cache's lock.
func (c cache) sweep(dirs ...string) error {
	for _, dir := range dirs {
		left, err := filepath.Glob(c.path(dir, "*"+tempMark+"*"))
		if err != nil {
			return err
		}
		for _, path := range left {
			if err := os.RemoveAll(path); err != nil {
				return fmt.Errorf("clean the cache: %w", err)
			}
		}
	}
	return nil
}

// keepResults is the number of results of one kind that stay in the cache. Two are enough for callers that alternate
// between two versions.
const keepResults = 2

// prune removes the least recently used results in dir whose names begin with prefix. The caller must hold the lock.
func (c cache) prune(dir, prefix string) error {
	results, err := filepath.Glob(c.path(dir, prefix+"*"))
	if err != nil {
		return err
	}
	used := make(map[string]time.Time, len(results))
	for _, path := range results {
		info, err := os.Stat(path)
		if err != nil {
			return fmt.Errorf("clean the cache: %w", err)
		}
		used[path] = info.ModTime()
	}
	slices.SortFunc(results, func(a, b string) int { return used[b].Compare(used[a]) })
	for _, path := range results[min(keepResults, len(results)):] {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("clean the cache: %w", err)
		}
	}
	return nil
}

// once creates dest unless dest already exists. The function build must write the result to the temporary path that it
// receives, and that path is then renamed to dest.
func (c cache) once(dest string, build func(tmp string) error) error {
	if _, err := os.Stat(dest); err == nil {
		now := time.Now()
		return os.Chtimes(dest, now, now) // prune uses the modification time
	}
	if err := os.MkdirAll(filepath.Dir(dest), 0o755); err != nil {
		return err
	}
	tmp := fmt.Sprintf("%s%s%d", dest, tempMark, os.Getpid())
	defer os.RemoveAll(tmp)
	if err := build(tmp); err != nil {
		return err
	}
	return os.Rename(tmp, dest)
}

// key returns a short hash of all inputs of a result.
func key(parts ...string) string {
	h := sha256.New()
	for _, p := range parts {
		fmt.Fprintf(h, "%d:%s", len(p), p)
	}
	return hex.EncodeToString(h.Sum(nil))[:16]
}
