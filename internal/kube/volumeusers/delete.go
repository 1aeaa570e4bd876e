package volumeusers

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/kube/apistatus"
)

// Outcome is the result for a PersistentVolumeClaim when its owner is deleted.
type Outcome string

// The outcomes of [DeleteWithClaim].
const (
	Deleted Outcome = "Deleted"
	Kept    Outcome = "Kept"
	// None means that there was no claim.
	None Outcome = "None"
)

// DeleteWithClaim deletes a Notebook or LightVM. It also deletes the workload's PersistentVolumeClaim, if Muster
// created the claim for this workload. Such a claim has the workload's name in the given label. If another object also
// uses that claim, DeleteWithClaim deletes neither the workload nor the claim.
func DeleteWithClaim(ctx context.Context, c client.Client, owner client.Object, label, claimName string) (Outcome, error) {
	objects, outcome := []client.Object{owner}, None
	if claimName != "" {
		claim := &corev1.PersistentVolumeClaim{}
		switch err := c.Get(ctx, client.ObjectKey{Namespace: owner.GetNamespace(), Name: claimName}, claim); {
		case apierrors.IsNotFound(err):
		case err != nil:
			return "", fmt.Errorf("nothing was deleted: cannot read PersistentVolumeClaim %s: %w", claimName, err)
		case claim.Labels[label] == owner.GetName():
			if err := checkUnshared(ctx, c, owner, claimName); err != nil {
				return "", err
			}
			objects, outcome = append(objects, claim), Deleted
		default:
			outcome = Kept
		}
	}
	for _, object := range objects {
		if err := c.Delete(ctx, object, client.Preconditions{UID: new(object.GetUID())}); client.IgnoreNotFound(err) != nil {
			return "", err
		}
	}
	return outcome, nil
}

// checkUnshared returns an error if another Notebook or LightVM uses a claim.
func checkUnshared(ctx context.Context, c client.Client, owner client.Object, claim string) error {
	other, err := otherUser(ctx, c, owner, claim)
	switch {
	case err != nil:
		return fmt.Errorf("nothing was deleted: %w", err)
	case other != "":
		return apistatus.Conflict("%s was not deleted: %s also uses PersistentVolumeClaim %s; delete %[2]s first, or keep the volume",
			owner.GetName(), other, claim)
	}
	return nil
}
