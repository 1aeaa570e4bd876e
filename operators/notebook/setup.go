package notebook

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/operators/notebook/plan"
	"muster.sh/muster/operators/onepod"
	"muster.sh/muster/operators/starttimeout"
	"muster.sh/muster/operators/view"
)

// AddToManager adds the Notebook controller for the given namespaces, or for all namespaces if the list is empty. It
// does nothing if the CRD is not installed, so that the operators still start with an earlier chart.
func AddToManager(mgr ctrl.Manager, c *config.Notebooks, namespaces []string) error {
	if known, err := view.HasCRD(mgr, v1alpha1.GroupVersion.WithKind("Notebook")); err != nil || !known {
		return err
	}
	if err := v1alpha1.AddToScheme(mgr.GetScheme()); err != nil {
		return err
	}
	hasLabel, err := labels.NewRequirement(v1alpha1.NotebookLabel, selection.Exists, nil)
	if err != nil {
		return err
	}
	own, err := view.New(mgr, string(config.NotebookController), namespaces, map[client.Object]cache.ByObject{
		&corev1.Pod{}: {Label: labels.NewSelector().Add(*hasLabel)},
	})
	if err != nil {
		return err
	}
	scheduler, err := schedulerclient.New(mgr.GetConfig())
	if err != nil {
		return err
	}
	r := &Reconciler{
		Client: own.GetClient(), Live: own.GetAPIReader(), Events: mgr.GetEventRecorder(jobview.Operator), Profiles: c.Profiles,
		StartTimeouts: starttimeout.NewDefaults(own.GetAPIReader()),
		Options:       plan.Options{SchedulerName: c.SchedulerName, Image: c.Image, IdleTimeout: c.IdleTimeout.Duration},
		Ask:           newActivityClient().get, Estimate: estimator{scheduler}.latestStart, Interval: c.ActivityInterval.Duration,
	}
	return ctrl.NewControllerManagedBy(mgr).Named(string(config.NotebookController)).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: c.Workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[ctrl.Request](10*time.Millisecond, onepod.Recheck),
		}).
		WatchesRawSource(source.Kind(own.GetCache(), &v1alpha1.Notebook{}, &handler.TypedEnqueueRequestForObject[*v1alpha1.Notebook]{})).
		WatchesRawSource(source.Kind(own.GetCache(), &corev1.Pod{}, handler.TypedEnqueueRequestForOwner[*corev1.Pod](
			mgr.GetScheme(), mgr.GetRESTMapper(), &v1alpha1.Notebook{}, handler.OnlyControllerOwner()))).
		Complete(view.Confine(r))
}

// estimator gets start estimates from the scheduler.
type estimator struct{ scheduler *schedulerclient.Client }

// latestStart returns the latest start time of a pod's gang, or the zero time if the scheduler has no estimate or is
// unavailable.
func (e estimator) latestStart(ctx context.Context, pod *corev1.Pod) time.Time {
	const timeout = 2 * time.Second
	owner := metav1.GetControllerOf(pod)
	if owner == nil {
		return time.Time{}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	gang, err := e.scheduler.Gang(ctx, pod.Namespace, owner.Kind, owner.Name)
	if err != nil || gang.Start == nil {
		return time.Time{}
	}
	return gang.Start.At
}
