package store

import (
	"context"
	"errors"
	"time"

	"github.com/opencontainers/go-digest"
	"k8s.io/apimachinery/pkg/util/sets"

	"muster.sh/muster/internal/registryapi"
)

// pushTimeout is how long garbage collection keeps the data of a push that has no manifest yet.
const pushTimeout = 24 * time.Hour

// Collected is the result of a garbage collection.
type Collected struct {
	Images []registryapi.Reference
	Bytes  int64
}

// Retention decides which images a garbage collection deletes.
type Retention struct {
	// KeepUntagged is how long an image without a tag stays after its last use. Zero means forever.
	KeepUntagged time.Duration
	// DryRun only reports the expired images.
	DryRun bool
}

// NoteUse restarts the retention of a pod's images. To save writes, it skips a retention that has only just started.
func (p *Project) NoteUse(ctx context.Context, use Use, r Retention) error {
	return p.locked(ctx, func(ctx context.Context) (err error) {
		for _, image := range use {
			k := p.resolve(image)
			if m := p.manifests[k]; m != nil && r.KeepUntagged > 0 && p.store.now().Sub(m.needed) > r.KeepUntagged/1000 {
				err = errors.Join(err, p.renew(ctx, k))
			}
		}
		return err
	})
}

// Has reports whether the project has an image.
func (p *Project) Has(ctx context.Context, image registryapi.Reference) (found bool, err error) {
	err = p.locked(ctx, func(context.Context) error {
		found = p.manifests[p.resolve(image)] != nil
		return nil
	})
	return found, err
}

// Collect deletes the images whose retention has expired, and then the layers that belong to no image.
// Pushes to the project wait until Collect returns, and pulls continue.
func (p *Project) Collect(ctx context.Context, uses []Use, r Retention) (result Collected, err error) {
	err = p.locked(ctx, func(ctx context.Context) error {
		before, tags, pods, expired := p.stored, p.tagsByManifest(), p.podsByManifest(uses), sets.New[key]()
		for k, m := range p.manifests {
			switch {
			case r.KeepUntagged == 0, len(tags[k]) > 0, p.manifests[key{k.repository, m.subject}] != nil:
			case pods[k] > 0:
				if err := p.renew(ctx, k); err != nil {
					return err
				}
			case p.store.now().Sub(m.needed) > r.KeepUntagged:
				expired.Insert(k)
			}
		}
		var err error
		if !r.DryRun {
			err = p.removeManifests(ctx, expired, uses)
		}
		parents := p.parents()
		for k := range expired {
			if p.manifests[k] == nil || r.DryRun && parents[k] == "" {
				result.Images = append(result.Images, registryapi.Reference{Repository: k.repository, Version: k.digest.String()})
			}
		}
		if err == nil {
			err = p.sweep(ctx, pushTimeout)
		}
		result.Bytes = before - p.stored
		return err
	})
	return result, err
}

// sweepIdleProjects frees the garbage of the projects that are not locked. The caller has locked a project, so it must not wait.
func (s *Store) sweepIdleProjects(ctx context.Context) {
	for _, value := range s.projects.Range {
		if p := value.(*Project); p.mu.TryLock() {
			if p.index != nil && p.sweep(ctx, idleTimeout) != nil {
				p.index = nil // The project's next collection reports the error.
			}
			p.mu.Unlock()
		}
	}
}

// sweep deletes the uploads, and the blobs without a manifest, that no push has needed for the time idle.
func (p *Project) sweep(ctx context.Context, idle time.Duration) error {
	cutoff, kept, garbage := p.store.now().Add(-idle), p.referenced(), sets.New[digest.Digest]()
	for id, u := range p.uploads {
		// Removing an empty upload would free no space.
		if u.busy || u.active.After(cutoff) || idle == 0 && u.size == 0 {
			kept.Insert(u.digest)
		} else if err := p.removeUpload(ctx, id); err != nil {
			return err
		}
	}
	for d, b := range p.blobs {
		if !kept.Has(d) && !b.needed.After(cutoff) {
			garbage.Insert(d)
		}
	}
	for k := range p.links {
		if garbage.Has(k.digest) {
			if err := ignoreMissing(p.files.Delete(ctx, p.layerDir(k))); err != nil {
				return err
			}
			p.links.Delete(k)
		}
	}
	for d := range garbage {
		if err := p.files.Delete(ctx, blobDir(d)); err != nil {
			return err
		}
		p.stored -= p.blobs[d].size
		delete(p.blobs, d)
	}
	return nil
}
