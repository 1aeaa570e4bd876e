package plan

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/internal/pod/podexit"
	"muster.sh/muster/operators/onepod/life"
)

// reportTime is how long the status of a running Notebook shows a restart or an out-of-memory kill.
const reportTime = time.Hour

// ReportProblems adds the problems that a running pod reports to the status, with an event for each new problem.
// previous is the stored status.
func (s *Step) ReportProblems(previous *v1alpha1.NotebookStatus, pod *corev1.Pod, activity notebookpod.Activity, now time.Time) {
	var reason, message string
	switch {
	case activity.HomeFull && s.Status.ClaimName == "":
		reason, message = v1alpha1.NotebookHomeFull, "the node's disk, which holds the ephemeral home directory, is full; delete files"
	case activity.HomeFull:
		reason, message = v1alpha1.NotebookHomeFull, "the home volume is full; delete files, or expand PersistentVolumeClaim "+s.Status.ClaimName
	case now.Sub(activity.OOMKilledAt) < reportTime:
		reason = v1alpha1.NotebookOutOfMemory
		message = fmt.Sprintf("a kernel or another process was killed at %s: %s", clock(activity.OOMKilledAt), outOfMemory(pod))
	default:
		return
	}
	s.Status.Reason, s.Status.Message = reason, message
	if previous.Message != message {
		s.Event = life.Warning("NotebookUnhealthy", message)
	}
}

// reportRestart adds a recent restart to the status of a running Notebook.
func (s *Step) reportRestart(now time.Time) {
	last := s.Status.LastRestart
	if last == nil || now.Sub(last.At.Time) >= reportTime {
		return
	}
	s.Status.Message, s.After = fmt.Sprintf("restarted at %s: %s", clock(last.At.Time), last.Message), reportTime-now.Sub(last.At.Time)
	if last.Reason == v1alpha1.NotebookOutOfMemory {
		s.Status.Reason = last.Reason
	}
}

func clock(t time.Time) string { return t.UTC().Format("15:04 UTC") }

// outOfMemory returns the explanation for an out-of-memory kill in a Notebook's pod.
func outOfMemory(pod *corev1.Pod) string {
	if limit := podexit.MemoryLimit(pod, notebookpod.Container); limit != "" {
		return fmt.Sprintf("the notebook ran out of memory (its limit is %s); increase the limit in spec.resources.limits.memory, "+
			"then stop and start the notebook", limit)
	}
	return "the node ran out of memory; increase spec.resources.requests.memory, then stop and start the notebook"
}
