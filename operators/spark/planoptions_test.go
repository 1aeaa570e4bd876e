package spark

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/report"
)

func TestTheRecordedRequestsIncludeDefaults(t *testing.T) {
	w := newWorld(t, pi())
	w.must(w.client.Create(t.Context(), &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: defaults.ConfigMap},
		Data:       map[string]string{defaults.File: "spark.driver.cores 3\nspark.executor.cores 4\nspark.executor.instances 5"},
	}))
	w.settle()
	if requests := report.Read(w.app()).Requests; requests.Cpu().Value() != 23 {
		t.Errorf("got %v, want 23 CPUs", requests)
	}
}
