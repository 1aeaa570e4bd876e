package life

import (
	"fmt"
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/spark/report"
)

// withEviction replaces the message for a lost driver with the scheduler's reason, if there is one.
func (l *life) withEviction(message string) string {
	if l.Eviction != nil {
		if why := l.Eviction(); why != "" {
			return "driver was " + why
		}
	}
	return message
}

// lose records that the cluster ended the current run. Each run is recorded only once. The driver is nil if its pod no
// longer exists.
func (l *life) lose(driver *corev1.Pod) {
	known := podloss.DriverLossesOf(l.App)
	if id := l.step.Status.SubmissionID; known.Last != id {
		known.Count, known.Last = known.Count+1, id
		known.DroppedByNode = driver != nil && podloss.DroppedByNode(driver)
		l.step.Losses = &known
	}
	// The executors go with their driver, so advice on their eviction would not help.
	if i := slices.IndexFunc(l.record.Losses, func(lost report.Loss) bool { return lost.Fault == report.Evicted }); i >= 0 {
		l.record.Losses = slices.Delete(l.record.Losses, i, i+1)
		l.storeRecord()
	}
}

// suspend moves the application to Suspending, without counting the current run or submission as a retry.
func (l *life) suspend() {
	status := &l.step.Status
	known, id := podloss.DriverLossesOf(l.App), status.SubmissionID
	if HasDriver(status.AppState.State) && known.LastSuspended != id {
		known.Suspended, known.LastSuspended = known.Suspended+1, id
		l.step.Losses = &known
	}
	switch status.AppState.State {
	case v1beta2.ApplicationStateNew, v1beta2.ApplicationStateResuming, v1beta2.ApplicationStatePendingRerun:
		if id != "" {
			status.SubmissionAttempts-- // The submission never ran.
		}
	}
	l.setState(v1beta2.ApplicationStateSuspending, "")
}

// afterLoss returns how long to wait before a rerun, if the cluster ended the last run. free is true if the rerun does
// not use one of the application's retries, and false for any other failure.
func (l *life) afterLoss() (wait time.Duration, free bool) {
	known, status := podloss.DriverLossesOf(l.App), &l.step.Status
	if known.Last != status.SubmissionID || known.Count > podloss.AllowedDriverLosses(l.App) {
		return 0, false
	}
	interval := time.Duration(ptr.Deref(l.policy().OnFailureRetryInterval, 5)) * time.Second
	return status.LastSubmissionAttemptTime.Add(interval * time.Duration(known.Count)).Sub(l.Now), true
}

// ownRuns returns the number of runs that count against the application's retry limit.
func (l *life) ownRuns() int32 {
	known := podloss.DriverLossesOf(l.App)
	suspended := known.Suspended
	if suspended > 0 && known.LastSuspended == l.step.Status.SubmissionID {
		suspended-- // The application was resumed before that run ended.
	}
	return l.step.Status.ExecutionAttempts - min(known.Count, podloss.AllowedDriverLosses(l.App)) - suspended - l.record.Raises
}

// runAgainAfterLoss adds an event that reports that the cluster ended the run, and begins another run.
func (l *life) runAgainAfterLoss() {
	l.step.Events = append(l.step.Events, Event{corev1.EventTypeWarning, "SparkApplicationLost", fmt.Sprintf(
		"restarting: %s. Using infrastructure retry %d of %d",
		l.step.Status.AppState.ErrorMessage, podloss.DriverLossesOf(l.App).Count, podloss.AllowedDriverLosses(l.App))})
	l.rerun()
}

// lost reports whether the cluster ended a driver, as opposed to the driver exiting by itself.
func lost(driver *corev1.Pod) bool {
	return driver.DeletionTimestamp != nil || podloss.Disrupted(driver)
}
