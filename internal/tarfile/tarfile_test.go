package tarfile

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestExtractWritesOnlyBelowItsDestination(t *testing.T) {
	base := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		parent, err := os.MkdirTemp(base, "")
		if err != nil {
			t.Fatal(err)
		}
		neighbor, dest := filepath.Join(parent, "neighbor"), filepath.Join(parent, "dest")
		if err := os.WriteFile(neighbor, []byte("mine"), 0o600); err != nil {
			t.Fatal(err)
		}
		top := rapid.SampledFrom([]string{".", "top"}).Draw(t, "top")
		parts := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", ".", "..", "neighbor"}), 0, 3)
		name := func(label string) string {
			start := rapid.SampledFrom([]string{top, top, top, ".", "..", parent}).Draw(t, label)
			return strings.Join(append([]string{start}, parts.Draw(t, label)...), "/")
		}
		var data bytes.Buffer
		archive := tar.NewWriter(&data)
		for range rapid.IntRange(1, 6).Draw(t, "entries") {
			kind := rapid.SampledFrom([]byte{tar.TypeReg, tar.TypeDir, tar.TypeSymlink, tar.TypeLink, tar.TypeFifo}).Draw(t, "type")
			if err := archive.WriteHeader(&tar.Header{Typeflag: kind, Name: name("name"), Linkname: name("link"), Mode: 0o4777}); err != nil {
				t.Fatal(err)
			}
		}
		_, _ = Extract(&data, top, dest)
		entries, _ := os.ReadDir(parent)
		for _, e := range entries {
			if e.Name() != "dest" && e.Name() != "neighbor" || e.Type()&fs.ModeSymlink != 0 {
				t.Fatalf("created %v", e)
			}
		}
		if text, _ := os.ReadFile(neighbor); string(text) != "mine" {
			t.Fatalf("the neighbor has the content %q", text)
		}
	})
}

func TestATruncatedArchiveKeepsTheOldFile(t *testing.T) {
	var archive bytes.Buffer
	dest := filepath.Join(t.TempDir(), "model")
	if err := errors.Join(tar.NewWriter(&archive).WriteHeader(&tar.Header{Name: "model", Size: 9}), os.WriteFile(dest, []byte("old"), 0o600)); err != nil {
		t.Fatal(err)
	}
	_, err := Extract(&archive, "model", dest)
	text, _ := os.ReadFile(dest)
	if left, _ := os.ReadDir(filepath.Dir(dest)); err == nil || string(text) != "old" || len(left) != 1 {
		t.Errorf("got the error %v, the content %q and the files %v", err, text, left)
	}
}

func TestABrokenLinkInTheDestinationIsAPathError(t *testing.T) {
	var archive bytes.Buffer
	dest := t.TempDir()
	if err := errors.Join(tar.NewWriter(&archive).WriteHeader(&tar.Header{Name: "a/b"}), os.Symlink("..", filepath.Join(dest, "a"))); err != nil {
		t.Fatal(err)
	}
	_, err := Extract(&archive, ".", dest)
	if at, ok := errors.AsType[*fs.PathError](err); !ok || at.Path != filepath.Join(dest, "a") {
		t.Errorf("got %v", err)
	}
}
