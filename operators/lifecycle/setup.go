package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/lifecycle/notify"
	"muster.sh/muster/operators/starttimeout"
	"muster.sh/muster/operators/view"
)

// AddToManager adds the controllers for Kubernetes Jobs, for the kinds that the configuration enables, and for each
// external kind as soon as its CRD exists.
func AddToManager(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
	for _, add := range []func(*runtime.Scheme) error{sparkv1beta2.AddToScheme, kubeflow.AddToScheme} {
		if err := add(mgr.GetScheme()); err != nil {
			return err
		}
	}
	var present, external []*jobview.Kind
	byObject := map[client.Object]cache.ByObject{&corev1.Pod{}: pendingDrivers, &corev1.Event{}: kubeletEvictions}
	for _, k := range jobview.Managed {
		if k.External {
			external = append(external, k)
		} else if operator, needed := operatorOf[k]; !needed || slices.Contains(c.Controllers, operator) {
			present, byObject[k.New()] = append(present, k), cache.ByObject{Transform: slim}
			if schedule := k.Schedule(); schedule != nil {
				byObject[schedule.New()] = cache.ByObject{Transform: slim}
			}
		}
	}
	own, err := view.New(mgr, string(config.LifecycleController), c.Namespaces, byObject)
	if err != nil {
		return err
	}
	optional, err := view.NewOptional(mgr, c.Namespaces)
	if err != nil {
		return err
	}
	networks := make([]netip.Prefix, len(c.Notifications.Networks))
	for i, text := range c.Notifications.Networks {
		if networks[i], err = netip.ParsePrefix(text); err != nil {
			return err
		}
	}
	s := &controllers{
		mgr: mgr, namespaces: c.Namespaces, deleted: newDeletedJobs(), queues: starttimeout.NewDefaults(own.GetAPIReader()),
		send: notify.New(c.Notifications.Hosts, networks).Send, limiter: newNamespaceLimiter(),
	}
	for _, k := range present {
		if err := s.add(context.Background(), k, own); err != nil {
			return err
		}
	}
	for _, k := range external {
		if err := mgr.Add(manager.RunnableFunc(func(ctx context.Context) error { return s.addWhenInstalled(ctx, k, optional) })); err != nil {
			return err
		}
	}
	return errors.Join(s.addDrivers(own), s.addEvictionRecorder(own))
}

// operatorOf maps a job kind to the Muster controller that runs jobs of that kind. This package handles the kind only
// if that controller is enabled.
var operatorOf = map[*jobview.Kind]config.Controller{jobview.Spark: config.SparkController, jobview.TensorFlow: config.TensorFlowController}

// controllers holds the controllers of all kinds, and the state that they share.
type controllers struct {
	mgr        ctrl.Manager
	namespaces []string
	deleted    *deletedJobs
	queues     *starttimeout.Defaults
	send       func(ctx context.Context, to, id string, body []byte) error
	limiter    *namespaceLimiter

	mu    sync.Mutex
	kinds []watchedKind
}

// watchedKind is a job kind for which a controller has been added.
type watchedKind struct {
	*Reconciler
	cache cache.Cache
	watch func(source.Source) error
}

// watched returns the kinds that have been added so far.
func (s *controllers) watched() []watchedKind {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.kinds
}

// installCheck is how often the operators look for the CRD of an external kind.
const installCheck = 15 * time.Second

// addWhenInstalled waits until the jobs of an external kind can be listed, and then adds the kind.
func (s *controllers) addWhenInstalled(ctx context.Context, k *jobview.Kind, in cluster.Cluster) error {
	options, reported := []client.ListOption{client.Limit(1)}, false
	if len(s.namespaces) > 0 {
		options = append(options, client.InNamespace(s.namespaces[0]))
	}
	err := wait.PollUntilContextCancel(ctx, installCheck, true, func(ctx context.Context) (bool, error) {
		err := in.GetAPIReader().List(ctx, k.List(), options...)
		if err != nil && !meta.IsNoMatchError(err) && !reported {
			s.mgr.GetLogger().Error(err, "jobs of this kind are ignored until they can be listed", "kind", k.API)
			reported = true
		}
		return err == nil, nil
	})
	if err == nil {
		err = s.add(ctx, k, in)
	}
	if ctx.Err() != nil {
		return nil //nolint:nilerr // The manager is stopping.
	}
	return err
}

