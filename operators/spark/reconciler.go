package spark

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/internal/spark/sparkspec"
	"muster.sh/muster/operators/spark/life"
	"muster.sh/muster/operators/starttimeout"
)

// Reconciler reconciles SparkApplications, one step at a time.
type Reconciler struct {
	// Client may read from a cache that is slightly stale.
	Client client.Client
	// Live reads directly from the API server.
	Live    client.Reader
	Events  events.EventRecorder
	Options Options
	// ReadLog may be nil.
	ReadLog LogReader

	failed    failedExecutors
	written   written
	expected  expected
	responses responseCache
	// queues is nil if queues have no default start timeouts.
	queues *starttimeout.Defaults
	// scheduler may be nil.
	scheduler *schedulerclient.Client
}

// errStale indicates that the application has changed since it was observed. The watch event for that change triggers
// another reconciliation.
var errStale = errors.New("the application has changed")

// staleIfConflict converts a conflict from a write to an observed object to errStale. Do not use it for creations,
// where a conflict means that the namespace's quota could not be updated.
func staleIfConflict(err error) error {
	if apierrors.IsConflict(err) {
		return errStale
	}
	return err
}

// unlessStale returns nil for errStale, which needs no retry, and any other error unchanged.
func unlessStale(err error) error {
	if errors.Is(err, errStale) {
		return nil
	}
	return err
}

// Reconcile computes and applies the next step for one application.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	seen, err := r.observe(ctx, request.NamespacedName)
	failed, recorded := r.failed.peek(request.NamespacedName)
	switch {
	case errors.Is(err, errStale):
		return ctrl.Result{RequeueAfter: catchUp}, nil
	case apierrors.IsNotFound(err):
		r.written.forget(request.NamespacedName)
		r.expected.forget(request.NamespacedName)
		recorded()
		return ctrl.Result{}, nil
	case err != nil:
		return ctrl.Result{}, err
	}
	for _, pod := range failed {
		if pod.Labels[plan.LabelSubmissionID] == seen.App.Status.SubmissionID {
			seen.FailedExecutors = append(seen.FailedExecutors, *pod)
		}
	}
	if err := r.investigate(ctx, &seen); err != nil {
		return ctrl.Result{}, err
	}
	r.expected.update(seen)
	step := r.written.pace(seen.App, life.Next(seen), seen.Now)
	after, err := r.applyStep(ctx, seen, step)
	if err != nil {
		return ctrl.Result{}, unlessStale(err)
	}
	recorded()
	return ctrl.Result{RequeueAfter: after}, nil
}

// observe reads an application and its pods.
func (r *Reconciler) observe(ctx context.Context, name types.NamespacedName) (life.Seen, error) {
	seen := life.Seen{
		App: &v1beta2.SparkApplication{}, Now: time.Now(), MaxExecutors: r.Options.MaxExecutors, HistoryServer: r.Options.HistoryServer,
	}
	if err := r.Client.Get(ctx, name, seen.App); err != nil {
		return seen, err
	}
	if r.written.isSuperseded(name, seen.App.ResourceVersion) {
		return seen, errStale
	}
	seen.App.Status.AppState.State = sparkspec.State(&seen.App.Status)
	pods, err := podsOf(ctx, r.Client, name)
	if err != nil {
		return seen, err
	}
	owner := metav1.NewControllerRef(seen.App, v1beta2.SchemeGroupVersion.WithKind("SparkApplication"))
	for i := range pods {
		pod := &pods[i]
		switch role := pod.Labels[sparkconf.LabelRole]; {
		case role == sparkconf.RoleDriver && metav1.IsControlledBy(pod, seen.App):
			seen.Drivers = append(seen.Drivers, pod)
		case role == sparkconf.RoleDriver && isOfFormer(pod, owner):
			seen.Former = append(seen.Former, pod)
		case role == sparkconf.RoleExecutor && pod.Labels[plan.LabelSubmissionID] == seen.App.Status.SubmissionID:
			seen.Executors = append(seen.Executors, *pod)
		}
	}
	if err := r.lookForDriver(ctx, &seen); err != nil {
		return seen, err
	}
	if seen.App.Status.TerminationTime.IsZero() {
		if err := podloss.FailEvicted(ctx, r.Live, seen.Drivers...); err != nil {
			return seen, err
		}
	}
	if driver := life.CurrentDriver(seen.App, seen.Drivers); r.queues != nil && driver != nil && !starttimeout.Since(driver).IsZero() {
		seen.QueueStartTimeout, err = r.queues.For(ctx, name.Namespace, cmp.Or(jobview.PodQueue(driver), sparkspec.Queue(seen.App)))
		seen.StartObstacle = func() string { return starttimeout.Obstacle(ctx, r.Live, jobview.Spark, driver, seen.Now) }
	}
	return seen, err
}

