package store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/distribution/distribution/v3"
	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/registry/proxy"
	"github.com/distribution/distribution/v3/registry/storage"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/distribution/reference"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/singleflight"
)

const (
	// downloadTimeout limits the download of one layer from an upstream registry.
	downloadTimeout = time.Hour
	// connectTimeout is shorter than the 30 seconds for which containerd waits for a response.
	connectTimeout = 10 * time.Second
)

// Upstream describes the registry behind a pull-through cache.
type Upstream struct {
	Name               string
	URL                *url.URL
	Username, Password string
	// Size limits the cache, in bytes.
	Size int64
}

// Cache is a pull-through cache. Only the writing process may use it.
type Cache struct {
	directory
	upstream Upstream
	store    *Store

	connecting singleflight.Group
	proxy      distribution.Namespace
	// failed requests a new proxy. A proxy has no credentials if the upstream registry responded to its first request with an error.
	failed atomic.Bool

	mu sync.Mutex
	// downloads holds the layers that requests are waiting for.
	downloads map[digest.Digest]*download
}

type download struct{ size, requests int64 }

// Cache returns a pull-through cache. It does not contact the upstream registry.
func (s *Store) Cache(ctx context.Context, u Upstream) (*Cache, error) {
	d, err := s.openDirectory(ctx, "caches/"+u.Name)
	return &Cache{directory: d, upstream: u, store: s, downloads: map[digest.Digest]*download{}}, err
}

// Repository returns a repository of the upstream registry. While that registry is unreachable, the repository has only the
// cached content.
func (c *Cache) Repository(ctx context.Context, name string) (distribution.Repository, error) {
	if c.upstream.URL.Host == "registry-1.docker.io" && path.Dir(name) == "." {
		name = "library/" + name
	}
	named, err := reference.WithName(name)
	if err != nil {
		return nil, err
	}
	select {
	case connected := <-c.connecting.DoChan("", c.connect):
		if err = connected.Err; err == nil {
			return connected.Val.(distribution.Namespace).Repository(ctx, named)
		}
	case <-time.After(connectTimeout):
		err = context.DeadlineExceeded
	}
	if _, missing := c.files.Stat(ctx, repositoriesDir+"/"+name); missing != nil {
		return nil, Refuse(http.StatusBadGateway, "UNAVAILABLE", "the registry behind the cache %s is unreachable: %v", c.upstream.Name, err)
	}
	return c.registry.Repository(ctx, named)
}

func (c *Cache) connect() (_ any, err error) {
	if c.failed.Swap(false) || c.proxy == nil {
		server := *c.upstream.URL
		server.RawQuery, server.Path = "", ""
		c.proxy, err = proxy.NewRegistryPullThroughCache(context.Background(), c.registry, c.files, configuration.Proxy{
			RemoteURL: server.String(), Username: c.upstream.Username, Password: c.upstream.Password,
			TrustedRealms: c.upstream.URL.Query()["realm"], TTL: new(time.Duration), CacheWriteTimeout: new(downloadTimeout),
		})
	}
	return c.proxy, err
}

// CheckTag returns an error if a tag is not cached and the upstream registry fails. Distribution would report an unknown tag.
func (c *Cache) CheckTag(ctx context.Context, repository distribution.Repository, tag string) error {
	local, err := c.registry.Repository(ctx, repository.Named())
	if err != nil {
		return err
	}
	for _, r := range []distribution.Repository{local, repository} {
		if _, err := r.Tags(ctx).Get(ctx, tag); err == nil {
			return nil
		}
	}
	manifests, err := repository.Manifests(ctx)
	if err == nil {
		_, err = manifests.Exists(ctx, digest.FromString(tag)) // Only a request by digest returns the upstream error.
	}
	if err == nil {
		return nil
	}
	c.failed.Store(true)
	cause := err
	if request, is := errors.AsType[*url.Error](err); is {
		cause = request.Err // The URL of a token request contains the user name.
	}
	return Refuse(http.StatusFailedDependency, "DENIED", "the registry behind the cache %s did not serve %s (%.200v): check the name, "+
		"or ask an administrator to check the cache's credentials and connection", c.upstream.Name, repository.Named().Name(), cause)
}

// Has reports whether a layer of a repository is cached.
func (c *Cache) Has(ctx context.Context, repository reference.Named, d digest.Digest) bool {
	local, err := c.registry.Repository(ctx, repository)
	if err == nil {
		_, err = local.Blobs(ctx).Stat(ctx, d)
	}
	return err == nil
}

// Reserve makes space for the download of a layer. Call release after the download.
func (c *Cache) Reserve(ctx context.Context, d digest.Digest, size int64) (release func(), err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.downloads[d] == nil {
		if err := c.evict(ctx, size); err != nil {
			return nil, err
		}
		c.downloads[d] = &download{size: size}
	}
	c.downloads[d].requests++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.downloads[d].requests--; c.downloads[d].requests == 0 {
			delete(c.downloads, d)
		}
	}, nil
}

// Collect deletes the downloads that a crash has left, and the content that exceeds the size of the cache.
func (c *Cache) Collect(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	storage.PurgeUploads(ctx, c.files, c.store.now().Add(-downloadTimeout), true)
	return c.evict(ctx, 0)
}

// evict deletes the oldest blobs until the current downloads and size more bytes fit.
func (c *Cache) evict(ctx context.Context, size int64) error {
	total := size
	for _, d := range c.downloads {
		total += d.size
	}
	if total > c.upstream.Size {
		return tooLarge("the cache %s has %s, but its current downloads need %s: ask an administrator to raise registry.cacheSize",
			c.upstream.Name, formatSize(c.upstream.Size), formatSize(total))
	}
	files, err := c.list(ctx, blobsDir)
	if err != nil {
		return err
	}
	slices.SortFunc(files, func(a, b driver.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, f := range files {
		if m := blobFile.FindStringSubmatch(f.Path()); m == nil || c.downloads[digestOf(m[1])] != nil {
			continue
		}
		if total += f.Size(); total > c.upstream.Size {
			if err := ignoreMissing(c.files.Delete(ctx, path.Dir(f.Path()))); err != nil {
				return fmt.Errorf("evict a layer: %w", err)
			}
		}
	}
	if c.store.free() < size {
		return errDiskFull()
	}
	return nil
}
