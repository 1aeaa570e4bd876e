package life

import (
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/podloss"
)

// Losses counts the runs of an application that the cluster or a user interrupted since the spec was last edited.
type Losses struct {
	// Count is the number of runs that the cluster ended: the driver was evicted, preempted, deleted, or lost with its
	// node.
	Count int32 `json:"count"`
	// Last is the ID of the most recent submission whose run the cluster ended.
	Last string `json:"last,omitempty"`
	// DroppedByNode reports whether the most recent run that the cluster ended was lost because the kubelet rejected
	// the driver or the node restarted.
	DroppedByNode bool `json:"droppedByNode,omitempty"`
	// Suspended is the number of runs that the user ended by suspending the application.
	Suspended int32 `json:"suspended,omitempty"`
	// LastSuspended is the ID of the most recently suspended submission.
	LastSuspended string `json:"lastSuspended,omitempty"`
}

// Annotation returns the losses as an annotation value.
func (l *Losses) Annotation() string {
	text, err := json.Marshal(l)
	if err != nil {
		panic(fmt.Sprintf("life: cannot encode losses: %v", err)) // unreachable: the fields are plain values
	}
	return string(text)
}

// losses returns the counts of interrupted runs from an application's annotation, or the zero value if the annotation
// is missing or invalid.
func losses(app *v1beta2.SparkApplication) Losses {
	var l Losses
	if json.Unmarshal([]byte(app.Annotations[bookkeeping.Losses]), &l) != nil {
		return Losses{}
	}
	return l
}

// infrastructureRetries returns how many times the cluster may end a run, for example by an eviction, without using one
// of the application's retries. With the restart policy Never, only an annotation can allow such reruns. Without a
// restart policy, the application runs again only if the kubelet rejected the driver or the node restarted.
func (l *life) infrastructureRetries() int32 {
	number, err := strconv.ParseInt(l.App.Annotations[v1alpha1.InfrastructureRetriesAnnotation], 10, 32)
	switch {
	case err == nil:
		return max(int32(number), 0)
	case l.policy().Type == v1beta2.RestartPolicyOnFailure, l.App.Spec.RestartPolicy.Type == "" && losses(l.App).DroppedByNode:
		return podloss.DefaultAllowed
	}
	return 0
}

// lose records that the cluster ended the current run. Each run is recorded only once. The driver is nil if its pod no
// longer exists.
func (l *life) lose(driver *corev1.Pod) {
	known := losses(l.App)
	if id := l.step.Status.SubmissionID; known.Last != id {
		known.Count, known.Last = known.Count+1, id
		known.DroppedByNode = driver != nil && podloss.DroppedByNode(driver)
		l.step.Losses = &known
	}
}

// suspend moves the application to Suspending, without counting the current run or submission as a retry.
func (l *life) suspend() {
	status := &l.step.Status
	known, id := losses(l.App), status.SubmissionID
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
	known, status := losses(l.App), &l.step.Status
	if known.Last != status.SubmissionID || known.Count > l.infrastructureRetries() {
		return 0, false
	}
	interval := time.Duration(ptr.Deref(l.policy().OnFailureRetryInterval, 5)) * time.Second
	return status.LastSubmissionAttemptTime.Add(interval * time.Duration(known.Count)).Sub(l.Now), true
}

// ownRuns returns the number of runs that count against the application's retry limit.
func (l *life) ownRuns() int32 {
	known := losses(l.App)
	suspended := known.Suspended
	if suspended > 0 && known.LastSuspended == l.step.Status.SubmissionID {
		suspended-- // The application was resumed before that run ended.
	}
	return l.step.Status.ExecutionAttempts - min(known.Count, l.infrastructureRetries()) - suspended - l.record.Raises
}

// runAgainAfterLoss adds an event that reports that the cluster ended the run, and begins another run.
func (l *life) runAgainAfterLoss() {
	l.step.Events = append(l.step.Events, Event{corev1.EventTypeWarning, "SparkApplicationLost", fmt.Sprintf(
		"restarting: %s. Using infrastructure retry %d of %d",
		l.step.Status.AppState.ErrorMessage, losses(l.App).Count, l.infrastructureRetries())})
	l.rerun()
}

// lost reports whether the cluster ended a driver, as opposed to the driver exiting by itself.
func lost(driver *corev1.Pod) bool {
	return driver.DeletionTimestamp != nil || podloss.Disrupted(driver)
}
