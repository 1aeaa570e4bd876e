package store

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	"k8s.io/apimachinery/pkg/util/sets"

	"muster.sh/muster/internal/registryapi"
)

// Deletion describes a request to delete a tag, or a manifest with all of its tags.
type Deletion struct {
	Image registryapi.Reference
	// Pods protects the images of pods, by the name that a refusal shows.
	Pods map[string]Use
	// Cascade also deletes the image if no tag remains, and the platforms of the image.
	Cascade bool
}

// Delete deletes a tag or an image. The quota is free at once, and garbage collection deletes the layers.
func (p *Project) Delete(ctx context.Context, policy Policy, d Deletion) (*registryapi.ImageDeletion, error) {
	result := &registryapi.ImageDeletion{}
	return result, p.locked(ctx, func(ctx context.Context) error {
		k, before := p.resolve(d.Image), p.used()
		if p.manifests[k] == nil {
			return Refuse(http.StatusNotFound, "MANIFEST_UNKNOWN", "project %s has no image %s", p.name, d.Image)
		}
		tags := p.tagsByManifest()[k]
		removesImage := d.Image.IsDigest() || d.Cascade && len(tags) == 1 && p.parents()[k] == ""
		if !d.Image.IsDigest() {
			tags = []string{d.Image.Version}
		}
		if err := p.checkDeletion(policy, d, tags, removesImage); err != nil {
			return err
		}
		if !removesImage {
			if err := p.renew(ctx, k); err != nil {
				return err
			}
		}
		for _, name := range tags {
			delete(p.tags, tag{k.repository, name})
			if err := p.files.Delete(ctx, p.tagDir(tag{k.repository, name})); err != nil {
				return err
			}
		}
		doomed := sets.New[key]()
		if removesImage && d.Cascade {
			p.withParts(doomed, k)
		} else if removesImage {
			doomed.Insert(k)
		}
		err := p.removeManifests(ctx, doomed, slices.Collect(maps.Values(d.Pods)))
		*result = registryapi.ImageDeletion{
			Digest: k.digest.String(), RemainingTags: append([]string{}, p.tagsByManifest()[k]...), FreedBytes: before - p.used(),
		}
		return err
	})
}

func (p *Project) checkDeletion(policy Policy, d Deletion, tags []string, removesImage bool) error {
	k := p.resolve(d.Image)
	if i := slices.IndexFunc(tags, policy.isImmutable); i >= 0 {
		return conflict("the tag %s is immutable: ask an administrator to change the annotation %s of namespace %s",
			tags[i], registryapi.ImmutableTagsAnnotation, p.name)
	}
	if parent := p.parents()[k]; removesImage && parent != "" {
		return conflict("%s is a platform of %s@%s: delete that image instead", d.Image, k.repository, parent)
	}
	const maxNames = 3
	users := sets.New[string]()
	for name, use := range d.Pods {
		if slices.ContainsFunc(use, func(r registryapi.Reference) bool { return r == d.Image || removesImage && p.resolve(r) == k }) {
			users.Insert(name)
		}
	}
	if len(users) > 0 {
		return conflict("pods use %s, such as %s: stop them, or run muster image delete %[1]s -n %[3]s --force",
			d.Image, strings.Join(sets.List(users)[:min(len(users), maxNames)], ", "), p.name)
	}
	return nil
}

// removeManifests removes the candidates that have no tag, no pod and no parent. It removes an index before its platforms,
// so that a crash leaves no incomplete image.
func (p *Project) removeManifests(ctx context.Context, candidates sets.Set[key], uses []Use) error {
	tags, pods := p.tagsByManifest(), p.podsByManifest(uses)
	for removed := true; removed; {
		removed = false
		parents := p.parents()
		for k := range candidates {
			m := p.manifests[k]
			if m == nil || len(tags[k]) > 0 || pods[k] > 0 || parents[k] != "" {
				continue
			}
			if err := p.files.Delete(ctx, p.revisionDir(k)); err != nil {
				return err
			}
			delete(p.manifests, k)
			removed = true
			for _, part := range append([]part{{Digest: k.digest}}, m.parts...) {
				if b := p.blobs[part.Digest]; b != nil && !b.needed.After(m.needed) { // No later push relies on the layer.
					b.needed = time.Time{}
				}
			}
		}
	}
	return nil
}

// DeleteLayer removes a layer from a repository, unless an image of the repository contains the layer.
func (p *Project) DeleteLayer(ctx context.Context, repository string, d digest.Digest) error {
	return p.locked(ctx, func(ctx context.Context) error {
		k := key{repository, d}
		if !p.links.Has(k) {
			return Refuse(http.StatusNotFound, "BLOB_UNKNOWN", "repository %s has no layer %s", repository, d)
		} else if parent := p.parents()[k]; parent != "" {
			return conflict("the layer belongs to %s@%s: delete that image instead", repository, parent)
		}
		p.links.Delete(k)
		return ignoreMissing(p.files.Delete(ctx, p.layerDir(k)))
	})
}
