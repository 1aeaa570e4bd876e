package life

import (
	"fmt"
	"strings"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/kubeflow/spark-operator/v2/pkg/common"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkspec"
)

// Seen holds an application and its observed pods.
type Seen struct {
	App *v1beta2.SparkApplication
	// Drivers holds the driver pods of the current and earlier submissions.
	Drivers []*corev1.Pod
	// Former holds the driver pods of a deleted application with the same name. The garbage collector deletes these
	// pods.
	Former []*corev1.Pod
	// Executors holds the executor pods of the current submission.
	Executors []corev1.Pod
	// FailedExecutors holds failed executor pods of the current submission, which may no longer exist.
	FailedExecutors []corev1.Pod
	Now             time.Time
	// MaxExecutors limits the number of executors that the status tracks.
	MaxExecutors int
	// HistoryServer is the URL of Spark's history server, or empty.
	HistoryServer string
	// Default returns the default of a Spark setting. It may be nil.
	Default func(key string) string
	// QueueStartTimeout is the default start timeout of the application's queue, or nil.
	QueueStartTimeout *time.Duration
	// StartObstacle reads the driver pod's events, and returns why the pod does not start. The function may be nil.
	StartObstacle func() string
	// Eviction reads the events of the current driver, and returns the scheduler's reason for its eviction, or "". It may be nil.
	Eviction func() string
	// DriverLog returns the end of the current driver's log. It may be nil.
	DriverLog func() string
	// MoreMemory is like plan.MoreMemory. It may be nil.
	MoreMemory func(report.Failure) (report.PodMemory, bool)
	// EditProblem is the reason why the edited spec could not replace the current driver, or empty.
	EditProblem string
	// EditObstacle is the reason why the larger run of the edited spec would have to wait, or empty.
	EditObstacle string
	// CheckingEdit is true while nodes check the edited spec.
	CheckingEdit bool
	// SupersededBy is the application of a later try of the same Airflow task, or empty.
	SupersededBy string
}

// Step describes the next actions for an application. The caller must store Losses and Status before it performs any
// other action.
type Step struct {
	// Losses is the new count of interrupted runs, or nil if the count is unchanged. It must be stored before the
	// status.
	Losses *podloss.DriverLosses
	// Record is the new record of the run, or nil if it is unchanged. It is stored together with Losses.
	Record *report.Record
	Status v1beta2.SparkApplicationStatus
	// Cause is the cause code for the error message in Status, and must be stored before Status. Cause is empty if the
	// code is already stored or can be derived from the pods.
	Cause cause.Code
	// Submit requests the creation of the objects for the submission that Status describes. Afterward, the caller gets
	// the next step from a function such as Submitted or FailedForNow.
	Submit bool
	// Delete lists the drivers to delete, together with the objects that they own.
	Delete []*corev1.Pod
	// KeepCapacity is true if the next driver should get the capacity of the deleted drivers.
	KeepCapacity bool
	// Expose is the driver whose Services and Ingresses must be updated, or nil.
	Expose *corev1.Pod
	// Stop lists the pods in which Spark has exited but sidecars still run. Stopping these pods frees their resources
	// and keeps their logs.
	Stop []*corev1.Pod
	// DeleteApp requests the deletion of the application itself.
	DeleteApp bool
	// After is the delay until the next reconciliation. Zero means to wait for a change.
	After  time.Duration
	Events []Event
}

// Event is a Kubernetes event to record on the application.
type Event struct {
	Type, Reason, Message string
}

// Next returns the next step for an application. It does not modify its argument.
func Next(seen Seen) Step {
	l := &life{Seen: seen, step: Step{Status: *seen.App.Status.DeepCopy()}, record: report.Read(seen.App)}
	if seen.App.DeletionTimestamp != nil {
		return l.step // The garbage collector deletes the application's objects.
	}
	l.interrupt()
	if act := l.states()[l.state()]; act != nil {
		act()
	}
	l.holdEdit()
	if l.state() != seen.App.Status.AppState.State {
		l.addStateEvent()
		l.complete()
	}
	return l.step
}

