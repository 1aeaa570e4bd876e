package life

import (
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/podloss"
)

// Failed runs and failed submissions have separate retry limits.
func TestRetriesAreKeptApart(t *testing.T) {
	const failing, unsubmitted = v1beta2.ApplicationStateFailing, v1beta2.ApplicationStateFailedSubmission
	for name, tc := range map[string]struct {
		state             v1beta2.ApplicationStateType
		submissions, runs int32
		losses            podloss.DriverLosses
		again             bool
	}{
		"a submission fails first after three runs":     {unsubmitted, 4, 3, podloss.DriverLosses{}, true},
		"submissions have failed twice":                 {unsubmitted, 5, 3, podloss.DriverLosses{}, false},
		"a run fails first after two were suspended":    {failing, 3, 3, podloss.DriverLosses{Suspended: 2, LastSuspended: "other"}, true},
		"runs have failed twice, and one was suspended": {failing, 3, 3, podloss.DriverLosses{Suspended: 1, LastSuspended: "other"}, false},
		"a run fails first after submissions had":       {failing, 5, 1, podloss.DriverLosses{}, true},
		"a run fails that was about to be suspended":    {failing, 2, 2, podloss.DriverLosses{Suspended: 1, LastSuspended: "this"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			app := submitted(tc.state, withPolicy(v1beta2.RestartPolicyOnFailure, 1, 5))
			app.Status.SubmissionID, app.Status.SubmissionAttempts, app.Status.ExecutionAttempts = "this", tc.submissions, tc.runs
			app.Annotations = map[string]string{bookkeeping.Losses: tc.losses.Annotation()}
			state := Next(Seen{App: app, Now: now.Add(time.Hour)}).Status.AppState.State
			if want := map[bool]v1beta2.ApplicationStateType{true: v1beta2.ApplicationStatePendingRerun, false: v1beta2.ApplicationStateFailed}[tc.again]; state != want {
				t.Errorf("got %s, want %s", state, want)
			}
		})
	}
}

// A suspension counts neither as a failed run nor as a failed submission.
func TestSuspensionCostsNothing(t *testing.T) {
	run := submitted(v1beta2.ApplicationStateRunning, suspend)
	run.Status.SubmissionID = "this"
	step := Next(Seen{App: run, Now: now})
	if step.Losses == nil || *step.Losses != (podloss.DriverLosses{Suspended: 1, LastSuspended: "this"}) || step.Status.ExecutionAttempts != 1 {
		t.Errorf("got losses %+v after %d runs", step.Losses, step.Status.ExecutionAttempts)
	}
	begun := application(nil)
	begun.Status = Next(Seen{App: begun, Now: now}).Status
	first := begun.Status.SubmissionID
	begun.Spec.Suspend = new(true)
	begun.Status = Next(Seen{App: begun, Now: now}).Status
	if begun.Status.SubmissionAttempts != 0 {
		t.Errorf("a submission that never ran counts as %d", begun.Status.SubmissionAttempts)
	}
	begun.Spec.Suspend = nil
	for range 3 { // suspended, resuming and resubmitted, all within a second
		begun.Status = Next(Seen{App: begun, Now: now}).Status
	}
	if id := begun.Status.SubmissionID; id == "" || id == first {
		t.Errorf("the next submission is called %q, the first was %q", id, first)
	}
}

func TestTheRetryIntervalCountsFromTheEndOfALongRun(t *testing.T) {
	app := submitted(v1beta2.ApplicationStateFailing, withPolicy(v1beta2.RestartPolicyOnFailure, 3, 30))
	app.Status.TerminationTime.Time = now.Add(time.Hour)
	if step := Next(Seen{App: app, Now: now.Add(time.Hour + time.Second)}); step.After != 29*time.Second {
		t.Errorf("got the state %s and the delay %s", step.Status.AppState.State, step.After)
	}
}
