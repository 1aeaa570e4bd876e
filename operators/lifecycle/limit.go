package lifecycle

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

// Kubernetes counts a job's deadline from the job's start time, so the deadline could expire while the job waits in its
// queue. Muster's time limit counts from the start of the first pod instead. When that pod runs, this controller sets
// the deadline to the time limit plus the time that the job waited. The job's own controller then enforces the
// deadline, even if this controller is down.

// limitState describes the deadline that was set for a job's time limit. It is stored in an annotation of the job.
type limitState struct {
	Job types.UID `json:"job"`
	// Since is the Unix time from which the deadline counts. This time is reset when the job is resumed.
	Since int64 `json:"since"`
	// Waited is the number of seconds between Since and the start of the first pod.
	Waited int64 `json:"waited"`
	// Deadline is the deadline that was set, in seconds.
	Deadline int64 `json:"deadline"`
}

func limitStateOf(job metav1.Object) *limitState {
	var s limitState
	if json.Unmarshal([]byte(job.GetAnnotations()[v1alpha1.TimeLimitStateAnnotation]), &s) != nil || s.Job != job.GetUID() {
		return nil
	}
	return &s
}

// limitStep is the next change to the deadline of a job.
type limitStep struct {
	// change is true if the job's deadline must be updated. The state field holds the new deadline, or nil to remove
	// the deadline.
	change bool
	state  *limitState
	// problem explains why the time limit has no effect.
	problem string
}

// nextLimit returns the next change to the deadline of a job. firstPodStart returns the start time of the first pod of
// the current run, or the zero time if no pod has started.
func nextLimit(job metav1.Object, run jobview.Run, firstPodStart func() (time.Time, error)) (limitStep, error) {
	text, last := job.GetAnnotations()[v1alpha1.TimeLimitAnnotation], limitStateOf(job)
	if run.Deadline != nil && !bookkeeping.IsManagedDeadline(job.GetAnnotations(), *run.Deadline) {
		return limitStep{}, nil // A deadline that the user set takes precedence.
	}
	remove := limitStep{change: last != nil || run.Deadline != nil} // A copied job also has a copy of the deadline.
	if text == "" {
		return remove, nil
	}
	limit, err := timespan.Parse(text)
	if err != nil {
		remove.problem = fmt.Sprintf("%s has no effect: %v", v1alpha1.TimeLimitAnnotation, err)
		return remove, nil
	}
	next := limitState{Job: job.GetUID(), Since: run.Since.Unix()}
	counting := last != nil && last.Since == next.Since // Once started, the time limit keeps counting even if no pod is ready.
	if run.Suspended || !run.Begun && !counting || run.Since.IsZero() {
		return remove, nil
	}
	if counting {
		next.Waited = last.Waited
	} else {
		first, err := firstPodStart()
		if err != nil || first.IsZero() {
			return remove, err
		}
		next.Waited = max(0, first.Unix()-next.Since)
	}
	next.Deadline = next.Waited + timespan.Seconds(limit)
	return limitStep{change: last == nil || *last != next, state: &next}, nil
}

// limit applies the time limit of a job, usually by setting the job's deadline field. External kinds are an exception,
// because some of their operators have no deadline or ignore a changed deadline. For an external kind, limit cancels
// the job when the time limit expires, and returns the time that is left.
func (r *Reconciler) limit(ctx context.Context, job *observed, now time.Time) (left time.Duration, err error) {
	if r.kind.Deadline == nil && !r.kind.External {
		return 0, nil
	}
	o, run := job.Object, job.run
	nextCheck, due := r.nextLimitCheck(o, run, now)
	run.Begun = run.Begun || due
	step, err := nextLimit(o, run, func() (time.Time, error) { return r.firstPodStart(ctx, &job.Job, run.Since) })
	if err != nil {
		return 0, err
	}
	if due && step.state == nil {
		r.startChecks.Add(limitCheckOf(o), now.Add(nextCheck), nextCheck)
	}
	if step.problem != "" {
		r.Events.Eventf(o, nil, corev1.EventTypeWarning, "TimeLimitIgnored", "Reconcile", "%s", step.problem)
	}
	if !step.change {
		if step.state == nil {
			return nextCheck, nil
		}
		if !r.kind.External {
			return 0, nil
		}
		if left = time.Unix(step.state.Since+step.state.Deadline, 0).Sub(now); left > 0 {
			return left, nil
		}
		why := "it ran longer than its time limit of " + o.GetAnnotations()[v1alpha1.TimeLimitAnnotation]
		return 0, cmp.Or(r.cancel(ctx, o, cause.DeadlineExceeded, "CancelledAfterTimeLimit", why), errStale)
	}
	var deadline, state any
	if step.state != nil {
		text, err := json.Marshal(step.state)
		if err != nil {
			return 0, err
		}
		deadline, state = step.state.Deadline, string(text)
	}
	fields := map[string]any{}
	if !r.kind.External {
		fields = nested(r.kind.Deadline, deadline)
	}
	return 0, r.patch(ctx, o, fields, map[string]any{v1alpha1.TimeLimitStateAnnotation: state})
}

// limitCheck is the cache key for the next time at which the controller checks whether a job's first pod has started.
type limitCheck struct {
	job   types.UID
	limit string
}

func limitCheckOf(o client.Object) limitCheck {
	return limitCheck{o.GetUID(), o.GetAnnotations()[v1alpha1.TimeLimitAnnotation]}
}

// nextLimitCheck reports whether to list a job's pods now to find a running pod. It also returns the delay until the
// next check, or zero if no check is needed. The checks are needed because the status of some job kinds counts only
// ready pods. Checks are one time limit apart, so a pod that starts after a check cannot exceed the limit before the
// next check.
func (r *Reconciler) nextLimitCheck(o client.Object, run jobview.Run, now time.Time) (next time.Duration, due bool) {
	key := limitCheckOf(o)
	limit, err := timespan.Parse(key.limit)
	if err != nil || run.Begun || !run.Starting || run.Suspended || run.Since.IsZero() {
		return 0, false
	}
	at := run.Since.Add(limit)
	if cached, found := r.startChecks.Get(key); found && cached.(time.Time).After(at) {
		at = cached.(time.Time)
	}
	if now.Before(at) {
		return at.Sub(now), false
	}
	return max(limit, minStartCheck), true
}

// firstPodStart returns the start time of the first pod of a job's current run, or the zero time if no pod has started.
func (r *Reconciler) firstPodStart(ctx context.Context, job *jobview.Job, since time.Time) (first time.Time, err error) {
	const maxPods = 500
	pods, err := listPods(ctx, r.Live, job, "status.phase!=Pending", client.Limit(maxPods))
	for i := range pods {
		s := &pods[i].Status
		// Another operator can record a job's resume time after the job's first pods have started, so accept any
		// running pod.
		runs := r.kind.External && s.Phase == corev1.PodRunning && pods[i].DeletionTimestamp == nil
		if s.StartTime != nil && (runs || !s.StartTime.Time.Before(since)) && (first.IsZero() || s.StartTime.Time.Before(first)) {
			first = s.StartTime.Time
		}
	}
	return first, err
}
