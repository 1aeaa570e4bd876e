package store

import (
	"bytes"
	"errors"
	"net/http"
	"testing"

	"github.com/opencontainers/go-digest"
)

func onVolume(t *testing.T) *fixture {
	f := newFixture(t)
	s, err := Open(t.TempDir())
	f.must(err)
	f.Project, err = s.Project(f.ctx, "team")
	f.must(err)
	return f
}

func TestARestoreAddsOnlyCompleteImages(t *testing.T) {
	source := onVolume(t)
	source.must(errors.Join(source.push("app:1", "a", "b"), source.push("app:2", "c")))
	var backup bytes.Buffer
	_, err := source.store.Backup(source.ctx, &backup)
	source.must(err)
	f := onVolume(t)
	f.must(f.push("app:2", "newer"))
	for size := 0; size < backup.Len(); size += 397 {
		if _, err := f.store.Restore(f.ctx, bytes.NewReader(backup.Bytes()[:size])); err == nil {
			t.Fatalf("a backup that ends after %d bytes was accepted", size)
		}
		f.index = nil
		list, err := f.List(f.ctx, f.policy, nil)
		f.must(err)
		for _, image := range list.Images {
			_, err := f.pull(ref("app@" + image.Digest))
			f.must(err)
		}
	}
	_, err = f.store.Restore(f.ctx, &backup)
	f.must(err)
	for image, want := range map[string][]byte{"app:1": manifestOf("a", "b"), "app:2": manifestOf("newer")} {
		if got, err := f.pull(ref(image)); got != digest.FromBytes(want) {
			t.Errorf("%s is %s (%v)", image, got, err)
		}
	}
}

func TestANewNamespaceDoesNotGetTheImagesOfADeletedOne(t *testing.T) {
	f := newFixture(t)
	f.must(f.Claim(f.ctx, Owner{"cluster", "first", ""}))
	f.refused(f.Claim(f.ctx, Owner{"cluster", "second", ""}), http.StatusConflict)
	f.must(f.Claim(f.ctx, Owner{"cluster", "second", "first"}))
	f.refused(f.Claim(f.ctx, Owner{"restored", "third", "another"}), http.StatusConflict)
	f.must(f.Claim(f.ctx, Owner{"restored", "third", ""}))
	f.must(f.Claim(f.ctx, Owner{"restored", "third", "first"}))
	f.restart()
	f.refused(f.Claim(f.ctx, Owner{"restored", "fourth", ""}), http.StatusConflict)
}

func TestARestoreToANewClusterKeepsTheOwner(t *testing.T) {
	source, f := onVolume(t), onVolume(t)
	source.must(errors.Join(source.Claim(source.ctx, Owner{"old", "deleted", ""}), source.push("app:1", "a")))
	var backup bytes.Buffer
	_, err := source.store.Backup(source.ctx, &backup)
	source.must(err)
	_, err = f.store.Restore(f.ctx, &backup)
	f.must(err)
	f.refused(f.Claim(f.ctx, Owner{"new", "other", ""}), http.StatusConflict)
	f.refused(f.Claim(f.ctx, Owner{"new", "other", "recreated"}), http.StatusConflict)
	f.must(f.Claim(f.ctx, Owner{"new", "heir", "deleted"}))
}
