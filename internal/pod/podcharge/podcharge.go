// Package podcharge publishes and reads the queue that the scheduler charges for a pod.
//
// The scheduler sets an annotation with the Binding, which needs no further request, or later for a pod that it did not bind.
// Tenants cannot forge it: the value includes the pod's UID, which is unknown before the pod exists, and an admission policy refuses
// their changes.
package podcharge

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Annotation holds the UID of a pod, a slash, and the name of the queue.
const Annotation = "scheduler.muster.sh/charged-to"

// Annotations returns the annotations that charge a pod to a queue.
func Annotations(pod metav1.Object, queue string) map[string]string {
	return map[string]string{Annotation: string(pod.GetUID()) + "/" + queue}
}

// Of returns the published queue of a pod. It returns "" for a pod that is not charged, or whose queue is not published yet.
func Of(pod metav1.Object) string {
	if queue, isOwn := strings.CutPrefix(pod.GetAnnotations()[Annotation], string(pod.GetUID())+"/"); isOwn {
		return queue
	}
	return ""
}
