package store

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/distribution/distribution/v3"
	"github.com/opencontainers/go-digest"
	"github.com/sirupsen/logrus"
	"pgregory.net/rapid"
)

// A crash may interrupt any operation after any write.
func TestCrashesNeitherLoseNorDamageImages(t *testing.T) {
	logrus.SetOutput(io.Discard)
	rapid.Check(t, func(t *rapid.T) {
		f, tags := newFixture(t), map[string]digest.Digest{}
		f.policy.Quota = rapid.Int64Range(4000, 15000).Draw(t, "quota")
		names := rapid.SampledFrom([]string{"app:1", "app:10", "app/tags:1"})
		layers := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "cc", "ddd", "eeee"}), 1, 4)
		// apply runs an operation that gives a tag the digest want. After a crash, the tag may also be unchanged.
		apply := func(t *rapid.T, image string, want digest.Digest, operation func() error) {
			f.disk.changes = rapid.OneOf(rapid.Just(1000), rapid.IntRange(0, 25)).Draw(t, "writes before a crash")
			err := operation()
			if refusal := (*Refusal)(nil); f.disk.changes < 0 {
				f.restart()
				if got, _ := f.pull(ref(image)); got == want {
					err = nil
				}
			} else if err != nil && (!errors.As(err, &refusal) || refusal.Status == http.StatusBadRequest) {
				t.Fatal(err)
			}
			if err == nil {
				tags[image] = want
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"push": func(t *rapid.T) {
				image, content := names.Draw(t, "image"), layers.Draw(t, "layers")
				apply(t, image, digest.FromBytes(manifestOf(content...)), func() error { return f.push(image, content...) })
			},
			"push an index": func(t *rapid.T) {
				image, content := names.Draw(t, "image"), layers.Draw(t, "layers")
				platform := manifestOf(content...)
				apply(t, image, digest.FromBytes(indexOf(platform)), func() error {
					err := f.push(ref(image).Repository+"@"+digest.FromBytes(platform).String(), content...)
					if err == nil {
						_, err = f.PutManifest(f.ctx, f.policy, ref(image), indexType, indexOf(platform))
					}
					return err
				})
			},
			"delete": func(t *rapid.T) {
				image := names.Draw(t, "image")
				apply(t, image, "", func() error { return f.remove(image) })
			},
			"collect": func(t *rapid.T) {
				after := time.Duration(rapid.IntRange(0, 60).Draw(t, "hours")) * time.Hour
				apply(t, "none:1", "", func() error { return f.collect(after) })
			},
			"": func(*rapid.T) { f.check(tags) },
		})
		f.disk.changes = 1000
		for image, d := range tags {
			if d != "" {
				f.must(f.remove(image))
			}
		}
		if f.must(f.collect(49 * time.Hour)); f.onDisk() != 0 {
			t.Fatalf("an empty project keeps %d bytes", f.onDisk())
		}
	})
}

func (f *fixture) check(tags map[string]digest.Digest) {
	for image, want := range tags {
		if got, err := f.pull(ref(image)); got != want || want == "" && !errors.As(err, &distribution.ErrTagUnknown{}) {
			f.t.Fatalf("%s is %q (%v), want %q", image, got, err, want)
		}
	}
	list, err := f.List(f.ctx, f.policy, nil)
	f.must(err)
	for _, image := range list.Images {
		_, err := f.pull(ref(image.Repository + "@" + image.Digest))
		f.must(err)
	}
	reread, err := f.reopen().List(f.ctx, f.policy, nil)
	if f.must(err); reread.UsedBytes != list.UsedBytes || len(reread.Images) != len(list.Images) || list.UsedBytes > f.policy.Quota {
		f.t.Fatalf("the project has %+v, and after a restart %+v", list, reread)
	}
}

func TestAPushOverQuotaLeavesNothingBehind(t *testing.T) {
	for name, layers := range map[string][]string{
		"one layer": {"aaaaaaa"}, "the image": {"aaaa", "bbbb"}, "twice the quota": {"aaaa", "bbbb", "cccc", "dddd", "eeee"},
	} {
		f := newFixture(t)
		f.policy.Quota = 6 << 10
		err := f.push("app:large", layers...)
		if f.refused(err, http.StatusRequestEntityTooLarge); !strings.Contains(err.Error(), "uses 0 B of 6.0 KiB") || f.onDisk() != 0 {
			t.Errorf("%s: %d bytes remain after the error %q", name, f.onDisk(), err)
		}
		f.must(f.push("app:small", "fffff"))
		f.policy.Quota = 1
		f.must(f.push("app:retagged", "fffff"))
		f.must(errors.Join(f.remove("app:small"), f.remove("app:retagged")))
	}
}

func TestTheOtherUploadsOfARefusedPushGetTheReason(t *testing.T) {
	f := newFixture(t)
	f.policy.Quota = 3000
	f.must(f.StartUpload(f.ctx, "app", func() (string, digest.Digest) { return "1", "" }))
	f.uploads["1"].size = 3000
	f.refused(f.push("app:1", "aa", "bb"), http.StatusRequestEntityTooLarge)
	f.refused(f.ContinueUpload(f.ctx, f.policy, Chunk{Repository: "app", ID: "1"}, nil), http.StatusRequestEntityTooLarge)
}

