package store

import (
	"context"
	"errors"
	"regexp"

	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/opencontainers/go-digest"
)

// This file has the paths of distribution's storage format. The library does not export them, and its own garbage collector
// can keep neither the images that pods use nor the layers of a push in progress.

const (
	blobsDir        = "/docker/registry/v2/blobs/sha256"
	repositoriesDir = "/docker/registry/v2/repositories"
)

var (
	blobFile = regexp.MustCompile(`^` + blobsDir + `/../([0-9a-f]{64})/data$`)
	// The groups are the repository within its project, and a digest, a tag or the ID of an upload. No part of a
	// repository's name starts with an underscore.
	layerFile    = repositoryFile(`_layers/sha256/([0-9a-f]{64})/link`)
	revisionFile = repositoryFile(`_manifests/revisions/sha256/([0-9a-f]{64})/link`)
	tagFile      = repositoryFile(`_manifests/tags/([^/]+)/current/link`)
	uploadFile   = repositoryFile(`_uploads/([^/]+)/(?:data|startedat)`)
)

func repositoryFile(pattern string) *regexp.Regexp {
	return regexp.MustCompile(`^` + repositoriesDir + `/[^/]+/((?:[^_/][^/]*/)*[^_/][^/]*)/` + pattern + `$`)
}

func digestOf(hex string) digest.Digest { return digest.NewDigestFromEncoded(digest.SHA256, hex) }

func blobDir(d digest.Digest) string { return blobsDir + "/" + d.Encoded()[:2] + "/" + d.Encoded() }

func (p *Project) repositoryDir(repository string) string {
	return repositoriesDir + "/" + p.name + "/" + repository
}

func (p *Project) layerDir(k key) string {
	return p.repositoryDir(k.repository) + "/_layers/sha256/" + k.digest.Encoded()
}

func (p *Project) revisionDir(k key) string {
	return p.repositoryDir(k.repository) + "/_manifests/revisions/sha256/" + k.digest.Encoded()
}

func (p *Project) tagDir(t tag) string {
	return p.repositoryDir(t.repository) + "/_manifests/tags/" + t.name
}

func (p *Project) uploadDir(repository, id string) string {
	return p.repositoryDir(repository) + "/_uploads/" + id
}

// list returns the files below a directory. It skips the subdirectories that disappear, as uploads do at any time. A listing
// that ended there instead would make garbage collection delete layers that are in use.
func (d *directory) list(ctx context.Context, dir string) (files []driver.FileInfo, err error) {
	if d.files.Name() != "filesystem" { // A bucket has no directories, and lists many files in one request.
		err = d.files.Walk(ctx, dir, func(f driver.FileInfo) error {
			if !f.IsDir() {
				files = append(files, f)
			}
			return nil
		})
		return files, ignoreMissing(err)
	}
	for pending := []string{dir}; len(pending) > 0; pending = pending[1:] {
		f, err := d.files.Stat(ctx, pending[0])
		var children []string
		if err == nil && f.IsDir() {
			children, err = d.files.List(ctx, f.Path())
		} else if err == nil {
			files = append(files, f)
		}
		if pending = append(pending, children...); ignoreMissing(err) != nil {
			return nil, err
		}
	}
	return files, nil
}

func ignoreMissing(err error) error {
	if errors.As(err, &driver.PathNotFoundError{}) {
		return nil
	}
	return err
}
