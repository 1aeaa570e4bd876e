package life

import (
	"slices"
	"strconv"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/kubeflow/spark-operator/v2/pkg/common"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
)

const labelExecutorID = "spark-exec-id"

// watch updates the state of the application from its driver pod.
func (l *life) watch() {
	l.updateExecutors()
	l.noteLostExecutors()
	driver := CurrentDriver(l.App, l.Drivers)
	if driver == nil {
		l.fail(cause.Evicted, l.withEviction("driver pod is gone"))
		l.lose(driver)
		return
	}
	if nodeeviction.ExceededShare(driver) != nil { // The pod is about to disappear, which must not count as a loss.
		l.fail(cause.GPUShareExceeded, "driver "+jobview.Spark.FailureOf(driver).Message)
		return
	}
	wait, overdue := l.terminationWait(driver)
	if overdue != "" {
		l.fail(cause.Evicted, overdue)
		l.lose(driver)
		return
	}
	l.step.After = wait
	phase, exit := sparkPhase(driver)
	if phase == corev1.PodSucceeded && podloss.Interrupted(driver, exit) {
		phase = corev1.PodFailed
	}
	switch phase {
	case corev1.PodPending:
		l.setState(v1beta2.ApplicationStateSubmitted, l.pendingReason(driver))
		if !l.failImpossibleStart(driver) {
			l.limitStart(driver)
		}
	case corev1.PodRunning:
		code, why := l.stuckExecutor(driver)
		if why == "" {
			code, why = l.stoppedContext()
		}
		l.setStateWithCause(v1beta2.ApplicationStateRunning, code, why)
		l.failImpossibleExecutors(driver)
	case corev1.PodSucceeded:
		if left := l.waitForCause(driver, exit); left > 0 && !hasRunningContainer(driver) {
			l.requeueAfter(left)
			break
		}
		l.step.Status.TerminationTime = metav1.NewTime(l.Now)
		l.setState(v1beta2.ApplicationStateSucceeding, "")
	case corev1.PodFailed:
		if left := l.waitForCause(driver, exit); left > 0 {
			l.requeueAfter(left)
			break
		}
		code, why := l.diagnose(driver, exit)
		if podloss.EvictedByAPI(driver) {
			why = l.withEviction(why)
		}
		l.fail(code, why)
		if lost(driver) {
			l.lose(driver)
		}
	default:
		l.setState(v1beta2.ApplicationStateUnknown, driver.Status.Message)
	}
	l.addPendingEvent()
	if state := l.state(); !plan.Exposed(l.App) && (state == v1beta2.ApplicationStateSubmitted || state == v1beta2.ApplicationStateRunning) {
		l.step.Expose = driver
	}
}

// addPendingEvent adds an event when there is a new reason why a pod does not start.
func (l *life) addPendingEvent() {
	why := l.step.Status.AppState.ErrorMessage
	if why == "" || why == l.App.Status.AppState.ErrorMessage {
		return
	}
	switch l.state() {
	case v1beta2.ApplicationStateSubmitted:
		l.step.Events = append(l.step.Events, Event{corev1.EventTypeWarning, common.EventSparkDriverPending, why})
	case v1beta2.ApplicationStateRunning:
		reason := common.EventSparkExecutorPending
		if l.step.Cause == cause.SparkContextStopped {
			reason = string(l.step.Cause)
		}
		l.step.Events = append(l.step.Events, Event{corev1.EventTypeWarning, reason, why})
	}
}

// CurrentDriver returns the driver of the submission in an application's status, or nil.
func CurrentDriver(app *v1beta2.SparkApplication, drivers []*corev1.Pod) *corev1.Pod {
	for _, driver := range drivers {
		if driver.Labels[plan.LabelSubmissionID] == app.Status.SubmissionID {
			return driver
		}
	}
	return nil
}

func (l *life) fail(code cause.Code, message string) {
	l.step.Status.TerminationTime = metav1.NewTime(l.Now)
	l.setStateWithCause(v1beta2.ApplicationStateFailing, code, message)
}

// sparkPhase returns the phase of the Spark container in a pod, and its terminated state if it has exited. A sidecar
// may still be running.
func sparkPhase(pod *corev1.Pod) (corev1.PodPhase, *corev1.ContainerStateTerminated) {
	exit := terminated(pod)
	switch {
	case exit == nil, pod.Status.Phase == corev1.PodPending:
		return pod.Status.Phase, nil
	case exit.ExitCode == 0:
		return corev1.PodSucceeded, exit
	}
	return corev1.PodFailed, exit
}

func hasRunningContainer(pod *corev1.Pod) bool {
	return slices.ContainsFunc(slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses),
		func(s corev1.ContainerStatus) bool { return s.State.Running != nil })
}

// terminated returns the terminated state of the Spark container, or nil.
func terminated(pod *corev1.Pod) *corev1.ContainerStateTerminated {
	return report.StateOf(pod).Terminated
}

// updateExecutors stores the states of the executors in the status. To limit the object's size, it omits executors
// whose ID exceeds MaxExecutors.
func (l *life) updateExecutors() {
	states := map[string]v1beta2.ExecutorState{}
	for i := range l.Executors {
		pod := &l.Executors[i]
		if id, err := strconv.Atoi(pod.Labels[labelExecutorID]); err == nil && id <= l.MaxExecutors {
			states[pod.Name] = executorState(pod)
			if l.state() == v1beta2.ApplicationStateCompleted && pod.DeletionTimestamp != nil {
				states[pod.Name] = l.goneExecutor(states[pod.Name]) // The pod will soon be gone.
			}
		}
	}
	for name, state := range l.step.Status.ExecutorState {
		if _, seen := states[name]; !seen {
			states[name] = l.goneExecutor(state)
		}
	}
	if len(states) > 0 {
		l.step.Status.ExecutorState = states
	}
}

func executorState(pod *corev1.Pod) v1beta2.ExecutorState {
	switch phase, _ := sparkPhase(pod); phase {
	case corev1.PodPending:
		return v1beta2.ExecutorStatePending
	case corev1.PodRunning:
		return v1beta2.ExecutorStateRunning
	case corev1.PodSucceeded:
		return v1beta2.ExecutorStateCompleted
	case corev1.PodFailed:
		return v1beta2.ExecutorStateFailed
	}
	return v1beta2.ExecutorStateUnknown
}

// goneExecutor returns the state of an executor whose pod is gone. Unfinished executors of an ended application get the
// application's result.
func (l *life) goneExecutor(last v1beta2.ExecutorState) v1beta2.ExecutorState {
	switch {
	case last == v1beta2.ExecutorStateCompleted, last == v1beta2.ExecutorStateFailed:
		return last
	case l.state() == v1beta2.ApplicationStateCompleted:
		return v1beta2.ExecutorStateCompleted
	case l.state() == v1beta2.ApplicationStateFailed:
		return v1beta2.ExecutorStateFailed
	}
	return v1beta2.ExecutorStateUnknown
}
