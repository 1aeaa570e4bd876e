package life

import (
	"fmt"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/spark/report"
)

// HasDriver reports whether an application in the given state has a driver that waits or runs.
func HasDriver(state v1beta2.ApplicationStateType) bool {
	return state == v1beta2.ApplicationStateSubmitted || state == v1beta2.ApplicationStateRunning || state == v1beta2.ApplicationStateUnknown
}

// reportRejectedEdit explains why the current run continues although the spec was edited.
func (l *life) reportRejectedEdit() {
	if l.EditProblem == "" || !HasDriver(l.state()) {
		return
	}
	message := "the edit was not applied, and the previous run continues: " + l.EditProblem
	l.setStateWithCause(l.state(), cause.InvalidSetting, message)
	l.record.RejectedEdit = report.Edit{Generation: l.App.Generation, Problem: fmt.Sprintf("%.1000s", l.EditProblem)}
	l.storeRecord()
	l.step.Expose, l.step.Events = nil, nil
	if message != l.App.Status.AppState.ErrorMessage {
		l.step.Events = []Event{{corev1.EventTypeWarning, "SparkApplicationEditRejected", message}}
	}
	l.requeueAfter(longestHold) // The fix can be in another object, such as a service account.
}

// invalidating forgets the earlier runs of an edited application, and begins a new run.
func (l *life) invalidating() {
	l.step.Status.SubmissionAttempts, l.step.Status.ExecutionAttempts = 0, 0
	l.step.Status.LastSubmissionAttemptTime = metav1.Time{}
	if losses(l.App) != (Losses{}) {
		l.step.Losses = &Losses{}
	}
	if l.record.Raises > 0 {
		l.step.Record = &report.Record{}
	}
	l.step.KeepCapacity = HasDriver(l.App.Status.AppState.State)
	l.rerun()
}
