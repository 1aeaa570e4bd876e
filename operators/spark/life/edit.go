package life

import (
	"fmt"
	"time"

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

// holdEdit keeps the current run unchanged while an edit is being checked, and reports a rejected edit.
func (l *life) holdEdit() {
	if l.EditProblem == "" && !l.CheckingEdit || !HasDriver(l.state()) {
		return
	}
	if l.step.Expose = nil; l.EditProblem == "" {
		l.requeueAfter(time.Second) // Some results arrive only as events, which the operator does not watch.
		return
	}
	message := "the edit was not applied, and the previous run continues: " + l.EditProblem
	l.setStateWithCause(l.state(), cause.InvalidSetting, message)
	l.record.RejectedEdit = report.Edit{Generation: l.App.Generation, Problem: fmt.Sprintf("%.1000s", l.EditProblem)}
	l.storeRecord()
	l.step.Events = nil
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
