package tensorflow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/deletion"
	"muster.sh/muster/operators/tensorflow/plan"
)

// applyPlan performs the actions of a plan in order.
func (r *Reconciler) applyPlan(ctx context.Context, seen *plan.Observed, p *plan.Plan) error {
	job := seen.Job.DeepCopy()
	if err := r.storeAnnotations(ctx, job, p); err != nil {
		return err
	}
	if err := r.setStatus(ctx, job, p.Status, p.Events); err != nil {
		return err
	}
	if err := r.deleteAll(ctx, job, p); err != nil {
		return err
	}
	if !p.Creates() {
		return nil
	}
	if err := r.checkStored(ctx, job); err != nil {
		return err
	}
	err := r.createAll(ctx, job, seen, p)
	var h *fault.Error
	if !errors.As(err, &h) {
		return err
	}
	if err := r.recordCause(ctx, job, h.Code, h.Problem); err != nil {
		return err
	}
	if err := r.setStatus(ctx, job, plan.Hindered(job, h.Problem, time.Now()), nil); err != nil {
		return err
	}
	return h
}

// storeAnnotations stores the annotations of a plan, unless the job has changed since it was read.
func (r *Reconciler) storeAnnotations(ctx context.Context, job *kubeflow.TFJob, p *plan.Plan) error {
	if len(p.Remember) == 0 {
		return nil
	}
	old := job.DeepCopy()
	for key, value := range p.Remember {
		metav1.SetMetaDataAnnotation(&job.ObjectMeta, key, value)
		if value == "" {
			delete(job.Annotations, key)
		}
	}
	if err := r.Client.Patch(ctx, job, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{})); err != nil {
		return staleIfConflict(err)
	}
	countRestarts(job, p.Restarted)
	return nil
}

// recordCause stores the cause code of the next status message.
func (r *Reconciler) recordCause(ctx context.Context, job *kubeflow.TFJob, code cause.Code, message string) error {
	value := jobview.CauseAnnotation(code, message)
	if job.Annotations[v1alpha1.CauseAnnotation] == value {
		return nil
	}
	return r.storeAnnotations(ctx, job, &plan.Plan{Remember: map[string]string{v1alpha1.CauseAnnotation: value}})
}

// setStatus stores the status if it has changed, and records the events.
func (r *Reconciler) setStatus(ctx context.Context, job *kubeflow.TFJob, status kubeflow.JobStatus, events []plan.Event) error {
	if old := job.Status; !equality.Semantic.DeepEqual(old, status) {
		job.Status = status
		if err := r.Client.Status().Update(ctx, job); err != nil {
			return staleIfConflict(err)
		}
		countChange(job, &old)
	}
	for _, e := range events {
		r.recordEvent(job, e)
	}
	return nil
}

// deleteAll deletes the observed objects that a plan lists, but not replacements with the same names.
func (r *Reconciler) deleteAll(ctx context.Context, job *kubeflow.TFJob, p *plan.Plan) error {
	for _, pod := range p.DeletePods {
		if err := r.delete(ctx, job, pod, "Pod"); err != nil {
			return err
		}
	}
	for _, service := range p.DeleteServices {
		if err := r.delete(ctx, job, service, "Service"); err != nil {
			return err
		}
	}
	if p.DeleteGroup != nil {
		if err := r.delete(ctx, job, p.DeleteGroup, "PodGroup"); err != nil {
			return err
		}
	}
	if !p.DeleteJob {
		return nil
	}
	if err := r.Client.Delete(ctx, job, client.Preconditions{UID: &job.UID}); err != nil {
		return client.IgnoreNotFound(err)
	}
	countDeletion(job)
	return nil
}

func (r *Reconciler) delete(ctx context.Context, job *kubeflow.TFJob, object client.Object, kind string) error {
	err := deletion.Observed(ctx, r.Client, object)
	switch {
	case apierrors.IsNotFound(err), apierrors.IsConflict(err): // The object is gone, and may have been replaced.
		return nil
	case err != nil:
		r.recordObjectEvent(job, object, corev1.EventTypeWarning, "FailedDelete"+kind,
			fmt.Sprintf("can't delete %s %s: %v", kind, object.GetName(), err))
		return fmt.Errorf("can't delete %s %s: %w", kind, object.GetName(), err)
	}
	r.recordObjectEvent(job, object, corev1.EventTypeNormal, "SuccessfulDelete"+kind,
		fmt.Sprintf("Deleted %s: %s", lower(kind), object.GetName()))
	return nil
}

// checkStored returns errStale if the job has changed on the API server. A plan based on a stale status would re-create
// the pods of a finished job, and a plan for a deleted job would create orphaned pods.
func (r *Reconciler) checkStored(ctx context.Context, job *kubeflow.TFJob) error {
	stored := metav1.PartialObjectMetadata{}
	stored.SetGroupVersionKind(kubeflow.SchemeGroupVersion.WithKind(kubeflow.TFJobKind))
	switch err := r.Live.Get(ctx, client.ObjectKeyFromObject(job), &stored); {
	case apierrors.IsNotFound(err):
		return errStale
	case err != nil:
		return err
	}
	if stored.UID != job.UID || stored.ResourceVersion != job.ResourceVersion {
		return errStale
	}
	return nil
}

// createAll creates the Services and the PodGroup first, and then the pods that depend on them.
func (r *Reconciler) createAll(ctx context.Context, job *kubeflow.TFJob, seen *plan.Observed, p *plan.Plan) error {
	for _, service := range p.CreateServices {
		if err := r.create(ctx, job, service, "Service"); err != nil {
			return err
		}
	}
	if err := r.setGroup(ctx, job, seen, p); err != nil {
		return err
	}
	pods := slices.Clone(seen.Pods)
	for _, pod := range p.CreatePods {
		if err := r.create(ctx, job, pod, "Pod", pods...); err != nil {
			return err
		}
		pods = append(pods, pod)
	}
	return nil
}

func (r *Reconciler) setGroup(ctx context.Context, job *kubeflow.TFJob, seen *plan.Observed, p *plan.Plan) error {
	switch {
	case p.Group == nil:
		return nil
	case seen.Group == nil:
		return r.create(ctx, job, p.Group, "PodGroup")
	default:
		return client.IgnoreNotFound(r.Client.Patch(ctx, p.Group, client.MergeFrom(seen.Group)))
	}
}
