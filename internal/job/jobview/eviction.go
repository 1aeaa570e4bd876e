package jobview

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/cause"
)

// readEviction sets the job's stored eviction, unless the eviction belongs to an earlier run.
func (j *Job) readEviction(o metav1.Object) {
	if f := StoredFailure(o); f.Cause == cause.Evicted && !f.At.Before(j.Started) {
		j.eviction = f
	}
}

// EvictedAt returns the time of the job's stored eviction, or zero.
func (j *Job) EvictedAt() time.Time { return j.eviction.At }

// isStoredEviction reports whether a pod that was lost at the given time is part of the job's stored eviction. The pods
// of a gang are not evicted at exactly the same time.
func (j *Job) isStoredEviction(at time.Time) bool {
	return j.eviction.Cause != "" && j.eviction.At.Sub(at).Abs() <= time.Minute
}

// describeEviction describes the eviction at the time Job.evicted.
func (j *Job) describeEviction() string {
	if j.isStoredEviction(j.evicted) {
		return j.eviction.Message
	}
	return "a pod was evicted, preempted or lost with its node at " + j.evicted.UTC().Format(time.RFC3339)
}

// describeFailure returns the message of a failed pod. An evicted pod does not have the scheduler's reason, so the stored
// eviction takes precedence.
func (j *Job) describeFailure(pod *PodStatus) string {
	if pod.Cause == cause.Evicted && j.eviction.ByScheduler && j.isStoredEviction(pod.since) {
		return j.eviction.Message
	}
	return pod.Message
}

// withEviction adds the eviction that sent a job back to its queue to the reason why the job waits. A failure, or a problem
// that needs action, is more urgent and stays unchanged.
func (j *Job) withEviction(f Finding, seen *Observed) Finding {
	if j.eviction.Cause == "" || f.Cause == cause.Starting || f.Cause.IsFailure() || f.Cause.NeedsAction() ||
		slices.ContainsFunc(seen.Pods, func(p PodStatus) bool { return p.started.After(j.eviction.At) }) {
		return f
	}
	return Finding{f.Cause, strings.TrimRight(j.eviction.Message, ". ") + "; " + f.Message}
}

// withRecentEviction explains why a healthy, running job has new pods.
func (j *Job) withRecentEviction(f Finding, seen *Observed) Finding {
	if f != (Finding{}) || !j.stored.Cause.IsEviction() || j.stored.At.Before(j.Started) || !j.stored.isRecent(seen.Now, recentRestart) {
		return f
	}
	return Finding{Message: "running. Recently, " + j.stored.Message}
}
