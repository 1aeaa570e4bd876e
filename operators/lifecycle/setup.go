package lifecycle

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/after"
	"muster.sh/muster/internal/jobview"
	"muster.sh/muster/operators/lifecycle/notify"
	"muster.sh/muster/operators/starttimeout"
	"muster.sh/muster/operators/view"
)

// AddToManager has a manager look after the jobs that there are by the configuration.
func AddToManager(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
	for _, add := range []func(*runtime.Scheme) error{sparkv1beta2.AddToScheme, kubeflow.AddToScheme} {
		if err := add(mgr.GetScheme()); err != nil {
			return err
		}
	}
	there := slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool { return k.runs != "" && !slices.Contains(c.Controllers, k.runs) })
	only := map[client.Object]cache.ByObject{}
	for _, k := range there {
		only[k.object()] = cache.ByObject{Transform: slim}
	}
	own, err := view.New(mgr, string(config.LifecycleController), c.Namespaces, only)
	if err != nil {
		return err
	}
	for _, k := range there {
		if err := own.GetFieldIndexer().IndexField(context.Background(), k.object(), byAwaited, awaited); err != nil {
			return fmt.Errorf("index jobs by what they wait for: %w", err)
		}
	}
	gone, queues := newGone(), starttimeout.NewDefaults(own.GetAPIReader())
	for _, k := range there {
		r := &Reconciler{
			kind: k, all: there, Client: own.GetClient(), Live: own.GetAPIReader(), Events: mgr.GetEventRecorder(jobview.Operator),
			gone: gone, queues: queues, startChecks: utilcache.NewLRUExpireCache(maxStartChecks),
		}
		b := ctrl.NewControllerManagedBy(mgr).Named("lifecycle-" + k.Name).
			WatchesRawSource(source.Kind(own.GetCache(), k.object(), &handler.TypedEnqueueRequestForObject[client.Object]{}, predicate.NewTypedPredicateFuncs(concerned)))
		for _, other := range there {
			b = b.WatchesRawSource(source.Kind(own.GetCache(), other.object(), r.afterEndsOf(own, other)))
		}
		if k.Deadline != nil { // Others count their own losses.
			if r.lost, err = newWitness(mgr, k, c.Namespaces); err != nil {
				return err
			}
		}
		its, err := b.Build(view.Confine(r))
		if err != nil {
			return err
		}
		if r.lost == nil {
			continue
		}
		r.lost.watch = its.Watch
		// Nothing keeps a TFJob's pod until it has been counted, so that one could come and go while the witness starts.
		if !k.IsBuiltIn() {
			if err := r.lost.begin(); err != nil {
				return err
			}
		}
	}
	return addNotifiers(mgr, own, there, &c.Notifications)
}

func addNotifiers(mgr ctrl.Manager, own cluster.Cluster, there []kind, c *config.Notifications) error {
	networks := make([]netip.Prefix, len(c.Networks))
	for i, text := range c.Networks {
		var err error
		if networks[i], err = netip.ParsePrefix(text); err != nil {
			return err
		}
	}
	sender, turns := notify.New(c.Hosts, networks), newTurns()
	for _, k := range there {
		n := &Notifier{kind: k, Client: own.GetClient(), Live: own.GetAPIReader(), Events: mgr.GetEventRecorder(jobview.Operator), Send: sender.Send, turns: turns}
		err := ctrl.NewControllerManagedBy(mgr).Named("notify-" + k.Name).
			WithOptions(controller.Options{MaxConcurrentReconciles: atOnce}).
			WatchesRawSource(source.Kind(own.GetCache(), k.object(), &handler.TypedEnqueueRequestForObject[client.Object]{}, newEnds(k))).
			Complete(view.Confine(n))
		if err != nil {
			return err
		}
	}
	return nil
}

// byAwaited is the index of jobs by the names of those that they wait for.
const byAwaited = "awaited"

func awaited(o client.Object) []string {
	if !after.Holds(o) {
		return nil
	}
	refs, _ := after.Parse(o.GetAnnotations()[v1alpha1.AfterAnnotation]) // It is told when the job is looked at.
	names := make([]string, len(refs))
	for i, r := range refs {
		names[i] = r.Name
	}
	return names
}

// afterEndsOf has jobs looked at that wait for one of a kind which has come, ended, or gone.
func (r *Reconciler) afterEndsOf(own cluster.Cluster, other kind) handler.TypedEventHandler[client.Object, reconcile.Request] {
	type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]
	wake := func(ctx context.Context, o client.Object, q queue) {
		waiting := r.kind.list()
		if err := own.GetClient().List(ctx, waiting, client.InNamespace(o.GetNamespace()), client.MatchingFields{byAwaited: o.GetName()}); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "can't tell who waits for a job", "job", client.ObjectKeyFromObject(o))
			return
		}
		_ = meta.EachListItem(waiting, func(o runtime.Object) error { // It is a list.
			q.Add(reconcile.Request{NamespacedName: client.ObjectKeyFromObject(o.(client.Object))})
			return nil
		})
	}
	return handler.TypedFuncs[client.Object, reconcile.Request]{
		CreateFunc: func(ctx context.Context, e event.TypedCreateEvent[client.Object], q queue) { wake(ctx, e.Object, q) },
		UpdateFunc: func(ctx context.Context, e event.TypedUpdateEvent[client.Object], q queue) {
			if endOf(other, e.ObjectOld) != endOf(other, e.ObjectNew) {
				wake(ctx, e.ObjectNew, q)
			}
		},
		DeleteFunc: func(ctx context.Context, e event.TypedDeleteEvent[client.Object], q queue) {
			r.gone.note(other, e.Object)
			wake(ctx, e.Object, q)
		},
	}
}

// newEnds chooses jobs that have just ended. What is noted on one that is being told of is no news.
func newEnds(k kind) predicate.TypedFuncs[client.Object] {
	which := func(o client.Object) string {
		its := notificationOf(k, o)
		if to := o.GetAnnotations()[v1alpha1.NotifyURLAnnotation]; to != "" && its != nil {
			return to + " " + its.Notification
		}
		return ""
	}
	return predicate.TypedFuncs[client.Object]{
		CreateFunc: func(e event.TypedCreateEvent[client.Object]) bool { return which(e.Object) != "" },
		UpdateFunc: func(e event.TypedUpdateEvent[client.Object]) bool {
			now := which(e.ObjectNew)
			return now != "" && now != which(e.ObjectOld)
		},
		DeleteFunc: func(event.TypedDeleteEvent[client.Object]) bool { return false },
	}
}
