package onepod

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
)

// ProvideVolume creates a PersistentVolumeClaim if it does not exist. It checks for the claim first, because the API
// server evaluates ResourceQuotas before it detects a duplicate, and would reject the request if the existing claim
// fills the quota.
func ProvideVolume(ctx context.Context, c client.Client, claim *corev1.PersistentVolumeClaim) error {
	return provideVolume(ctx, c, claim, claim.DeepCopy())
}

// ProvideVolumeOfClass is like [ProvideVolume]. It also reports an existing claim that has no volume yet and another
// StorageClass than the given claim, because the class of a claim cannot be corrected.
func ProvideVolumeOfClass(ctx context.Context, c client.Client, claim *corev1.PersistentVolumeClaim) error {
	existing, wanted := claim.DeepCopy(), claim.DeepCopy().Spec.StorageClassName
	err := provideVolume(ctx, c, claim, existing)
	if class := existing.Spec.StorageClassName; wanted != nil && !ptr.Equal(class, wanted) &&
		existing.Status.Phase == corev1.ClaimPending && existing.DeletionTimestamp == nil {
		return unbound{fault.New(cause.Blocked, "PersistentVolumeClaim %s has no volume yet, and its StorageClass cannot change from %q to %q; "+
			"run: kubectl delete pvc %[1]s --namespace %[4]s", claim.Name, ptr.Deref(class, ""), *wanted, claim.Namespace)}
	}
	return err
}

// ReadClaim reads a claim with an empty patch, because the operators have no permission to get claims.
func ReadClaim(ctx context.Context, c client.Client, claim *corev1.PersistentVolumeClaim) error {
	return c.Patch(ctx, claim, client.RawPatch(types.MergePatchType, []byte("{}")))
}

// provideVolume implements ProvideVolume. The argument existing is a copy of claim, and receives the stored claim.
func provideVolume(ctx context.Context, c client.Client, claim, existing *corev1.PersistentVolumeClaim) error {
	err := ReadClaim(ctx, c, existing) // Custom RBAC rules may deny this request; in that case, try to create the claim.
	switch {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err):
		if err = c.Create(ctx, claim); err != nil {
			return client.IgnoreAlreadyExists(err)
		}
		return checkStorageClass(claim)
	case err == nil && existing.DeletionTimestamp != nil: // A pod that used this claim would wait forever.
		return fault.New(cause.Waiting, "waiting for the deleted PersistentVolumeClaim %s to finish terminating", claim.Name)
	case err == nil:
		return checkStorageClass(existing)
	}
	return err
}

// bindingTime is how long Kubernetes may take to bind a new claim to an existing PersistentVolume.
const bindingTime = 10 * time.Second

// checkStorageClass returns an error if a stored PersistentVolumeClaim is unbound and has no StorageClass. Kubernetes
// sets the default StorageClass on such a claim as soon as the cluster has a default.
func checkStorageClass(claim *corev1.PersistentVolumeClaim) error {
	switch {
	case claim.Status.Phase != corev1.ClaimPending || claim.Spec.StorageClassName != nil || claim.Spec.VolumeName != "":
		return nil
	case time.Since(claim.CreationTimestamp.Time) < bindingTime:
		return unbound{fault.New(cause.Waiting, "waiting for PersistentVolumeClaim %s to be bound", claim.Name)}
	}
	return unbound{fault.New(cause.VolumeUnavailable, "PersistentVolumeClaim %s gets no volume, because the cluster has no default "+
		"StorageClass; ask an administrator to set one", claim.Name)}
}

// unbound wraps the reason why an existing claim has no volume.
type unbound struct{ error }

func (u unbound) Unwrap() error { return u.error }

// IsUnbound reports whether an error from ProvideVolume is about a claim that exists, but has no volume.
func IsUnbound(err error) bool { return errors.As(err, new(unbound)) }
