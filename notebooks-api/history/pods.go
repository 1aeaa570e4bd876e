package history

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
)

// Pod records the resources that a pod holds on its node.
type Pod struct {
	ID, Namespace, Queue, Submitter string
	// Published is true if the scheduler has published Queue, which then replaces a stored queue.
	Published bool
	// Flavor is the flavor of the pod's node, if any.
	Flavor string
	// CPU is in millicores, and Memory in bytes.
	CPU, Memory int64
	// LentCPU and LentMemory are the requests for lent capacity, in the same units. They never change.
	LentCPU, LentMemory int64
	// GPU is the number of GPUs. A share counts as its fraction of the GPU.
	GPU float64
	// Started is when the pod was bound to its node, and Ended is when it released the node. Ended is zero until then.
	Started, Ended time.Time
	// Sized is when the server first saw the pod with these amounts of CPU and memory. If other amounts are stored, the
	// pod counts as resized at that time.
	Sized time.Time
}

// A pod's queue, submitter and flavor may become known after the pod is first stored. Once stored, they do not follow the pod's
// labels. The GPU count never decreases, because a pod's resource claims can be deleted before
// the pod's last update is seen. If two end times are reported, the earlier time is kept.
const (
	putPod = `INSERT INTO pods (id, namespace, queue, submitter, cpu, memory, gpu, started, ended) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)
ON CONFLICT (id) DO UPDATE SET
  queue = CASE WHEN pods.queue = '' OR CAST($10 AS BOOLEAN) THEN excluded.queue ELSE pods.queue END,
  submitter = CASE WHEN pods.submitter = '' THEN excluded.submitter ELSE pods.submitter END,
  ` + mergeGPUAndEnd + ` RETURNING cpu, memory`
	mergeGPUAndEnd = `gpu = CASE WHEN excluded.gpu > pods.gpu THEN excluded.gpu ELSE pods.gpu END,
  ended = CASE WHEN excluded.ended < pods.ended THEN excluded.ended ELSE pods.ended END`
	mergeExactGPU = `ON CONFLICT (pod) DO UPDATE SET exact_gpu = excluded.exact_gpu WHERE excluded.exact_gpu > pods_gpu.exact_gpu`
)

func (p *Pod) row() string { return "pod " + p.ID }

func (p *Pod) write(ctx context.Context, tx *sql.Tx) error {
	id, err := canonicalID(p.ID)
	if err != nil {
		return err
	}
	var cpu, memory int64
	err = tx.QueryRowContext(ctx, putPod, id, name(p.Namespace), name(p.Queue), name(p.Submitter),
		max(0, p.CPU), max(0, p.Memory), int64(max(0, p.GPU)), toMillis(p.Started), toMillis(p.Ended), p.Published).Scan(&cpu, &memory)
	if err == nil && (p.LentCPU > 0 || p.LentMemory > 0) {
		_, err = tx.ExecContext(ctx, `INSERT INTO pods_lent (pod, lent_cpu, lent_memory) VALUES ($1, $2, $3) `+keepStored,
			id, max(0, p.LentCPU), max(0, p.LentMemory))
	}
	if err == nil && p.GPU > math.Trunc(p.GPU) {
		_, err = tx.ExecContext(ctx, `INSERT INTO pods_gpu (pod, exact_gpu) VALUES ($1, $2) `+mergeExactGPU, id, p.GPU)
	}
	if err == nil && p.Flavor != "" {
		_, err = tx.ExecContext(ctx, `INSERT INTO pods_flavor (pod, flavor) VALUES ($1, $2) `+keepStored, id, name(p.Flavor))
	}
	if err != nil || cpu == max(0, p.CPU) && memory == max(0, p.Memory) {
		return err
	}
	return p.resize(ctx, tx, id)
}

// By is the SQL expression by which usage is grouped.
type By string

// The expressions by which usage can be grouped.
const (
	ByNamespace By = "namespace"
	ByQueue     By = "queue"
	ByUser      By = "submitter"
	ByFlavor    By = "COALESCE(flavor, '')"
)