func (s *controllers) newReconciler(k *jobview.Kind, in cluster.Cluster) *Reconciler {
	return &Reconciler{
		kind: k, scheduleKind: k.Schedule(), watched: s.watched, Client: in.GetClient(), Live: in.GetAPIReader(),
		Events:  s.mgr.GetEventRecorder(jobview.Operator),
		deleted: s.deleted, queues: s.queues, startChecks: utilcache.NewLRUExpireCache(maxStartChecks),
	}
}

// add adds the controller and the notifier for a job kind. It can be called while the manager is running.
func (s *controllers) add(ctx context.Context, k *jobview.Kind, in cluster.Cluster) error {
	if err := in.GetFieldIndexer().IndexField(ctx, k.New(), byAwaited, awaited); err != nil {
		return fmt.Errorf("index %s objects by the jobs that they wait for: %w", k.API, err)
	}
	r := s.newReconciler(k, in)
	for _, named := range r.awaitableKinds() {
		if err := in.GetFieldIndexer().IndexField(ctx, named.New(), byName, namesOf); err != nil {
			return fmt.Errorf("index %s objects by their names: %w", named.API, err)
		}
	}
	if countsLosses := k.Deadline != nil && !k.External; countsLosses || k == jobview.PyTorch { // A JobSet's Jobs record its failures.
		var err error
		if r.lost, err = newLossWatcher(s.mgr, k, s.namespaces); err != nil {
			return err
		}
	}
	relevant := predicate.NewTypedPredicateFuncs(func(o client.Object) bool { return needsReconcile(k, o) })
	built, err := ctrl.NewControllerManagedBy(s.mgr).Named("lifecycle-" + k.Name).
		WatchesRawSource(source.Kind(in.GetCache(), k.New(), &handler.TypedEnqueueRequestForObject[client.Object]{}, relevant)).
		Build(view.Confine(r))
	if err != nil {
		return err
	}
	if r.lost != nil {
		r.lost.watch = built.Watch
		// A training job's pods have no finalizer, so a lost pod can disappear immediately. Start the pod watch now: a watch
		// that started only when a job needs it could miss the pod.
		if !k.IsBuiltIn() {
			if err := r.lost.start(); err != nil {
				return err
			}
		}
	}
	if err := s.connect(watchedKind{r, in.GetCache(), built.Watch}); err != nil {
		return err
	}
	if err := s.addRerunRecorder(r, in.GetCache()); err != nil {
		return err
	}
	n := &Notifier{kind: k, Client: r.Client, Live: r.Live, Events: r.Events, Send: s.send, limiter: s.limiter}
	return ctrl.NewControllerManagedBy(s.mgr).Named("notify-" + k.Name).
		WithOptions(controller.Options{MaxConcurrentReconciles: maxConcurrent}).
		WatchesRawSource(source.Kind(in.GetCache(), k.New(), &handler.TypedEnqueueRequestForObject[client.Object]{}, newlyEnded(k))).
		Complete(view.Confine(n))
}

// connect adds the watches that let jobs of a newly added kind depend on jobs of all kinds, and the reverse.
func (s *controllers) connect(added watchedKind) error {
	s.mu.Lock()
	others := s.kinds
	s.kinds = append(slices.Clone(others), added)
	s.mu.Unlock()
	errs := []error{added.awaits(added)}
	for _, other := range others {
		errs = append(errs, added.awaits(other), other.awaits(added))
	}
	return errors.Join(errs...)
}

