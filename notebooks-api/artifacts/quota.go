package artifacts

import (
	"context"
	"fmt"
	"net/http"
	"sync"

	"golang.org/x/sys/unix"

	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
)

const (
	// volumeShares is the number by which the size of a volume is divided. The result is both the default quota of a
	// namespace and the space that uploads must leave free.
	volumeShares = 5
	// spare is the upper limit of the space that uploads must leave free on a volume. Other data, such as the job
	// history, may need the space.
	spare = 1 << 30
	// minFileSize is the minimum size that each file is charged against the quota. This minimum limits the number of
	// files.
	minFileSize = 64 << 10
	// minFiles is the number of empty files that must fit into any quota. For a small quota, each file is therefore
	// charged less than minFileSize.
	minFiles = 1024
	// spaceInterval is the number of bytes that an upload may write between two checks of the free space.
	spaceInterval = 1 << 20
)

// volume is the size and the free space of a file system, in bytes.
type volume struct{ size, free int64 }

// statVolume returns the volume that contains dir. The size is zero if it is unknown.
func statVolume(dir string) volume {
	var stat unix.Statfs_t
	if dir == "" || unix.Statfs(dir, &stat) != nil {
		return volume{}
	}
	block := int64(stat.Bsize) //nolint:unconvert // Other systems have other types.
	return volume{int64(stat.Blocks) * block, int64(stat.Bavail) * block}
}

// checkSpace returns a problem if size more bytes would leave too little free space on the volume.
func (s *Store) checkSpace(size int64) error {
	if v := s.statVolume(s.dir); v.size > 0 && v.free-size < min(spare, v.size/volumeShares) {
		return problem.New(http.StatusInsufficientStorage, "the volume for uploaded files is almost full",
			"Delete files that no job needs, or ask an administrator to enlarge the volume.")
	}
	return nil
}

// quota returns the number of bytes that each namespace may keep. A volume can grow while the server runs.
func (s *Store) quota() int64 {
	if v := s.statVolume(s.dir); s.ShareVolume && v.size > 0 {
		return min(s.Quota, v.size/volumeShares)
	}
	return s.Quota
}

// account is the usage of a namespace that has uploads in progress on this server.
type account struct {
	// uploads is the number of uploads in progress. It is guarded by Store.mu.
	uploads int

	// mu is held while the sizes of the stored files are summed and while a file is added, so that the sum misses no
	// file.
	mu sync.Mutex
	// stored is the quota that finished files use, and claimed is the quota that uploads in progress use.
	stored, claimed int64
}

// claim is the part of a namespace's quota that one upload in progress uses. It grows as the bytes arrive, so a stalled
// upload reserves nothing in advance.
type claim struct {
	store     *Store
	namespace string
	account   *account
	quota     int64
	// size is the number of claimed bytes, and checked is the size at the last check of the free space.
	size, checked int64
	// credit is the size of a stored file that may turn out to be identical to this upload. Until the upload's digest
	// is known, the upload may exceed the quota by this many bytes.
	credit int64
}

// claim starts to count an upload against the namespace's quota. It fails immediately if the announced length does not
// fit. The caller must release the claim.
func (s *Store) claim(ctx context.Context, u *upload) (*claim, error) {
	namespace := u.namespace
	c := &claim{store: s, namespace: namespace, quota: s.quota()}
	s.mu.Lock()
	if s.accounts[namespace] == nil {
		s.accounts[namespace] = &account{}
	}
	c.account = s.accounts[namespace]
	c.account.uploads++
	s.mu.Unlock()
	if err := c.begin(ctx, u); err != nil {
		c.release()
		return nil, err
	}
	return c, nil
}

func (c *claim) begin(ctx context.Context, u *upload) error {
	c.account.mu.Lock()
	defer c.account.mu.Unlock()
	// The memory for the file list is not charged to the request, because the upload lasts much longer than the list.
	// The lock limits each namespace to one list at a time.
	stored, err := c.store.listNamespace(budget.With(ctx, nil), c.namespace, "")
	if err != nil {
		return err
	}
	minSize := min(minFileSize, c.quota/minFiles)
	c.account.stored = 0
	for i := range stored {
		c.account.stored += max(stored[i].size, minSize)
		if u.mayRepeat(&stored[i]) {
			c.credit = max(c.credit, stored[i].size, minSize)
		}
	}
	if err := c.checkQuota(max(u.length, minSize)); err != nil {
		return err
	}
	c.resize(minSize)
	return c.store.checkSpace(max(u.length, minSize))
}

// grow extends the claim to a file of size bytes.
func (c *claim) grow(size int64) error {
	if size-c.checked >= spaceInterval {
		c.checked = size
		if err := c.store.checkSpace(spaceInterval); err != nil {
			return err
		}
	}
	c.account.mu.Lock()
	defer c.account.mu.Unlock()
	if size <= c.size {
		return nil
	}
	if err := c.checkQuota(size); err != nil {
		return err
	}
	c.resize(size)
	return nil
}

func (c *claim) checkQuota(size int64) error {
	limit := c.quota
	if c.credit > 0 { // The quota may have been lowered since the file was stored.
		limit = max(limit, c.account.stored) + c.credit
	}
	if used := c.account.stored + c.account.claimed - c.size; used+size > limit {
		return problem.New(http.StatusForbidden,
			fmt.Sprintf("the files of namespace %s use %s of %s, and this file needs at least %s", c.namespace, formatBytes(used),
				formatBytes(c.quota), formatBytes(size)),
			"Delete files that no job needs. GET /v1/artifacts lists the files.")
	}
	return nil
}

func (c *claim) resize(size int64) {
	c.account.claimed += size - c.size
	c.size = size
}

// commit publishes the received file under its final key, and then counts the claimed bytes as stored. A file that
// replaces an identical file needs no quota.
func (c *claim) commit(ctx context.Context, received, key string) error {
	c.account.mu.Lock()
	defer c.account.mu.Unlock()
	if c.credit > 0 {
		c.credit = 0
		if _, err := c.store.bucket.Attributes(ctx, key); err == nil {
			c.resize(0)
		} else if err := c.checkQuota(c.size); err != nil {
			return err
		}
	}
	if err := c.store.publish(ctx, received, key); err != nil {
		return err
	}
	c.account.stored += c.size
	c.resize(0)
	return nil
}

// release ends the claim.
func (c *claim) release() {
	c.account.mu.Lock()
	c.resize(0)
	c.account.mu.Unlock()
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	if c.account.uploads--; c.account.uploads == 0 {
		delete(c.store.accounts, c.namespace)
	}
}
