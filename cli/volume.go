package cli

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/volumeusers"
)

// deleteWithVolume deletes a Notebook or LightVM and its PersistentVolumeClaim, if Muster created the claim for it.
// Such a claim has the owner's name in the given label. It reports whether it kept a claim without that label.
func (c *cluster) deleteWithVolume(ctx context.Context, owner client.Object, label, claimName string) (kept bool, err error) {
	doomed := []client.Object{owner}
	if claimName != "" {
		claim := &corev1.PersistentVolumeClaim{}
		switch err := c.Get(ctx, client.ObjectKey{Namespace: owner.GetNamespace(), Name: claimName}, claim); {
		case apierrors.IsNotFound(err):
		case err != nil:
			return false, fmt.Errorf("nothing was deleted: cannot read PersistentVolumeClaim %s: %w", claimName, err)
		case claim.Labels[label] == owner.GetName():
			if err := c.checkUnshared(ctx, owner, claimName); err != nil {
				return false, fmt.Errorf("%s was not deleted: %w", owner.GetName(), err)
			}
			doomed = append(doomed, claim)
		default:
			kept = true
		}
	}
	for _, object := range doomed {
		if err := c.Delete(ctx, object, client.Preconditions{UID: ptr.To(object.GetUID())}); client.IgnoreNotFound(err) != nil {
			return false, err
		}
	}
	return kept, nil
}

// checkUnshared returns an error if another Notebook or LightVM uses a claim.
func (c *cluster) checkUnshared(ctx context.Context, owner client.Object, claim string) error {
	other, err := volumeusers.Find(func(kind schema.GroupVersionKind, _ schema.GroupVersionResource) (*unstructured.UnstructuredList, error) {
		all := &unstructured.UnstructuredList{}
		all.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		return all, c.List(ctx, all, client.InNamespace(owner.GetNamespace()))
	}, owner, claim)
	if other != "" {
		return fmt.Errorf("%s also uses PersistentVolumeClaim %s; delete %[1]s first, or keep the volume", other, claim)
	}
	return err
}

// volumeOutcome describes what happened to the volume of a deleted Notebook or LightVM. requested reports whether the user
// asked to delete the volume, and kept is the result of deleteWithVolume.
func volumeOutcome(namespace, claim string, requested, kept bool) string {
	switch {
	case claim == "":
		return "no volume was deleted, because none was in use"
	case !requested:
		return fmt.Sprintf("PersistentVolumeClaim %s was kept", claim)
	case kept:
		return keptVolume(namespace, claim)
	}
	return fmt.Sprintf("PersistentVolumeClaim %s was deleted", claim)
}

// keptVolume explains why a PersistentVolumeClaim was not deleted.
func keptVolume(namespace, claim string) string {
	return fmt.Sprintf("PersistentVolumeClaim %[2]s was kept because Muster did not create it for this object; to delete it, run: kubectl -n %[1]s delete pvc %[2]s", namespace, claim)
}
