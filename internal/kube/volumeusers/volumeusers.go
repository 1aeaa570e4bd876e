// Package volumeusers finds the workloads that use a PersistentVolumeClaim or a Secret, so that deleting one workload
// does not break another.
package volumeusers

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
)

// claimFields are the paths of the fields that name a PersistentVolumeClaim. The status names the claim that the
// workload used at its last start, and that name can also come from a notebook profile.
var claimFields = [][]string{{"spec", "home", "claimName"}, {"spec", "disk", "claimName"}, {"status", "claimName"}}

// otherUser returns the kind and name of another Notebook or LightVM that uses a claim, or "".
func otherUser(ctx context.Context, c client.Client, owner metav1.Object, claim string) (string, error) {
	for _, kind := range []string{"Notebook", "LightVM"} {
		objects := &unstructured.UnstructuredList{}
		objects.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind + "List"))
		err := c.List(ctx, objects, client.InNamespace(owner.GetNamespace()))
		if apierrors.IsNotFound(err) || meta.IsNoMatchError(err) { // The CRD is not installed.
			continue
		}
		if err != nil {
			return "", fmt.Errorf("cannot check whether a %s uses PersistentVolumeClaim %s: %w", kind, claim, err)
		}
		for i := range objects.Items {
			if o := &objects.Items[i]; o.GetUID() != owner.GetUID() && o.GetDeletionTimestamp() == nil && uses(o, claim) {
				return kind + " " + o.GetName(), nil
			}
		}
	}
	return "", nil
}

func uses(object *unstructured.Unstructured, claim string) bool {
	volumes, _, _ := unstructured.NestedSlice(object.Object, "spec", "volumes")
	for _, volume := range volumes {
		if fields, _ := volume.(map[string]any); fields["claimName"] == claim {
			return true
		}
	}
	return slices.ContainsFunc(claimFields, func(path []string) bool {
		name, _, _ := unstructured.NestedString(object.Object, path...)
		return name == claim
	})
}
