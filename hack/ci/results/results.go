// Package results stores the results of passed checks, together with the state of the files that they read.
package results

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"time"

	"muster.sh/muster/hack/ci/snapshot"
)

// retention is how long a result is kept. It also limits how long an upgrade of the host's programs goes untested.
const retention = 14 * 24 * time.Hour

// Result describes a check that passed.
type Result struct {
	Inputs []snapshot.Input
	Tests  []Test
}

// Test is the outcome of one test or subtest.
type Test struct {
	Name    string
	Action  string // pass, fail or skip
	Seconds float64
	Slow    bool   `json:",omitempty"` // the test skipped itself because it belongs in a suite
	Reason  string `json:",omitempty"` // the message of a skipped test
}

// Store is a directory of results. A key identifies a check by everything but the files that it reads, and can have
// results for several states of those files. Each result is a file that is named after the digest of its inputs.
type Store struct {
	Dir   string
	Files *snapshot.Snapshot
}

// Get returns a result whose inputs are unchanged.
func (s Store) Get(key string) (Result, bool) {
	for _, result := range s.current(key) {
		return result, true
	}
	return Result{}, false
}

// Put stores a result, unless its inputs are unknown.
func (s Store) Put(key string, result Result) error {
	if result.Inputs == nil {
		return nil
	}
	data, err := json.Marshal(result)
	if err := errors.Join(err, os.MkdirAll(filepath.Join(s.Dir, key), 0o755)); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(s.Dir, key, s.Files.Digest(result.Inputs...)), data, 0o644)
}

// Forget deletes the results that Get would return, so that an earlier pass does not hide a later failure.
func (s Store) Forget(key string) (err error) {
	for file := range s.current(key) {
		err = errors.Join(err, os.RemoveAll(file))
	}
	return err
}

// current returns the results whose inputs are unchanged, by file name. An unreadable or incomplete file is ignored.
func (s Store) current(key string) map[string]Result {
	found := map[string]Result{}
	entries, _ := os.ReadDir(filepath.Join(s.Dir, key))
	for _, entry := range entries {
		file := filepath.Join(s.Dir, key, entry.Name())
		data, _ := os.ReadFile(file)
		var result Result
		if json.Unmarshal(data, &result) == nil && s.Files.Digest(result.Inputs...) == entry.Name() {
			found[file] = result
		}
	}
	return found
}

// CreateReport creates a file for the output of a failed run. It expires like a result.
func (s Store) CreateReport() (*os.File, error) {
	dir := filepath.Join(s.Dir, "failures")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	return os.CreateTemp(dir, "*.txt")
}

// Trim deletes expired results. It ignores errors, because other processes may trim the store at the same time.
func (s Store) Trim() {
	files, _ := filepath.Glob(filepath.Join(s.Dir, "*", "*"))
	for _, file := range files {
		if info, err := os.Stat(file); err == nil && time.Since(info.ModTime()) > retention {
			_, _ = os.Remove(file), os.Remove(filepath.Dir(file))
		}
	}
}