func (w watchedKind) awaits(other watchedKind) error {
	for _, k := range other.awaitableKinds() {
		if err := w.watch(source.Kind(other.cache, k.New(), w.enqueueDependents(k))); err != nil {
			return err
		}
	}
	return nil
}

// awaitableKinds returns the reconciler's kind of jobs, and the kind of their schedules if there is one.
func (r *Reconciler) awaitableKinds() []*jobview.Kind {
	if r.scheduleKind == nil {
		return []*jobview.Kind{r.kind}
	}
	return []*jobview.Kind{r.kind, r.scheduleKind}
}

// byAwaited is the name of the cache index that finds jobs by the names of the jobs that they depend on.
const byAwaited = "awaited"

func awaited(o client.Object) []string {
	if !after.Holds(o) {
		return nil
	}
	refs, _ := jobview.Awaitable.Parse(o.GetAnnotations()[v1alpha1.AfterAnnotation]) // Reconcile reports the error.
	names := make([]string, len(refs))
	for i, r := range refs {
		names[i] = r.Name
	}
	if owner := after.ScheduleOf(o); owner != nil { // A newer run can supersede the job.
		names = append(names, string(owner.UID))
	}
	return names
}

// enqueueDependents returns an event handler for objects of the kind other. When a job is created, ends or is deleted,
// and when a schedule changes, the handler enqueues the jobs that depend on that object.
func (r *Reconciler) enqueueDependents(other *jobview.Kind) handler.TypedEventHandler[client.Object, reconcile.Request] {
	type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]
	wake := func(ctx context.Context, o client.Object, q queue) {
		for _, name := range namesOf(o) {
			waiting, err := listCached(ctx, r.Client, r.kind, o.GetNamespace(), client.MatchingFields{byAwaited: name})
			if err != nil {
				ctrl.LoggerFrom(ctx).Error(err, "cannot list the jobs that wait for a job", "job", client.ObjectKeyFromObject(o))
			}
			for _, job := range waiting {
				q.Add(reconcile.Request{NamespacedName: client.ObjectKeyFromObject(job)})
			}
		}
	}
	return handler.TypedFuncs[client.Object, reconcile.Request]{
		CreateFunc: func(ctx context.Context, e event.TypedCreateEvent[client.Object], q queue) { wake(ctx, e.Object, q) },
		UpdateFunc: func(ctx context.Context, e event.TypedUpdateEvent[client.Object], q queue) {
			if other.IsSchedule() || e.ObjectOld.GetUID() != e.ObjectNew.GetUID() || endOf(other, e.ObjectOld) != endOf(other, e.ObjectNew) {
				wake(ctx, e.ObjectNew, q)
			}
		},
		DeleteFunc: func(ctx context.Context, e event.TypedDeleteEvent[client.Object], q queue) {
			if !other.IsSchedule() {
				r.deleted.add(other, e.Object)
			}
			wake(ctx, e.Object, q)
		},
	}
}

// newlyEnded returns a predicate that selects jobs that have just ended. It ignores updates of the annotation that
// tracks the delivery of the notification.
func newlyEnded(k *jobview.Kind) predicate.TypedFuncs[client.Object] {
	keyOf := func(o client.Object) string {
		notification := notificationOf(k, o)
		if to := o.GetAnnotations()[v1alpha1.NotifyURLAnnotation]; to != "" && notification != nil {
			return to + " " + notification.Notification
		}
		return ""
	}
	return predicate.TypedFuncs[client.Object]{
		CreateFunc: func(e event.TypedCreateEvent[client.Object]) bool { return keyOf(e.Object) != "" },
		UpdateFunc: func(e event.TypedUpdateEvent[client.Object]) bool {
			key := keyOf(e.ObjectNew)
			return key != "" && key != keyOf(e.ObjectOld)
		},
		DeleteFunc: func(event.TypedDeleteEvent[client.Object]) bool { return false },
	}
}