// life holds the state of one call to Next.
type life struct {
	Seen
	step   Step
	record report.Record
}

func (l *life) state() v1beta2.ApplicationStateType { return l.step.Status.AppState.State }

func (l *life) states() map[v1beta2.ApplicationStateType]func() {
	return map[v1beta2.ApplicationStateType]func(){
		v1beta2.ApplicationStateNew:              l.submit,
		v1beta2.ApplicationStateResuming:         l.submit,
		v1beta2.ApplicationStatePendingRerun:     l.submit,
		v1beta2.ApplicationStateFailedSubmission: l.failedSubmission,
		v1beta2.ApplicationStateSubmitted:        l.watch,
		v1beta2.ApplicationStateRunning:          l.watch,
		v1beta2.ApplicationStateUnknown:          l.watch,
		v1beta2.ApplicationStateSucceeding:       l.succeeding,
		v1beta2.ApplicationStateFailing:          l.failing,
		v1beta2.ApplicationStateCompleted:        l.ended,
		v1beta2.ApplicationStateFailed:           l.ended,
		v1beta2.ApplicationStateInvalidating:     l.invalidating,
		v1beta2.ApplicationStateSuspending:       l.suspending,
		v1beta2.ApplicationStateSuspended:        l.suspended,
	}
}

// interrupt handles the user actions that are possible in any state: retrying the Airflow task, suspending the
// application, and editing the submitted spec.
func (l *life) interrupt() {
	suspended := l.state() == v1beta2.ApplicationStateSuspending || l.state() == v1beta2.ApplicationStateSuspended
	finished := l.state() == v1beta2.ApplicationStateCompleted || l.state() == v1beta2.ApplicationStateFailed ||
		l.state() == v1beta2.ApplicationStateSucceeding // A succeeded application does not run again.
	switch {
	case l.SupersededBy != "" && !finished && !HasDriver(l.state()):
		l.setStateWithCause(v1beta2.ApplicationStateFailed, cause.Superseded, "Airflow has retried the task as "+l.SupersededBy)
		l.step.Status.TerminationTime = metav1.NewTime(l.Now)
	case l.isHeld() && !finished && !suspended:
		l.suspend()
	case plan.Edited(l.App) && !suspended && !l.keepsRun():
		l.setState(v1beta2.ApplicationStateInvalidating, "")
	}
}

func (l *life) setState(state v1beta2.ApplicationStateType, message string) {
	l.setStateWithCause(state, "", message)
}

func (l *life) setStateWithCause(state v1beta2.ApplicationStateType, code cause.Code, message string) {
	if message == "" {
		code = ""
	}
	l.step.Status.AppState, l.step.Cause = v1beta2.ApplicationState{State: state, ErrorMessage: message}, code
}

// submit continues the current submission, or begins a new submission once no other driver exists.
func (l *life) submit() {
	status := &l.step.Status
	if plan.IsOwn(status.SubmissionID) {
		l.step.Submit = true
		return
	}
	l.resetSubmission() // Kubeflow's operator leaves the status of a finished submission in place.
	if !l.vacate() || !l.formerDriversGone() {
		return
	}
	status.SubmissionAttempts++
	began := l.Now.Truncate(time.Second)
	if last := status.LastSubmissionAttemptTime.Time; !began.After(last) {
		began = last.Add(time.Second) // The time identifies a submission, so it must be unique.
	}
	status.LastSubmissionAttemptTime = metav1.NewTime(began)
	begun := l.App.DeepCopy()
	begun.Status = *status
	status.SubmissionID = plan.NewSubmission(begun).ID
	status.DriverInfo = v1beta2.DriverInfo{PodName: plan.DriverPodName(l.App)}
	l.step.Submit = true
}

// deleteDrivers requests the deletion of all drivers, and reports whether none is left.
func (l *life) deleteDrivers() bool {
	for _, driver := range l.Drivers {
		if driver.DeletionTimestamp == nil {
			l.step.Delete = append(l.step.Delete, driver)
		}
	}
	return len(l.Drivers) == 0
}

