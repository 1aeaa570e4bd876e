// Package testinstall installs the third-party software that tests need into the user's cache.
package testinstall

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"muster.sh/muster/internal/dev/buildonce"
)

// timeout limits one installation.
const timeout = 10 * time.Minute

// PythonFolder returns the host's cache directory for Python libraries. Real nodes that mount this directory also see
// libraries that are downloaded later.
func PythonFolder(t *testing.T) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(cache, "muster", "python")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Venv returns the Python of a virtual environment with the given name. On first use, it runs "pip install" with each list of arguments.
func Venv(t *testing.T, name string, installs ...[]string) string {
	t.Helper()
	dir := filepath.Join(PythonFolder(t), name)
	python := filepath.Join(dir, "bin", "python")
	steps := [][]string{{"python3", "-m", "venv", dir}}
	for _, arguments := range installs {
		steps = append(steps, append([]string{python, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"}, arguments...))
	}
	Once(t, dir, steps)
	return python
}

// Once runs the commands that populate a directory, unless an earlier run has completed them. It skips the test if a
// command fails, which fails CI.
func Once(t *testing.T, directory string, steps [][]string) {
	t.Helper()
	unlock, err := buildonce.Lock(t.Context(), directory+".lock") // Tests of other packages may need the same directory.
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	marker := filepath.Join(directory, "whole")
	if _, err := os.Stat(marker); err == nil {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for _, step := range steps {
		if text, err := exec.CommandContext(ctx, step[0], step[1:]...).CombinedOutput(); err != nil {
			t.Skipf("%v: %v\n%s", step, err, text)
		}
	}
	if err := os.WriteFile(marker, nil, 0o644); err != nil {
		t.Fatal(err)
	}
}
