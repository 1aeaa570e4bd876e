package jobs

import (
	"context"
	"io"
	"time"

	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/joblog"
)

// logOptions selects the pods and the lines of a job's log for the interface operations.
type logOptions struct {
	role, text  string
	all, follow bool
	since       time.Time
}

func (d directJobs) copyLog(ctx context.Context, to io.Writer, j *workload.Job, w *logOptions) error {
	q := &joblog.Query{Role: w.role, Text: w.text, All: w.all, Follow: w.follow, Since: w.since}
	return (&logPrinter{query: q, out: to, notes: io.Discard}).copy(ctx, directLog(d.Cluster, j))
}