// resetSubmission clears the status fields of the last submission.
func (l *life) resetSubmission() {
	status := &l.step.Status
	status.SubmissionID, status.SparkApplicationID = "", ""
	status.DriverInfo, status.ExecutorState = v1beta2.DriverInfo{}, nil
	status.TerminationTime = metav1.Time{}
}

// rerun cleans up the last submission, and moves the application to PendingRerun.
func (l *life) rerun() {
	l.deleteDrivers()
	l.resetSubmission()
	l.setState(v1beta2.ApplicationStatePendingRerun, "")
}

func (l *life) failedSubmission() {
	l.deleteDrivers() // Delete the objects of the failed submission, which are no longer needed.
	wait, again := l.policy().afterSubmission(l.step.Status, l.Now)
	switch {
	case !again:
		l.end(v1beta2.ApplicationStateFailed)
	case wait > 0:
		l.step.After = wait
	default:
		l.rerun()
	}
}

// complete moves the application out of the Succeeding state within the same step, which saves a status write and a
// reconciliation.
func (l *life) complete() {
	if l.state() == v1beta2.ApplicationStateSucceeding {
		l.succeeding()
		l.addStateEvent()
	}
}

func (l *life) succeeding() {
	if l.policy().Type == v1beta2.RestartPolicyAlways {
		l.rerun()
		return
	}
	l.end(v1beta2.ApplicationStateCompleted)
}

func (l *life) failing() {
	if l.raiseMemory() {
		l.rerun()
		return
	}
	wait, free := l.afterLoss()
	again := free
	if !free {
		wait, again = l.policy().afterFailure(l.ownRuns(), l.step.Status, l.Now)
	}
	if ended := l.step.Status.TerminationTime; !ended.IsZero() { // The backoff counts from the submission, as in Kubeflow's operator.
		wait = max(wait, ended.Add(time.Duration(ptr.Deref(l.App.Spec.RestartPolicy.OnFailureRetryInterval, 0))*time.Second).Sub(l.Now))
	}
	switch {
	case !again || l.outOfTime():
		l.end(v1beta2.ApplicationStateFailed)
	case wait > 0:
		l.step.After = wait
		l.stopSidecars()
	case free:
		l.runAgainAfterLoss()
	default:
		l.rerun()
	}
}

// outOfTime reports whether the application's time limit ended the last run. Such a run is not retried.
func (l *life) outOfTime() bool {
	driver := CurrentDriver(l.App, l.Drivers)
	return driver != nil && driver.Status.Reason == "DeadlineExceeded" && l.App.Annotations[v1alpha1.TimeLimitAnnotation] != ""
}

// end moves the application to a final state, and keeps the message of a failure.
func (l *life) end(state v1beta2.ApplicationStateType) {
	message := l.step.Status.AppState.ErrorMessage
	if state == v1beta2.ApplicationStateCompleted {
		message = ""
	}
	l.setState(state, message)
	if l.step.Status.TerminationTime.IsZero() {
		l.step.Status.TerminationTime = metav1.NewTime(l.Now)
	}
	l.linkHistory()
	l.ended()
}

// linkHistory points the web UI address at the history server, if the driver wrote an event log.
func (l *life) linkHistory() {
	id := l.step.Status.SparkApplicationID
	if l.HistoryServer == "" || id == "" || !strings.EqualFold(l.setting("spark.eventLog.enabled"), "true") {
		return
	}
	server := sparkspec.HistoryServerOf(l.HistoryServer, l.App.Namespace)
	l.step.Status.DriverInfo.WebUIAddress = strings.TrimSuffix(server, "/") + "/history/" + id + "/"
}

func (l *life) setting(key string) string {
	if value, isSet := l.App.Spec.SparkConf[key]; isSet || l.Default == nil {
		return value
	}
	return l.Default(key)
}

// ended cleans up after a finished application, and deletes the application when its time to live expires.
func (l *life) ended() {
	l.updateExecutors()
	l.endUnfinished()
	l.stopSidecars()
	ttl := l.App.Spec.TimeToLiveSeconds
	if ttl == nil || l.step.Status.TerminationTime.IsZero() {
		return
	}
	left := l.step.Status.TerminationTime.Add(time.Duration(*ttl) * time.Second).Sub(l.Now)
	if l.step.DeleteApp = left <= 0; !l.step.DeleteApp {
		l.requeueAfter(left)
	}
}

