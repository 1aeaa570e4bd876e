package jobview

import (
	"encoding/json"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
)

// IdleGPUs records that a workload was warned or suspended because its GPUs were idle.
type IdleGPUs struct {
	Job     types.UID `json:"job"`
	At      time.Time `json:"at"`
	Message string    `json:"message"`
	// Until is the time at which a warning expires. Deadline is the time of the suspension that it announces, or zero.
	Until    time.Time `json:"until,omitzero"`
	Deadline time.Time `json:"deadline,omitzero"`
	// Pod names the pod that has the annotation bookkeeping.IdleDeadline.
	Pod string `json:"pod,omitempty"`
	// Generation is the first generation in which the workload was suspended. It is zero for a warning.
	Generation int64 `json:"generation,omitempty"`
}

// IdleGPUsOf returns the record on a workload, or the zero value.
func IdleGPUsOf(o metav1.Object) (r IdleGPUs) {
	text := o.GetAnnotations()[bookkeeping.IdleGPUs]
	if text == "" || json.Unmarshal([]byte(text), &r) != nil || r.Job != o.GetUID() {
		return IdleGPUs{}
	}
	// The operators can change a suspended job once. A user who resumes and suspends it changes it twice.
	if r.Generation > 0 && o.GetGeneration() > r.Generation+1 {
		return IdleGPUs{}
	}
	r.Message = Excerpt(r.Message)
	return r
}

// MessageFor returns the text of the record if it applies to a workload that is running or suspended, and otherwise "".
func (r IdleGPUs) MessageFor(state Phase, now time.Time) string {
	isWarned := state == PhaseRunning && r.Until.After(now)
	isOverdue := !r.Deadline.IsZero() && now.Sub(r.Deadline) > time.Minute
	switch {
	case isWarned && isOverdue:
		return r.Message + ". That is delayed, by other suspensions or by missing GPU metrics"
	case isWarned, state == Suspended && r.Generation > 0:
		return r.Message
	}
	return ""
}

// withIdleGPUs explains a workload in a state with its record of idle GPUs, unless it runs and has another problem.
func (j *Job) withIdleGPUs(f Finding, state Phase, now time.Time) Finding {
	if message := j.idleGPUs.MessageFor(state, now); message != "" && (f.Cause == "" || state == Suspended) {
		return Finding{cause.GPUsIdle, message}
	}
	return f
}
