// Package deletion deletes the objects of workloads.
package deletion

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Observed deletes an object, but not a replacement with the same name.
//
// During a preemption notice, the chart's admission policy refuses grace periods above the default. Such a pod gets the
// default period, or a cancelled job would run until its notice ends.
func Observed(ctx context.Context, c client.Writer, object client.Object) error {
	same := client.Preconditions{UID: new(object.GetUID())}
	err := c.Delete(ctx, object, same)
	if _, isPod := object.(*corev1.Pod); isPod && apierrors.IsForbidden(err) {
		return c.Delete(ctx, object, same, client.GracePeriodSeconds(corev1.DefaultTerminationGracePeriodSeconds))
	}
	return err
}