// endUnfinished deletes the unfinished drivers of a failed application.
func (l *life) endUnfinished() {
	if l.state() != v1beta2.ApplicationStateFailed {
		return
	}
	for _, driver := range l.Drivers {
		phase, _ := sparkPhase(driver)
		if phase != corev1.PodSucceeded && phase != corev1.PodFailed && driver.DeletionTimestamp == nil {
			l.step.Delete = append(l.step.Delete, driver)
		}
	}
}

func (l *life) suspending() {
	if !l.vacate() {
		return
	}
	l.resetSubmission()
	l.setState(v1beta2.ApplicationStateSuspended, "")
}

func (l *life) suspended() {
	if !l.isHeld() {
		l.setState(v1beta2.ApplicationStateResuming, "")
	}
}

// isHeld reports whether the application must be suspended, either because a user suspended it, or because it has not
// started and depends on unfinished jobs.
func (l *life) isHeld() bool {
	status := &l.App.Status
	begun := status.SubmissionAttempts > 0 || status.ExecutionAttempts > 0
	return ptr.Deref(l.App.Spec.Suspend, false) || !begun && after.Holds(l.App)
}

// addStateEvent adds the event for the application's new state.
func (l *life) addStateEvent() {
	name, message := l.App.Name, l.step.Status.AppState.ErrorMessage
	events := map[v1beta2.ApplicationStateType]Event{
		v1beta2.ApplicationStateCompleted: {
			corev1.EventTypeNormal, common.EventSparkApplicationCompleted, fmt.Sprintf("SparkApplication %s completed", name),
		},
		v1beta2.ApplicationStateFailed: {corev1.EventTypeWarning, common.EventSparkApplicationFailed, l.failurePrefix() + message},
		v1beta2.ApplicationStatePendingRerun: {
			corev1.EventTypeWarning, common.EventSparkApplicationPendingRerun, "restarting: " + l.restartReason(),
		},
		v1beta2.ApplicationStateSuspending: {
			corev1.EventTypeNormal, common.EventSparkApplicationSuspending, fmt.Sprintf("SparkApplication %s is suspending", name),
		},
		v1beta2.ApplicationStateSuspended: {
			corev1.EventTypeNormal, common.EventSparkApplicationSuspended, fmt.Sprintf("SparkApplication %s is suspended", name),
		},
		v1beta2.ApplicationStateResuming: {
			corev1.EventTypeNormal, common.EventSparkApplicationResuming, fmt.Sprintf("SparkApplication %s is resuming", name),
		},
		v1beta2.ApplicationStateRunning: {
			corev1.EventTypeNormal, common.EventSparkDriverRunning, fmt.Sprintf("Driver %s is running", l.step.Status.DriverInfo.PodName),
		},
		v1beta2.ApplicationStateSucceeding: {
			corev1.EventTypeNormal, common.EventSparkDriverCompleted, fmt.Sprintf("Driver %s completed", l.step.Status.DriverInfo.PodName),
		},
		v1beta2.ApplicationStateFailing: {corev1.EventTypeWarning, common.EventSparkDriverFailed, message},
	}
	if e, found := events[l.state()]; found {
		l.step.Events = append(l.step.Events, e)
	}
}

// failurePrefix returns the beginning of the event message for a final failure.
func (l *life) failurePrefix() string {
	if runs := l.step.Status.ExecutionAttempts; runs > 1 {
		return fmt.Sprintf("failed after %d runs: ", runs)
	}
	return "failed: "
}

// restartReason returns why an application runs again.
func (l *life) restartReason() string {
	switch last := l.App.Status.AppState; {
	case l.step.Status.ExecutionAttempts == 0 && last.State != v1beta2.ApplicationStateFailedSubmission:
		return "the spec was edited"
	case last.ErrorMessage != "" && !HasDriver(last.State):
		return last.ErrorMessage
	}
	return "the restart policy is Always"
}
