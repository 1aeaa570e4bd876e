package store

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/distribution/distribution/v3"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/distribution/distribution/v3/registry/storage/driver/inmemory"
	"github.com/opencontainers/go-digest"
	v1 "github.com/opencontainers/image-spec/specs-go/v1"

	"muster.sh/muster/internal/registryapi"
)

const (
	imageType = "application/vnd.oci.image.manifest.v1+json"
	indexType = "application/vnd.oci.image.index.v1+json"
)

var errCrash = errors.New("the process has crashed")

// crashing is a storage that accepts a number of changes, and then no more.
type crashing struct {
	driver.StorageDriver
	changes int
}

func (c *crashing) change(apply func() error) error {
	if c.changes--; c.changes < 0 {
		return errCrash
	}
	return apply()
}

func (c *crashing) PutContent(ctx context.Context, path string, content []byte) error {
	return c.change(func() error { return c.StorageDriver.PutContent(ctx, path, content) })
}

func (c *crashing) Move(ctx context.Context, from, to string) error {
	return c.change(func() error { return c.StorageDriver.Move(ctx, from, to) })
}

func (c *crashing) Delete(ctx context.Context, path string) error {
	return c.change(func() error { return c.StorageDriver.Delete(ctx, path) })
}

type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

type fixture struct {
	*Project
	t       failer
	ctx     context.Context
	disk    *crashing
	policy  Policy
	elapsed time.Duration
}

func newFixture(t failer) *fixture {
	f := &fixture{t: t, ctx: context.Background(), disk: &crashing{StorageDriver: inmemory.New()}}
	f.restart()
	return f
}

func (f *fixture) restart() {
	f.disk.changes = math.MaxInt
	f.Project = f.reopen()
}

func (f *fixture) reopen() *Project {
	s := &Store{
		open: func(context.Context, string) (driver.StorageDriver, error) { return f.disk, nil },
		free: func() int64 { return math.MaxInt64 }, now: func() time.Time { return time.Now().Add(f.elapsed) },
	}
	p, err := s.Project(f.ctx, "team")
	f.must(err)
	return p
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatalf("%v", err)
	}
}

func (f *fixture) refused(err error, status int) {
	f.t.Helper()
	if refusal := (*Refusal)(nil); !errors.As(err, &refusal) || refusal.Status != status {
		f.t.Fatalf("got %v, want a refusal with the status %d", err, status)
	}
}

func ref(text string) registryapi.Reference {
	r, err := registryapi.ParseReference(text)
	if err != nil {
		panic(err)
	}
	return r
}

// layer returns 1,000 bytes for each letter of the name.
func layer(name string) []byte { return bytes.Repeat([]byte(name), 1000) }

func descriptor(mediaType string, content []byte) map[string]any {
	return map[string]any{"mediaType": mediaType, "digest": digest.FromBytes(content), "size": len(content)}
}

// manifestOf returns an image whose first layer is its configuration.
func manifestOf(layers ...string) []byte {
	var all []any
	for _, name := range layers {
		all = append(all, descriptor("application/octet-stream", layer(name)))
	}
	payload, _ := json.Marshal(map[string]any{"schemaVersion": 2, "mediaType": imageType, "config": all[0], "layers": all[1:]})
	return payload
}

func indexOf(platform []byte) []byte {
	payload, _ := json.Marshal(map[string]any{"schemaVersion": 2, "mediaType": indexType, "manifests": []any{descriptor(imageType, platform)}})
	return payload
}

// upload stores a layer as a client does: only if the repository lacks it.
func (f *fixture) upload(name string, content []byte) (err error) {
	repository, _ := f.Repository(f.ctx, name)
	blobs, d := repository.Blobs(f.ctx), digest.FromBytes(content)
	f.must(f.Retain(f.ctx, d))
	if _, err := blobs.Stat(f.ctx, d); err == nil {
		return nil
	}
	var w distribution.BlobWriter
	if refusal := f.StartUpload(f.ctx, name, func() (string, digest.Digest) {
		if w, err = blobs.Create(f.ctx); err != nil {
			return "", ""
		}
		return w.ID(), ""
	}); refusal != nil || err != nil {
		return errors.Join(refusal, err)
	}
	refusal := f.ContinueUpload(f.ctx, f.policy, Chunk{name, w.ID(), d, bytes.NewReader(content), -1}, func(body io.Reader) {
		if _, err = io.Copy(w, body); err == nil {
			_, err = w.Commit(f.ctx, v1.Descriptor{Digest: d})
		}
	})
	return errors.Join(refusal, err)
}

func (f *fixture) push(image string, layers ...string) error {
	for _, name := range layers {
		if err := f.upload(ref(image).Repository, layer(name)); err != nil {
			return err
		}
	}
	_, err := f.PutManifest(f.ctx, f.policy, ref(image), imageType, manifestOf(layers...))
	return err
}

// pull reads and verifies an image with distribution's code only, as another replica does.
func (f *fixture) pull(image registryapi.Reference) (digest.Digest, error) {
	repository, _ := f.Repository(f.ctx, image.Repository)
	if !image.IsDigest() {
		tagged, err := repository.Tags(f.ctx).Get(f.ctx, image.Version)
		if err != nil {
			return "", err
		}
		image.Version = tagged.Digest.String()
	}
	manifests, _ := repository.Manifests(f.ctx)
	m, err := manifests.Get(f.ctx, digest.Digest(image.Version))
	if err != nil {
		return "", err
	}
	for _, part := range m.References() {
		if part.MediaType == imageType {
			if _, err := f.pull(registryapi.Reference{Repository: image.Repository, Version: part.Digest.String()}); err != nil {
				return "", err
			}
		} else if content, err := repository.Blobs(f.ctx).Get(f.ctx, part.Digest); digest.FromBytes(content) != part.Digest {
			return "", fmt.Errorf("layer %s is damaged: %w", part.Digest, err)
		}
	}
	return digest.Digest(image.Version), nil
}

func (f *fixture) remove(image string, uses ...Use) error {
	_, err := f.Delete(f.ctx, f.policy, Deletion{Image: ref(image), Pods: map[string]Use{"pod": slices.Concat(uses...)}, Cascade: true})
	return err
}

func (f *fixture) collect(after time.Duration, uses ...Use) error {
	f.elapsed += after
	_, err := f.Collect(f.ctx, uses, Retention{KeepUntagged: 48 * time.Hour})
	return err
}

// onDisk returns the size of the layers, manifests and uploads.
func (f *fixture) onDisk() (size int64) {
	f.must(f.disk.Walk(f.ctx, "/", func(file driver.FileInfo) error {
		if bytes.HasSuffix([]byte(file.Path()), []byte("/data")) {
			size += file.Size()
		}
		return nil
	}))
	return size
}
