package store

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/distribution/distribution/v3"
	"github.com/distribution/reference"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/semaphore"
	"k8s.io/apimachinery/pkg/util/sets"

	"muster.sh/muster/internal/registryapi"
)

// Project holds the images of one namespace. Only the writing process may call methods other than Repository and Claim.
type Project struct {
	directory
	name      string
	store     *Store
	transfers *semaphore.Weighted
	// owner is the Owner of the last successful Claim.
	owner atomic.Value

	mu sync.Mutex
	*index
	uploads map[string]*upload
	// purged is the last time at which a limit removed the unfinished uploads. Their next requests get purgeReason.
	purged      time.Time
	purgeReason error
}

// Repository returns a repository of the project.
func (p *Project) Repository(ctx context.Context, name string) (distribution.Repository, error) {
	named, err := reference.WithName(p.name + "/" + name)
	if err != nil {
		return nil, err
	}
	return p.registry.Repository(ctx, named)
}

// locked calls change with a current index, and finishes the change even if the client disconnects.
func (p *Project) locked(ctx context.Context, change func(context.Context) error) (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx = context.WithoutCancel(ctx)
	if p.index == nil {
		err = p.load(ctx)
	}
	if err == nil {
		err = change(ctx)
	}
	if refusal := (*Refusal)(nil); err != nil && !errors.As(err, &refusal) {
		p.index = nil // The failed write may have taken effect.
	}
	return err
}

// resolve returns the manifest that a tag or a digest names. The manifest may not exist.
func (x *index) resolve(r registryapi.Reference) key {
	if r.IsDigest() {
		return key{r.Repository, digest.Digest(r.Version)}
	}
	return key{r.Repository, x.tags[tag{r.Repository, r.Version}]}
}

// podsByManifest counts the pods that use each manifest.
func (x *index) podsByManifest(uses []Use) map[key]int {
	pods := map[key]int{}
	for _, use := range uses {
		used := sets.New[key]()
		for _, r := range use {
			used.Insert(x.resolve(r))
		}
		for k := range used {
			pods[k]++
		}
	}
	return pods
}

// List returns the project's images and usage.
func (p *Project) List(ctx context.Context, policy Policy, uses []Use) (*registryapi.ImageProject, error) {
	list := &registryapi.ImageProject{
		Namespace: p.name, QuotaBytes: policy.Quota, ImmutableTags: append([]string{}, policy.ImmutableTags...),
		Images: []registryapi.RegistryImage{},
	}
	err := p.locked(ctx, func(context.Context) error {
		list.UsedBytes = p.used()
		tags, parents, pods := p.tagsByManifest(), p.parents(), p.podsByManifest(uses)
		for k := range p.manifests {
			if parents[k] != "" && len(tags[k]) == 0 {
				continue
			}
			image := registryapi.RegistryImage{
				Repository: k.repository, Digest: k.digest.String(), Tags: append([]string{}, tags[k]...), Pods: pods[k],
				Pushed: p.blobs[k.digest].created.UTC(), Immutable: slices.ContainsFunc(tags[k], policy.isImmutable),
			}
			for part := range p.withParts(sets.New[key](), k) {
				if b := p.blobs[part.digest]; b != nil {
					image.SizeBytes += b.size
				}
			}
			list.Images = append(list.Images, image)
		}
		return nil
	})
	slices.SortFunc(list.Images, func(a, b registryapi.RegistryImage) int {
		return cmp.Or(cmp.Compare(a.Repository, b.Repository), b.Pushed.Compare(a.Pushed), cmp.Compare(a.Digest, b.Digest))
	})
	return list, err
}
