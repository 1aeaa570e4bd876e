package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/opencontainers/go-digest"
	"k8s.io/apimachinery/pkg/util/sets"
)

// key identifies a manifest or a layer in a repository.
type key struct {
	repository string
	digest     digest.Digest
}

type tag struct{ repository, name string }

type blob struct {
	size    int64
	created time.Time
	// needed is the last time at which a push uploaded the blob, or checked that the blob exists.
	needed time.Time
}

type manifest struct {
	// parts are the configuration and the layers of an image, or the manifests of an index.
	parts []part
	// subject is the manifest that a signature or another artifact describes.
	subject digest.Digest
	// needed is the last time at which the manifest was pushed, lost a tag, or was found in use.
	needed time.Time
}

type part struct {
	Digest digest.Digest
	// Size is the size that the client has declared.
	Size int64
}

func parseManifest(payload []byte, needed time.Time) (*manifest, error) {
	var fields struct {
		SchemaVersion     int
		Config            part
		Layers, Manifests []part
		Subject           part
	}
	err := json.Unmarshal(payload, &fields)
	if err == nil && fields.SchemaVersion != 2 {
		err = errors.New("schemaVersion must be 2")
	}
	return &manifest{slices.Concat([]part{fields.Config}, fields.Layers, fields.Manifests), fields.Subject.Digest, needed}, err
}

// index is the content of a project. The writing process derives it from the files, and keeps it in memory.
type index struct {
	blobs     map[digest.Digest]*blob
	links     sets.Set[key]
	manifests map[key]*manifest
	tags      map[tag]digest.Digest
	// stored is the total size of the blobs.
	stored int64
}

func (p *Project) load(ctx context.Context) error {
	p.index = &index{
		blobs: map[digest.Digest]*blob{}, links: sets.New[key](), manifests: map[key]*manifest{}, tags: map[tag]digest.Digest{},
	}
	for _, dir := range []string{blobsDir, repositoriesDir} {
		files, err := p.list(ctx, dir)
		if err != nil {
			return err
		}
		for _, f := range files {
			if err := p.loadFile(ctx, f); err != nil {
				return fmt.Errorf("read %s: %w", f.Path(), err)
			}
		}
	}
	return nil
}

func (p *Project) loadFile(ctx context.Context, f driver.FileInfo) error {
	if m := blobFile.FindStringSubmatch(f.Path()); m != nil {
		p.addBlob(digestOf(m[1]), f.Size(), f.ModTime())
	} else if m := layerFile.FindStringSubmatch(f.Path()); m != nil {
		p.links.Insert(key{m[1], digestOf(m[2])})
	} else if m := uploadFile.FindStringSubmatch(f.Path()); m != nil {
		p.loadUpload(m[1], m[2], f)
	} else if m := tagFile.FindStringSubmatch(f.Path()); m != nil {
		link, err := p.files.GetContent(ctx, f.Path())
		p.tags[tag{m[1], m[2]}] = digest.Digest(link)
		return err
	} else if m := revisionFile.FindStringSubmatch(f.Path()); m != nil && p.blobs[digestOf(m[2])] != nil {
		payload, err := p.files.GetContent(ctx, blobDir(digestOf(m[2]))+"/data")
		if err == nil {
			p.manifests[key{m[1], digestOf(m[2])}], err = parseManifest(payload, f.ModTime())
		}
		return err
	}
	return nil
}

func (x *index) addBlob(d digest.Digest, size int64, now time.Time) {
	if x.blobs[d] == nil {
		x.blobs[d] = &blob{size: size, created: now}
		x.stored += size
	}
	x.blobs[d].needed = now
}

// referenced returns the blobs that belong to a manifest.
func (x *index) referenced() sets.Set[digest.Digest] {
	all := sets.New[digest.Digest]()
	for k, m := range x.manifests {
		all.Insert(k.digest)
		for _, part := range m.parts {
			all.Insert(part.Digest)
		}
	}
	return all
}

func (x *index) sizeOf(blobs sets.Set[digest.Digest]) (size int64) {
	for d := range blobs {
		if b := x.blobs[d]; b != nil {
			size += b.size
		}
	}
	return size
}

// used returns the bytes that count toward the quota.
func (x *index) used() int64 { return x.sizeOf(x.referenced()) }

// withParts adds a manifest and everything that it consists of to a set.
func (x *index) withParts(found sets.Set[key], k key) sets.Set[key] {
	if !found.Has(k) {
		found.Insert(k)
		if m := x.manifests[k]; m != nil {
			for _, part := range m.parts {
				x.withParts(found, key{k.repository, part.Digest})
			}
		}
	}
	return found
}

// parents maps each part to one of the manifests that contain it.
func (x *index) parents() map[key]digest.Digest {
	parents := map[key]digest.Digest{}
	for k, m := range x.manifests {
		for _, part := range m.parts {
			parents[key{k.repository, part.Digest}] = k.digest
		}
	}
	return parents
}

// tagsByManifest returns the sorted tags of each manifest.
func (x *index) tagsByManifest() map[key][]string {
	all := map[key][]string{}
	for t, d := range x.tags {
		all[key{t.repository, d}] = append(all[key{t.repository, d}], t.name)
	}
	for _, tags := range all {
		slices.Sort(tags)
	}
	return all
}

// entries returns the size of the index.
func (x *index) entries() int {
	n := len(x.blobs) + len(x.links) + len(x.tags)
	for _, m := range x.manifests {
		n += len(m.parts)
	}
	return n
}
