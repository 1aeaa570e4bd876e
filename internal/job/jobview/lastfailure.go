package jobview

import (
	"encoding/json"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
)

// LastFailure records the failure of a pod that no longer exists. Kubernetes deletes an evicted pod, and the pods of a
// failed Job with restartPolicy OnFailure. Users and the garbage collector delete other failed pods. The operators store
// the failure in an annotation of the workload.
type LastFailure struct {
	// Job is the UID of the workload that the failure belongs to. A workload that is created from an exported manifest
	// inherits the annotation, and the UID shows that the inherited failure does not apply.
	Job     types.UID  `json:"job"`
	At      time.Time  `json:"at,omitzero"`
	Cause   cause.Code `json:"cause"`
	Message string     `json:"message"`
	// ByScheduler reports whether Message has the scheduler's reason for an eviction.
	ByScheduler bool `json:"byScheduler,omitempty"`
	// Ignored reports whether the failure does not count against the workload's retries, so that it cannot have ended the workload.
	Ignored bool `json:"ignored,omitempty"`
}

// LastFailureOf returns the failure to store for a pod of a Job, with the field Job left empty. It returns the zero
// value if the pod has no failure to store.
func LastFailureOf(pod *corev1.Pod) LastFailure {
	var s PodStatus
	switch {
	case pod.DeletionTimestamp != nil:
		if s.inspectEnd(pod); !s.Cause.IsEviction() || pod.Status.Phase == corev1.PodSucceeded {
			return LastFailure{}
		}
	case pod.Spec.RestartPolicy == corev1.RestartPolicyOnFailure:
		// The Job fails when a container restarts, so a failure counts even if the container runs again.
		stopped := *pod
		stopped.Status.ContainerStatuses = slices.Clone(pod.Status.ContainerStatuses)
		for i := range stopped.Status.ContainerStatuses {
			stopped.Status.ContainerStatuses[i].State.Running = nil
		}
		s.Phase = corev1.PodFailed
		s.inspectContainers(&stopped, defaultContainer(pod))
	case pod.Status.Phase == corev1.PodFailed:
		s.Phase = corev1.PodFailed
		s.inspectContainers(pod, defaultContainer(pod))
		s.inspectEnd(pod)
	}
	if !s.Cause.IsFailure() {
		return LastFailure{}
	}
	return LastFailure{At: s.since.UTC(), Cause: s.Cause, Message: Excerpt(s.Message)}
}

// StoredFailure returns the pod failure that is stored on a workload, or the zero value.
func StoredFailure(o metav1.Object) LastFailure {
	var f LastFailure
	if json.Unmarshal([]byte(o.GetAnnotations()[bookkeeping.LastFailure]), &f) != nil || f.Job != o.GetUID() || !f.Cause.IsFailure() {
		return LastFailure{}
	}
	f.Message = Excerpt(f.Message)
	return f
}

// isRecent reports whether f happened within a period before now. Without a time, as in a status that is cached, nothing is recent.
func (f LastFailure) isRecent(now time.Time, period time.Duration) bool {
	return !now.IsZero() && now.Sub(f.At) < period
}

// ifFatalAt returns the finding for a workload that failed at the given time, or the zero Finding. A pod failure from much
// earlier cannot have caused the workload to fail.
func (f LastFailure) ifFatalAt(failed time.Time) Finding {
	if f.Ignored || failed.Sub(f.At) > recentRestart {
		return Finding{}
	}
	return Finding{f.Cause, f.Message}
}

// Supersedes reports whether f explains the state of a job better than next. The later failure is usually more useful. But
// after a pod has exceeded its GPU share, the other pods of its gang fail or are evicted as a consequence.
func (f LastFailure) Supersedes(next LastFailure) bool {
	return f.At.After(next.At) ||
		f.Job == next.Job && f.Cause == cause.GPUShareExceeded && next.Cause != f.Cause && next.At.Sub(f.At) < consequenceWindow
}

// consequenceWindow is the time after an eviction in which other pod failures count as its consequence.
const consequenceWindow = time.Minute
