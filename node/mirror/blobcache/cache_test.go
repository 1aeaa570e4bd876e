package blobcache

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// add writes the first pieces of a blob with two whole pieces, all of whose bytes are name.
func add(t *testing.T, c *Cache, name byte, pieces int64) (*Reader, error) {
	t.Helper()
	content := bytes.Repeat([]byte{name}, 2*PieceSize)
	r, w, err := c.GetOrCreate(keyOf(name), fmt.Sprintf("sha256:%x", sha256.Sum256(content)), 2*PieceSize)
	for i := int64(0); err == nil && i < pieces; i++ {
		must(t, w.Append(Seal(i, bytes.Clone(content[:PieceSize]))))
	}
	return r, err
}

func keyOf(name byte) Key { return KeyOf("registry", string(name)) }

func addAll(t *testing.T, c *Cache, names string) {
	t.Helper()
	for _, name := range []byte(names) {
		r, err := add(t, c, name, 2)
		must(t, err)
		must(t, r.Close())
	}
}

func requireBlobs(t *testing.T, c *Cache, want string) {
	t.Helper()
	got := ""
	for _, name := range []byte("abcde") {
		if c.blobs[keyOf(name)] != nil {
			got += string(name)
		}
	}
	if files, err := os.ReadDir(c.dir); got != want || len(files) != len(want) {
		t.Fatalf("the cache has the blobs %q in %d files, want %q: %v", got, len(files), want, err)
	}
}

func TestTheLeastRecentlyUsedBlobWithoutAReaderIsEvicted(t *testing.T) {
	c, err := Open(t.TempDir(), Limits{MaxBytes: 6 * FrameSize})
	must(t, err)
	addAll(t, c, "abc")
	inUse := c.Get(keyOf('a'))
	must(t, c.Get(keyOf('b')).Close())
	addAll(t, c, "d")
	requireBlobs(t, c, "abd")
	if _, _, err := c.GetOrCreate(keyOf('e'), "", 5*PieceSize); !errors.Is(err, ErrFull) {
		t.Errorf("a blob that fits only without a blob in use got %v", err)
	}
	requireBlobs(t, c, "abd")
	must(t, inUse.Close())
	c.limits.MinFreePercent = 100
	c.Trim()
	requireBlobs(t, c, "")
}

func TestARestartKeepsOnlyCompleteBlobs(t *testing.T) {
	dir := t.TempDir()
	c, err := Open(dir, Limits{MaxBytes: 1 << 30})
	must(t, err)
	addAll(t, c, "a")
	_, err = add(t, c, 'b', 1)
	must(t, err)
	c, err = Open(dir, c.limits)
	must(t, err)
	requireBlobs(t, c, "a")
	r := c.Get(keyOf('a'))
	defer r.Close()
	if frame, err := r.Frame(t.Context(), 1, make([]byte, FrameSize)); err != nil || r.Size() != 2*PieceSize || frame[0] != 'a' {
		t.Errorf("a blob of %d bytes has the error %v", r.Size(), err)
	}
}

func TestADamagedBlobIsDeleted(t *testing.T) {
	c, err := Open(t.TempDir(), Limits{MaxBytes: 1 << 30})
	must(t, err)
	addAll(t, c, "a")
	must(t, os.WriteFile(filepath.Join(c.dir, string(keyOf('a'))), make([]byte, 2*FrameSize), 0o600))
	r := c.Get(keyOf('a'))
	defer r.Close()
	if _, err := r.Frame(t.Context(), 0, make([]byte, FrameSize)); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v", err)
	}
	requireBlobs(t, c, "")
}

func TestTheSizeOfAFileDeterminesTheSizeOfItsContent(t *testing.T) {
	for _, size := range []Size{1, PieceSize - 1, PieceSize, PieceSize + 1, 1 << 40} {
		if got := contentSize(size.Stored()); got != size {
			t.Errorf("got %d, want %d", got, size)
		}
	}
}
