package lifecycle

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/eventnote"
	"muster.sh/muster/operators/starttimeout"
)

// Reconciler applies dependencies and time limits to the jobs of one kind.
type Reconciler struct {
	kind *jobview.Kind
	// scheduleKind is the kind of the schedules that create these jobs, or nil. Client and Live can read them.
	scheduleKind *jobview.Kind
	// watched returns the job kinds that a job can depend on.
	watched func() []watchedKind
	// Client may read from a cache that is slightly stale.
	Client client.Client
	// Live reads directly from the API server.
	Live    client.Reader
	Events  events.EventRecorder
	deleted *deletedJobs
	// lost watches for evicted, preempted and otherwise lost pods. It is nil if the kind's own controller counts lost
	// pods.
	lost   *lossWatcher
	queues *starttimeout.Defaults
	// startChecks caches, for each job, the earliest time at which one of the job's pods can time out. See startCheck
	// and limitCheck.
	startChecks *cache.LRUExpireCache
}

// Reconcile performs the next step for one job.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	o := r.kind.New()
	if err := r.Client.Get(ctx, request.NamespacedName, o); err != nil {
		r.lost.take(request.NamespacedName)
		r.lost.takeFailure(request.NamespacedName)
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if err := r.storeFailure(ctx, o); err != nil {
		return ctrl.Result{}, err
	}
	job := observe(r.kind, o)
	end := outcome(&job.Job)
	if failsByEviction(o) && end == after.Failed {
		_, err := r.countLosses(ctx, o) // The Job can fail before the pod watch reports the lost pod.
		return ctrl.Result{}, unlessStale(err)
	}
	if jobview.IsCancelledRun(o) && !job.Ended && job.Paused {
		return ctrl.Result{}, unlessStale(r.unblockSchedule(ctx, job))
	}
	ownerUndoesChanges := r.kind.External && jobview.IsPartOfJob(o)
	if o.GetDeletionTimestamp() != nil || end != after.Open || !job.CanSuspend() || ownerUndoesChanges {
		r.lost.take(request.NamespacedName)
		return ctrl.Result{}, nil
	}
	for _, change := range []func(context.Context, client.Object) (bool, error){r.countLosses, r.skipSucceededIndexes} {
		if changed, err := change(ctx, o); changed || err != nil {
			return ctrl.Result{}, unlessStale(err) // The update triggers the next reconciliation.
		}
	}
	maxWait, err := r.checkWait(ctx, job)
	if err != nil {
		return ctrl.Result{}, unlessStale(err)
	}
	switch {
	case maxWait.expired:
		why := "it has not started within " + o.GetAnnotations()[v1alpha1.MaxWaitAnnotation]
		return ctrl.Result{}, unlessStale(r.cancel(ctx, o, cause.MaxWaitExceeded, "CancelledAfterWait", why))
	case after.Holds(o):
		recheck, err := r.wait(ctx, job)
		return ctrl.Result{RequeueAfter: starttimeout.Sooner(maxWait.left, recheck)}, unlessStale(err)
	}
	runtimeLeft, err := r.limit(ctx, job, time.Now())
	if err != nil {
		return ctrl.Result{}, unlessStale(err)
	}
	next, err := r.limitStart(ctx, job, time.Now())
	if err != nil {
		return ctrl.Result{}, unlessStale(err)
	}
	next = starttimeout.Sooner(next, starttimeout.Sooner(maxWait.left, runtimeLeft))
	return ctrl.Result{RequeueAfter: next}, unlessStale(r.recordStart(ctx, job, maxWait))
}

// unblockSchedule ends a cancelled Job if its CronJob forbids concurrent runs, so that the next run can start. It also
// ends a Job that was cancelled because of its dependencies once there is a newer run, so that the CronJob's history
// limit applies. Any other cancelled Job stays suspended, so that a user can resume it.
func (r *Reconciler) unblockSchedule(ctx context.Context, job *observed) error {
	run := job.Object
	owner, schedule := metav1.GetControllerOf(run), &batchv1.CronJob{}
	if err := r.Live.Get(ctx, client.ObjectKey{Namespace: run.GetNamespace(), Name: owner.Name}, schedule); err != nil {
		return client.IgnoreNotFound(fmt.Errorf("read the concurrency policy of CronJob %s: %w", owner.Name, err))
	}
	last := schedule.Status.LastScheduleTime
	isObsolete := job.Cause == cause.Superseded || job.Cause == cause.DependencyFailed && last != nil && last.After(after.TimeOf(run))
	if schedule.UID != owner.UID || schedule.Spec.ConcurrencyPolicy != batchv1.ForbidConcurrent && !isObsolete {
		return nil
	}
	return r.patch(ctx, run, jobview.EndRun(), map[string]any{bookkeeping.OriginalSpec: jobview.OriginalSpec(run.(*batchv1.Job))})
}

// cancel suspends a job, marks the job as cancelled, and records an event with the given reason. A job that is a single
// pod cannot be suspended, so the pod gets a deadline in the past. The kubelet then fails the pod, and the pod object
// remains to show the cause.
func (r *Reconciler) cancel(ctx context.Context, o client.Object, code cause.Code, reason, why string) error {
	fields := nested([]string{"spec", "activeDeadlineSeconds"}, 1)
	if r.kind.CanSuspend() {
		fields = r.kind.SuspendPatch(true)
	}
	err := r.patch(ctx, o, fields, cancellation(code, why))
	if err == nil {
		r.Events.Eventf(o, nil, corev1.EventTypeWarning, reason, "Reconcile", "%s", eventnote.Fit("cancelled: "+why))
	}
	return err
}

