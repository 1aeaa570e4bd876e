package doctor

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
)

// windows reports the NodeWindows that are invalid or have conflicts.
func (e *examination) windows(ctx context.Context) (found []Finding, err error) {
	all, err := e.Objects.Resource(v1alpha1.NodeWindowResource).List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for _, w := range all.Items {
		conflicts, _, _ := unstructured.NestedStringSlice(w.Object, "status", "conflicts")
		for _, conflict := range conflicts {
			found = append(found, Finding{
				Level: Warning, Problem: fmt.Sprintf("Window %s has a conflict: %s.", w.GetName(), conflict),
				Fix: "muster window show " + w.GetName(),
			})
		}
	}
	return found, nil
}
