package jobview

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestResizingAJobKeepsItsListOfTasks(t *testing.T) {
	for completions, want := range map[int64]int64{10: 4, 100: 100} {
		job := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"parallelism": int64(10), "completions": completions}}}
		if err := resizeJob(job, 4); err != nil {
			t.Fatal(err)
		}
		if got, _, _ := unstructured.NestedInt64(job.Object, "spec", "completions"); got != want {
			t.Errorf("%d completions became %d, want %d", completions, got, want)
		}
	}
}
