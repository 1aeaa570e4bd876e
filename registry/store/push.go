package store

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/distribution/distribution/v3"
	"github.com/opencontainers/go-digest"
	"k8s.io/apimachinery/pkg/util/sets"

	"muster.sh/muster/internal/registryapi"
)

const (
	// maxEntries bounds the memory of a project's index, which a quota in bytes does not.
	maxEntries = 250_000
	// maxDeclaredSize keeps the sum of the sizes that a manifest declares from overflowing.
	maxDeclaredSize = 1 << 40
	// maxDigestLength is the length of a SHA-512 digest.
	maxDigestLength = 135
)

// PutManifest stores a manifest under a tag or its digest, and returns the digest.
func (p *Project) PutManifest(
	ctx context.Context, policy Policy, r registryapi.Reference, mediaType string, payload []byte,
) (digest.Digest, error) {
	parsed, descriptor, err := distribution.UnmarshalManifest(mediaType, payload)
	m, parseErr := parseManifest(payload, p.store.now())
	if err = errors.Join(err, parseErr); err != nil {
		return "", Refuse(http.StatusBadRequest, "MANIFEST_INVALID", "invalid manifest: %.200v", err)
	}
	k, t := key{r.Repository, descriptor.Digest}, tag{r.Repository, r.Version}
	if len(m.subject) > maxDigestLength || slices.ContainsFunc(m.parts, func(p part) bool { return len(p.Digest) > maxDigestLength }) {
		return "", Refuse(http.StatusBadRequest, "MANIFEST_INVALID", "the manifest contains an invalid digest")
	} else if r.IsDigest() && r.Version != k.digest.String() {
		return "", Refuse(http.StatusBadRequest, "DIGEST_INVALID", "the manifest has the digest %s", k.digest)
	}
	return k.digest, p.locked(ctx, func(ctx context.Context) error {
		previous := key{r.Repository, p.tags[t]}
		if previous.digest != "" && previous != k && policy.isImmutable(t.name) {
			return conflict("the tag %s is immutable, and names another image: push the image with a new tag", r)
		}
		if err := p.admit(ctx, policy, part{k.digest, descriptor.Size}, m); err != nil {
			return err
		}
		repository, err := p.Repository(ctx, r.Repository)
		if err != nil {
			return err
		}
		if err := writeManifest(ctx, repository, parsed); err != nil {
			return err
		}
		p.addBlob(k.digest, descriptor.Size, m.needed)
		if p.manifests[k] = m; r.IsDigest() {
			return nil
		}
		if err := p.renew(ctx, previous); err != nil {
			return err
		}
		p.tags[t] = k.digest
		return repository.Tags(ctx).Tag(ctx, t.name, descriptor)
	})
}

func writeManifest(ctx context.Context, repository distribution.Repository, m distribution.Manifest) error {
	manifests, err := repository.Manifests(ctx)
	if err == nil {
		_, err = manifests.Put(ctx, m)
	}
	if errors.As(err, &distribution.ErrManifestVerification{}) {
		return Refuse(http.StatusBadRequest, "MANIFEST_BLOB_UNKNOWN", "the image is incomplete, so push it again: %.300v", err)
	}
	return err
}

// admit checks that a manifest fits into the project. If it exceeds the quota, admit deletes its new layers.
func (p *Project) admit(ctx context.Context, policy Policy, self part, m *manifest) error {
	if err := p.checkEntries(len(m.parts)); err != nil {
		return err
	}
	referenced, added, more := p.referenced(), sets.New[digest.Digest](), int64(0)
	for _, part := range append([]part{self}, m.parts...) {
		if referenced.Has(part.Digest) || added.Has(part.Digest) {
			continue
		}
		if b := p.blobs[part.Digest]; b != nil {
			part.Size = b.size
		}
		added.Insert(part.Digest)
		more += min(max(part.Size, 0), maxDeclaredSize)
	}
	if policy.Quota == 0 || more == 0 || p.sizeOf(referenced)+more <= policy.Quota {
		return nil
	}
	for d := range added {
		if b := p.blobs[d]; b != nil {
			b.needed = time.Time{}
		}
	}
	if err := p.sweep(ctx, pushTimeout); err != nil {
		return err
	}
	return p.errQuota(policy, more)
}

// checkEntries checks that the index and the volume have space for more small files. They may use half of the reserve.
func (p *Project) checkEntries(more int) error {
	if p.store.free() < -diskReserve/2 {
		return errDiskFull()
	}
	if p.entries()+more > maxEntries {
		return tooLarge("project %s has reached the limit of %d tags, layers and references to layers: delete images", p.name, maxEntries)
	}
	return nil
}

// renew restarts the time for which a manifest is kept without a tag. The time of its link records the start.
func (p *Project) renew(ctx context.Context, k key) error {
	m := p.manifests[k]
	if m == nil {
		return nil
	}
	m.needed = p.store.now()
	return p.files.PutContent(ctx, p.revisionDir(k)+"/link", []byte(k.digest))
}

// Retain protects a layer from garbage collection, because a push relies on it instead of uploading it.
func (p *Project) Retain(ctx context.Context, d digest.Digest) error {
	return p.locked(ctx, func(context.Context) error {
		if b := p.blobs[d]; b != nil {
			b.needed = p.store.now()
		}
		return nil
	})
}
