// Package podloss distinguishes pods that the cluster terminated from pods that failed on their own. A pod that the
// cluster terminated can run again without using one of the job's retries.
package podloss

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/pod/podexit"
)

// Disrupted reports whether the cluster terminated a failed pod: the pod was evicted, preempted, lost with its node, or
// rejected by a kubelet before it ran.
//
// Kubernetes marks disrupted pods with the condition DisruptionTarget. A pod that a kubelet evicts without this
// condition has exceeded its own emptyDir or ephemeral storage limit.
func Disrupted(pod *corev1.Pod) bool {
	return IsDisruptionTarget(pod) || DroppedByNode(pod)
}

// DroppedByNode reports whether a failed pod was rejected by its kubelet, or lost its containers when its node
// restarted. Unlike an eviction or a deletion, these failures are always accidental.
func DroppedByNode(pod *corev1.Pod) bool { return Rejected(pod) || vanished(pod) }

// rejection is the message prefix of a pod that a kubelet has rejected. The reason alone is ambiguous: a node that is
// low on disk rejects pods with the reason Evicted.
const rejection = "Pod was rejected: "

// unsupported lists the rejection reasons that depend on the pod's spec. A retry on another node would most likely be
// rejected too.
var unsupported = []string{
	"AppArmor", "SysctlForbidden", "PodOSNotSupported", "PodOSSelectorNodeLabelDoesNotMatch", "PodFeatureUnsupported",
	"PodLevelResourcesNotSupported", "SupplementalGroupsPolicyNotSupported", "InitContainerRestartPolicyForbidden",
}

// Rejected reports whether a kubelet refused a pod because of the state of the node, with a reason such as OutOfcpu,
// UnexpectedAdmissionError or NodeShutdown. After a restart, a kubelet repeats admission for running pods, so running
// pods can also be rejected.
func Rejected(pod *corev1.Pod) bool {
	return strings.HasPrefix(pod.Status.Message, rejection) && !slices.Contains(unsupported, pod.Status.Reason)
}

// DescribeRejection returns why a kubelet rejected a pod, as a phrase that completes the sentence "The pod was ...".
func DescribeRejection(pod *corev1.Pod) string {
	text := "rejected by " + strings.TrimSpace("node "+pod.Spec.NodeName)
	if pod.Status.Reason == "UnexpectedAdmissionError" {
		text += ", which could not allocate its resources, for example after a reboot while the device plugin was still starting"
	}
	return text + " (" + pod.Status.Reason + ": " + logtail.Printable(strings.TrimPrefix(pod.Status.Message, rejection)) + ")"
}

// vanished reports whether the exit status of all failed containers is unknown, because their node or its container
// runtime restarted.
func vanished(pod *corev1.Pod) bool {
	if pod.Status.Reason != "" { // The reason explains why the pod ended.
		return false
	}
	unknown := false
	for _, status := range pod.Status.ContainerStatuses {
		switch end := status.State.Terminated; {
		case end == nil || end.ExitCode == 0:
		case podexit.KindOf(end) == podexit.Lost:
			unknown = true
		default:
			return false
		}
	}
	return unknown
}