// describeEviction returns the scheduler's reason for evicting the current driver, or "". Earlier drivers had the same name.
func (r *Reconciler) describeEviction(ctx context.Context, app *v1beta2.SparkApplication) string {
	var list corev1.EventList
	ofDriver := client.MatchingFields{"involvedObject.name": app.Status.DriverInfo.PodName}
	if err := r.Live.List(ctx, &list, client.InNamespace(app.Namespace), ofDriver); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the events of a driver")
	}
	return podloss.DescribeEviction(slices.DeleteFunc(list.Items, func(e corev1.Event) bool {
		return e.CreationTimestamp.Before(&app.Status.LastSubmissionAttemptTime)
	}))
}

// investigate adds the information that only some steps need.
func (r *Reconciler) investigate(ctx context.Context, seen *life.Seen) (err error) {
	app, driver := seen.App, life.CurrentDriver(seen.App, seen.Drivers)
	seen.Default = func(key string) string {
		options, _ := r.planOptions(ctx, app) // Only an optional link needs the value.
		return options.Defaults[key].Text
	}
	seen.Eviction = func() string { return r.describeEviction(ctx, app) }
	if r.ReadLog != nil {
		seen.DriverLog = func() string { return r.ReadLog(ctx, driver) }
	}
	if seen.SupersededBy, err = r.laterTry(ctx, app); err != nil {
		return err
	}
	switch state := app.Status.AppState.State; {
	case driver != nil && life.HasDriver(state) && plan.Edited(app):
		err = r.checkEdit(ctx, seen, driver)
	case driver != nil && life.HasDriver(state) && app.Generation > 1:
		err = r.deleteCheckPods(ctx, driver)
	case state == v1beta2.ApplicationStateFailing && app.Annotations[v1alpha1.MaxMemoryAnnotation] != "":
		var options plan.Options
		if options, err = r.planOptions(ctx, app); needsConfigMap(err) {
			return nil
		}
		seen.MoreMemory = func(f report.Failure) (report.PodMemory, bool) { return plan.MoreMemory(app, options, f) }
	}
	return err
}

// lookForDriver checks the API server for a driver that is missing from the cache, because the cache may be stale.
func (r *Reconciler) lookForDriver(ctx context.Context, seen *life.Seen) error {
	status := &seen.App.Status
	if status.SubmissionID == "" {
		return r.lookForLastDriver(ctx, seen)
	}
	if status.DriverInfo.PodName == "" || life.CurrentDriver(seen.App, seen.Drivers) != nil {
		return nil
	}
	driver := &corev1.Pod{}
	err := r.Live.Get(ctx, client.ObjectKey{Namespace: seen.App.Namespace, Name: status.DriverInfo.PodName}, driver)
	if err == nil && metav1.IsControlledBy(driver, seen.App) {
		seen.Drivers = append(seen.Drivers, driver)
	}
	return client.IgnoreNotFound(err)
}

// lookForLastDriver is like lookForDriver, but applies before a new submission, when the status no longer has the name
// of the last driver.
func (r *Reconciler) lookForLastDriver(ctx context.Context, seen *life.Seen) error {
	state := seen.App.Status.AppState.State
	if len(seen.Drivers) > 0 || state != v1beta2.ApplicationStatePendingRerun && state != v1beta2.ApplicationStateResuming {
		return nil
	}
	var stored corev1.PodList
	err := r.Live.List(ctx, &stored, client.InNamespace(seen.App.Namespace),
		client.MatchingLabels{plan.LabelAppName: seen.App.Name, sparkconf.LabelRole: sparkconf.RoleDriver})
	for i := range stored.Items {
		if driver := &stored.Items[i]; metav1.IsControlledBy(driver, seen.App) {
			seen.Drivers = append(seen.Drivers, driver)
		}
	}
	return err
}
