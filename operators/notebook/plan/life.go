package plan

import (
	"cmp"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/pod/podexit"
)

const (
	// stableUptime is how long a server must have run so that its failure does not count as an early failure.
	stableUptime = 5 * time.Minute
	// maxEarlyFailures is how often in a row a server is restarted after an early failure.
	maxEarlyFailures = 3
)

// Event is a Kubernetes event to record on a Notebook.
type Event struct{ Type, Reason, Message string }

// Step describes the next actions for a Notebook. The status must be stored first, so that information from the pod is
// not lost when the pod is deleted.
type Step struct {
	Status v1alpha1.NotebookStatus
	// Cause is the detailed cause code of a failure. The status holds only a general reason.
	Cause cause.Code
	// Stop sets spec.stopped, so that the Notebook stays stopped until a user starts it.
	Stop bool
	// Create and Delete request the creation or deletion of the Notebook's pod.
	Create, Delete bool
	Event          *Event
	// After is the delay until the next reconciliation. Zero means to wait for a change.
	After time.Duration
}

// Next returns the next step for a Notebook. The pod may be nil.
func Next(nb *v1alpha1.Notebook, pod *corev1.Pod, now time.Time) Step {
	step := Step{Status: nb.Status}
	s := &step.Status
	switch {
	case nb.Spec.Stopped:
		return stopped(step, pod)
	case pod == nil:
		if s.Phase != v1alpha1.NotebookWaiting { // The status of a waiting Notebook already has the reason for the wait.
			step.setPhase(v1alpha1.NotebookWaiting, string(jobview.Starting), "its pod is being created")
		}
		step.Create = true
	case nodeeviction.ExceededShare(pod) != nil:
		return exceededShare(step, pod, now)
	case pod.DeletionTimestamp != nil:
		step.setPhase(v1alpha1.NotebookWaiting, string(jobview.Starting), "waiting for the previous pod to terminate")
	case pod.Status.Phase == corev1.PodSucceeded:
		return ended(step, pod)
	case pod.Status.Phase == corev1.PodFailed:
		return failed(step, pod, now)
	case isOutdated(nb, pod):
		step.setPhase(v1alpha1.NotebookWaiting, string(jobview.Starting), "its spec has changed, so its pod is being replaced")
		step.Delete = true
	case isReady(pod):
		if s.Phase, s.Reason, s.Message, s.EstimatedStart = v1alpha1.NotebookRunning, "", "", nil; s.StartedAt == nil {
			s.StartedAt = &metav1.Time{Time: now.Truncate(time.Second)}
			step.Event = &Event{corev1.EventTypeNormal, "NotebookStarted", "the server is ready"}
		}
		step.reportRestart(now)
	case s.StartedAt != nil: // The server was ready before. Now it is overloaded, or its node is unreachable.
		s.Message = "the server is not responding"
	default:
		return starting(step, pod, now)
	}
	return step
}

// setPhase sets the phase of a Notebook, and clears the status fields that belong to the previous phase.
func (s *Step) setPhase(phase v1alpha1.NotebookPhase, reason, message string) {
	restart := s.Status.LastRestart
	if phase != v1alpha1.NotebookWaiting && phase != v1alpha1.NotebookStarting {
		restart = nil
	}
	s.Status = v1alpha1.NotebookStatus{Phase: phase, Reason: reason, Message: message, ClaimName: s.Status.ClaimName, LastRestart: restart}
}

// stopped returns the step for a Notebook with spec.stopped set. If the status already shows why the Notebook ended,
// that status is kept.
func stopped(step Step, pod *corev1.Pod) Step {
	step.Delete = pod != nil && pod.DeletionTimestamp == nil
	switch phase := step.Status.Phase; {
	case phase == v1alpha1.NotebookStopped, phase == v1alpha1.NotebookFailed:
	case pod != nil:
		step.setPhase(v1alpha1.NotebookStopping, "", "")
	default:
		step.setPhase(v1alpha1.NotebookStopped, "", "")
	}
	return step
}

// starting returns the step for a Notebook whose pod is waiting for a node, its image or its server.
func starting(step Step, pod *corev1.Pod, now time.Time) Step {
	switch s := jobview.Notebook.StartupOf(pod, now); {
	case !s.IsScheduled:
		estimated := step.Status.EstimatedStart
		step.setPhase(v1alpha1.NotebookWaiting, s.Reason(), cmp.Or(s.Message, "waiting for the scheduler"))
		step.Status.EstimatedStart = estimated
	case s.Waited < s.Timeout:
		step.After = s.Timeout - s.Waited
		step.setPhase(v1alpha1.NotebookStarting, s.Reason(), cmp.Or(s.Message, "pulling the image and starting the server"))
	default:
		code, why := s.Failure("the server has not started")
		return giveUp(step, code, why)
	}
	return step
}

