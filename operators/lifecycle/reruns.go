package lifecycle

import (
	"context"
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/view"
)

// rerunRequest asks to record a run on its schedule, or a retry on an earlier attempt. The request holds the whole
// record, because the run can be deleted as soon as it ends.
type rerunRequest struct {
	// On and OnID identify the object that stores the record.
	On         types.NamespacedName
	OnID       types.UID
	OnSchedule bool
	Run        after.Rerun
}

// instantiateAnnotation is set by "kubectl create job --from=cronjob/NAME".
const instantiateAnnotation = "cronjob.kubernetes.io/instantiate"

// addRerunRecorder adds the controller that records runs and retries whose outcome must outlive them.
func (s *controllers) addRerunRecorder(r *Reconciler, runs cache.Cache) error {
	return builder.TypedControllerManagedBy[rerunRequest](s.mgr).Named("reruns-" + r.kind.Name).
		WatchesRawSource(source.TypedKind(runs, r.kind.New(), handler.TypedEnqueueRequestsFromMapFunc(r.rerunRequests))).
		WatchesRawSource(source.TypedKind(runs, r.kind.New(), handler.TypedFuncs[client.Object, rerunRequest]{DeleteFunc: r.recordDeletion})).
		Complete(reconcile.TypedFunc[rerunRequest](r.recordRerun))
}

// rerunRequests returns the request for a job, if the job is a run whose outcome the schedule's status does not show.
// These are manual runs, retries, and the failed runs of a CronJob. A CronJob has only the time of its last success, so
// an earlier run that ends late makes a later run appear to have succeeded.
func (r *Reconciler) rerunRequests(_ context.Context, o client.Object) []rerunRequest {
	isRerun := o.GetLabels()[bookkeeping.RerunLabel] != "" || o.GetAnnotations()[instantiateAnnotation] == "manual"
	if isRerun || r.kind == jobview.BatchJob && endOf(r.kind, o) == after.Failed {
		return r.requestsFor(o)
	}
	return nil
}

// recordDeletion records a run of a CronJob that was deleted before it succeeded, for the reason given at rerunRequests.
func (r *Reconciler) recordDeletion(
	_ context.Context, e event.TypedDeleteEvent[client.Object], queue workqueue.TypedRateLimitingInterface[rerunRequest],
) {
	if r.kind == jobview.BatchJob && !e.DeleteStateUnknown && endOf(r.kind, e.Object) != after.Succeeded {
		for _, request := range r.requestsFor(e.Object) {
			queue.Add(request)
		}
	}
}

// requestsFor returns the requests that record a job on its earlier attempts and on its schedule.
func (r *Reconciler) requestsFor(o client.Object) (requests []rerunRequest) {
	run := describe(r.kind, o)
	add := func(name string, id types.UID, isSchedule bool) {
		requests = append(requests, rerunRequest{types.NamespacedName{Namespace: o.GetNamespace(), Name: name}, id, isSchedule, run.Rerun()})
	}
	for name, id := range after.EarlierAttempts(o) {
		add(name, id, false)
	}
	if owner := after.ScheduleOf(o); owner != nil && r.scheduleKind != nil && owner.Kind == r.scheduleKind.API {
		add(owner.Name, owner.UID, true)
	}
	return requests
}

// recordRerun handles a request. It can write only in the namespace of the run.
func (r *Reconciler) recordRerun(ctx context.Context, request rerunRequest) (reconcile.Result, error) {
	return view.Confine(reconcile.Func(func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
		return reconcile.Result{}, r.storeRerun(ctx, request)
	})).Reconcile(ctx, reconcile.Request{NamespacedName: request.On})
}

// storeRerun stores the record of a run.
func (r *Reconciler) storeRerun(ctx context.Context, request rerunRequest) error {
	k := r.kind
	if request.OnSchedule {
		k = r.scheduleKind
	}
	err := retry.OnError(retry.DefaultRetry, func(err error) bool { return errors.Is(err, errStale) }, func() error {
		o := k.Object()
		if err := r.Live.Get(ctx, request.On, o); err != nil || o.GetUID() != request.OnID {
			return client.IgnoreNotFound(err)
		}
		text := after.WithRerun(o, request.Run)
		if text == o.GetAnnotations()[bookkeeping.Reruns] {
			return nil
		}
		return patch(ctx, r.Client, k, o, map[string]any{}, map[string]any{bookkeeping.Reruns: text})
	})
	if err != nil {
		return fmt.Errorf("record the run %s on %s %s: %w", request.Run.Name, k.API, request.On, err)
	}
	return nil
}
