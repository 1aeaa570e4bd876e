package plan

import (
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
	"muster.sh/muster/operators/onepod/life"
)

const (
	// stableUptime is how long a server must have run so that its failure does not count as an early failure.
	stableUptime = 5 * time.Minute
	// maxEarlyFailures is how often in a row a server is restarted after an early failure.
	maxEarlyFailures = 3
)

// Step is the next status of a Notebook, with the next actions.
type Step struct {
	Status v1alpha1.NotebookStatus
	life.Actions
}

// Cycle returns the transitions that change the step.
func (s *Step) Cycle() life.Cycle {
	return life.Cycle{Status: s, Actions: &s.Actions, StoppedEvent: "NotebookStopped", FailedEvent: "NotebookFailed"}
}

// Phase implements life.Status.
func (s *Step) Phase() life.Phase { return life.Phase(s.Status.Phase) }

// SetPhase implements life.Status.
func (s *Step) SetPhase(phase life.Phase, reason, message string) {
	s.setPhase(v1alpha1.NotebookPhase(phase), reason, message)
}

// Next returns the next step for a Notebook. The pod may be nil.
func Next(nb *v1alpha1.Notebook, pod *corev1.Pod, now time.Time) Step {
	step := Step{Status: nb.Status}
	s := &step.Status
	switch {
	case nb.Spec.Stopped:
		step.Cycle().Stop(pod)
	case pod == nil:
		step.Cycle().Create()
	case nodeeviction.ExceededShare(pod) != nil:
		return exceededShare(step, pod, now)
	case pod.DeletionTimestamp != nil:
		step.Cycle().AwaitTermination()
		if why := podloss.DescribeDisruption(pod); why != "" && nb.Status.Phase == v1alpha1.NotebookRunning {
			s.LastRestart = &v1alpha1.NotebookRestart{
				At: metav1.Time{Time: now.Truncate(time.Second)}, PodUID: pod.UID, Reason: string(cause.Evicted.FailedReason()),
				Message: "its pod was " + why,
			}
			step.Event = life.Warning("NotebookRestarted", "restarting, and the state of the kernels is lost: its pod was "+why)
		}
	case pod.Status.Phase == corev1.PodSucceeded:
		return ended(step, pod)
	case pod.Status.Phase == corev1.PodFailed:
		return failed(step, pod, now)
	case isOutdated(nb, pod):
		step.Cycle().Replace("its spec has changed, so its pod is being replaced")
	case isReady(pod):
		if s.Phase, s.Reason, s.Message, s.EstimatedStart = v1alpha1.NotebookRunning, "", "", nil; s.StartedAt == nil {
			s.StartedAt = &metav1.Time{Time: now.Truncate(time.Second)}
			step.Event = life.Normal("NotebookStarted", "the server is ready")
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

// starting returns the step for a Notebook whose pod is waiting for a node, its image or its server.
func starting(step Step, pod *corev1.Pod, now time.Time) Step {
	s, estimated := jobview.Notebook.StartupOf(pod, now), step.Status.EstimatedStart
	step.Cycle().Start(&s, "pulling the image and starting the server", "the server has not started")
	if !s.IsScheduled {
		step.Status.EstimatedStart = estimated
	}
	return step
}

// ended returns the step for a Notebook whose server has exited normally, or was stopped because it was idle.
func ended(step Step, pod *corev1.Pod) Step {
	ending := notebookpod.ReadEnding(terminated(pod).Message)
	if ending.Reason != v1alpha1.NotebookIdle {
		ending = notebookpod.Ending{Reason: v1alpha1.NotebookEnded, Message: "the server was shut down from within"}
	}
	step.Cycle().End(ending.Reason, ending.Message)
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
				step.Cycle().GiveUp(code, why)
				return step
			}
		}
		step.Status.LastRestart = restart
	}
	step.Cycle().Replace("restarting: " + why)
	step.Event = life.Warning("NotebookRestarted", "restarting, and the state of the kernels is lost: "+why)
	return step
}

// exceededShare returns the step for a Notebook whose pod the scheduler evicts for exceeding its GPU share. The restart
// frees the memory of the kernels, so the Notebook fails only if its server was never ready.
func exceededShare(step Step, pod *corev1.Pod, now time.Time) Step {
	why := jobview.Notebook.FailureOf(pod).Message
	if last := step.Status.LastRestart; last == nil || last.PodUID != pod.UID {
		if step.Status.StartedAt == nil {
			step.Cycle().GiveUp(cause.GPUShareExceeded, why)
			return step
		}
		step.Status.LastRestart = &v1alpha1.NotebookRestart{
			At: metav1.Time{Time: now.Truncate(time.Second)}, PodUID: pod.UID, Reason: v1alpha1.NotebookOutOfMemory, Message: why,
		}
		step.Event = life.Warning("NotebookRestarted", "restarting, and the state of the kernels is lost: "+why)
	}
	step.setPhase(v1alpha1.NotebookWaiting, string(jobview.Starting), "restarting: "+why)
	step.Delete = pod.DeletionTimestamp == nil
	return step
}

// reasonOf returns a line that explains why a pod failed.
func reasonOf(pod *corev1.Pod) string {
	state := terminated(pod)
	switch {
	case podexit.KindOf(&state) == podexit.OutOfMemory && !podloss.Disrupted(pod):
		return outOfMemory(pod)
	case state.ExitCode == podexit.Killed && pod.Status.Message == "":
		return fmt.Sprintf("the server was killed (exit code %d)", podexit.Killed)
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
