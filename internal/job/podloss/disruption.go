package podloss

import (
	"cmp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/pod/logtail"
)

// reasonEvictionAPI is the reason of the condition DisruptionTarget after a request to the Eviction API. The condition
// does not name the client or its reason.
const reasonEvictionAPI = "EvictionByEvictionAPI"

// IsDisruptionTarget reports whether Kubernetes has marked a pod as evicted, preempted or lost with its node.
func IsDisruptionTarget(pod *corev1.Pod) bool { return disruptionOf(pod) != nil }

// disruptionOf returns the condition DisruptionTarget of a pod if the condition is true, or nil.
func disruptionOf(pod *corev1.Pod) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue {
			return c
		}
	}
	return nil
}

// DescribeDisruption returns why the cluster terminates a pod, as a phrase that completes the sentence "The pod was ...".
// It returns "" if the pod does not have the condition DisruptionTarget.
func DescribeDisruption(pod *corev1.Pod) string {
	c := disruptionOf(pod)
	if c == nil {
		return ""
	}
	switch c.Reason {
	case reasonEvictionAPI:
		return "evicted, for example by a preemption or a node drain"
	case corev1.PodReasonPreemptionByScheduler:
		return byScheduler(cmp.Or(c.Message, "preempted"))
	case "DeletionByTaintManager":
		return "evicted, because its node is unreachable, is not ready or has a NoExecute taint"
	case "DeletionByPodGC":
		return "evicted, because its node was deleted or is out of service"
	}
	return strings.TrimSuffix("evicted: "+logtail.Printable(cmp.Or(c.Message, c.Reason)), ": ")
}

// EvictedByAPI reports whether a pod was evicted through the Eviction API. See DescribeEviction.
func EvictedByAPI(pod *corev1.Pod) bool {
	c := disruptionOf(pod)
	return c != nil && c.Reason == reasonEvictionAPI
}

// DescribeEviction is like DescribeDisruption, but uses the events of a pod. Muster's scheduler uses the Eviction API, and
// reports its reason only in an event. The reason never names a workload of another namespace. DescribeEviction returns ""
// if there is no such event.
func DescribeEviction(events []corev1.Event) string {
	for i := range events {
		if e := &events[i]; e.Reason == "Evicted" && e.Action == "Evicting" {
			return byScheduler(e.Message)
		}
	}
	return ""
}

func byScheduler(reason string) string {
	return "evicted by the scheduler: " + logtail.Printable(reason)
}

// Interrupted reports whether a container exited because its pod was evicted, deleted or past its deadline. A program that handles
// SIGTERM can then exit with code 0, although it has not finished its work.
func Interrupted(pod *corev1.Pod, exit *corev1.ContainerStateTerminated) bool {
	if c := disruptionOf(pod); c != nil && c.Reason == corev1.PodReasonTerminationByKubelet {
		return true
	}
	if pod.Status.Reason != "" { // The kubelet sets a reason only if it has ended the pod.
		return true
	}
	if pod.DeletionTimestamp == nil || exit == nil {
		return false
	}
	grace := time.Duration(ptr.Deref(pod.DeletionGracePeriodSeconds, 0)) * time.Second
	return !exit.FinishedAt.Time.Before(pod.DeletionTimestamp.Add(-grace))
}
