package spark

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/eventnote"
	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/sparkspec"
	"muster.sh/muster/operators/deletion"
	"muster.sh/muster/operators/gpushares"
	"muster.sh/muster/operators/spark/life"
)

// applyStep stores the new status from a step, and then performs the step's actions. It returns the delay until the
// next reconciliation, or zero for none.
func (r *Reconciler) applyStep(ctx context.Context, seen life.Seen, step life.Step) (time.Duration, error) {
	app := seen.App.DeepCopy()
	if err := r.setStatus(ctx, app, step); err != nil {
		return 0, err
	}
	if step.Expose != nil {
		if err := r.updateExposure(ctx, app, step.Expose); err != nil {
			return 0, err
		}
	}
	if !step.Submit {
		return step.After, r.cleanUp(ctx, app, step)
	}
	// A successful write has already confirmed that the observed version was current.
	if app.ResourceVersion == seen.App.ResourceVersion {
		if err := r.checkStored(ctx, app); err != nil {
			return 0, err
		}
	}
	next, err := r.submit(ctx, app, life.CurrentDriver(app, seen.Drivers) != nil)
	if err != nil {
		return 0, err
	}
	return next.After, r.setStatus(ctx, app, next)
}

// cleanUp deletes or stops the objects that a step lists as no longer needed.
func (r *Reconciler) cleanUp(ctx context.Context, app *v1beta2.SparkApplication, step life.Step) error {
	for _, driver := range step.Delete {
		if step.KeepCapacity {
			if err := keepCapacity(ctx, r.Client, driver); err != nil {
				return err
			}
		}
		if err := deleteSeen(ctx, r.Client, driver); err != nil {
			return err
		}
	}
	for _, pod := range step.Stop {
		if err := stop(ctx, r.Client, pod); err != nil {
			return err
		}
	}
	if step.DeleteApp {
		return deleteSeen(ctx, r.Client, app)
	}
	return nil
}

// storeAnnotations stores a step's losses, record and cause code in annotations of the application. It stores
// nothing if the application has changed since it was read.
func (r *Reconciler) storeAnnotations(ctx context.Context, app *v1beta2.SparkApplication, step life.Step) error {
	if step.Losses == nil && step.Record == nil && step.Cause == "" {
		return nil
	}
	old := app.DeepCopy()
	if step.Losses != nil {
		metav1.SetMetaDataAnnotation(&app.ObjectMeta, bookkeeping.Losses, step.Losses.Annotation())
	}
	if step.Record != nil {
		metav1.SetMetaDataAnnotation(&app.ObjectMeta, bookkeeping.RunReport, step.Record.Annotation())
	}
	if step.Cause != "" {
		metav1.SetMetaDataAnnotation(&app.ObjectMeta, v1alpha1.CauseAnnotation,
			jobview.CauseAnnotation(step.Cause, step.Status.AppState.ErrorMessage))
	}
	if maps.Equal(app.Annotations, old.Annotations) {
		return nil
	}
	if err := r.Client.Patch(ctx, app, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{})); err != nil {
		return staleIfConflict(err)
	}
	r.written.record(client.ObjectKeyFromObject(app), old.ResourceVersion, time.Now())
	return nil
}

// setStatus stores the annotations and then the status of a step, and sends its events.
func (r *Reconciler) setStatus(ctx context.Context, app *v1beta2.SparkApplication, step life.Step) error {
	if err := r.storeAnnotations(ctx, app, step); err != nil {
		return err
	}
	step.Status.AppState.State = sparkspec.StoredState(&step.Status)
	app.Status.AppState.State = sparkspec.StoredState(&app.Status)
	if !equality.Semantic.DeepEqual(app.Status, step.Status) {
		app.Status = step.Status
		version := app.ResourceVersion
		if err := updateStatus(ctx, r.Client, app); err != nil {
			return err
		}
		r.written.record(client.ObjectKeyFromObject(app), version, time.Now())
	}
	app.Status.AppState.State = sparkspec.State(&app.Status)
	for _, e := range step.Events {
		r.Events.Eventf(app, nil, e.Type, e.Reason, "Reconcile", "%s", eventnote.Fit(e.Message))
	}
	return nil
}

