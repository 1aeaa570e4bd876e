package history

import (
	"context"
	"database/sql"
	"net/http"
	"time"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/registryapi"
)

const (
	// headroom is the space that an SQLite database leaves free on its volume. Deleting rows writes to the
	// write-ahead log, so a database on a completely full volume could never shrink.
	headroom = 32 << 20
	// minReusable is the number of bytes of free pages that an SQLite file must contain to accept writes when the file
	// may not grow.
	minReusable = 256 << 10
	// reclaimTarget is the number of bytes of free pages that deleteDisposable tries to reach.
	reclaimTarget = 4 << 20
	// deleteBatch is how many rows one transaction deletes. It bounds the write-ahead log, and how long other
	// writers wait.
	deleteBatch = 200
)

// checkSpace returns errFull if an SQLite file may not grow and has fewer than need bytes of free pages.
func (s *Store) checkSpace(ctx context.Context, tx *sql.Tx, need int64) error {
	var volume unix.Statfs_t
	if s.file == "" || unix.Statfs(s.file, &volume) != nil {
		return nil //nolint:nilerr // If the free space is unknown, the write itself finds out.
	}
	if volume.Bavail >= min(headroom/uint64(volume.Bsize), volume.Blocks/2) {
		return nil
	}
	var reusable int64
	if err := tx.QueryRowContext(ctx,
		`SELECT freelist_count * page_size FROM pragma_freelist_count, pragma_page_size`).Scan(&reusable); err != nil {
		return err
	}
	if reusable < need {
		return errFull
	}
	return nil
}

// deleteExpired deletes everything that ended before a time.
func (s *Store) deleteExpired(ctx context.Context, before time.Time) error {
	const expiredJobs = `(SELECT id FROM jobs WHERE deleted < $1 ORDER BY deleted, id LIMIT $2)`
	const expiredPods = `(SELECT id FROM pods WHERE ended < $1 ORDER BY ended, started, id LIMIT $2)`
	for _, statements := range [][]string{
		{
			`DELETE FROM states WHERE job IN ` + expiredJobs,
			`DELETE FROM logs WHERE job IN ` + expiredJobs,
			`DELETE FROM waits WHERE job IN ` + expiredJobs,
			`DELETE FROM jobs WHERE id IN ` + expiredJobs,
		},
		{`DELETE FROM changes WHERE id IN (SELECT id FROM changes WHERE at < $1 LIMIT $2)`},
		{
			`DELETE FROM pods_lent WHERE pod IN ` + expiredPods,
			`DELETE FROM pods_gpu WHERE pod IN ` + expiredPods,
			`DELETE FROM pods_flavor WHERE pod IN ` + expiredPods,
			`DELETE FROM resizes WHERE pod IN ` + expiredPods,
			`DELETE FROM pods WHERE id IN ` + expiredPods,
		},
	} {
		for deleted := int64(deleteBatch); deleted == deleteBatch; {
			err := s.inTransaction(ctx, func(ctx context.Context, tx *sql.Tx) (err error) {
				for _, statement := range statements {
					if deleted, err = affected(tx.ExecContext(ctx, statement, before.UnixMilli(), deleteBatch)); err != nil {
						return err
					}
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// deleteDisposable deletes the oldest audit rows of refused requests and of image pulls until an SQLite file has space again, and
// returns their number. Any caller can create these rows, and they must not displace usage records.
func (s *Store) deleteDisposable(ctx context.Context) (total int64, err error) {
	for deleted := int64(deleteBatch); deleted == deleteBatch && err == nil; total += deleted {
		deleted = 0
		err = s.inTransaction(ctx, func(ctx context.Context, tx *sql.Tx) error {
			err := s.checkSpace(ctx, tx, reclaimTarget)
			if isFull(err) {
				deleted, err = affected(tx.ExecContext(ctx,
					`DELETE FROM changes WHERE id IN (SELECT id FROM changes WHERE status >= $1 OR operation = $2 ORDER BY at LIMIT $3)`,
					http.StatusBadRequest, imageActionPrefix+registryapi.Pull, deleteBatch))
			}
			return err
		})
	}
	return total, err
}

func affected(result sql.Result, err error) (int64, error) {
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}
