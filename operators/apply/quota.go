package apply

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"
)

// quota identifies a ResourceQuota of the release.
type quota struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// startCounts sets the unknown object counts of a quota to zero. The API server refuses a kind while its count is unknown,
// and the quota controller counts the objects of a new CRD only at its next full pass, after up to five minutes.
func (q quota) startCounts(ctx context.Context, client dynamic.Interface) error {
	quotas := client.Resource(corev1.SchemeGroupVersion.WithResource("resourcequotas")).Namespace(q.Namespace)
	object, err := quotas.Get(ctx, q.Name, metav1.GetOptions{}, "status")
	if err != nil {
		return err
	}
	limits, _, _ := unstructured.NestedMap(object.Object, "spec", "hard")
	changed := false
	for name := range limits {
		if _, known, _ := unstructured.NestedString(object.Object, "status", "used", name); known || !strings.HasPrefix(name, "count/") {
			continue
		}
		if err := unstructured.SetNestedField(object.Object, "0", "status", "used", name); err != nil {
			return err
		}
		changed = true
	}
	if changed {
		_, err = quotas.UpdateStatus(ctx, object, metav1.UpdateOptions{})
	}
	return err
}
