package podloss

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
)

// Losses records when the cluster terminated pods of a job, for example by eviction. Pods that are lost in this way
// within one minute count as one loss, because a node failure or a gang eviction affects many pods.
type Losses struct {
	// Job is the UID of the job that the record belongs to. A job that is created from an exported manifest inherits
	// the annotation, and the UID shows that the inherited record does not apply.
	Job types.UID `json:"job"`
	// Times are Unix times in seconds.
	Times []int64 `json:"times,omitempty"`
}

const (
	mergeWindowSeconds = int64(time.Minute / time.Second)
	// MaxAllowed is the highest limit on pod losses that a job can set. At most MaxAllowed+1 losses are recorded.
	MaxAllowed = 1000
	// DefaultAllowed is how often a job may lose pods without using up a retry. The default applies to jobs that need a
	// limit and do not set a limit.
	DefaultAllowed = 3
)

// LossesOf returns the losses that are recorded on a job.
func LossesOf(job metav1.Object) Losses {
	var l Losses
	if json.Unmarshal([]byte(job.GetAnnotations()[bookkeeping.Losses]), &l) != nil || l.Job != job.GetUID() {
		return Losses{Job: job.GetUID()}
	}
	return l
}

// LatestSince returns the time of a job's latest recorded loss, or zero if the job has lost no pod since start.
func LatestSince(job metav1.Object, start time.Time) time.Time {
	times := LossesOf(job).Times
	if len(times) == 0 || slices.Max(times) < start.Unix() {
		return time.Time{}
	}
	return time.Unix(slices.Max(times), 0)
}

// Add records a pod that was lost at the given time, and reports whether that is a new loss. Adding the same pod again,
// for example after an operator restart, has no effect.
func (l *Losses) Add(at time.Time) bool {
	second := at.Unix()
	if len(l.Times) > MaxAllowed || slices.ContainsFunc(l.Times, func(t int64) bool { return max(t-second, second-t) <= mergeWindowSeconds }) {
		return false
	}
	l.Times = append(slices.Clone(l.Times), second)
	return true
}

// Annotation returns the losses encoded as an annotation value.
func (l *Losses) Annotation() string {
	text, err := json.Marshal(l)
	if err != nil {
		panic(fmt.Sprintf("cannot encode losses: %v", err)) // Losses has only numbers and a string.
	}
	return string(text)
}

// Allowed returns how often the cluster may terminate pods of a job before the job fails. limited is false if there is
// no limit. Allowed returns an error if the job's annotation for the limit is invalid.
func Allowed(job metav1.Object) (limit int, limited bool, err error) {
	text, limited := job.GetAnnotations()[v1alpha1.InfrastructureRetriesAnnotation]
	if !limited {
		return 0, false, nil
	}
	if limit, err = strconv.Atoi(text); err != nil || limit < 0 || limit > MaxAllowed {
		return 0, false, fmt.Errorf("%s: invalid value %.40q: use an integer from 0 to %d, such as 3",
			v1alpha1.InfrastructureRetriesAnnotation, text, MaxAllowed)
	}
	return limit, true, nil
}

// TooMany returns a failure message if a job has lost pods more often than it allows, or "".
func TooMany(job metav1.Object) string {
	limit, limited, _ := Allowed(job) // The operator that counts losses reports the error.
	if n := len(LossesOf(job).Times); limited && n > limit {
		times := "once"
		if n > 1 {
			times = strconv.Itoa(n) + " times"
		}
		return fmt.Sprintf("pods were evicted, preempted or lost with their nodes %s, and %s allows %d",
			times, v1alpha1.InfrastructureRetriesAnnotation, limit)
	}
	return ""
}

// At returns the time at which a disrupted pod was lost. Repeated calls return the same time.
func At(pod *corev1.Pod) time.Time {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue && !c.LastTransitionTime.IsZero() {
			return c.LastTransitionTime.Time
		}
	}
	last := pod.CreationTimestamp.Time
	for _, status := range pod.Status.ContainerStatuses {
		if end := status.State.Terminated; end != nil && end.FinishedAt.After(last) {
			last = end.FinishedAt.Time
		}
	}
	return last
}
