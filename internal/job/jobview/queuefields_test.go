package jobview

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
)

func TestTheQueueOfATrainingJobCanBeSetOnlyOnce(t *testing.T) {
	for _, kind := range []*Kind{TensorFlow, PyTorch} {
		object := &unstructured.Unstructured{}
		object.SetLabels(map[string]string{v1alpha1.QueueLabel: "old"})
		job := kind.Stored(object)
		fields, _ := job.QueueFields()
		for _, path := range fields {
			if err := unstructured.SetNestedField(object.Object, "new", path...); err != nil {
				t.Fatal(err)
			}
		}
		job = kind.Stored(object)
		if got := []string{job.Queue, QueueOf(object)}; !slices.Equal(got, []string{"new", "new"}) {
			t.Errorf("%s: the queue and the label are %q", kind.API, got)
		}
		if queue, priority := job.QueueFields(); len(queue) > 0 || len(priority) == 0 {
			t.Errorf("%s: got the fields %v and %v, want only the priority", kind.API, queue, priority)
		}
	}
}
