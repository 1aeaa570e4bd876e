package store

import (
	"context"
	"errors"
	"io"
	"net/http"
	"path"
	"time"

	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/opencontainers/go-digest"
)

const (
	// maxUploads limits the unfinished uploads of a project, and maxTransfers the uploads that are receiving data.
	// With S3, each transfer holds about 20 MiB of memory.
	maxUploads, maxTransfers = 1000, 32
	// idleTimeout is the time after which an idle push loses its data to a push that lacks space.
	idleTimeout = 10 * time.Minute
)

// upload is an unfinished layer.
type upload struct {
	repository string
	size       int64
	active     time.Time
	// busy is true during a request. A second request could change the file after its digest was verified.
	busy bool
	// digest is set while a request completes the upload.
	digest digest.Digest
}

func (p *Project) loadUpload(repository, id string, f driver.FileInfo) {
	if p.uploads[id] == nil {
		p.uploads[id] = &upload{repository: repository, active: f.ModTime()}
	}
	if u := p.uploads[id]; path.Base(f.Path()) == "data" && !u.busy {
		u.size, u.active = f.Size(), f.ModTime()
	}
}

// StartUpload calls start, which either creates an upload and returns its ID, or mounts a layer of another repository.
func (p *Project) StartUpload(ctx context.Context, repository string, start func() (id string, mounted digest.Digest)) error {
	return p.locked(ctx, func(ctx context.Context) error {
		if len(p.uploads) >= maxUploads || p.checkEntries(1) != nil {
			if err := p.sweep(ctx, idleTimeout); err != nil {
				return err
			}
		}
		if len(p.uploads) >= maxUploads {
			return Refuse(http.StatusTooManyRequests, "TOOMANYREQUESTS", "project %s has %d unfinished uploads: try again later", p.name, maxUploads)
		}
		if err := p.checkEntries(1); err != nil {
			return err
		}
		if id, mounted := start(); id != "" {
			p.uploads[id] = &upload{repository: repository, active: p.store.now()}
		} else if mounted != "" {
			return p.noteLayer(ctx, key{repository, mounted})
		}
		return nil
	})
}

// noteLayer adds a layer to the index, if the layer was stored.
func (p *Project) noteLayer(ctx context.Context, k key) error {
	f, err := p.files.Stat(ctx, blobDir(k.digest)+"/data")
	if err == nil {
		p.addBlob(k.digest, f.Size(), p.store.now())
		p.links.Insert(k)
	}
	return ignoreMissing(err)
}

// Chunk is a request for an existing upload.
type Chunk struct {
	Repository, ID string
	// Digest is set if the request completes the upload.
	Digest digest.Digest
	Body   io.Reader
	// Size is the size of the body, or negative if it is unknown.
	Size int64
}

// ContinueUpload calls write with a body that counts toward the project's limits. If the body exceeds a limit, ContinueUpload
// deletes the upload and returns a Refusal.
func (p *Project) ContinueUpload(ctx context.Context, policy Policy, c Chunk, write func(io.Reader)) error {
	if err := p.transfers.Acquire(ctx, 1); err != nil {
		return err
	}
	defer p.transfers.Release(1)
	var u *upload
	body := &meter{Reader: c.Body}
	if err := p.locked(ctx, func(ctx context.Context) error {
		if u = p.uploads[c.ID]; u == nil && p.store.now().Sub(p.purged) < idleTimeout {
			return p.purgeReason
		} else if u == nil || u.repository != c.Repository {
			return Refuse(http.StatusNotFound, "BLOB_UPLOAD_UNKNOWN", "the upload has expired or was cancelled: push the image again")
		} else if u.busy {
			return Refuse(http.StatusRequestedRangeNotSatisfiable, "BLOB_UPLOAD_INVALID", "another request is writing to the upload")
		}
		u.busy, u.digest = true, c.Digest
		if c.Size > 0 {
			body.err = p.makeSpace(ctx, policy, u, min(c.Size, maxDeclaredSize))
		}
		return nil
	}); err != nil {
		return err
	}
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		u.busy, u.digest, u.active = false, "", p.store.now()
	}()
	body.charge = func(n int64) error {
		return p.locked(ctx, func(ctx context.Context) error {
			defer func() { u.size += n }()
			return p.makeSpace(ctx, policy, u, n)
		})
	}
	if body.err == nil {
		write(body)
	}
	return p.locked(ctx, func(ctx context.Context) error { return p.settle(ctx, c, body.err) })
}

// settle updates the index after a request for an upload.
func (p *Project) settle(ctx context.Context, c Chunk, refusal error) error {
	if refusal != nil {
		return errors.Join(refusal, p.removeUpload(ctx, c.ID))
	}
	if _, err := p.files.Stat(ctx, p.uploadDir(c.Repository, c.ID)+"/startedat"); ignoreMissing(err) != nil {
		return err
	} else if err != nil {
		delete(p.uploads, c.ID)
	}
	if c.Digest == "" {
		return nil
	}
	return p.noteLayer(ctx, key{c.Repository, c.Digest})
}

// makeSpace checks that an upload may grow by n bytes. The quota applies to complete images, so unfinished pushes have
// their own limit: with them, a project may store twice its quota.
func (p *Project) makeSpace(ctx context.Context, policy Policy, u *upload, n int64) error {
	check := func() error {
		total := p.stored + n
		for _, other := range p.uploads {
			total += other.size
		}
		if policy.Quota > 0 && total/2 > policy.Quota {
			return p.errQuota(policy, total-p.used())
		} else if p.store.free() < n {
			return errDiskFull()
		}
		return nil
	}
	if policy.Quota > 0 && u.size+n > policy.Quota {
		return p.errQuota(policy, u.size+n)
	} else if check() == nil {
		return nil
	} else if err := p.sweep(ctx, idleTimeout); err != nil {
		return err
	}
	if p.store.free() < n {
		p.store.sweepIdleProjects(ctx)
	}
	refusal := check()
	if refusal != nil { // The push fails, and its layers must not block the next push.
		p.purged, p.purgeReason = p.store.now(), refusal
		if err := p.sweep(ctx, 0); err != nil {
			return err
		}
	}
	return refusal
}

func (p *Project) removeUpload(ctx context.Context, id string) error {
	name := p.uploads[id].repository
	repository, err := p.Repository(ctx, name)
	if err != nil {
		return err
	}
	// Only Cancel removes the parts of a multipart upload from a bucket. It fails for an upload that a crash has damaged.
	if w, err := repository.Blobs(ctx).Resume(ctx, id); err == nil {
		_ = w.Cancel(ctx)
	}
	delete(p.uploads, id)
	return ignoreMissing(p.files.Delete(ctx, p.uploadDir(name, id)))
}

// meter charges the bytes that it reads, and keeps the error of a failed charge.
type meter struct {
	io.Reader
	charge func(int64) error
	err    error
}

// Read reads and charges.
func (m *meter) Read(data []byte) (int, error) {
	n, err := m.Reader.Read(data)
	if n > 0 {
		if m.err = m.charge(int64(n)); m.err != nil {
			return 0, m.err
		}
	}
	return n, err
}
