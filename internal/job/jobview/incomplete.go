package jobview

import (
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/pod/logtail"
)

// incomplete records that a job's controller counts an evicted pod as succeeded. See podloss.FailEvicted.
type incomplete struct {
	// Job and Restarts identify the run that the pod belongs to. A restart repeats the work of all pods.
	Job      types.UID `json:"job"`
	Restarts int       `json:"restarts,omitempty"`
	Message  string    `json:"message"`
}

// IncompleteAnnotation returns the value of bookkeeping.Incomplete for a pod of the job that podloss.FailEvicted has changed.
func (j *Job) IncompleteAnnotation(pod *corev1.Pod) (string, error) {
	message := fmt.Sprintf("pod %s exited with 0 only because it was evicted: %s", pod.Name, logtail.Printable(pod.Status.Message))
	text, err := json.Marshal(incomplete{j.Object.GetUID(), j.restarts.Count, Excerpt(message)})
	return string(text), err
}

// IsIncomplete reports whether the current run of the job cannot succeed, because one of its pods only appears to have succeeded.
func (j *Job) IsIncomplete() bool { return j.incompleteMessage() != "" }

func (j *Job) incompleteMessage() string {
	text, record := j.Object.GetAnnotations()[bookkeeping.Incomplete], incomplete{}
	if text == "" || json.Unmarshal([]byte(text), &record) != nil {
		return ""
	}
	if record.Job != j.Object.GetUID() || record.Restarts != j.restarts.Count {
		return ""
	}
	return Excerpt(record.Message)
}

func (j *Job) failIfIncomplete() {
	if message := j.incompleteMessage(); message != "" && j.Phase() == Succeeded {
		j.State, j.Failed, j.Cause, j.Message = string(Failed), true, cause.Evicted, message
	}
}
