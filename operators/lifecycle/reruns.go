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

// rerunRequest asks to record a run on its schedule. The request holds the whole record, because the
// run can be deleted as soon as it ends.
type rerunRequest struct {
	Schedule   types.NamespacedName
	ScheduleID types.UID
	Run        after.Rerun
}

// instantiateAnnotation is set by "kubectl create job --from=cronjob/NAME".
const instantiateAnnotation = "cronjob.kubernetes.io/instantiate"

// addRerunRecorder adds the controller that records on a schedule the runs that its status does not describe.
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

// requestsFor returns the request that records a job, if the job is a run of a schedule.
func (r *Reconciler) requestsFor(o client.Object) []rerunRequest {
	owner := after.ScheduleOf(o)
	if owner == nil || owner.Kind != r.scheduleKind.API {
		return nil
	}
	run := describe(r.kind, o)
	return []rerunRequest{{types.NamespacedName{Namespace: o.GetNamespace(), Name: owner.Name}, owner.UID, run.Rerun()}}
}

// recordRerun handles a request. It can write only in the namespace of the schedule.
func (r *Reconciler) recordRerun(ctx context.Context, request rerunRequest) (reconcile.Result, error) {
	return view.Confine(reconcile.Func(func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
		return reconcile.Result{}, r.storeRerun(ctx, request)
	})).Reconcile(ctx, reconcile.Request{NamespacedName: request.Schedule})
}

// storeRerun stores the record of a run on its schedule.
func (r *Reconciler) storeRerun(ctx context.Context, request rerunRequest) error {
	err := retry.OnError(retry.DefaultRetry, func(err error) bool { return errors.Is(err, errStale) }, func() error {
		schedule := r.scheduleKind.Object()
		if err := r.Live.Get(ctx, request.Schedule, schedule); err != nil || schedule.GetUID() != request.ScheduleID {
			return client.IgnoreNotFound(err)
		}
		text := after.WithRerun(schedule, request.Run)
		if text == schedule.GetAnnotations()[bookkeeping.Reruns] {
			return nil
		}
		return patch(ctx, r.Client, r.scheduleKind, schedule, map[string]any{}, map[string]any{bookkeeping.Reruns: text})
	})
	if err != nil {
		return fmt.Errorf("record the run %s on %s %s: %w", request.Run.Name, r.scheduleKind.API, request.Schedule, err)
	}
	return nil
}
