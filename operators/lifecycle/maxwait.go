package lifecycle

import (
	"context"
	"fmt"
	"time"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
)

// waitState is the state of a job's maximum wait.
type waitState struct {
	left              time.Duration
	expired, hasBegun bool
}

// checkWait is like remainingWait, but also looks at the job's pods.
func (r *Reconciler) checkWait(ctx context.Context, job *observed) (waitState, error) {
	w := waitState{hasBegun: job.run.Begun && !job.run.Suspended}
	if w.left, w.expired = remainingWait(job, time.Now()); !w.expired || !job.run.Starting {
		return w, nil
	}
	first, err := r.firstPodStart(ctx, &job.Job, job.run.Since) // The job's pods may be running, although none is ready.
	w.expired, w.hasBegun = first.IsZero(), !first.IsZero()
	return w, err
}

// recordStart stores that a job with a maximum wait has started.
func (r *Reconciler) recordStart(ctx context.Context, job *observed, w waitState) error {
	annotations := job.Object.GetAnnotations()
	forgetsStart := r.kind.Deadline != nil || r.kind.External // Spark counts its runs.
	if !w.hasBegun || !forgetsStart || annotations[v1alpha1.MaxWaitAnnotation] == "" || annotations[bookkeeping.Began] == runID(job) {
		return nil
	}
	return annotate(ctx, r.Client, r.kind, job.Object, bookkeeping.Began, runID(job))
}

// runID changes when a job is resumed or copied.
func runID(job *observed) string {
	return fmt.Sprint(job.Object.GetUID(), "/", job.run.Since.Unix())
}

// remainingWait returns how much longer a job may wait to start, and whether its maximum wait has expired. It returns
// zero and false if no maximum applies.
func remainingWait(job *observed, now time.Time) (left time.Duration, expired bool) {
	o, run := job.Object, job.run
	maxWait, err := timespan.Parse(o.GetAnnotations()[v1alpha1.MaxWaitAnnotation])
	hasBegun, isPaused := run.Begun || o.GetAnnotations()[bookkeeping.Began] == runID(job), run.Suspended && !after.Holds(o)
	if err != nil || job.Phase() != jobview.Queued || hasBegun || isPaused {
		return 0, false
	}
	since := run.Since
	if since.IsZero() {
		since = o.GetCreationTimestamp().Time
	}
	if resumed := after.StateOf(o).Resumed; resumed.After(since) {
		since = resumed
	}
	left = since.Add(maxWait).Sub(now)
	return max(left, 0), left <= 0
}