// Period is the half-open time interval [Since, Until).
type Period struct{ Since, Until time.Time }

// UsageQuery selects pods and how their usage is grouped. An empty filter matches all pods.
type UsageQuery struct {
	By By
	// Periods must be contiguous, with their boundaries at midnight UTC.
	Periods                             []Period
	Namespace, Queue, Submitter, Flavor string
	// In restricts the query to these namespaces. Nil means no restriction.
	In []string
}

func (q *UsageQuery) usesFlavors() bool { return q.By == ByFlavor || q.Flavor != "" }

// Usage is the usage of one namespace, queue, user or flavor in one period: its pods' requests multiplied by the hours for
// which they held their nodes.
type Usage struct {
	Period int // index into UsageQuery.Periods
	Name   string
	Pods   int64
	// CPU is in cores, and Memory in bytes.
	CPU, Memory, GPU float64
	// LentCPU and LentMemory are the usage of lent capacity, which CPU and Memory do not include.
	LentCPU, LentMemory float64
}

// day is the length of a day in milliseconds, the unit of times in the database.
const day = int64(24 * time.Hour / time.Millisecond)

// billedEnd is the SQL expression for the end time of a pod. A pod that was running in a restored backup counts as
// ended at the time of the backup, until a Recorder has checked whether the pod still runs.
var billedEnd = fmt.Sprintf(
	`COALESCE(CASE WHEN ended = %d THEN (SELECT at FROM watched WHERE watched.id = %d AND pods.started < at + %d) END, ended)`,
	int64(never), restoredRow, maxCacheLag.Milliseconds())

// Usage returns the usage of pods, by period and name.
//
// The database reads each pod once, regardless of the number of periods, and groups pods by their first and last day. A
// group's usage in any period follows from the sums of its requests, of requests times start time, and of requests
// times end time.
func (s *Store) Usage(ctx context.Context, q *UsageQuery) ([]Usage, error) {
	if !slices.Contains([]By{ByNamespace, ByQueue, ByUser, ByFlavor}, q.By) {
		return nil, errors.New("the usage query has an invalid grouping")
	}
	if len(q.Periods) == 0 || q.In != nil && len(q.In) == 0 {
		return nil, nil
	}
	since, until := q.Periods[0].Since.UnixMilli(), q.Periods[len(q.Periods)-1].Until.UnixMilli()
	midnight := since - (since%day+day)%day // also before 1970
	w := &where{}
	from, to, base := w.arg(since), w.arg(until), w.arg(midnight)
	w.conditions = []string{"ended > " + from, "started < " + to, billedEnd + " > " + from, billedEnd + " > started"}
	w.is("namespace", q.Namespace)
	w.is("queue", q.Queue)
	w.is("submitter", q.Submitter)
	w.is("flavor", q.Flavor)
	if q.In != nil {
		w.in("namespace", q.In)
	}
	var sums []string
	for _, amount := range []string{"cpu", "memory", "gpu", "COALESCE(lent_cpu, 0)", "COALESCE(lent_memory, 0)"} {
		amount = "CAST(" + amount + " AS DOUBLE PRECISION)"
		sums = append(sums, "SUM("+amount+")", "SUM("+amount+" * came)", "SUM("+amount+" * went)")
	}
	each := strconv.FormatInt(day, 10)
	held := func(count, table, end string) string {
		if q.usesFlavors() {
			table += " LEFT JOIN pods_flavor ON pods_flavor.pod = id"
		}
		return `SELECT ` + string(q.By) + ` AS name, ` + count + ` AS counted, cpu, memory, lent_cpu, lent_memory,
    CASE WHEN exact_gpu > gpu THEN exact_gpu ELSE gpu END AS gpu,
    CASE WHEN started < ` + from + ` THEN ` + from + ` ELSE started END - ` + base + ` AS came,
    CASE WHEN ` + end + ` > ` + to + ` THEN ` + to + ` ELSE ` + end + ` END - ` + base + ` AS went
  FROM ` + table + w.String()
	}
	const pods = "pods LEFT JOIN pods_lent ON pods_lent.pod = id LEFT JOIN pods_gpu ON pods_gpu.pod = id"
	query := `SELECT name, came / ` + each + ` AS first_day, (went - 1) / ` + each + ` AS last_day, SUM(counted), ` +
		strings.Join(sums, ", ") + ` FROM (` + held("1", pods, billedEnd) + ` UNION ALL ` +
		held("0", corrections, `CASE WHEN resized < `+billedEnd+` THEN resized ELSE `+billedEnd+` END`) +
		` AND resized > started AND resized > ` + from + `) AS held GROUP BY name, first_day, last_day`
	found, err := rows(ctx, s, query, w.args, func(row *sql.Rows, g *group) error {
		return row.Scan(&g.name, &g.first, &g.last, &g.pods, &g.cpu.requests, &g.cpu.timesStart, &g.cpu.timesEnd,
			&g.memory.requests, &g.memory.timesStart, &g.memory.timesEnd, &g.gpu.requests, &g.gpu.timesStart, &g.gpu.timesEnd,
			&g.lentCPU.requests, &g.lentCPU.timesStart, &g.lentCPU.timesEnd,
			&g.lentMemory.requests, &g.lentMemory.timesStart, &g.lentMemory.timesEnd)
	})
	return divide(found, q.Periods, midnight), err
}

