package history

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
)

// Pod is what a pod holds of its node.
type Pod struct {
	ID, Namespace, Queue, Submitter string
	// CPU is in thousandths of a core, and Memory in bytes.
	CPU, Memory, GPU int64
	// Started is when it got its node, and Ended when it left it: zero while it has it.
	Started, Ended time.Time
}

// The queue and the submitter may become known late. Once stored they never change, whatever happens to the pod's labels.
// GPUs never decrease, because a pod's resource claims can be deleted before its last update is seen. Of two ends the
// earlier one counts.
const (
	putPod = `INSERT INTO pods (id, namespace, queue, submitter, cpu, memory, gpu, started, ended) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)
ON CONFLICT (id) DO UPDATE SET cpu = excluded.cpu, memory = excluded.memory,
  queue = CASE WHEN pods.queue = '' THEN excluded.queue ELSE pods.queue END,
  submitter = CASE WHEN pods.submitter = '' THEN excluded.submitter ELSE pods.submitter END,
  ` + mergeGPUAndEnd
	mergeGPUAndEnd = `gpu = CASE WHEN excluded.gpu > pods.gpu THEN excluded.gpu ELSE pods.gpu END,
  ended = CASE WHEN excluded.ended < pods.ended THEN excluded.ended ELSE pods.ended END`
)

func (p *Pod) row() string { return "pod " + p.ID }

func (p *Pod) write(ctx context.Context, tx *sql.Tx) error {
	id, err := canonicalID(p.ID)
	if err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, putPod, id, name(p.Namespace), name(p.Queue), name(p.Submitter),
		max(0, p.CPU), max(0, p.Memory), max(0, p.GPU), stored(p.Started), stored(p.Ended))
	return err
}

// By is what usage is added up by.
type By string

// The columns by which it can be.
const (
	ByNamespace By = "namespace"
	ByQueue     By = "queue"
	ByUser      By = "submitter"
)

// Period is a time from its beginning to before its end.
type Period struct{ Since, Until time.Time }

// UsageQuery chooses pods and how they are added up. What is empty chooses all.
type UsageQuery struct {
	By By
	// Periods follow each other without a gap, and change at midnight UTC.
	Periods                     []Period
	Namespace, Queue, Submitter string
	// In are the only namespaces to look in; nil is all.
	In []string
}

// Usage is what the pods of a name had during a period: requests, times the time for which they held
// their nodes, in hours.
type Usage struct {
	Period int // of those that were asked for
	Name   string
	Pods   int64
	// CPU is in cores, and Memory in bytes.
	CPU, Memory, GPU float64
}

// day is that of UTC, in the unit of the database.
const day = int64(24 * time.Hour / time.Millisecond)

// billedEnd is the SQL expression for the end of a pod. An open row of a restored backup ends at the time of the backup,
// until a recorder has checked whether the pod still runs.
var billedEnd = fmt.Sprintf(`COALESCE(CASE WHEN ended = %d THEN (SELECT at FROM watched WHERE watched.id = %d AND pods.started < at + %d) END, ended)`,
	int64(never), restoredRow, arrival.Milliseconds())

