package pullpod

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/imageerror"
)

// afterPull lists the reasons of waiting containers that the kubelet reports only after a successful pull.
var afterPull = []string{"CreateContainerConfigError", "CreateContainerError", "RunContainerError"}

// Outcome returns the state of the pull that a pod performs, and the reason for a failure. A failure is reported only
// after the kubelet has tried every image, so that one bad image does not cancel the other pulls.
func Outcome(pod *corev1.Pod) (v1alpha1.PullState, string) {
	pulled, failed, message := 0, 0, ""
	for _, s := range pod.Status.ContainerStatuses {
		switch waiting := s.State.Waiting; {
		case waiting != nil && imageerror.Is(waiting.Reason):
			failed, message = failed+1, cmp.Or(message, waiting.Message, waiting.Reason)
		case s.ImageID != "", s.ContainerID != "", waiting != nil && slices.Contains(afterPull, waiting.Reason):
			pulled++
		}
	}
	switch {
	case pulled == len(pod.Spec.Containers):
		return v1alpha1.PullDone, ""
	case pulled+failed == len(pod.Spec.Containers):
		return v1alpha1.PullFailed, message
	case pod.DeletionTimestamp != nil:
		return v1alpha1.PullFailed, Deleted
	case pod.Status.Phase == corev1.PodFailed, pod.Status.Phase == corev1.PodSucceeded:
		return v1alpha1.PullFailed, cmp.Or(pod.Status.Message, message, "the pre-pull pod ended before the pull finished")
	}
	return v1alpha1.PullRunning, ""
}

// Deleted is the reason for a pull whose pod was deleted.
const Deleted = "the pre-pull pod was deleted"
