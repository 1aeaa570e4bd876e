package onepod

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/refusal"
)

// StatusMessage returns the status message for an error, or "" if the error is internal and not meant for users.
func StatusMessage(err error) string {
	switch own := fault.Of(err); {
	case own != nil && own.Code == cause.Waiting:
		return own.Error()
	case own != nil:
		return "can't start: " + own.Error()
	case apierrors.IsForbidden(err):
		why := refusal.Of(err)
		if why.Final {
			return "can't start: " + why.Short + ". " + why.More
		}
		return why.Short + ". " + why.More
	case apierrors.IsInvalid(err):
		return "can't start: " + err.Error()
	}
	return ""
}

// CauseOf returns the cause code of an error that has a status message.
func CauseOf(err error) cause.Code {
	switch own := fault.Of(err); {
	case own != nil:
		return own.Code
	case apierrors.IsInvalid(err):
		return cause.InvalidSetting
	case apierrors.IsForbidden(err):
		return refusal.Of(err).Cause
	}
	return cause.Blocked
}

// Kind describes a kind whose objects each run as one pod. Label is the key of the label that holds the owner's name on
// the created objects.
type Kind struct{ Name, Label string }

// Taken returns an error that explains why the name of an object is already in use. It returns nil if the owner already
// controls the object, which means that the cache is stale.
func (k Kind) Taken(ctx context.Context, live client.Reader, owner metav1.Object, kind string, o client.Object) error {
	stored := metav1.PartialObjectMetadata{}
	stored.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind(kind))
	if _, isBudget := o.(*policyv1.PodDisruptionBudget); isBudget {
		stored.APIVersion = policyv1.SchemeGroupVersion.String()
	}
	switch err := live.Get(ctx, client.ObjectKeyFromObject(o), &stored); {
	case client.IgnoreNotFound(err) != nil:
		return err
	case err == nil && metav1.IsControlledBy(&stored, owner):
		return nil
	case err != nil, stored.DeletionTimestamp != nil, stored.Labels[k.Label] == owner.GetName() && metav1.GetControllerOf(&stored) != nil:
		return fault.New(cause.Waiting, "waiting for %s %s of an earlier %s to be deleted", kind, o.GetName(), k.Name)
	}
	return fault.New(cause.Blocked, "%s %s exists and does not belong to this %s; delete it, or give the %s another name",
		kind, o.GetName(), k.Name, k.Name)
}
