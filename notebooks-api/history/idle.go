package history

import (
	"context"
	"database/sql"
	"slices"
	"strings"
	"time"
)

// Idle is the number of allocated but idle GPUs of one namespace, queue and submitter.
type Idle struct {
	Namespace, Queue, Submitter string
	GPU                         float64
}

func (i *Idle) key() string { return i.Namespace + "\x00" + i.Queue + "\x00" + i.Submitter }

// addIdle adds one minute of idle GPUs to the totals of that day. A nil slice means that idleness was not measured.
func addIdle(ctx context.Context, tx *sql.Tx, at time.Time, idle []Idle) error {
	if idle == nil {
		return nil
	}
	all := append(slices.Clone(idle), Idle{GPU: 1})
	slices.SortFunc(all, func(a, b Idle) int { return strings.Compare(a.key(), b.key()) }) // A fixed lock order prevents deadlocks.
	for _, i := range all {
		_, err := tx.ExecContext(ctx, `INSERT INTO idle (day, namespace, queue, submitter, gpu) VALUES ($1, $2, $3, $4, $5)
ON CONFLICT (day, namespace, queue, submitter) DO UPDATE SET gpu = idle.gpu + excluded.gpu`,
			at.UnixMilli()/day*day, name(i.Namespace), name(i.Queue), name(i.Submitter), i.GPU)
		if err != nil {
			return err
		}
	}
	return nil
}

// IdleDay holds the idle GPU hours of one namespace, queue or user on one day.
type IdleDay struct {
	Day      time.Time
	Name     string
	GPUHours float64
}

// Idle returns the idle GPU hours that match q. Each day with measurements has a row, even if no GPU was idle.
// Idle hours are not stored by flavor, so a query that groups or filters by flavor has no rows.
func (s *Store) Idle(ctx context.Context, q *UsageQuery) ([]IdleDay, error) {
	if q.usesFlavors() || len(q.Periods) == 0 || q.In != nil && len(q.In) == 0 {
		return nil, nil
	}
	w := &where{}
	w.and("day >=", q.Periods[0].Since.UnixMilli())
	w.and("day <", q.Periods[len(q.Periods)-1].Until.UnixMilli())
	w.is("namespace", q.Namespace)
	w.is("queue", q.Queue)
	w.is("submitter", q.Submitter)
	if q.In != nil {
		w.in("namespace", q.In)
	}
	measured := &where{args: w.args}
	measured.and("day >=", q.Periods[0].Since.UnixMilli())
	measured.and("day <", q.Periods[len(q.Periods)-1].Until.UnixMilli())
	query := `SELECT day, ` + string(q.By) + ` AS name, SUM(gpu) FROM idle` + w.String() + ` AND namespace <> '' GROUP BY day, name
UNION ALL SELECT day, '', 0 FROM idle` + measured.String() + ` AND namespace = ''`
	return rows(ctx, s, query, measured.args, func(row *sql.Rows, record *IdleDay) error {
		var day int64
		err := row.Scan(&day, &record.Name, &record.GPUHours)
		const hour = 60
		record.Day, record.GPUHours = fromMillis(day), record.GPUHours/hour
		return err
	})
}
