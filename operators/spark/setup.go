package spark

import (
	"context"
	"fmt"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	registry "sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/operators/spark/metrics"
	"muster.sh/muster/operators/spark/schedule"
	"muster.sh/muster/operators/starttimeout"
	"muster.sh/muster/operators/view"
)

// OperatorName is the reporting controller in the events of SparkApplications.
const OperatorName = "spark-operator"

// Options holds the administrator's settings for the Spark controllers.
type Options struct {
	Plan plan.Options
	// MaxExecutors limits the number of executors that an application's status tracks, so that the status fits in one
	// object. Zero tracks none.
	MaxExecutors int
	// Namespaces lists the namespaces to watch. An empty list means all namespaces.
	Namespaces []string
	// Workers is the number of applications that are reconciled concurrently.
	Workers int
	// MetricLabels lists the labels of applications and pods that become metric labels.
	MetricLabels []string
	// ProgressInterval is the interval between two progress requests to a driver. Zero disables progress requests.
	ProgressInterval time.Duration
	// HistoryServer is the URL of Spark's history server, or empty.
	HistoryServer string
	// Connect enables the SparkConnect controller.
	Connect bool
}

// AddToManager adds the controllers for SparkApplications, ScheduledSparkApplications and SparkConnects.
func AddToManager(mgr ctrl.Manager, options Options) error {
	for _, add := range []func(*runtime.Scheme) error{v1beta2.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(mgr.GetScheme()); err != nil {
			return err
		}
	}
	own, err := view.New(mgr, "spark", options.Namespaces, map[client.Object]cache.ByObject{
		&corev1.Pod{}: launched, &corev1.Service{}: connectServices,
	})
	if err != nil {
		return err
	}
	if err := indexPods(context.Background(), own.GetFieldIndexer()); err != nil {
		return fmt.Errorf("index pods: %w", err)
	}
	if err := own.GetFieldIndexer().IndexField(context.Background(), &v1beta2.SparkApplication{}, byAirflowTask, airflowTask); err != nil {
		return fmt.Errorf("index applications: %w", err)
	}
	core, err := typedcorev1.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return err
	}
	readLog := newLogReader(core)
	if err := addApplications(mgr, own, options, readLog); err != nil {
		return err
	}
	if err := addSchedules(mgr, own, options); err != nil {
		return err
	}
	if err := addConnects(mgr, own, options); err != nil {
		return err
	}
	return addProgress(mgr, own, options, readLog)
}

func addApplications(mgr ctrl.Manager, own cluster.Cluster, options Options, readLog LogReader) error {
	counts, err := metrics.New(registry.Registry, options.MetricLabels)
	if err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	r := &Reconciler{
		Client: own.GetClient(), Live: own.GetAPIReader(), Events: mgr.GetEventRecorder(OperatorName), Options: options,
		ReadLog: readLog, responses: newResponseCache(), queues: starttimeout.NewDefaults(own.GetAPIReader()),
	}
	if r.scheduler, err = schedulerclient.New(mgr.GetConfig()); err != nil {
		return err
	}
	return ctrl.NewControllerManagedBy(mgr).Named("sparkapplication").
		WithOptions(controller.Options{MaxConcurrentReconciles: options.Workers, UsePriorityQueue: new(true)}).
		WatchesRawSource(source.Kind(own.GetCache(), &v1beta2.SparkApplication{}, handler.TypedEnqueueRequestsFromMapFunc(r.withEarlierTries))).
		WatchesRawSource(source.Kind(own.GetCache(), &corev1.Pod{}, urgently(func(pod *corev1.Pod) []reconcile.Request {
			r.failed.note(pod)
			return applicationOf(pod)
		}))).
		WatchesRawSource(source.Kind(own.GetCache(), &v1beta2.SparkApplication{}, counting(func(before, now *v1beta2.SparkApplication) {
			counts.Application(before, now, time.Now())
		}))).
		WatchesRawSource(source.Kind(own.GetCache(), &corev1.Pod{}, counting(counts.Executor))).
		WatchesRawSource(source.Kind(own.GetCache(), &corev1.Pod{}, counting(counts.Driver))).
		Complete(view.Confine(r))
}

func addSchedules(mgr ctrl.Manager, own cluster.Cluster, options Options) error {
	r := &ScheduleReconciler{Client: own.GetClient(), Live: own.GetAPIReader(), Events: mgr.GetEventRecorder(OperatorName), Plan: options.Plan}
	return ctrl.NewControllerManagedBy(mgr).Named("scheduledsparkapplication").
		WithOptions(controller.Options{MaxConcurrentReconciles: options.Workers}).
		WatchesRawSource(source.Kind(own.GetCache(), &v1beta2.ScheduledSparkApplication{},
			&handler.TypedEnqueueRequestForObject[*v1beta2.ScheduledSparkApplication]{})).
		WatchesRawSource(source.Kind(own.GetCache(), &v1beta2.SparkApplication{}, handler.TypedEnqueueRequestsFromMapFunc(scheduleOf))).
		Complete(view.Confine(r))
}

// counting returns a handler that calls count for each change, and enqueues nothing. before is nil for a new object,
// and now is nil for a deleted object.
func counting[T client.Object](count func(before, now T)) handler.TypedEventHandler[T, reconcile.Request] {
	type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]
	var none T
	return handler.TypedFuncs[T, reconcile.Request]{
		CreateFunc: func(_ context.Context, e event.TypedCreateEvent[T], _ queue) { count(none, e.Object) },
		UpdateFunc: func(_ context.Context, e event.TypedUpdateEvent[T], _ queue) { count(e.ObjectOld, e.ObjectNew) },
		DeleteFunc: func(_ context.Context, e event.TypedDeleteEvent[T], _ queue) { count(e.Object, none) },
	}
}

// urgent is the work queue priority for changes to an application's pods. Changes to the application itself have the
// default priority.
const urgent = 1

// urgently returns a handler that enqueues applications ahead of new submissions, so that a burst of submissions does
// not delay the status of running applications.
func urgently(requestsFor func(*corev1.Pod) []reconcile.Request) handler.TypedEventHandler[*corev1.Pod, reconcile.Request] {
	type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]
	add := func(pod *corev1.Pod, q queue) {
		// The controller is configured with UsePriorityQueue.
		q.(priorityqueue.PriorityQueue[reconcile.Request]).AddWithOpts(priorityqueue.AddOpts{Priority: new(urgent)}, requestsFor(pod)...)
	}
	return handler.TypedFuncs[*corev1.Pod, reconcile.Request]{
		CreateFunc: func(_ context.Context, e event.TypedCreateEvent[*corev1.Pod], q queue) { add(e.Object, q) },
		UpdateFunc: func(_ context.Context, e event.TypedUpdateEvent[*corev1.Pod], q queue) { add(e.ObjectNew, q) },
		DeleteFunc: func(_ context.Context, e event.TypedDeleteEvent[*corev1.Pod], q queue) { add(e.Object, q) },
	}
}

// scheduleOf maps a run to its schedule.
func scheduleOf(_ context.Context, run *v1beta2.SparkApplication) []reconcile.Request {
	return requestFor(run.Namespace, run.Labels[schedule.Label])
}

// applicationOf maps a pod to its application. It uses a label, because executors are owned by their driver.
func applicationOf(pod *corev1.Pod) []reconcile.Request {
	return requestFor(pod.Namespace, pod.Labels[plan.LabelAppName])
}

func requestFor(namespace, name string) []reconcile.Request {
	if name == "" {
		return nil
	}
	return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: namespace, Name: name}}}
}