// group aggregates the pods with the same name, first day and last day.
type group struct {
	name                string
	first, last, pods   int64
	cpu, memory, gpu    amounts
	lentCPU, lentMemory amounts
}

// amounts holds the sums of requests, of requests times start time, and of requests times end time.
type amounts struct{ requests, timesStart, timesEnd float64 }

// divide distributes the usage of pod groups over the periods. Days are counted from midnight.
func divide(groups []group, periods []Period, midnight int64) []Usage {
	edge := func(t time.Time) int64 { return t.UnixMilli() - midnight }
	periodOf := func(dayIndex int64) int { // The first day may begin before the first period.
		return sort.Search(len(periods)-1, func(i int) bool { return edge(periods[i].Until) > dayIndex*day })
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
				came, went := a.timesStart, a.timesEnd
				if at > first {
					came = a.requests * float64(edge(periods[at].Since))
				}
				if at < last {
					went = a.requests * float64(edge(periods[at].Until))
				}
				return (went - came) / float64(time.Hour/time.Millisecond)
			}
			usage := sums[key{at, g.name}]
			if usage == nil {
				usage = &Usage{Period: at, Name: g.name}
				sums[key{at, g.name}] = usage
			}
			const milli = 1000
			usage.Pods += g.pods
			usage.CPU += hours(g.cpu) / milli
			usage.Memory += hours(g.memory)
			usage.GPU += hours(g.gpu)
			usage.LentCPU += hours(g.lentCPU) / milli
			usage.LentMemory += hours(g.lentMemory)
		}
	}
	all := make([]Usage, 0, len(sums))
	for _, usage := range sums {
		usage.CPU, usage.Memory = max(0, usage.CPU), max(0, usage.Memory) // Corrections can leave a rounding error.
		all = append(all, *usage)
	}
	slices.SortFunc(all, func(a, b Usage) int { return cmp.Or(cmp.Compare(a.Period, b.Period), strings.Compare(a.Name, b.Name)) })
	return all
}

// PodNamespaces returns all namespaces in which a pod has ever been bound to a node.
func (s *Store) PodNamespaces(ctx context.Context) ([]string, error) {
	return s.names(ctx, `WITH RECURSIVE found (namespace) AS (
  SELECT MIN(namespace) FROM pods
  UNION ALL
  SELECT (SELECT MIN(pods.namespace) FROM pods WHERE pods.namespace > found.namespace) FROM found WHERE found.namespace IS NOT NULL
) SELECT namespace FROM found WHERE namespace IS NOT NULL`)
}
