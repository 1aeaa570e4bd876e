package life

import (
	"fmt"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/spark/report"
)

// HasDriver reports whether an application in the given state has a driver that waits or runs.
func HasDriver(state v1beta2.ApplicationStateType) bool {
	return state == v1beta2.ApplicationStateSubmitted || state == v1beta2.ApplicationStateRunning || state == v1beta2.ApplicationStateUnknown
}

// growthTimeout limits how long a run continues while its edit waits for capacity. Only a restart puts the larger run
// into the queue, so on a busy cluster the wait might never end.
const growthTimeout = 10 * time.Minute

// keepsRun reports whether the current run continues although the spec was edited.
func (l *life) keepsRun() bool {
	delayed := &l.record.DelayedEdit
	expired := delayed.Generation == l.App.Generation && !l.Now.Before(delayed.Until)
	return l.EditProblem != "" || l.CheckingEdit || l.EditObstacle != "" && !expired
}

// holdEdit keeps the current run unchanged while an edit is checked, rejected or delayed, and reports the reason.
func (l *life) holdEdit() {
	if !l.keepsRun() || !HasDriver(l.state()) {
		return
	}
	switch l.step.Expose = nil; {
	case l.EditProblem != "":
		l.rejectEdit()
	case l.CheckingEdit:
		l.requeueAfter(time.Second) // Some results arrive only as events, which the operator does not watch.
	default:
		l.delayEdit()
	}
}

func (l *life) rejectEdit() {
	message := "the edit was not applied, and the previous run continues: " + l.EditProblem
	l.setStateWithCause(l.state(), cause.InvalidSetting, message)
	l.record.RejectedEdit = report.Edit{Generation: l.App.Generation, Problem: fmt.Sprintf("%.1000s", l.EditProblem)}
	l.storeRecord()
	if l.step.Events = nil; message != l.App.Status.AppState.ErrorMessage {
		l.step.Events = []Event{{corev1.EventTypeWarning, "SparkApplicationEditRejected", message}}
	}
	l.requeueAfter(longestHold) // The fix can be in another object, such as a service account.
}

func (l *life) delayEdit() {
	edit := &l.record.DelayedEdit
	if edit.Generation != l.App.Generation {
		*edit = report.Edit{Generation: l.App.Generation, Until: l.Now.Add(growthTimeout).UTC().Truncate(time.Second)}
	}
	edit.Problem = fmt.Sprintf("the previous run continues, because the new run cannot start yet (%.500s). "+
		"Unless you revert the edit, the application restarts by %s UTC, and then waits in its queue", l.EditObstacle, edit.Until.Format("15:04"))
	l.setStateWithCause(l.state(), cause.InsufficientCapacity, edit.Problem)
	l.storeRecord()
	l.requeueAfter(longestHold)
}

// invalidating forgets the earlier runs of an edited application, and begins a new run.
func (l *life) invalidating() {
	l.step.Status.SubmissionAttempts, l.step.Status.ExecutionAttempts = 0, 0
	l.step.Status.LastSubmissionAttemptTime = metav1.Time{}
	if podloss.DriverLossesOf(l.App) != (podloss.DriverLosses{}) {
		l.step.Losses = &podloss.DriverLosses{}
	}
	if l.record.Raises > 0 {
		l.step.Record = &report.Record{}
	}
	l.step.KeepCapacity = HasDriver(l.App.Status.AppState.State)
	l.rerun()
}
