package microservice

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/microservice/plan"
	"muster.sh/muster/operators/view"
)

// AddToManager adds the Microservice controller for the given namespaces, or for all namespaces if the list is empty.
// It does nothing if the CRD is not installed, so that the operators still start with an earlier chart.
func AddToManager(mgr ctrl.Manager, c *config.Microservices, store config.Metrics, namespaces []string) error {
	if known, err := view.HasCRD(mgr, v1alpha1.GroupVersion.WithKind("Microservice")); err != nil || !known {
		return err
	}
	for _, add := range []func(*runtime.Scheme) error{v1alpha1.AddToScheme, gatewayv1.Install} {
		if err := add(mgr.GetScheme()); err != nil {
			return err
		}
	}
	own, err := newView(mgr, namespaces)
	if err != nil {
		return err
	}
	routes := &routes{cluster: own}
	r := &Reconciler{
		Client: own.GetClient(), Live: own.GetAPIReader(), Events: mgr.GetEventRecorder(jobview.Operator),
		Options: plan.Options{
			SchedulerName: c.SchedulerName, Gateway: c.Gateway, Checks: c.Prometheus.Checks, OwnQueries: c.Prometheus.OwnQueries,
			ReservedHosts: c.ReservedHosts, Image: c.Image, HasMetrics: c.Prometheus.URL != "", OnMissingData: c.Prometheus.OnMissingData,
		},
		HasRoutes: routes.installed, Now: time.Now,
	}
	if c.Prometheus.URL != "" {
		if r.Ask, err = newPrometheusQuerier(c.Prometheus.URL, store); err != nil {
			return err
		}
	}
	routes.watcher, err = ctrl.NewControllerManagedBy(mgr).Named(string(config.MicroserviceController)).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: c.Workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[ctrl.Request](10*time.Millisecond, recheck),
		}).
		WatchesRawSource(source.Kind(own.GetCache(), &v1alpha1.Microservice{}, &handler.TypedEnqueueRequestForObject[*v1alpha1.Microservice]{})).
		WatchesRawSource(labeledSource[*corev1.Pod](own, &corev1.Pod{})).
		WatchesRawSource(labeledSource[*corev1.Service](own, &corev1.Service{})).
		WatchesRawSource(labeledSource[*appsv1.Deployment](own, &appsv1.Deployment{})).
		WatchesRawSource(labeledSource[*autoscalingv2.HorizontalPodAutoscaler](own, &autoscalingv2.HorizontalPodAutoscaler{})).
		Build(view.Confine(r))
	return err
}

// newView returns a cache and client that hold only the objects with the Microservice label, for the kinds that this
// controller creates.
func newView(mgr ctrl.Manager, namespaces []string) (cluster.Cluster, error) {
	hasLabel, err := labels.NewRequirement(v1alpha1.MicroserviceLabel, selection.Exists, nil)
	if err != nil {
		return nil, err
	}
	only := map[client.Object]cache.ByObject{}
	for _, kind := range []client.Object{
		&corev1.Pod{}, &corev1.Service{}, &appsv1.Deployment{}, &appsv1.ControllerRevision{},
		&autoscalingv2.HorizontalPodAutoscaler{}, &policyv1.PodDisruptionBudget{},
	} {
		only[kind] = cache.ByObject{Label: labels.NewSelector().Add(*hasLabel)}
	}
	return view.New(mgr, string(config.MicroserviceController), namespaces, only)
}

// labeledSource returns a source that enqueues a Microservice when an object with its label changes.
func labeledSource[O client.Object](own cluster.Cluster, kind O) source.Source {
	return source.Kind(own.GetCache(), kind, handler.TypedEnqueueRequestsFromMapFunc(func(_ context.Context, o O) []reconcile.Request {
		name := o.GetLabels()[v1alpha1.MicroserviceLabel]
		if name == "" {
			return nil
		}
		return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: o.GetNamespace(), Name: name}}}
	}))
}

// crdCheckInterval is the minimum time between two checks for the HTTPRoute CRD.
const crdCheckInterval = 10 * time.Second

// routes watches HTTPRoutes. The Gateway API CRDs may be installed at any time.
type routes struct {
	cluster cluster.Cluster
	watcher controller.Controller

	mu        sync.Mutex
	watched   bool
	lastCheck time.Time
}

// installed reports whether the HTTPRoute CRD is installed. It starts the watches when it first finds the CRD.
func (r *routes) installed(context.Context) (bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.watched || time.Since(r.lastCheck) < crdCheckInterval {
		return r.watched, nil
	}
	r.lastCheck = time.Now()
	kind := schema.GroupVersion(gatewayv1.GroupVersion).WithKind("HTTPRoute")
	switch _, err := r.cluster.GetRESTMapper().RESTMapping(kind.GroupKind(), kind.Version); {
	case meta.IsNoMatchError(err):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("check for the HTTPRoute CRD: %w", err)
	}
	for _, src := range []source.Source{labeledSource[*gatewayv1.HTTPRoute](r.cluster, &gatewayv1.HTTPRoute{}), r.rivals()} {
		if err := r.watcher.Watch(src); err != nil {
			return false, err
		}
	}
	r.watched = true
	return true, nil
}

// rivals returns an event source for host name conflicts. When a route is created, changed or deleted, the source
// enqueues the other Microservices that request one of the route's host names.
func (r *routes) rivals() source.Source {
	rivalsOf := func(ctx context.Context, route *gatewayv1.HTTPRoute) []reconcile.Request {
		others := &gatewayv1.HTTPRouteList{}
		if err := r.cluster.GetCache().List(ctx, others, client.UnsafeDisableDeepCopy); err != nil {
			return nil // Refused Microservices are also retried periodically.
		}
		var all []reconcile.Request
		for i := range others.Items {
			other := &others.Items[i]
			name := other.Labels[v1alpha1.MicroserviceLabel]
			if name != "" && other.UID != route.UID && slices.ContainsFunc(other.Spec.Hostnames, func(h gatewayv1.Hostname) bool {
				return plan.Overlaps(h, route)
			}) {
				all = append(all, reconcile.Request{NamespacedName: types.NamespacedName{Namespace: other.Namespace, Name: name}})
			}
		}
		return all
	}
	return source.Kind(r.cluster.GetCache(), &gatewayv1.HTTPRoute{}, handler.TypedEnqueueRequestsFromMapFunc(rivalsOf),
		predicate.TypedGenerationChangedPredicate[*gatewayv1.HTTPRoute]{})
}
