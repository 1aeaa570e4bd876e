package tensorflow

import (
	"context"
	"errors"
	"fmt"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/refusal"
	"muster.sh/muster/operators/gpushares"
	"muster.sh/muster/operators/tensorflow/plan"
)

// blocked explains why an object of a job cannot be created now. No watch event reports that the problem is fixed, so the
// controller retries the creation after a delay. The status shows the problem. A problem without a fix resolves by itself, and needs
// no event.
func blocked(code cause.Code, problem, fix string) error {
	return &fault.Error{Code: code, Problem: problem, Fix: fix}
}

// create creates an object of the job. existing lists the job's other pods. The object may already exist if the cache
// is stale.
func (r *Reconciler) create(ctx context.Context, job *kubeflow.TFJob, object client.Object, kind string, existing ...*corev1.Pod) error {
	var err error
	if pod, isPod := object.(*corev1.Pod); isPod {
		err = gpushares.Provide(ctx, r.Client, r.Live, pod.Namespace, &pod.Spec)
	}
	if apierrors.IsBadRequest(err) {
		return blocked(cause.Blocked, "can't start: "+err.Error(), "The request will be retried.")
	}
	if err == nil {
		err = r.Client.Create(ctx, object)
	}
	if err == nil {
		r.recordObjectEvent(job, object, corev1.EventTypeNormal, "SuccessfulCreate"+kind,
			fmt.Sprintf("Created %s: %s", lower(kind), object.GetName()))
		return nil
	}
	final, err := r.classify(ctx, job, object, err, existing)
	var h *fault.Error
	switch {
	case err == nil:
		return nil
	case final && !plan.Runs(&job.Status):
		return r.refuse(ctx, job, err)
	case final: // The problem arose after the job started, and may still be fixed.
		err = blocked(cause.PodRefused, "can't start: "+err.Error(), "The other pods keep running.")
	case errors.As(err, &h) && h.Fix == "":
		return err
	}
	message := err.Error()
	if !errors.As(err, &h) {
		message = fmt.Sprintf("can't create %s %s: %v", kind, object.GetName(), err)
	}
	r.recordObjectEvent(job, object, corev1.EventTypeWarning, "FailedCreate"+kind, message)
	return err
}

// classify explains why an object was not created, and reports whether the failure is permanent. It returns a nil error
// if the job already owns the object.
func (r *Reconciler) classify(
	ctx context.Context, job *kubeflow.TFJob, object client.Object, err error, existing []*corev1.Pod,
) (final bool, why error) {
	switch {
	case apierrors.IsAlreadyExists(err):
		return false, r.checkOwner(ctx, job, object)
	case apierrors.IsInvalid(err):
		return true, err
	case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		return false, blocked(cause.Blocked, "can't start: its namespace is being deleted", "")
	case apierrors.IsForbidden(err):
		refused := refusal.Of(err, existing...)
		if refused.Final {
			return true, plan.Unacceptable(object, refused)
		}
		return false, blocked(refused.Cause, refused.Short, refused.More)
	}
	return false, err
}

// checkOwner returns an error unless the job controls the existing object with the same name.
func (r *Reconciler) checkOwner(ctx context.Context, job *kubeflow.TFJob, object client.Object) error {
	gvk, err := r.Client.GroupVersionKindFor(object)
	if err != nil {
		return err
	}
	stored := metav1.PartialObjectMetadata{}
	stored.SetGroupVersionKind(gvk)
	err = r.Live.Get(ctx, client.ObjectKeyFromObject(object), &stored)
	owner := metav1.GetControllerOf(&stored)
	switch {
	case err != nil && !apierrors.IsNotFound(err):
		return err
	case err == nil && metav1.IsControlledBy(&stored, job):
		return nil
	case err != nil, stored.DeletionTimestamp != nil, owner != nil && owner.Kind == kubeflow.TFJobKind && owner.Name == job.Name:
		// The object belongs to an earlier job with the same name, or has just been deleted.
		return blocked(cause.Waiting, fmt.Sprintf("waiting for an earlier %s %s to be deleted", gvk.Kind, object.GetName()), "")
	}
	return blocked(
		cause.Blocked,
		fmt.Sprintf("can't start: %s %s exists and does not belong to this job", gvk.Kind, object.GetName()),
		"Delete it, or give the job another name.",
	)
}

// refuse fails a job whose pods or Services the API server rejects permanently.
func (r *Reconciler) refuse(ctx context.Context, job *kubeflow.TFJob, why error) error {
	status := plan.Refused(job, why, time.Now())
	last := status.Conditions[len(status.Conditions)-1]
	if err := r.recordCause(ctx, job, cause.InvalidSetting, last.Message); err != nil {
		return err
	}
	err := r.setStatus(ctx, job, status, []plan.Event{{Type: corev1.EventTypeWarning, Reason: last.Reason, Message: last.Message}})
	if err != nil {
		return err
	}
	return errStale
}