func TestDeletedImagesMakeSpaceOnAFullDisk(t *testing.T) {
	f := newFixture(t)
	f.store.free = func() int64 { return 5000 - f.onDisk() }
	f.must(f.push("app:1", "aaaa"))
	f.refused(f.push("app:2", "bbbb"), http.StatusRequestEntityTooLarge)
	f.must(f.remove("app:1"))
	f.must(f.push("app:2", "bbbb"))
}

func TestGarbageCollectionKeepsWhatIsNeeded(t *testing.T) {
	f, old := newFixture(t), "app@"+digest.FromBytes(manifestOf("a")).String()
	exists := func(when string, want bool) {
		t.Helper()
		if _, err := f.pull(ref(old)); (err == nil) != want {
			t.Fatalf("%s: the pull returns %v", when, err)
		}
	}
	f.must(errors.Join(f.push("app:latest", "a"), f.collect(100*time.Hour), f.push("app:latest", "b"), f.collect(47*time.Hour)))
	exists("soon after the tag has moved", true)
	f.must(f.collect(100*time.Hour, Use{ref(old)}))
	exists("while a pod uses the image", true)
	f.refused(f.remove(old, Use{ref(old)}), http.StatusConflict)
	f.must(f.collect(47 * time.Hour))
	exists("soon after the pod has ended", true)
	f.must(errors.Join(f.upload("app", layer("a")), f.upload("app", layer("c")), f.collect(2*time.Hour)))
	exists("after the retention", false)
	_, err := f.PutManifest(f.ctx, f.policy, ref("app:slow"), imageType, manifestOf("a", "c"))
	f.must(err)
}

func TestImmutableTags(t *testing.T) {
	f, signature := newFixture(t), "app:sha256-"+strings.Repeat("a", 64)+".sig"
	f.policy.ImmutableTags = []string{"v*", "s*"}
	f.must(errors.Join(f.push("app:v1", "a"), f.push("app:v1", "a"), f.push("app:dev", "a"), f.push("app:dev", "b")))
	f.must(errors.Join(f.push(signature, "c"), f.push(signature, "d")))
	f.refused(f.push("app:v1", "b"), http.StatusConflict)
	f.refused(f.remove("app:v1"), http.StatusConflict)
	f.refused(f.remove("app@"+digest.FromBytes(manifestOf("a")).String()), http.StatusConflict)
	f.refused(f.DeleteLayer(f.ctx, "app", digest.FromBytes(layer("a"))), http.StatusConflict)
}

func TestAnUploadAcceptsOneRequestAtATime(t *testing.T) {
	f, chunk := newFixture(t), Chunk{Repository: "app", ID: "1"}
	f.must(f.StartUpload(f.ctx, "app", func() (string, digest.Digest) { return chunk.ID, "" }))
	var second error
	f.must(f.ContinueUpload(f.ctx, f.policy, chunk, func(io.Reader) { second = f.ContinueUpload(f.ctx, f.policy, chunk, nil) }))
	f.refused(second, http.StatusRequestedRangeNotSatisfiable)
}

func FuzzManifest(f *testing.F) {
	valid := string(manifestOf("a"))
	for _, seed := range []string{
		valid, "", "null", `{"schemaVersion":1}`, `{"schemaVersion":2}`, strings.Replace(valid, "1000", "-9223372036854775808", 1),
		strings.Replace(valid, "sha256:", "../", 1), string(indexOf([]byte(valid))),
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		p := newFixture(t)
		p.policy.Quota = 1 << 50
		p.must(p.upload("app", layer("a")))
		if d, err := p.PutManifest(p.ctx, p.policy, ref("app:1"), imageType, payload); err != nil {
			p.refused(err, http.StatusBadRequest)
		} else {
			p.check(map[string]digest.Digest{"app:1": d})
		}
	})
}

func TestTheDeletedImagesOfAnotherProjectMakeSpace(t *testing.T) {
	f, other := newFixture(t), newFixture(t)
	f.store.projects.Store("other", other.Project)
	f.store.free = func() int64 { return 5000 - f.onDisk() - other.onDisk() }
	f.must(other.push("app:1", "aaaa"))
	f.refused(f.push("app:1", "bbbb"), http.StatusRequestEntityTooLarge)
	f.must(errors.Join(other.remove("app:1"), f.push("app:1", "bbbb")))
}

func TestADryRunNamesTheImagesThatACollectionDeletes(t *testing.T) {
	f, old := newFixture(t), ref("app@"+digest.FromBytes(manifestOf("a")).String())
	f.must(errors.Join(f.push("app:1", "a"), f.push("app:1", "b")))
	f.elapsed = 48 * time.Hour
	for _, dryRun := range []bool{true, false} {
		collected, err := f.Collect(f.ctx, nil, Retention{KeepUntagged: time.Hour, DryRun: dryRun})
		f.must(err)
		if _, err := f.pull(old); len(collected.Images) != 1 || collected.Images[0] != old || (err == nil) != dryRun {
			t.Errorf("dry run %v: collected %v, and the pull returns %v", dryRun, collected.Images, err)
		}
	}
}

func TestABucketCanBeInARegionThatTheSDKLacks(t *testing.T) {
	s, err := Open("s3://images?region=mx-central-1")
	if err == nil {
		_, err = s.Project(t.Context(), "team") // This sends no request.
	}
	if err != nil {
		t.Error(err)
	}
}
