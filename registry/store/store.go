// Package store keeps images in the storage format of the distribution project, and adds quotas, immutable tags and
// garbage collection.
//
// Each project has its own directory. Projects share no layers, so one project cannot affect the data of another, and
// garbage collection delays only the pushes of one project. Any process may read, but only one process may write.
package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"os"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/distribution/distribution/v3"
	"github.com/distribution/distribution/v3/registry/storage"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/distribution/distribution/v3/registry/storage/driver/filesystem"
	s3 "github.com/distribution/distribution/v3/registry/storage/driver/s3-aws"
	"golang.org/x/sync/semaphore"
	"golang.org/x/sys/unix"
)

// diskReserve is the space that layers leave free on a volume, so that manifests and links can still be written.
const diskReserve = 16 << 20

// Store holds all projects and caches.
type Store struct {
	open func(ctx context.Context, dir string) (driver.StorageDriver, error)
	// free returns the number of bytes that the storage can still take.
	free     func() int64
	now      func() time.Time
	projects sync.Map
}

// Open returns the store in a directory, or at a URL of the form s3://BUCKET/PREFIX?region=REGION&endpoint=URL.
func Open(location string) (*Store, error) {
	if strings.Contains(location, "://") {
		return openBucket(location)
	}
	return &Store{
		now: time.Now,
		open: func(_ context.Context, dir string) (driver.StorageDriver, error) {
			return filesystem.FromParameters(map[string]any{"rootdirectory": path.Join(location, dir)})
		},
		free: func() int64 {
			var volume unix.Statfs_t
			if unix.Statfs(location, &volume) != nil {
				return math.MaxInt64 // The next write reports the cause.
			}
			return int64(volume.Bavail*uint64(volume.Bsize)) - diskReserve
		},
	}, os.MkdirAll(location, 0o700)
}

func openBucket(location string) (*Store, error) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "s3" || u.Host == "" || u.User != nil {
		return nil, errors.New("invalid URL: use s3://BUCKET/PREFIX?region=REGION&endpoint=URL, without credentials")
	}
	query := u.Query()
	for name := range query {
		if name != "region" && name != "endpoint" {
			return nil, fmt.Errorf("unknown parameter %q: use only region and endpoint", name)
		}
	}
	return &Store{
		now: time.Now, free: func() int64 { return math.MaxInt64 },
		open: func(ctx context.Context, dir string) (driver.StorageDriver, error) {
			// The sizes are the defaults of s3.FromParameters, which refuses the regions that are newer than its SDK.
			return s3.New(ctx, s3.DriverParameters{
				Bucket: u.Host, RootDirectory: path.Join("/", u.Path, dir), Region: cmp.Or(query.Get("region"), "us-east-1"),
				RegionEndpoint: query.Get("endpoint"), ForcePathStyle: query.Has("endpoint"),
				Secure: true, V4Auth: true, StorageClass: "STANDARD", ObjectACL: "private",
				ChunkSize: 10 << 20, MultipartCopyChunkSize: 32 << 20, MultipartCopyThresholdSize: 32 << 20, MultipartCopyMaxConcurrency: 100,
			})
		},
	}, nil
}

// directory is one tree in distribution's format.
type directory struct {
	files    driver.StorageDriver
	registry distribution.Namespace
}

// openDirectory uses no descriptor cache, because such a cache would still list the layers that garbage collection has
// deleted. It enables no redirects, because nodes and users may be unable to reach the bucket.
func (s *Store) openDirectory(ctx context.Context, dir string) (d directory, err error) {
	if d.files, err = s.open(ctx, dir); err == nil {
		d.registry, err = storage.NewRegistry(ctx, d.files, storage.EnableValidateImageIndexImagesExist)
	}
	return d, err
}

// Project returns the project of a namespace. The name must be a DNS label.
func (s *Store) Project(ctx context.Context, name string) (*Project, error) {
	p, found := s.projects.Load(name)
	if !found {
		d, err := s.openDirectory(ctx, "projects/"+name)
		if err != nil {
			return nil, err
		}
		p, _ = s.projects.LoadOrStore(name, &Project{
			directory: d, name: name, store: s, uploads: map[string]*upload{}, transfers: semaphore.NewWeighted(maxTransfers),
		})
	}
	return p.(*Project), nil
}

// Projects returns the names of the projects that have data.
func (s *Store) Projects(ctx context.Context) ([]string, error) {
	files, err := s.open(ctx, "")
	if err != nil {
		return nil, err
	}
	names, err := files.List(ctx, "/projects")
	for i := range names {
		names[i] = path.Base(names[i])
	}
	return names, ignoreMissing(err)
}
