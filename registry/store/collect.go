package store

import (
	"context"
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

// Collect deletes the images that have had no tag and no pod for keepUntagged, unless that duration is zero. It then deletes
// the layers that belong to no image. Pushes to the project wait until Collect returns, and pulls continue.
func (p *Project) Collect(ctx context.Context, uses []Use, keepUntagged time.Duration) (result Collected, err error) {
	err = p.locked(ctx, func(ctx context.Context) error {
		before, tags, pods, expired := p.stored, p.tagsByManifest(), p.podsByManifest(uses), sets.New[key]()
		for k, m := range p.manifests {
			switch {
			case keepUntagged == 0, len(tags[k]) > 0, p.manifests[key{k.repository, m.subject}] != nil:
			case pods[k] > 0:
				if err := p.renew(ctx, k); err != nil {
					return err
				}
			case p.store.now().Sub(m.needed) > keepUntagged:
				expired.Insert(k)
			}
		}
		err := p.removeManifests(ctx, expired, uses)
		for k := range expired {
			if p.manifests[k] == nil {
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
