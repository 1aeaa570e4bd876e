package history

import (
	"context"
	"database/sql"
	"slices"
)

// Audit rows are limited for each source, so that no team can fill the database. The source of an image event is its project, and
// the source of a request is its caller. Each operation counts separately, and so do its refusals. A flood of pulls or of denied
// requests therefore cannot erase the record of a push.
const (
	auditSource = `CASE WHEN operation LIKE '` + imageActionPrefix + `%' THEN job ELSE caller END`
	auditClass  = `CASE WHEN status < 400 THEN operation ELSE 'refused ' || operation END`
)

// trimAudit deletes the oldest audit rows beyond MaxAuditRows.
func (s *Store) trimAudit(ctx context.Context) error {
	if s.MaxAuditRows <= 0 {
		return nil
	}
	const perQuery = 100_000
	for {
		surplus, err := rows(ctx, s, `SELECT id FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY `+auditSource+`, `+auditClass+
			` ORDER BY at DESC, id DESC) AS age FROM changes) AS numbered WHERE age > $1 LIMIT $2`, []any{s.MaxAuditRows, perQuery},
			func(row *sql.Rows, id *string) error { return row.Scan(id) })
		for batch := range slices.Chunk(surplus, deleteBatch) {
			if err == nil {
				err = s.deleteChanges(ctx, batch)
			}
		}
		if err != nil || len(surplus) < perQuery {
			return err
		}
	}
}

func (s *Store) deleteChanges(ctx context.Context, ids []string) error {
	return s.inTransaction(ctx, func(ctx context.Context, tx *sql.Tx) error {
		for _, id := range ids {
			if _, err := tx.ExecContext(ctx, `DELETE FROM changes WHERE id = $1`, id); err != nil {
				return err
			}
		}
		return nil
	})
}

// IsAtAuditLimit reports whether the oldest image events of a project are being deleted.
func (s *Store) IsAtAuditLimit(ctx context.Context, project string) (bool, error) {
	if s.MaxAuditRows <= 0 {
		return false, nil
	}
	full, err := rows(ctx, s, `SELECT 1 FROM changes WHERE job = $1 GROUP BY `+auditClass+` HAVING COUNT(*) >= $2`,
		[]any{name(imageProjectPrefix + project), s.MaxAuditRows}, func(row *sql.Rows, one *int) error { return row.Scan(one) })
	return len(full) > 0, err
}
