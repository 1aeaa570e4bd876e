package store

import (
	"archive/zip"
	"os"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
)

// Garbage collection would delete any file that it fails to recognize as a part of an image.
func TestImagesOfAnEarlierVersionSurviveGarbageCollection(t *testing.T) {
	f, dir := &fixture{t: t, ctx: t.Context()}, t.TempDir()
	archive, err := zip.OpenReader("testdata/version-1.zip")
	f.must(err)
	defer archive.Close()
	f.must(os.CopyFS(dir, archive))
	s, err := Open(dir)
	f.must(err)
	s.now = func() time.Time { return time.Now().Add(f.elapsed) }
	f.Project, err = s.Project(f.ctx, "team")
	f.must(err)
	f.must(f.collect(0))
	f.must(f.collect(100 * time.Hour))
	for image, manifest := range map[string][]byte{
		"app:1": manifestOf("a", "b"), "app:all": indexOf(manifestOf("a", "b")), "tools/lint:v2": manifestOf("a", "c"),
	} {
		if got, err := f.pull(ref(image)); got != digest.FromBytes(manifest) {
			t.Errorf("%s has the digest %q: %v", image, got, err)
		}
	}
}
