// Package prepull is the controller for ImagePulls. It creates a pod of package pullpod for each node that lacks a
// gang's images, within a limit for each queue, and reports the progress in the status.
package prepull

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/view"
)

// AddToManager adds the ImagePull controller. It does nothing if pre-pull is disabled or the CRD is not installed.
func AddToManager(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
	if !c.PrePull.Enabled {
		return nil
	}
	if known, err := view.HasCRD(mgr, v1alpha1.GroupVersion.WithKind("ImagePull")); err != nil || !known {
		return err
	}
	if err := v1alpha1.AddToScheme(mgr.GetScheme()); err != nil {
		return err
	}
	own, err := view.New(mgr, string(config.PrePullController), c.Namespaces, map[client.Object]cache.ByObject{
		&corev1.Pod{}: {Label: labels.SelectorFromSet(labels.Set{v1alpha1.PrePullLabel: "true"})},
	})
	if err != nil {
		return err
	}
	r := &reconciler{client: own.GetClient(), live: own.GetAPIReader(), maxPerQueue: c.PrePull.MaxPullsPerQueue, now: time.Now}
	// The controller has one worker, because the ImagePulls of a queue share a limit.
	return ctrl.NewControllerManagedBy(mgr).Named(string(config.PrePullController)).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: 1,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[ctrl.Request](100*time.Millisecond, firstRetry),
		}).
		WatchesRawSource(source.Kind(own.GetCache(), &v1alpha1.ImagePull{}, &handler.TypedEnqueueRequestForObject[*v1alpha1.ImagePull]{})).
		WatchesRawSource(source.Kind(own.GetCache(), &corev1.Pod{}, handler.TypedEnqueueRequestForOwner[*corev1.Pod](
			mgr.GetScheme(), mgr.GetRESTMapper(), &v1alpha1.ImagePull{}, handler.OnlyControllerOwner()))).
		Complete(view.Confine(r))
}
