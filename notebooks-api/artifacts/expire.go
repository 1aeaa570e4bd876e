package artifacts

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"time"

	"gocloud.dev/blob"
	"gocloud.dev/gcerrors"
)

// Expire periodically deletes expired files until ctx is done. A file stays available until it is deleted, so
// downloads do not depend on the API server.
func (s *Store) Expire(ctx context.Context, log *slog.Logger) {
	if s.bucket == nil {
		return
	}
	const sweepsPerLife = 10
	interval := min(time.Hour, max(time.Second, s.Life/sweepsPerLife))
	for {
		if err := s.sweep(ctx); err != nil && ctx.Err() == nil {
			log.Error("cannot delete expired artifacts", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(interval):
		}
	}
}

// sweep deletes old files that are not in use, and partial uploads that a crashed server left behind.
func (s *Store) sweep(ctx context.Context) error {
	defer s.removeEmptyDirs()
	old := map[string][]string{}
	errs := []error{
		s.each(ctx, files, func(o *blob.ListObject) error {
			if time.Since(o.ModTime) > s.Life {
				namespace, _, _ := strings.Cut(strings.TrimPrefix(o.Key, files), "/")
				old[namespace] = append(old[namespace], o.Key)
			}
			return nil
		}),
		s.each(ctx, uploadPrefix, func(o *blob.ListObject) error {
			if time.Since(o.ModTime) > abandoned {
				return s.remove(ctx, o.Key)
			}
			return nil
		}),
	}
	for namespace, keys := range old {
		errs = append(errs, s.removeUnused(ctx, namespace, keys))
	}
	return errors.Join(errs...)
}

// removeUnused deletes the old files with the given keys, unless they are in use or have just been uploaded again. It
// deletes nothing if the uses are unknown.
func (s *Store) removeUnused(ctx context.Context, namespace string, keys []string) error {
	uses, err := s.findUses(ctx, namespace)
	if err != nil {
		return err
	}
	for _, key := range keys {
		if len(uses[key]) > 0 {
			continue
		}
		current, err := s.bucket.Attributes(ctx, key)
		if err == nil && time.Since(current.ModTime) > s.Life {
			err = s.remove(ctx, key)
		}
		if err != nil && gcerrors.Code(err) != gcerrors.NotFound {
			return err
		}
	}
	return nil
}
