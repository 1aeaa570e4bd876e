package prepull

import (
	"cmp"
	"slices"

	"github.com/distribution/reference"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/imageerror"
)

// afterPull lists the reasons of waiting containers that the kubelet reports only after a successful pull.
var afterPull = []string{"CreateContainerConfigError", "CreateContainerError", "RunContainerError"}

// outcome returns the state of the pull that a pod performs, and the reason for a failure. A failure is reported only
// after the kubelet has tried every image, so that one bad image does not cancel the other pulls.
func outcome(pod *corev1.Pod) (v1alpha1.PullState, string) {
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
		return v1alpha1.PullFailed, podDeleted
	case pod.Status.Phase == corev1.PodFailed, pod.Status.Phase == corev1.PodSucceeded:
		return v1alpha1.PullFailed, cmp.Or(pod.Status.Message, message, "the pre-pull pod ended before the pull finished")
	}
	return v1alpha1.PullRunning, ""
}

const podDeleted = "the pre-pull pod was deleted"

// missingImages returns the images that a node does not list in its status.
func missingImages(node *corev1.Node, images []string) []string {
	present := map[string]bool{}
	for _, image := range node.Status.Images {
		for _, name := range image.Names {
			present[fullName(name)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(images), func(image string) bool { return present[fullName(image)] })
}

// fullName returns an image reference with its registry, and with either a tag or a digest.
func fullName(image string) string {
	if named, err := reference.ParseDockerRef(image); err == nil {
		return named.String()
	}
	return image
}

// whyUnfit returns the reason why a node must not pull now, or "".
func whyUnfit(node *corev1.Node) string {
	for _, c := range node.Status.Conditions {
		switch {
		case c.Type == corev1.NodeDiskPressure && c.Status == corev1.ConditionTrue:
			return "the node is low on disk space (DiskPressure)"
		case c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue:
			return "the node is not ready"
		}
	}
	return ""
}
