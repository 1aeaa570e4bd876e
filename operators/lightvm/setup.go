package lightvm

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	options "sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/operators/lightvm/address"
	"muster.sh/muster/operators/lightvm/plan"
	"muster.sh/muster/operators/onepod"
	"muster.sh/muster/operators/starttimeout"
	"muster.sh/muster/operators/view"
)

// AddToManager adds the LightVM controller for the given namespaces, or for all namespaces if the list is empty. It
// does nothing if the CRD is not installed, so that the operators still start with an earlier chart.
func AddToManager(mgr ctrl.Manager, c *config.LightVMs, namespaces []string) error {
	if known, err := view.HasCRD(mgr, v1alpha1.GroupVersion.WithKind("LightVM")); err != nil || !known {
		return err
	}
	if err := v1alpha1.AddToScheme(mgr.GetScheme()); err != nil {
		return err
	}
	hasLabel, err := labels.NewRequirement(v1alpha1.LightVMLabel, selection.Exists, nil)
	if err != nil {
		return err
	}
	labeled := cache.ByObject{Label: labels.NewSelector().Add(*hasLabel)}
	own, err := view.New(mgr, string(config.LightVMController), namespaces, map[client.Object]cache.ByObject{
		&corev1.Pod{}: labeled, &corev1.Service{}: labeled, &policyv1.PodDisruptionBudget{}: labeled,
	})
	if err != nil {
		return err
	}
	scheduler, err := schedulerclient.New(mgr.GetConfig())
	if err != nil {
		return err
	}
	core, err := corev1client.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return err
	}
	r := &Reconciler{
		Quota: &Quota{Scheduler: scheduler}, Console: consoleFromLogs(core),
		Client: own.GetClient(), Live: own.GetAPIReader(), Events: mgr.GetEventRecorder(jobview.Operator),
		StartTimeouts: starttimeout.NewDefaults(own.GetAPIReader()),
		Options: plan.Options{
			SchedulerName: c.SchedulerName, Image: c.Image, MachineImage: c.MachineImage,
			RuntimeClassName: c.RuntimeClassName, DataVolumes: c.DataVolumes,
		},
	}
	controller := ctrl.NewControllerManagedBy(mgr).Named(string(config.LightVMController))
	if known, err := view.HasCRD(mgr, v1alpha1.GroupVersion.WithKind("IPReservation")); err != nil {
		return err
	} else if known {
		// Pools and reservations are cluster-scoped, so they need their own cache and a client that is not confined to
		// a namespace.
		addresses, err := view.New(mgr, "ippool", nil, nil)
		if err != nil {
			return err
		}
		writer, err := client.New(mgr.GetConfig(), client.Options{
			Scheme: mgr.GetScheme(), Cache: &client.CacheOptions{Reader: addresses.GetCache()},
		})
		if err != nil {
			return err
		}
		r.Addresses = &address.Book{Client: writer, Live: addresses.GetAPIReader()}
		if err := (&address.Pools{Client: writer}).AddToManager(mgr, addresses.GetCache()); err != nil {
			return err
		}
		controller.WatchesRawSource(source.Kind(addresses.GetCache(), &v1alpha1.IPReservation{},
			handler.TypedEnqueueRequestsFromMapFunc(holderIn(namespaces))))
		controller.WatchesRawSource(source.Kind(addresses.GetCache(), &v1alpha1.IPPool{},
			handler.TypedEnqueueRequestsFromMapFunc(waitingFor(own.GetCache()))))
	}
	return controller.
		WithOptions(options.Options{
			MaxConcurrentReconciles: c.Workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[ctrl.Request](10*time.Millisecond, onepod.Recheck),
		}).
		WatchesRawSource(source.Kind(own.GetCache(), &v1alpha1.LightVM{}, &handler.TypedEnqueueRequestForObject[*v1alpha1.LightVM]{})).
		WatchesRawSource(source.Kind(own.GetCache(), &corev1.Pod{}, handler.TypedEnqueueRequestForOwner[*corev1.Pod](
			mgr.GetScheme(), mgr.GetRESTMapper(), &v1alpha1.LightVM{}, handler.OnlyControllerOwner()))).
		WatchesRawSource(source.Kind(own.GetCache(), &corev1.Service{}, handler.TypedEnqueueRequestForOwner[*corev1.Service](
			mgr.GetScheme(), mgr.GetRESTMapper(), &v1alpha1.LightVM{}, handler.OnlyControllerOwner()))).
		WatchesRawSource(source.Kind(own.GetCache(), &policyv1.PodDisruptionBudget{},
			handler.TypedEnqueueRequestForOwner[*policyv1.PodDisruptionBudget](
				mgr.GetScheme(), mgr.GetRESTMapper(), &v1alpha1.LightVM{}, handler.OnlyControllerOwner()))).
		Complete(view.Confine(r))
}

// holderIn returns a function that maps a reservation to its LightVM, so that the controller can release the address of
// a deleted LightVM. The function ignores LightVMs outside the given namespaces; an empty list means all namespaces.
func holderIn(namespaces []string) func(context.Context, *v1alpha1.IPReservation) []reconcile.Request {
	return func(_ context.Context, r *v1alpha1.IPReservation) []reconcile.Request {
		holder := r.Spec.LightVM
		if len(namespaces) > 0 && !slices.Contains(namespaces, holder.Namespace) {
			return nil
		}
		return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: holder.Namespace, Name: holder.Name}}}
	}
}

// waitingFor returns a function that finds the LightVMs that name a pool and have no address yet.
func waitingFor(vms client.Reader) func(context.Context, *v1alpha1.IPPool) []reconcile.Request {
	return func(ctx context.Context, pool *v1alpha1.IPPool) []reconcile.Request {
		all := &v1alpha1.LightVMList{}
		if err := vms.List(ctx, all, client.UnsafeDisableDeepCopy); err != nil {
			return nil // Waiting LightVMs are also retried periodically.
		}
		var requests []reconcile.Request
		for i := range all.Items {
			if vm := &all.Items[i]; vm.Spec.Address != nil && vm.Spec.Address.Pool == pool.Name && vm.Status.ReservedAddress == "" {
				requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(vm)})
			}
		}
		return requests
	}
}
