package spark

import (
	"context"

	"github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"muster.sh/muster/internal/spark/connect"
	"muster.sh/muster/operators/view"
)

// connectServices selects the Services of SparkConnects.
var connectServices = cache.ByObject{Label: labels.SelectorFromSet(labels.Set{connect.CreatedLabel: "true"})}

// addConnects adds the SparkConnect controller if it is enabled and its CRD is installed. A chart upgrade does not
// install new CRDs, and a missing CRD must not prevent the other controllers from starting.
func addConnects(mgr ctrl.Manager, own cluster.Cluster, options Options) error {
	if !options.Connect {
		return nil
	}
	if known, err := view.HasCRD(mgr, v1alpha1.SchemeGroupVersion.WithKind("SparkConnect")); err != nil || !known {
		return err
	}
	r := &ConnectReconciler{Client: own.GetClient(), Live: own.GetAPIReader(), Events: mgr.GetEventRecorder(OperatorName), Plan: options.Plan}
	return ctrl.NewControllerManagedBy(mgr).Named("sparkconnect").
		WithOptions(controller.Options{MaxConcurrentReconciles: options.Workers}).
		WatchesRawSource(source.Kind(own.GetCache(), &v1alpha1.SparkConnect{},
			&handler.TypedEnqueueRequestForObject[*v1alpha1.SparkConnect]{})).
		WatchesRawSource(source.Kind(own.GetCache(), &v1beta2.SparkApplication{},
			handler.TypedEnqueueRequestsFromMapFunc(connectOf[*v1beta2.SparkApplication]))).
		WatchesRawSource(source.Kind(own.GetCache(), &corev1.Pod{}, handler.TypedEnqueueRequestsFromMapFunc(connectOf[*corev1.Pod]))).
		WatchesRawSource(source.Kind(own.GetCache(), &corev1.Service{}, handler.TypedEnqueueRequestsFromMapFunc(connectOf[*corev1.Service]))).
		Complete(view.Confine(r))
}

// connectOf maps an object to its SparkConnect.
func connectOf[T client.Object](_ context.Context, object T) []reconcile.Request {
	return requestFor(object.GetNamespace(), object.GetLabels()[connect.Label])
}
