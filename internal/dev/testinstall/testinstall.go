// Package testinstall installs the third-party software that tests need into the user's cache.
package testinstall

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// Once runs the commands that populate a directory, unless an earlier run has completed them. It skips the test if a
// command fails, which fails CI.
func Once(t *testing.T, directory string, steps [][]string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(directory), 0o755); err != nil {
		t.Fatal(err)
	}
	lock, err := os.Create(directory + ".lock") // Tests of other packages may need the same directory.
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	marker := filepath.Join(directory, "whole")
	if _, err := os.Stat(marker); err == nil {
		return
	}
	for _, step := range steps {
		if text, err := exec.CommandContext(t.Context(), step[0], step[1:]...).CombinedOutput(); err != nil {
			t.Skipf("%v: %v\n%s", step, err, text)
		}
	}
	if err := os.WriteFile(marker, nil, 0o644); err != nil {
		t.Fatal(err)
	}
}
