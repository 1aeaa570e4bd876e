package jobs

import (
	"slices"
	"testing"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

func TestEveryCauseHasAReasonOfTheAPI(t *testing.T) {
	for _, info := range cause.All {
		for _, reason := range []cause.Reason{info.Code.QueuedReason(), info.Code.FailedReason()} {
			if !slices.ContainsFunc(reasons, func(d described[Reason]) bool { return d.value == Reason(reason) }) {
				t.Errorf("the reason %s of %s is not in the description of the API", reason, info.Code)
			}
		}
	}
}

func TestKindStatesMapToAPIStates(t *testing.T) {
	for state, want := range map[sparkv1beta2.ApplicationStateType]State{
		sparkv1beta2.ApplicationStateNew: Queued, sparkv1beta2.ApplicationStateSubmitted: Queued, sparkv1beta2.ApplicationStatePendingRerun: Queued,
		sparkv1beta2.ApplicationStateInvalidating: Queued, sparkv1beta2.ApplicationStateResuming: Queued, sparkv1beta2.ApplicationStateFailedSubmission: Queued,
		sparkv1beta2.ApplicationStateRunning: Running, sparkv1beta2.ApplicationStateSucceeding: Running, sparkv1beta2.ApplicationStateFailing: Running,
		sparkv1beta2.ApplicationStateUnknown: Running, sparkv1beta2.ApplicationStateSuspending: Suspended, sparkv1beta2.ApplicationStateSuspended: Suspended,
		sparkv1beta2.ApplicationStateCompleted: Succeeded, sparkv1beta2.ApplicationStateFailed: Failed,
	} {
		app := &sparkv1beta2.SparkApplication{}
		app.Status.AppState.State = state
		seen := jobview.Spark.Of(app)
		if got := stateOf(&seen); got != want {
			t.Errorf("SparkApplications that are %q are %s, not %s", state, got, want)
		}
	}
	job := &batchv1.Job{}
	for kind, want := range map[batchv1.JobConditionType]State{batchv1.JobComplete: Succeeded, batchv1.JobFailed: Failed, batchv1.JobSuspended: Suspended, "": Queued} {
		job.Status.Conditions = []batchv1.JobCondition{{Type: kind, Status: corev1.ConditionTrue}}
		job.Spec.Suspend = new(kind == batchv1.JobSuspended)
		seen := jobview.BatchJob.Of(job)
		if got := stateOf(&seen); got != want {
			t.Errorf("Jobs that are %q are %s, not %s", kind, got, want)
		}
	}
	job.Spec.Suspend, job.Status.Conditions = new(false), []batchv1.JobCondition{{Type: batchv1.JobSuspended, Status: corev1.ConditionTrue}}
	if seen := jobview.BatchJob.Of(job); stateOf(&seen) != Queued {
		t.Errorf("a resumed Job whose status is not yet updated is %s", stateOf(&seen))
	}
}
