package onepod

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/kube/eventnote"
	"muster.sh/muster/operators/deletion"
	"muster.sh/muster/operators/gpushares"
	"muster.sh/muster/operators/onepod/life"
)

const (
	// Recheck is the delay before a rejected request is retried. The retry is needed because fixing the problem may
	// cause no watch event.
	Recheck = 30 * time.Second
	// soon is the retry delay for transient errors.
	soon = 2 * time.Second
)

// ErrStale indicates that an object has changed since it was read. The watch event for that change triggers another
// reconciliation.
var ErrStale = errors.New("the object has changed")

// Result converts the error and the requeue delay of a step to the result of a reconciliation.
func Result(after time.Duration, err error) (ctrl.Result, error) {
	switch {
	case errors.Is(err, ErrStale):
		return ctrl.Result{}, nil
	case apierrors.IsConflict(err): // Concurrent updates of a ResourceQuota cause a conflict without a watch event, so requeue.
		return ctrl.Result{RequeueAfter: soon}, nil
	case err != nil:
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: after}, nil
}

// OwnedPod returns the named pod if the owner controls it, and nil otherwise.
func OwnedPod(ctx context.Context, c client.Reader, owner metav1.Object, name string) (*corev1.Pod, error) {
	pod := &corev1.Pod{}
	err := c.Get(ctx, client.ObjectKey{Namespace: owner.GetNamespace(), Name: name}, pod)
	if err != nil || !metav1.IsControlledBy(pod, owner) {
		return nil, client.IgnoreNotFound(err)
	}
	return pod, nil
}

// SetStatus stores the status of an object and records the event, if the status has changed. field must point to the
// status field of the object. The event may be nil.
func SetStatus[S any](
	ctx context.Context, c client.Client, recorder events.EventRecorder, o client.Object, field *S, status S, event *life.Event,
) error {
	if equality.Semantic.DeepEqual(*field, status) {
		return nil
	}
	*field = status
	if err := c.Status().Update(ctx, o); err != nil {
		return client.IgnoreNotFound(err)
	}
	if event != nil {
		recorder.Eventf(o, nil, event.Type, event.Reason, "Reconcile", "%s", eventnote.Fit(event.Message))
	}
	return nil
}

// Apply performs the actions of a step on an object and its pod. The pod may be nil unless it is to be deleted. stopped points to
// the object's spec.stopped, and start creates the pod and its prerequisites.
func (k Kind) Apply(
	ctx context.Context, c client.Client, live client.Reader, o client.Object, pod *corev1.Pod,
	a *life.Actions, stopped *bool, start func() error,
) error {
	if a.Stop && !*stopped {
		old := o.DeepCopyObject().(client.Object)
		*stopped = true
		if err := c.Patch(ctx, o, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{})); err != nil {
			return client.IgnoreNotFound(err)
		}
	}
	if a.Delete {
		return client.IgnoreNotFound(deletion.Observed(ctx, c, pod))
	}
	if !a.Create {
		return nil
	}
	if err := k.checkStored(ctx, live, o); err != nil {
		return err
	}
	return start()
}

// checkStored returns ErrStale if an object has changed on the API server. A stale cache would otherwise restart an
// object that was just stopped.
func (k Kind) checkStored(ctx context.Context, live client.Reader, o client.Object) error {
	stored := metav1.PartialObjectMetadata{}
	stored.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(k.Name))
	err := live.Get(ctx, client.ObjectKeyFromObject(o), &stored)
	if apierrors.IsNotFound(err) || err == nil && (stored.UID != o.GetUID() || stored.ResourceVersion != o.GetResourceVersion()) {
		return ErrStale
	}
	return err
}

// CreatePod creates the pod of an owner. It succeeds if the owner already controls a pod with that name.
func (k Kind) CreatePod(ctx context.Context, c client.Client, live client.Reader, owner metav1.Object, pod *corev1.Pod) error {
	err := gpushares.Provide(ctx, c, live, pod.Namespace, &pod.Spec)
	if apierrors.IsBadRequest(err) {
		return fault.New(cause.Blocked, "%v", err)
	}
	if err == nil {
		err = c.Create(ctx, pod)
	}
	if apierrors.IsAlreadyExists(err) {
		return k.Taken(ctx, live, owner, "Pod", pod)
	}
	return err
}

// Refused handles an error that prevents the start of an object. If the error is meant for users, Refused stores its
// cause, calls report to store the reason and the message in the status, and returns the delay until the next attempt.
// It returns ErrStale if the namespace is being deleted, and other errors unchanged.
func Refused(
	ctx context.Context, c client.Client, o client.Object, err error, report func(reason, message string) error,
) (time.Duration, error) {
	if apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
		return 0, ErrStale
	}
	message, code, after := StatusMessage(err), CauseOf(err), Recheck
	if message == "" {
		return 0, err
	}
	if fault.Is(err, cause.Waiting) {
		after = soon
	}
	if err := RecordCause(ctx, c, o, code, message); err != nil {
		return 0, err
	}
	return after, report(string(code.QueuedReason()), message)
}