// cancellation returns the annotations that mark a job as cancelled by the operators at the current time.
func cancellation(code cause.Code, why string) map[string]any {
	by := fmt.Sprintf("%s at %s: %s", jobview.Operator, time.Now().UTC().Format(time.RFC3339), why)
	return map[string]any{v1alpha1.CancelledByAnnotation: by, v1alpha1.CauseAnnotation: jobview.CauseAnnotation(code, by)}
}

// dueRecheck is how often a job that waits for the creation of an upstream run is checked. A CronJob that misses its
// starting deadline does not change.
const dueRecheck = 15 * time.Second

// wait starts a job once all of its dependencies have succeeded. It returns the delay until the next check, or zero.
func (r *Reconciler) wait(ctx context.Context, job *observed) (recheck time.Duration, err error) {
	o, last := job.Object, after.StateOf(job.Object)
	if job.run.Taken { // The job started before the dependency annotation was added.
		last.Started = true
		return 0, r.patch(ctx, o, map[string]any{}, map[string]any{v1alpha1.AfterStateAnnotation: last.Annotation()})
	}
	d, err := r.decide(ctx, o, false)
	if err == nil && (d.Act != after.Wait || len(d.Done) > len(last.Done)) { // These decisions are permanent.
		d, err = r.decide(ctx, o, true)
	}
	if err != nil {
		return 0, fmt.Errorf("read the dependencies of %s: %w", job.Name(), err)
	}
	if d.Recheck {
		recheck = dueRecheck
	}
	return recheck, r.apply(ctx, job, &d)
}

// decide returns the next action for a waiting job. See finder.live.
func (r *Reconciler) decide(ctx context.Context, o client.Object, live bool) (after.Decision, error) {
	f := r.newFinder(o.GetNamespace(), live)
	d := jobview.Awaitable.Decide(o, r.kind.Name, func(ref after.Reference) []after.Job { return f.find(ctx, ref) })
	return d, f.err
}

// apply stores and performs the decision for a waiting job.
func (r *Reconciler) apply(ctx context.Context, job *observed, d *after.Decision) error {
	o, run, last := job.Object, job.run, after.StateOf(job.Object)
	annotations, fields := map[string]any{}, map[string]any{}
	if text := d.Annotation(); text != o.GetAnnotations()[v1alpha1.AfterStateAnnotation] {
		annotations[v1alpha1.AfterStateAnnotation] = text
	}
	switch d.Act {
	case after.Wait:
		if !run.Suspended && (r.kind.IsBuiltIn() || r.kind.External) { // Muster's own operators already wait for a job's dependencies.
			fields = r.kind.SuspendPatch(true)
		}
	case after.Start:
		if run.Suspended {
			fields = r.kind.SuspendPatch(false)
		}
	case after.Cancel:
		fields = r.kind.SuspendPatch(true)
		maps.Copy(annotations, cancellation(cause.DependencyFailed, d.Why))
	case after.Supersede:
		return r.cancel(ctx, o, cause.Superseded, "CancelledAfterWait", d.Why)
	}
	if err := r.patch(ctx, o, fields, annotations); err != nil || len(annotations) == 0 {
		return err
	}
	switch {
	case d.Act == after.Start:
		r.Events.Eventf(o, nil, corev1.EventTypeNormal, "JobsSucceeded", "Reconcile", "starting: all jobs that this job waited for have ended")
	case d.Act == after.Cancel:
		r.Events.Eventf(o, nil, corev1.EventTypeWarning, "CancelledAfterJob", "Reconcile",
			"cancelled: %s. Retry both jobs, or resume only this job to run it anyway", d.Why)
	case d.Waits != last.Waits:
		r.Events.Eventf(o, nil, corev1.EventTypeNormal, "WaitingForJobs", "Reconcile", "%s", cmp.Or(d.Waits, "suspended"))
	}
	return nil
}

func (r *Reconciler) patch(ctx context.Context, o client.Object, fields, annotations map[string]any) error {
	return patch(ctx, r.Client, r.kind, o, fields, annotations)
}

// patch changes fields and annotations of a job atomically. It returns errStale if the job has changed since it was
// read; the watch event for that change triggers another reconciliation.
func patch(ctx context.Context, c client.Client, k *jobview.Kind, o client.Object, fields, annotations map[string]any) error {
	if len(fields) == 0 && len(annotations) == 0 {
		return nil
	}
	fields = maps.Clone(fields)
	metadata := map[string]any{"uid": o.GetUID(), "annotations": annotations}
	if version := o.GetResourceVersion(); version != "" { // A custom resource rejects an empty version.
		metadata["resourceVersion"] = version
	}
	fields["metadata"] = metadata
	text, err := json.Marshal(fields)
	if err != nil {
		return err
	}
	stored := k.Object()
	stored.SetNamespace(o.GetNamespace())
	stored.SetName(o.GetName())
	err = c.Patch(ctx, stored, client.RawPatch(types.MergePatchType, text))
	if apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return errStale
	}
	return err
}

// annotate sets an annotation of a job, or removes it if the value is empty. It does not check the resource version, because the job's
// status changes at the same time.
func annotate(ctx context.Context, c client.Client, k *jobview.Kind, o client.Object, key, value string) error {
	annotations := map[string]any{key: nil}
	if value != "" {
		annotations[key] = value
	}
	anyVersion := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: o.GetNamespace(), Name: o.GetName(), UID: o.GetUID()}}
	return patch(ctx, c, k, anyVersion, map[string]any{}, annotations)
}

// errStale indicates that a job has changed since it was read.
var errStale = errors.New("the job has changed")

func unlessStale(err error) error {
	if errors.Is(err, errStale) {
		return nil
	}
	return err
}

// nested returns a merge patch that sets the field at path to value.
func nested(path []string, value any) map[string]any {
	for _, p := range slices.Backward(path) {
		value = map[string]any{p: value}
	}
	return value.(map[string]any)
}
