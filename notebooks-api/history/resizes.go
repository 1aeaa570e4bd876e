package history

import (
	"context"
	"database/sql"
)

// resize moves the stored size of a pod to the table resizes, and stores the new size. The caller must have locked the
// pod's row. resize ignores a size that was seen before the last stored resize, because another server is ahead.
func (p *Pod) resize(ctx context.Context, tx *sql.Tx, id string) error {
	var stale bool
	seen := p.Sized.UnixMilli()
	err := tx.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM resizes WHERE pod = $1 AND resized > $2)`, id, seen).Scan(&stale)
	if err != nil || stale {
		return err
	}
	_, err = tx.ExecContext(ctx, `INSERT INTO resizes (pod, resized, cpu, memory)
SELECT id, CAST($2 AS BIGINT), cpu, memory FROM pods WHERE id = $1 `+keepStored, id, seen)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, `UPDATE pods SET cpu = $2, memory = $3 WHERE id = $1`, id, max(0, p.CPU), max(0, p.Memory))
	return err
}

// corrections is a table with the columns of pods, pods_lent and pods_gpu, and one row for each resize. Its amounts are the size
// before the resize minus the size after the resize. A pod's usage is the usage of its latest size from its start to its end, plus
// the usage of each correction from the pod's start to the time in the column resized.
const corrections = `(SELECT id, namespace, queue, submitter, started, ended, resized,
  0 AS gpu, 0 AS exact_gpu, 0 AS lent_cpu, 0 AS lent_memory,
  resizes.cpu - COALESCE(LEAD(resizes.cpu) OVER sizes, pods.cpu) AS cpu,
  resizes.memory - COALESCE(LEAD(resizes.memory) OVER sizes, pods.memory) AS memory
FROM resizes JOIN pods ON id = pod WINDOW sizes AS (PARTITION BY pod ORDER BY resized)) AS pods`