// Usage adds up what pods have used, by period and name.
//
// The database looks at each pod once, however many periods there are: it adds up those that came on one
// day and went on another. All that they held during a period follows from the sums of the amounts, and of
// the amounts times when they came and went.
func (s *Store) Usage(ctx context.Context, q *UsageQuery) ([]Usage, error) {
	if !slices.Contains([]By{ByNamespace, ByQueue, ByUser}, q.By) {
		return nil, errors.New("usage is added up by nothing")
	}
	if len(q.Periods) == 0 || q.In != nil && len(q.In) == 0 {
		return nil, nil
	}
	since, until := q.Periods[0].Since.UnixMilli(), q.Periods[len(q.Periods)-1].Until.UnixMilli()
	midnight := since - (since%day+day)%day // also before 1970
	w := &where{}
	from, to, base := w.arg(since), w.arg(until), w.arg(midnight)
	w.all = []string{"ended > " + from, "started < " + to, billedEnd + " > " + from, billedEnd + " > started"}
	w.is("namespace", q.Namespace)
	w.is("queue", q.Queue)
	w.is("submitter", q.Submitter)
	if q.In != nil {
		w.in("namespace", q.In)
	}
	var sums []string
	for _, amount := range []string{"cpu", "memory", "gpu"} {
		amount = "CAST(" + amount + " AS DOUBLE PRECISION)"
		sums = append(sums, "SUM("+amount+")", "SUM("+amount+" * came)", "SUM("+amount+" * went)")
	}
	each := strconv.FormatInt(day, 10)
	query := `SELECT name, came / ` + each + ` AS first_day, (went - 1) / ` + each + ` AS last_day, COUNT(*), ` + strings.Join(sums, ", ") + ` FROM (
  SELECT ` + string(q.By) + ` AS name, cpu, memory, gpu,
    CASE WHEN started < ` + from + ` THEN ` + from + ` ELSE started END - ` + base + ` AS came,
    CASE WHEN ` + billedEnd + ` > ` + to + ` THEN ` + to + ` ELSE ` + billedEnd + ` END - ` + base + ` AS went
  FROM pods` + w.String() + `
) AS held GROUP BY name, first_day, last_day`
	found, err := rows(ctx, s, query, w.args, func(row *sql.Rows, g *group) error {
		return row.Scan(&g.name, &g.first, &g.last, &g.pods, &g.cpu.all, &g.cpu.came, &g.cpu.went,
			&g.memory.all, &g.memory.came, &g.memory.went, &g.gpu.all, &g.gpu.came, &g.gpu.went)
	})
	return divide(found, q.Periods, midnight), err
}

// group are pods of a name that came on one day and went on another.
type group struct {
	name              string
	first, last, pods int64
	cpu, memory, gpu  amounts
}

// amounts are what pods have requested, and that times when they came and went.
type amounts struct{ all, came, went float64 }

// divide shares out what groups of pods have used to periods. Days are counted from a midnight on.
func divide(groups []group, periods []Period, midnight int64) []Usage {
	edge := func(t time.Time) int64 { return t.UnixMilli() - midnight }
	periodOf := func(its int64) int { // its is a day, of which the first may have begun before the first period.
		return sort.Search(len(periods)-1, func(i int) bool { return edge(periods[i].Until) > its*day })
	}
	type key struct {
		period int
		name   string
	}
	sums := map[key]*Usage{}
	for i := range groups {
		g := &groups[i]
		first, last := periodOf(g.first), periodOf(g.last)
		for at := first; at <= last; at++ {
			hours := func(a amounts) float64 {
				came, went := a.came, a.went
				if at > first {
					came = a.all * float64(edge(periods[at].Since))
				}
				if at < last {
					went = a.all * float64(edge(periods[at].Until))
				}
				return (went - came) / float64(time.Hour/time.Millisecond)
			}
			its := sums[key{at, g.name}]
			if its == nil {
				its = &Usage{Period: at, Name: g.name}
				sums[key{at, g.name}] = its
			}
			const milli = 1000
			its.Pods += g.pods
			its.CPU += hours(g.cpu) / milli
			its.Memory += hours(g.memory)
			its.GPU += hours(g.gpu)
		}
	}
	all := make([]Usage, 0, len(sums))
	for _, its := range sums {
		all = append(all, *its)
	}
	slices.SortFunc(all, func(a, b Usage) int { return cmp.Or(cmp.Compare(a.Period, b.Period), strings.Compare(a.Name, b.Name)) })
	return all
}

// PodNamespaces are all in which pods have had a node.
func (s *Store) PodNamespaces(ctx context.Context) ([]string, error) {
	return s.names(ctx, `WITH RECURSIVE found (namespace) AS (
  SELECT MIN(namespace) FROM pods
  UNION ALL
  SELECT (SELECT MIN(pods.namespace) FROM pods WHERE pods.namespace > found.namespace) FROM found WHERE found.namespace IS NOT NULL
) SELECT namespace FROM found WHERE namespace IS NOT NULL`)
}
