// Package socketdir gives tests a directory for Unix sockets. The path of a socket is limited to 107 bytes, which a path from
// t.TempDir can exceed, because it contains the name of the test.
package socketdir

import (
	"os"
	"testing"
)

// New returns an empty directory with a short path. It is deleted when the test ends.
func New(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "s")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}
