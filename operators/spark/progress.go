package spark

import (
	"context"
	"maps"
	"net"
	"strconv"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/flowcontrol"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/operators/spark/life"
	"muster.sh/muster/operators/spark/progress"
	"muster.sh/muster/operators/view"
)

const (
	// pollsPerSecond limits the total rate of progress requests to drivers. If there are too many applications for this
	// rate, each application is polled less often.
	pollsPerSecond = 50
	// maxConcurrentPolls limits the number of concurrent requests to drivers.
	maxConcurrentPolls = 32
	// pollTimeout is the timeout of a request to a driver.
	pollTimeout = 2 * time.Second
	// backoffIntervals is the number of polling intervals to wait after a driver did not respond.
	backoffIntervals = 6
	// startupTime is how long a new driver may fail to respond without that wait.
	startupTime = 3 * time.Minute
)

// ProgressReconciler polls the drivers of running applications for their progress. A missing response is not an error,
// because the driver may have no web UI or be unreachable.
type ProgressReconciler struct {
	Client client.Client
	// Ask requests an application's progress from the driver at address. id is the Spark application ID.
	Ask func(ctx context.Context, address, id string) (progress.Progress, error)
	// Sample requests the slowest stages. It may be nil.
	Sample   func(ctx context.Context, address, id string, last report.Sample, now time.Time) (report.Sample, error)
	ReadLog  LogReader
	Limit    flowcontrol.RateLimiter
	Interval time.Duration
}

func addProgress(mgr ctrl.Manager, own cluster.Cluster, options Options, readLog LogReader) error {
	if options.ProgressInterval == 0 {
		return nil
	}
	r := &ProgressReconciler{
		Client: own.GetClient(), Ask: progress.NewReader(pollTimeout).Read, Interval: options.ProgressInterval,
		Sample: progress.NewReader(sampleTimeout).Sample, ReadLog: readLog,
		Limit: flowcontrol.NewTokenBucketRateLimiter(pollsPerSecond, pollsPerSecond),
	}
	return ctrl.NewControllerManagedBy(mgr).Named("sparkprogress").
		WithOptions(controller.Options{MaxConcurrentReconciles: maxConcurrentPolls}).
		WatchesRawSource(source.Kind(own.GetCache(), &v1beta2.SparkApplication{}, r.enqueueRunning())).
		Complete(view.Confine(r))
}

// enqueueRunning returns a handler that enqueues an application one interval after it starts running. Short
// applications are therefore never polled.
func (r *ProgressReconciler) enqueueRunning() handler.TypedEventHandler[*v1beta2.SparkApplication, reconcile.Request] {
	type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]
	begun := func(app *v1beta2.SparkApplication, q queue) {
		q.AddAfter(reconcile.Request{NamespacedName: client.ObjectKeyFromObject(app)}, r.Interval)
	}
	return handler.TypedFuncs[*v1beta2.SparkApplication, reconcile.Request]{
		CreateFunc: func(_ context.Context, e event.TypedCreateEvent[*v1beta2.SparkApplication], q queue) {
			if isRunning(e.Object) {
				begun(e.Object, q)
			}
		},
		UpdateFunc: func(_ context.Context, e event.TypedUpdateEvent[*v1beta2.SparkApplication], q queue) {
			if isRunning(e.ObjectNew) && !isRunning(e.ObjectOld) {
				begun(e.ObjectNew, q)
			}
		},
	}
}

func isRunning(app *v1beta2.SparkApplication) bool {
	return app.Status.AppState.State == v1beta2.ApplicationStateRunning
}

// Reconcile polls one driver, and stores its progress and its run report if they have changed.
func (r *ProgressReconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	if err := r.Limit.Wait(ctx); err != nil {
		return ctrl.Result{}, err
	}
	app := &v1beta2.SparkApplication{}
	if err := r.Client.Get(ctx, request.NamespacedName, app); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if !isRunning(app) {
		return ctrl.Result{}, nil // The application is enqueued again when it next runs.
	}
	driver := &corev1.Pod{}
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: app.Namespace, Name: app.Status.DriverInfo.PodName}, driver)
	if client.IgnoreNotFound(err) != nil {
		return ctrl.Result{}, err
	}
	if life.CurrentDriver(app, []*corev1.Pod{driver}) == nil {
		return ctrl.Result{RequeueAfter: backoffIntervals * r.Interval}, nil
	}
	changed, record, after := app.DeepCopy(), report.Read(app), r.Interval
	if record.Started.IsZero() && app.Status.ExecutionAttempts > 1 { // Any progress belongs to an earlier run.
		delete(changed.Annotations, v1alpha1.ProgressAnnotation)
	}
	record.NoteDriver(driver)
	if current, ok := r.poll(ctx, app, driver, &record); ok {
		metav1.SetMetaDataAnnotation(&changed.ObjectMeta, v1alpha1.ProgressAnnotation, current.String())
	} else if time.Since(record.Started) > startupTime {
		after *= backoffIntervals
	}
	if !record.Started.IsZero() {
		metav1.SetMetaDataAnnotation(&changed.ObjectMeta, bookkeeping.RunReport, record.Annotation())
	}
	return ctrl.Result{RequeueAfter: after}, r.store(ctx, app, changed)
}

// poll returns the progress of a driver, and updates the record of its run.
func (r *ProgressReconciler) poll(
	ctx context.Context, app *v1beta2.SparkApplication, driver *corev1.Pod, record *report.Record,
) (current progress.Progress, ok bool) {
	port := sparkconf.UIPort(driver)
	if driver.Status.PodIP == "" || port == 0 {
		return current, false
	}
	address := net.JoinHostPort(driver.Status.PodIP, strconv.Itoa(int(port)))
	current, err := r.Ask(ctx, address, app.Status.SparkApplicationID)
	if err != nil {
		ctrl.LoggerFrom(ctx).V(1).Info("cannot read the progress from a driver", "address", address, "reason", err.Error())
		r.detectStoppedContext(ctx, app, driver, err, record)
		return current, false
	}
	r.sample(ctx, app, address, record)
	return current, true
}

// store writes changed annotations. It drops the update if the application has changed meanwhile, because
// the run may have ended.
func (r *ProgressReconciler) store(ctx context.Context, app, changed *v1beta2.SparkApplication) error {
	if maps.Equal(app.Annotations, changed.Annotations) {
		return nil
	}
	err := r.Client.Patch(ctx, changed, client.MergeFromWithOptions(app, client.MergeFromWithOptimisticLock{}))
	if apierrors.IsConflict(err) {
		return nil
	}
	return client.IgnoreNotFound(err)
}
