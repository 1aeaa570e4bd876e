package store

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/opencontainers/go-digest"
	"k8s.io/apimachinery/pkg/util/validation"
)

// A backup is a .tar.gz archive with a directory for each project, in distribution's format. A push writes blobs, then layer links,
// then a revision and then a tag. A backup lists them in the opposite order, so every image that it finds is complete although
// pushes continue. The archive has them in the order of a push, so an interrupted restore leaves no incomplete image.

var linkFiles = []*regexp.Regexp{tagFile, revisionFile, layerFile}

// Backup writes the images of all projects, and returns the number of projects. Any process may call it.
func (s *Store) Backup(ctx context.Context, out io.Writer) (int, error) {
	names, err := s.Projects(ctx)
	if err != nil {
		return 0, err
	}
	checked, _ := gzip.NewWriterLevel(out, gzip.NoCompression) // Layers are compressed already, and the level is valid.
	archive := tar.NewWriter(checked)
	for _, name := range names {
		p, err := s.Project(ctx, name)
		if err == nil {
			err = p.backup(ctx, archive)
		}
		if err != nil {
			return 0, fmt.Errorf("project %s: %w", name, err)
		}
	}
	return len(names), errors.Join(archive.Close(), checked.Close())
}

func (p *Project) backup(ctx context.Context, archive *tar.Writer) error {
	add := func(file string, size int64, content io.Reader) error {
		err := archive.WriteHeader(&tar.Header{Name: p.name + file, Size: size, Mode: 0o600})
		if err == nil {
			_, err = io.Copy(archive, content)
		}
		return err
	}
	owner, err := p.files.GetContent(ctx, ownerFile)
	if err == nil {
		err = add(ownerFile, int64(len(owner)), bytes.NewReader(owner))
	}
	if ignoreMissing(err) != nil {
		return err
	}
	var links []string
	targets := map[string][]byte{}
	for _, pattern := range linkFiles {
		err := p.eachFile(ctx, repositoriesDir, pattern, func(f driver.FileInfo, content io.Reader) (err error) {
			links = append(links, f.Path())
			targets[f.Path()], err = io.ReadAll(content)
			return err
		})
		if err != nil {
			return err
		}
	}
	err = p.eachFile(ctx, blobsDir, blobFile, func(f driver.FileInfo, content io.Reader) error { return add(f.Path(), f.Size(), content) })
	for i := len(links) - 1; i >= 0 && err == nil; i-- {
		err = add(links[i], int64(len(targets[links[i]])), bytes.NewReader(targets[links[i]]))
	}
	return err
}

// eachFile reads the matching files below a directory, except those that are deleted meanwhile.
func (p *Project) eachFile(ctx context.Context, dir string, pattern *regexp.Regexp, read func(driver.FileInfo, io.Reader) error) error {
	files, err := p.list(ctx, dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		if !pattern.MatchString(f.Path()) {
			continue
		}
		content, err := p.files.Reader(ctx, f.Path(), 0)
		if err == nil {
			err = errors.Join(read(f, content), content.Close())
		}
		if ignoreMissing(err) != nil {
			return err
		}
	}
	return nil
}

// Restore adds the files of a backup that the store lacks, and returns their number. Existing tags keep their images.
// A running registry must restart afterward, because it keeps its index in memory.
func (s *Store) Restore(ctx context.Context, in io.Reader) (added int, err error) {
	checked, err := gzip.NewReader(in)
	if err != nil {
		return 0, fmt.Errorf("the input is not a backup of images: %w", err)
	}
	for archive := tar.NewReader(checked); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			_, err = io.Copy(io.Discard, io.LimitReader(checked, 1<<20)) // The checksum follows the archive's padding.
			return added, err
		} else if err != nil {
			return added, err
		}
		isNew, err := s.restoreFile(ctx, header, archive)
		if err != nil {
			return added, fmt.Errorf("restore %q: %w", header.Name, err)
		} else if isNew {
			added++
		}
	}
}

func (s *Store) restoreFile(ctx context.Context, header *tar.Header, content io.Reader) (isNew bool, err error) {
	name, _, _ := strings.Cut(header.Name, "/")
	file := strings.TrimPrefix(header.Name, name)
	blob := blobFile.FindStringSubmatch(file)
	isKnown := blob != nil || file == ownerFile || slices.ContainsFunc(linkFiles, func(r *regexp.Regexp) bool { return r.MatchString(file) })
	if validation.IsDNS1123Label(name) != nil || path.Clean(file) != file || !isKnown {
		return false, errors.New("a backup of images has no such file")
	}
	p, err := s.Project(ctx, name)
	if err != nil {
		return false, err
	} else if file == ownerFile {
		return false, p.restoreOwner(ctx, content)
	}
	if _, err := p.files.Stat(ctx, file); err == nil || ignoreMissing(err) != nil {
		return false, err
	} else if s.free() < header.Size {
		return false, errDiskFull()
	}
	const temporary = "/restoring"
	w, err := p.files.Writer(ctx, temporary, false)
	if err != nil {
		return false, err
	}
	written, err := digest.FromReader(io.TeeReader(content, w))
	if err == nil && blob != nil && written != digestOf(blob[1]) {
		err = errors.New("the content does not match its digest")
	}
	if err != nil {
		return false, errors.Join(err, w.Cancel(ctx))
	}
	if err := errors.Join(w.Commit(ctx), w.Close()); err != nil {
		return false, err
	}
	return true, p.files.Move(ctx, temporary, file)
}
