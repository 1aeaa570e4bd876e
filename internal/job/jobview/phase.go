package jobview

import (
	"regexp"
	"strings"
	"time"

	"muster.sh/muster/api/v1alpha1"
)

// Phase is the lifecycle phase of a job. Phases are the same for all kinds, and no values can be added.
type Phase string

// The lifecycle phases of a job.
const (
	Queued       Phase = "Queued"
	PhaseRunning Phase = "Running"
	Suspended    Phase = "Suspended"
	Succeeded    Phase = "Succeeded"
	Failed       Phase = "Failed"
	Cancelled    Phase = "Cancelled"
	Scheduled    Phase = "Scheduled"
)

// phaseByState maps kind-specific states, in lower case, to phases.
var phaseByState = map[string]Phase{
	"new": Queued, "created": Queued, "submitted": Queued, "pending": Queued, "pending_rerun": Queued, "invalidating": Queued,
	"resuming": Queued, "restarting": Queued, "submission_failed": Queued, "waiting": Queued,
	"running": PhaseRunning, "succeeding": PhaseRunning, "failing": PhaseRunning, "unknown": PhaseRunning,
	"suspending": Suspended, "suspended": Suspended, "scheduled": Scheduled,
	"stopping": Suspended, "stopped": Suspended,
}

// Phase returns the lifecycle phase of the job.
func (j *Job) Phase() Phase {
	phase, known := phaseByState[strings.ToLower(j.State)]
	switch {
	case j.cancelled:
		return Cancelled
	case j.Failed:
		return Failed
	case j.Ended:
		return Succeeded
	case (j.Paused || phase == Suspended) && j.Object.GetAnnotations()[v1alpha1.CancelledByAnnotation] != "":
		return Cancelled
	case !known:
		return Queued
	}
	return phase
}

// Cancellation returns a message with the user that cancelled the job and the time.
func (j *Job) Cancellation() string {
	return "cancelled by " + j.Object.GetAnnotations()[v1alpha1.CancelledByAnnotation]
}

// cancellationTime matches the time in the annotation muster.sh/cancelled-by, which has the form "USER at TIME" or
// "USER at TIME: REASON".
var cancellationTime = regexp.MustCompile(` at (\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)`)

// EndTime returns when the job succeeded, failed or was cancelled, or the zero time if that is unknown. The object of a
// cancelled job is usually only suspended, and then reports no end time.
func (j *Job) EndTime() time.Time {
	if j.Phase() != Cancelled {
		return j.Finished
	}
	if match := cancellationTime.FindStringSubmatch(j.Cancellation()); match != nil {
		if at, err := time.Parse(time.RFC3339, match[1]); err == nil {
			return at
		}
	}
	return j.Finished
}
