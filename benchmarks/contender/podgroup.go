package contender

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	volcanov1beta1 "volcano.sh/apis/pkg/apis/scheduling/v1beta1"
)

// volcanoGroups is Volcano's PodGroup resource, which Muster also uses.
var volcanoGroups = volcanov1beta1.SchemeGroupVersion.WithResource("podgroups")

func declareVolcano(g Gang) *unstructured.Unstructured {
	spec := map[string]any{"minMember": int64(g.Size)}
	if g.Queue != "" {
		spec["queue"] = g.Queue
	}
	if g.Priority != "" {
		spec["priorityClassName"] = g.Priority
	}
	u := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	u.SetGroupVersionKind(volcanov1beta1.SchemeGroupVersion.WithKind("PodGroup"))
	u.SetNamespace(g.Namespace)
	u.SetName(g.Name)
	return u
}

func joinVolcano(p *corev1.Pod, g Gang) {
	p.Annotations = map[string]string{volcanov1beta1.KubeGroupNameAnnotationKey: g.Name}
}

// volcanoTenants returns one Volcano Queue per tenant, all with the same spec.deserved quota. Queues are reclaimable by
// default.
func volcanoTenants(part corev1.ResourceList, names []string) []*unstructured.Unstructured {
	var queues []*unstructured.Unstructured
	for _, name := range names {
		u := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"deserved": fieldsOf(part)}}}
		u.SetGroupVersionKind(volcanov1beta1.SchemeGroupVersion.WithKind("Queue"))
		u.SetName(name)
		queues = append(queues, u)
	}
	return queues
}

func guaranteeInVolcano(queue *unstructured.Unstructured, amount corev1.ResourceList) {
	_ = unstructured.SetNestedMap(queue.Object, fieldsOf(amount), "spec", "guarantee", "resource") // volcanoTenants creates the spec.
}

func fieldsOf(amount corev1.ResourceList) map[string]any {
	fields := map[string]any{}
	for name, n := range amount {
		fields[string(name)] = n.String()
	}
	return fields
}
