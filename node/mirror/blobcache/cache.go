// Package blobcache stores image layers on disk, and lets readers follow a layer while it is being downloaded.
//
// A blob's file is a sequence of frames. A frame is a piece of the content, followed by a checksum. Nodes send each other
// the frames unchanged, so the checksums detect damage on any disk or node since the download from the registry. They do
// not detect forgery. For that, the last piece becomes readable only after the whole content has matched its digest.
package blobcache

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Key identifies a blob of one registry.
type Key string

// KeyOf returns the key of a blob. It includes the registry, because a tenant's own registry could claim to have any digest.
func KeyOf(registry, digest string) Key {
	sum := sha256.Sum256([]byte(registry + "@" + digest))
	return Key(hex.EncodeToString(sum[:]))
}

const (
	partialSuffix = ".partial"
	// maxWriters limits the downloads in progress, each of which holds one frame in memory.
	maxWriters = 32
)

var fileName = regexp.MustCompile(`^[0-9a-f]{64}(\.partial)?$`)

// ErrFull means that a blob does not fit within the cache's limits.
var ErrFull = errors.New("the cache is full")

// Limits bound the disk space of a cache.
type Limits struct {
	// MaxBytes is the highest total size of the files.
	MaxBytes int64
	// MinFreePercent is the share of the file system that must stay free.
	MinFreePercent int
}

// Cache is a directory of blobs. When it is full, it deletes the blobs that were used least recently.
type Cache struct {
	dir    string
	limits Limits

	// mu also guards the fields of each blob.
	mu    sync.Mutex
	blobs map[Key]*blob
}

type blob struct {
	key  Key
	size Size
	// pieces is the number of readable pieces. If err is set, no further piece will follow.
	pieces int64
	err    error
	// changed is closed and replaced whenever pieces or err changes.
	changed  chan struct{}
	readers  int
	lastUsed time.Time
}

func (b *blob) isComplete() bool { return b.pieces == b.size.Pieces() }

func (b *blob) notify() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// Open opens or creates a cache. It deletes the downloads that an earlier process did not finish.
func Open(dir string, limits Limits) (*Cache, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	c := &Cache{dir: dir, limits: limits, blobs: map[Key]*blob{}}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !fileName.MatchString(entry.Name()) {
			continue
		}
		size := contentSize(info.Size())
		if strings.HasSuffix(entry.Name(), partialSuffix) || size <= 0 || size.Stored() != info.Size() {
			_ = os.Remove(filepath.Join(dir, entry.Name())) // The next download overwrites the file.
			continue
		}
		key := Key(entry.Name())
		c.blobs[key] = &blob{key: key, size: size, pieces: size.Pieces(), changed: make(chan struct{}), lastUsed: info.ModTime()}
	}
	c.Trim()
	return c, nil
}

func (c *Cache) path(b *blob) string {
	if b.isComplete() {
		return filepath.Join(c.dir, string(b.key))
	}
	return filepath.Join(c.dir, string(b.key)+partialSuffix)
}

// Get returns a reader for a blob that is complete or being downloaded, or nil.
func (c *Cache) Get(key Key) *Reader {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.get(key)
}

func (c *Cache) get(key Key) *Reader {
	b := c.blobs[key]
	if b == nil {
		return nil
	}
	file, err := os.Open(c.path(b))
	if err != nil {
		c.remove(b, err)
		return nil
	}
	b.readers++
	return &Reader{cache: c, blob: b, file: file}
}

// GetOrCreate returns a reader for a blob with a SHA-256 digest. If the cache lacks the blob, GetOrCreate also returns a
// writer, with which the caller must download the blob.
func (c *Cache) GetOrCreate(key Key, digest string, size Size) (*Reader, *Writer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if b := c.blobs[key]; b != nil && b.size != size {
		c.remove(b, errors.New("the registry reports another size"))
	}
	if r := c.get(key); r != nil {
		return r, nil, nil
	}
	if size <= 0 || int64(size) > c.limits.MaxBytes {
		return nil, nil, fmt.Errorf("%w: a layer of %d bytes does not fit into %d bytes", ErrFull, size, c.limits.MaxBytes)
	}
	if err := c.makeSpace(size.Stored()); err != nil {
		return nil, nil, err
	}
	b := &blob{key: key, size: size, changed: make(chan struct{})}
	file, err := os.OpenFile(c.path(b), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, nil, err
	}
	c.blobs[key] = b
	r := c.get(key)
	if r == nil {
		return nil, nil, errors.Join(b.err, file.Close())
	}
	return r, &Writer{cache: c, blob: b, file: file, digest: digest, hash: sha256.New()}, nil
}

// Trim deletes blobs until the cache is within its limits. Call it regularly, because other programs also fill the disk.
func (c *Cache) Trim() {
	c.mu.Lock()
	defer c.mu.Unlock()
	excess, unused, _ := c.survey(0)
	c.evict(excess, unused)
}

// makeSpace deletes blobs so that a new blob fits. It deletes nothing if that is not enough.
func (c *Cache) makeSpace(needed int64) error {
	excess, unused, writers := c.survey(needed)
	var freeable int64
	for _, b := range unused {
		freeable += b.size.Stored()
	}
	switch {
	case writers >= maxWriters:
		return fmt.Errorf("%w: %d downloads are in progress", ErrFull, writers)
	case excess > freeable:
		return fmt.Errorf("%w: %d bytes are missing to stay within %d bytes and to keep %d%% of the disk free",
			ErrFull, excess-freeable, c.limits.MaxBytes, c.limits.MinFreePercent)
	}
	c.evict(excess, unused)
	return nil
}

// survey returns the number of bytes to delete before needed further bytes fit, the blobs that can be deleted, and the
// number of downloads.
func (c *Cache) survey(needed int64) (excess int64, unused []*blob, writers int) {
	used, unwritten := needed, needed
	for _, b := range c.blobs {
		used += b.size.Stored()
		if !b.isComplete() {
			unwritten, writers = unwritten+b.size.Stored()-b.pieces*FrameSize, writers+1
		} else if b.readers == 0 {
			unused = append(unused, b)
		}
	}
	excess = used - c.limits.MaxBytes
	var disk unix.Statfs_t
	if unix.Statfs(c.dir, &disk) == nil {
		reserved := int64(disk.Blocks) * int64(c.limits.MinFreePercent) / 100
		excess = max(excess, unwritten+(reserved-int64(disk.Bavail))*int64(disk.Bsize)) //nolint:unconvert // Bsize depends on the platform.
	}
	return excess, unused, writers
}

func (c *Cache) evict(excess int64, unused []*blob) {
	slices.SortFunc(unused, func(a, b *blob) int { return a.lastUsed.Compare(b.lastUsed) })
	for _, b := range unused {
		if excess <= 0 {
			return
		}
		excess -= b.size.Stored()
		c.remove(b, ErrFull)
	}
}

// remove deletes a blob, and passes the cause to its readers and its writer.
func (c *Cache) remove(b *blob, cause error) {
	if b.err != nil {
		return
	}
	_ = os.Remove(c.path(b)) // The next download overwrites the file.
	delete(c.blobs, b.key)
	b.err = cause
	b.notify()
}
