package starttimeout

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/api/v1alpha1"
)

func queue(name, parent, timeout string) client.Object {
	q := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "spec": map[string]any{"parent": parent}}}
	q.SetName(name)
	if timeout != "" {
		q.SetAnnotations(map[string]string{v1alpha1.StartTimeoutAnnotation: timeout})
	}
	return q
}

func TestDefaults(t *testing.T) {
	defaults := NewDefaults(fake.NewClientBuilder().WithObjects(
		&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "plain"}},
		&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "bound", Labels: map[string]string{v1alpha1.QueueLabel: "nlp"}}},
		queue("root", "", "1d"), queue("default", "", "5m"), queue("research", "", "30m"), queue("nlp", "research", ""),
		queue("exempt", "research", "0"), queue("typo", "research", "soon"), queue("top", "", ""), queue("a", "b", ""), queue("b", "a", ""),
	).Build())
	for _, tc := range []struct{ namespace, queue, want string }{
		{"plain", "", "5m0s"}, {"bound", "", "30m0s"}, {"bound", "default", "5m0s"}, {"plain", "root.research.nlp", "30m0s"},
		{"plain", "exempt", "0s"}, {"plain", "typo", "30m0s"}, {"plain", "top", "24h0m0s"}, {"plain", "a", "<nil>"},
	} {
		if got, err := defaults.For(t.Context(), tc.namespace, tc.queue); err != nil || fmt.Sprint(got) != tc.want {
			t.Errorf("For(%q, %q) = %v, %v; want %s", tc.namespace, tc.queue, got, err, tc.want)
		}
	}
	if got, err := NewDefaults(fake.NewClientBuilder().Build()).For(t.Context(), "plain", "../x"); got != nil || err != nil {
		t.Errorf("without queues, got %v, %v", got, err)
	}
}
