// Package artifacts stores files for jobs, so that users can run a local program without building an image.
//
// A file belongs to a namespace. A caller who may create, list or delete ConfigMaps there may do the same with files.
// Pods download a file from a signed URL. The URL grants access to only that file, for as long as it is stored, so a
// job does not need its user's token.
package artifacts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/dustin/go-humanize"
	"gocloud.dev/blob"
	"gocloud.dev/blob/fileblob"
	"gocloud.dev/gcerrors"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
)

// Options configure a Store.
type Options struct {
	// Bucket is a directory or the URL of an S3 bucket. If it is empty, uploads are disabled.
	Bucket string
	// Address is the URL at which pods reach this server.
	Address string
	// MaxSize limits the size of one file, and Quota limits the total size of a namespace's files, in bytes.
	MaxSize, Quota int64
	// ShareVolume also limits a namespace to a fifth of the volume, if the bucket is a directory.
	ShareVolume bool
	// Life is how long a file is kept after its upload. A file that is in use is kept longer.
	Life time.Duration
	// Cluster lists the schedules and jobs that use files. It must have the server's own permissions.
	Cluster dynamic.Interface
}

// Store stores uploaded files. All its state is in the bucket, so several servers can share a bucket:
//
//	files/NAMESPACE/NAME/SHA256
//	arriving/NAMESPACE/ID        an upload whose digest is not known yet
//	key                          the secret that signs URLs
type Store struct {
	Options
	bucket *blob.Bucket
	// dir is the path of the bucket, or empty if the bucket is not a directory.
	dir string

	// statVolume and fsync are replaced in tests.
	statVolume func(dir string) volume
	fsync      func(path string) error

	mu sync.Mutex
	// accounts are the namespaces that have uploads in progress on this server.
	accounts map[string]*account
}

const (
	files        = "files/"
	uploadPrefix = "arriving/"

	dirMode = 0o700
	// entryCost is the memory that a listed file needs.
	entryCost = 1 << 10
	// abandoned is the time without a write after which an unfinished upload is deleted.
	abandoned = time.Hour
)

// Open opens the store that o describes. An S3 bucket does not have to be reachable yet.
func Open(ctx context.Context, o Options) (*Store, error) {
	s := &Store{Options: o, accounts: map[string]*account{}, statVolume: statVolume, fsync: fsync}
	var err error
	dir, isFile := strings.CutPrefix(o.Bucket, "file://")
	switch {
	case o.Bucket == "":
		return s, nil
	case isFile || !strings.Contains(o.Bucket, "://"):
		s.dir = dir
		s.bucket, err = fileblob.OpenBucket(dir, &fileblob.Options{
			CreateDir: true, DirFileMode: dirMode, NoTempDir: true, Metadata: fileblob.MetadataDontWrite,
		})
		// The directory may be new, so flush its parent. If the parent is unreadable, the directory is a mount point and needs no flush.
		_ = fsync(filepath.Dir(filepath.Clean(dir)))
	default:
		s.bucket, err = blob.OpenBucket(ctx, o.Bucket)
	}
	if err != nil {
		return nil, fmt.Errorf("open the artifact store (use a directory, or a bucket such as s3://NAME?region=eu-west-1): %w", err)
	}
	return s, nil
}

// file is a stored file. It is identified by its namespace, name and digest.
type file struct {
	namespace, name, sha256 string
	size                    int64
	stored                  time.Time
}

func (f *file) key() string { return files + f.namespace + "/" + f.name + "/" + f.sha256 }

// listNamespace returns the files of a namespace, newest first. If name is not empty, it returns only the versions of
// that file.
func (s *Store) listNamespace(ctx context.Context, namespace, name string) ([]file, error) {
	prefix := files + namespace + "/"
	if name != "" {
		prefix += name + "/"
	}
	var found []file
	err := s.each(ctx, prefix, func(o *blob.ListObject) error {
		parts := strings.Split(o.Key, "/")
		if len(parts) == 4 && len(parts[3]) == digestLength {
			found = append(found, file{parts[1], parts[2], parts[3], o.Size, o.ModTime})
		}
		return nil
	})
	slices.SortFunc(found, func(a, b file) int { return cmp.Or(b.stored.Compare(a.stored), strings.Compare(a.key(), b.key())) })
	return found, err
}

func (s *Store) each(ctx context.Context, prefix string, do func(*blob.ListObject) error) error {
	pageSize := 1000 // The maximum of S3.
	if s.dir != "" {
		pageSize = 20_000 // The driver walks the directory from its beginning for each page.
	}
	lease := budget.From(ctx)
	for token := blob.FirstPageToken; len(token) > 0; {
		page, next, err := s.bucket.ListPage(ctx, token, pageSize, &blob.ListOptions{Prefix: prefix})
		if err != nil {
			return storeError(err)
		}
		if err := lease.Take(int64(len(page)) * entryCost); err != nil {
			return err
		}
		for _, o := range page {
			if err := do(o); err != nil {
				return storeError(err)
			}
		}
		token = next
	}
	return nil
}

func (s *Store) remove(ctx context.Context, key string) error {
	err := s.bucket.Delete(ctx, key)
	if gcerrors.Code(err) == gcerrors.NotFound {
		return nil // Another server has already deleted it.
	}
	return err
}

// storeError converts an error of the bucket to a problem response. If err is nil or already a problem, storeError
// returns err unchanged.
func storeError(err error) error {
	var own *problem.Problem
	if err == nil || errors.As(err, &own) {
		return err
	}
	if errors.Is(err, syscall.ENOSPC) {
		return problem.Broken("the volume for uploads is full", err)
	}
	return problem.Broken("the artifact store is unavailable", err)
}

func formatBytes(n int64) string { return humanize.IBytes(uint64(max(0, n))) }