// ended returns the step for a Notebook whose server has exited normally, or was stopped because it was idle.
func ended(step Step, pod *corev1.Pod) Step {
	ending := notebookpod.ReadEnding(terminated(pod).Message)
	if ending.Reason != v1alpha1.NotebookIdle {
		ending = notebookpod.Ending{Reason: v1alpha1.NotebookEnded, Message: "the server was shut down from within"}
	}
	step.setPhase(v1alpha1.NotebookStopped, ending.Reason, ending.Message)
	step.Event = &Event{corev1.EventTypeNormal, "NotebookStopped", step.Status.Message}
	step.Stop, step.Delete = true, true
	return step
}

// failed returns the step for a Notebook whose pod has failed. The Notebook is restarted if the cluster disrupted the
// pod, or if the server had been ready and does not keep failing early.
func failed(step Step, pod *corev1.Pod, now time.Time) Step {
	why, end, code := reasonOf(pod), terminated(pod), jobview.Notebook.FailureOf(pod).Cause
	if last := step.Status.LastRestart; last == nil || last.PodUID != pod.UID { // The restart is not recorded yet.
		restart := &v1alpha1.NotebookRestart{
			At: metav1.Time{Time: now.Truncate(time.Second)}, PodUID: pod.UID, Reason: string(code.FailedReason()), Message: why,
		}
		if !podloss.Disrupted(pod) && podexit.Runtime(&end) <= stableUptime {
			if restart.EarlyFailures = 1; last != nil {
				restart.EarlyFailures += last.EarlyFailures
			}
			if step.Status.StartedAt == nil || restart.EarlyFailures > maxEarlyFailures {
				return giveUp(step, code, why)
			}
		}
		step.Status.LastRestart = restart
	}
	step.setPhase(v1alpha1.NotebookWaiting, string(jobview.Starting), "restarting: "+why)
	step.Event = &Event{corev1.EventTypeWarning, "NotebookRestarted", "restarting, and the state of the kernels is lost: " + why}
	step.Delete = true
	return step
}

// exceededShare returns the step for a Notebook whose pod the scheduler evicts for exceeding its GPU share. The restart
// frees the memory of the kernels, so the Notebook fails only if its server was never ready.
func exceededShare(step Step, pod *corev1.Pod, now time.Time) Step {
	why := jobview.Notebook.FailureOf(pod).Message
	if last := step.Status.LastRestart; last == nil || last.PodUID != pod.UID {
		if step.Status.StartedAt == nil {
			return giveUp(step, cause.GPUShareExceeded, why)
		}
		step.Status.LastRestart = &v1alpha1.NotebookRestart{
			At: metav1.Time{Time: now.Truncate(time.Second)}, PodUID: pod.UID, Reason: v1alpha1.NotebookOutOfMemory, Message: why,
		}
		step.Event = &Event{corev1.EventTypeWarning, "NotebookRestarted", "restarting, and the state of the kernels is lost: " + why}
	}
	step.setPhase(v1alpha1.NotebookWaiting, string(jobview.Starting), "restarting: "+why)
	step.Delete = pod.DeletionTimestamp == nil
	return step
}

// TimedOut returns the step that stops a Notebook whose pod has exceeded its start timeout.
func TimedOut(step Step, why string) Step { return giveUp(step, cause.StartTimeout, why) }

// giveUp returns the step that marks a Notebook as failed, and stops the Notebook to free its resources.
func giveUp(step Step, code cause.Code, why string) Step {
	step.setPhase(v1alpha1.NotebookFailed, string(code.FailedReason()), why)
	step.Cause = code
	step.Event = &Event{corev1.EventTypeWarning, "NotebookFailed", why}
	step.Stop, step.Delete = true, true
	return step
}

// reasonOf returns a line that explains why a pod failed.
func reasonOf(pod *corev1.Pod) string {
	state := terminated(pod)
	const killed = 128 + 9 // the exit code after SIGKILL, which the server's log cannot explain
	switch {
	case podexit.KindOf(&state) == podexit.OutOfMemory && !podloss.Disrupted(pod):
		return outOfMemory(pod)
	case state.ExitCode == killed && pod.Status.Message == "":
		return fmt.Sprintf("the server was killed (exit code %d)", killed)
	}
	return podexit.Why(pod, &state, "the server", logtail.In(notebookpod.ReadEnding(state.Message).Message))
}

// terminated returns the terminated state of the pod's failed container. If no container failed, it returns the state
// of the server container.
func terminated(pod *corev1.Pod) corev1.ContainerStateTerminated {
	var end corev1.ContainerStateTerminated
	for _, statuses := range [][]corev1.ContainerStatus{pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses} {
		for i := range statuses {
			if state := statuses[i].State.Terminated; state != nil && (end.FinishedAt.IsZero() || state.ExitCode != 0) {
				end = *state
			}
		}
	}
	return end
}

func isReady(pod *corev1.Pod) bool { return !podexit.TrueSince(pod, corev1.PodReady).IsZero() }
