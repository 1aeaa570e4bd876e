package jobview

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
)

// incomplete records that the kubelet has evicted a pod of a job for exceeding a storage limit, and that the pod has not failed. If
// the pod exits with 0, the job's controller counts it as succeeded. See podloss.FailEvicted.
type incomplete struct {
	// Job and Restarts identify the run that the pod belongs to. A restart repeats the work of all pods.
	Job      types.UID `json:"job"`
	Restarts int       `json:"restarts,omitempty"`
	Pod      types.UID `json:"pod"`
	Message  string    `json:"message"`
	// Stopping is the time of the eviction until the pod has exited with 0. The record is written that early so that it
	// precedes the job's success.
	Stopping time.Time `json:"stopping,omitzero"`
	// Indexes holds the completion index of each evicted pod that has not failed. It is nil if not all of them are known.
	Indexes map[types.UID]int `json:"indexes,omitempty"`
}

// maxEvictedIndexes limits the size of the record.
const maxEvictedIndexes = 200

// stoppingWindow is how long a record applies if its pod is never seen to end. A job that ends later has replaced the pod.
const stoppingWindow = 30 * time.Second

// NoteEviction returns the value that the annotation bookkeeping.Incomplete must have, given the current state of a pod and the event
// about its eviction. The value is empty if the job needs no annotation.
func (j *Job) NoteEviction(pod *corev1.Pod, eviction *corev1.Event) (string, error) {
	stored, exists := j.incomplete()
	message := describeIncomplete(pod.Name, eviction.Message)
	next := incomplete{Job: j.Object.GetUID(), Restarts: j.restarts.Count, Pod: pod.UID, Message: message}
	hasSucceeded, hasFailed := pod.Status.Phase == corev1.PodSucceeded, pod.Status.Phase == corev1.PodFailed
	isFinal := exists && stored.Stopping.IsZero()
	hasLaterEviction := exists && !stored.Stopping.Before(eviction.CreationTimestamp.Time)
	var indexes map[types.UID]int
	index, err := strconv.Atoi(pod.Annotations[batchv1.JobCompletionIndexAnnotation])
	if knowsAll := !exists || stored.Indexes != nil; knowsAll && err == nil && j.Indexes != nil && len(stored.Indexes) < maxEvictedIndexes {
		indexes = map[types.UID]int{pod.UID: index}
		if maps.Copy(indexes, stored.Indexes); hasFailed {
			delete(indexes, pod.UID)
		}
	}
	wasLast := len(indexes) == 0 && (indexes != nil || stored.Pod == pod.UID)
	switch {
	case hasFailed && !exists:
		return j.Object.GetAnnotations()[bookkeeping.Incomplete], nil
	case hasFailed && wasLast:
		return "", nil
	case hasFailed, isFinal, hasLaterEviction && !hasSucceeded:
		next = stored
	case !hasSucceeded:
		next.Stopping = eviction.CreationTimestamp.UTC()
	}
	next.Indexes = indexes
	text, err := json.Marshal(next)
	return string(text), err
}

// HidesEvictedIndexes reports whether Job.Indexes counts indexes as succeeded whose pods only appear to have succeeded.
func (j *Job) HidesEvictedIndexes() bool {
	stored, exists := j.incomplete()
	return exists && stored.decides(j) && stored.Indexes == nil
}

// decides reports whether the eviction has caused the end of a job.
func (i *incomplete) decides(j *Job) bool {
	hasEndedInTime := i.Stopping.IsZero() || j.Finished.Sub(i.Stopping) < stoppingWindow
	return j.Ended && hasEndedInTime
}

func (j *Job) incomplete() (stored incomplete, exists bool) {
	text := j.Object.GetAnnotations()[bookkeeping.Incomplete]
	if text == "" || json.Unmarshal([]byte(text), &stored) != nil || stored.Job != j.Object.GetUID() || stored.Restarts != j.restarts.Count {
		return incomplete{}, false
	}
	return stored, true
}

func (j *Job) failIfIncomplete() {
	stored, exists := j.incomplete()
	if !exists {
		return
	}
	if isFinal := stored.Stopping.IsZero(); j.Indexes != nil && (isFinal || stored.decides(j)) {
		j.Indexes.countAsFailed(slices.Collect(maps.Values(stored.Indexes)))
		j.Progress = fmt.Sprintf("%d/%d pods done", j.Indexes.Succeeded, j.Indexes.Total)
	}
	if stored.decides(j) && j.Phase() == Succeeded {
		j.State, j.Failed, j.Cause, j.Message = string(Failed), true, cause.Evicted, Excerpt(stored.Message)
		j.Progress = "" // It counts the evicted pods as done.
	}
}

func describeIncomplete(pod, eviction string) string {
	return Excerpt(fmt.Sprintf("pod %s exited with 0 only because it was evicted: %s", pod, eviction))
}

// IsJudgedByOthers reports whether another project's controller decides the outcome of a kind of job.
func (k *Kind) IsJudgedByOthers() bool {
	return k.Class == JobClass && !k.IsSchedule() && k != Spark && k != TensorFlow
}

// evictedKey is the suffix of a pod's UID under which Warnings holds its eviction by the kubelet.
const evictedKey = "/evicted"

// unrecordedEviction describes an eviction that makes a succeeded job incomplete, or returns "". It covers the time until the operators
// have recorded the eviction.
func (j *Job) unrecordedEviction(seen *Observed) string {
	for i := range seen.Pods {
		p := &seen.Pods[i]
		if w, isEvicted := seen.Warnings[p.uid+evictedKey]; isEvicted && p.mayHideEviction && j.Kind.IsJudgedByOthers() && j.needs(p.index) {
			return describeIncomplete(p.Name, w.Message)
		}
	}
	return ""
}
