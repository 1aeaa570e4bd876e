package spark

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// claimsProblem describes a claim, in names or in the pods of an edit, that no pod could use. Otherwise it returns "".
func (r *Reconciler) claimsProblem(ctx context.Context, namespace string, edit *plannedEdit, names []string) (string, error) {
	for _, pod := range edit.pods {
		for _, v := range pod.Spec.Volumes {
			if v.PersistentVolumeClaim != nil {
				names = append(names, v.PersistentVolumeClaim.ClaimName)
			}
		}
	}
	for _, name := range names {
		if slices.Contains(edit.owned, name) || len(validation.IsDNS1123Subdomain(name)) > 0 { // Spark replaces names such as OnDemand.
			continue
		}
		if problem, err := r.claimProblem(ctx, client.ObjectKey{Namespace: namespace, Name: name}); problem != "" || err != nil {
			return "PersistentVolumeClaim " + name + " " + problem, err
		}
	}
	return "", nil
}

func (r *Reconciler) claimProblem(ctx context.Context, key client.ObjectKey) (string, error) {
	var claim corev1.PersistentVolumeClaim
	switch err := r.Live.Get(ctx, key, &claim); {
	case apierrors.IsNotFound(err):
		return "does not exist", nil
	case claim.DeletionTimestamp != nil:
		return "is being deleted", nil
	case err != nil, claim.Status.Phase == corev1.ClaimBound:
		return "", err
	case ptr.Deref(claim.Spec.StorageClassName, "") == "", claim.Status.Phase == corev1.ClaimLost:
		return "is not bound", nil
	}
	var class storagev1.StorageClass
	switch err := r.Live.Get(ctx, client.ObjectKey{Name: *claim.Spec.StorageClassName}, &class); {
	case apierrors.IsNotFound(err):
		return "is not bound, and its StorageClass " + *claim.Spec.StorageClassName + " does not exist", nil
	case err != nil, ptr.Deref(class.VolumeBindingMode, "") == storagev1.VolumeBindingWaitForFirstConsumer:
		return "", err
	}
	return "is not bound", nil
}
