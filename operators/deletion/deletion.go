// Package deletion deletes the objects of workloads.
package deletion

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
)

// Observed deletes an object, but not a replacement with the same name.
//
// During a preemption notice, the chart's admission policy refuses grace periods above the default. Such a pod gets the
// default period, or a cancelled job would run until its notice ends. An observed notice counts even if it is gone, because
// deleting the first pod of a job can make the scheduler withdraw the notices of the others.
func Observed(ctx context.Context, c client.Writer, object client.Object) error {
	same := client.Preconditions{UID: new(object.GetUID())}
	pod, isPod := object.(*corev1.Pod)
	if !isPod || !outlastsNotice(pod) {
		if err := c.Delete(ctx, object, same); !isPod || !apierrors.IsForbidden(err) {
			return err
		}
	}
	return c.Delete(ctx, object, same, client.GracePeriodSeconds(corev1.DefaultTerminationGracePeriodSeconds))
}

func outlastsNotice(pod *corev1.Pod) bool {
	grace := pod.Spec.TerminationGracePeriodSeconds
	return grace != nil && *grace > corev1.DefaultTerminationGracePeriodSeconds &&
		slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == v1alpha1.NoticePodCondition })
}