// updateStatus stores the status of an object, unless the object has changed since it was observed. The response is not
// decoded into the object, because it may not fit the Go type.
func updateStatus(ctx context.Context, c client.Client, object client.Object) error {
	kind, err := c.GroupVersionKindFor(object)
	if err != nil {
		return err
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		return err
	}
	if app, ok := object.(*v1beta2.SparkApplication); ok && app.Status.AppState == (v1beta2.ApplicationState{}) {
		unstructured.RemoveNestedField(fields, "status", "applicationState") // See sparkspec.State.
	}
	stored := &unstructured.Unstructured{Object: fields}
	stored.SetGroupVersionKind(kind)
	if err := c.Status().Update(ctx, stored); err != nil {
		return staleIfConflict(err)
	}
	object.SetResourceVersion(stored.GetResourceVersion())
	return nil
}

// deleteSeen deletes the observed object, but not a replacement with the same name.
func deleteSeen(ctx context.Context, c client.Client, object client.Object) error {
	err := deletion.Observed(ctx, c, object)
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil
	}
	return fmt.Errorf("delete %s: %w", object.GetName(), err)
}

// stop makes the kubelet terminate all containers of a pod. The pod and its logs remain.
func stop(ctx context.Context, c client.Client, pod *corev1.Pod) error {
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"activeDeadlineSeconds":%d}}`, pod.UID, life.StoppedDeadline)
	err := c.Patch(ctx, pod.DeepCopy(), client.RawPatch(types.MergePatchType, patch))
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) { // A conflict means that another pod has the name.
		return nil
	}
	return fmt.Errorf("stop %s: %w", pod.Name, err)
}

// checkStored returns errStale if the application has changed on the API server. A step based on a stale status would
// start a second driver, and a step for a deleted application would start an orphaned driver.
func (r *Reconciler) checkStored(ctx context.Context, app *v1beta2.SparkApplication) error {
	stored := metav1.PartialObjectMetadata{}
	stored.SetGroupVersionKind(v1beta2.SchemeGroupVersion.WithKind("SparkApplication"))
	switch err := r.Live.Get(ctx, client.ObjectKeyFromObject(app), &stored); {
	case apierrors.IsNotFound(err):
		return errStale
	case err != nil:
		return err
	}
	if stored.UID != app.UID || stored.ResourceVersion != app.ResourceVersion {
		return errStale
	}
	return nil
}

// submit creates the objects of a submission, and returns the resulting step. After an error, the same submission is
// retried. begun is true if the submission's driver pod already exists.
func (r *Reconciler) submit(ctx context.Context, app *v1beta2.SparkApplication, begun bool) (life.Step, error) {
	options, err := r.planOptions(ctx, app)
	if needsConfigMap(err) {
		return life.Blocked(app, err, time.Now()), nil
	} else if err != nil {
		return life.Step{}, err
	}
	planned, err := plan.Make(app, plan.NewSubmission(app), options)
	if err != nil {
		return life.FailedForGood(app, err, time.Now()), nil
	}
	if len(options.Defaults) > 0 {
		if err := r.recordRequests(ctx, app, &planned); err != nil {
			return life.Step{}, err
		}
	}
	if err := r.provideGPUShares(ctx, app); apierrors.IsBadRequest(err) {
		return life.Blocked(app, err, time.Now()), nil
	} else if err != nil {
		return life.Step{}, err
	}
	if !begun {
		if instead := r.preflight(ctx, app, planned); instead != nil {
			return *instead, nil
		}
	}
	if err := r.assignAccount(ctx, app, planned.Driver); err != nil {
		return life.Step{}, err
	}
	switch err := r.create(ctx, planned); {
	case err == nil:
		return life.Submitted(app, planned), nil
	case errors.Is(err, errLeaving):
		return life.Awaiting(app, err, time.Now()), nil
	case admission.IsOverQuota(err):
		return life.Held(app, err, time.Now()), nil
	case apierrors.IsInvalid(err):
		return life.FailedForGood(app, err, time.Now()), nil
	case refused(err):
		return life.FailedForNow(app, admission.WithFix("driver", err)), nil
	default:
		return life.Step{}, err
	}
}

func (r *Reconciler) provideGPUShares(ctx context.Context, app *v1beta2.SparkApplication) error {
	converted, err := plan.WithGPUShares(app)
	for _, template := range []*corev1.PodTemplateSpec{converted.Spec.Driver.Template, converted.Spec.Executor.Template} {
		if err == nil && template != nil {
			err = gpushares.Provide(ctx, r.Client, r.Live, app.Namespace, &template.Spec)
		}
	}
	return err
}
