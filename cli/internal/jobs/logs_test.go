package jobs

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

func TestSinceAcceptsDurationOrTimestamp(t *testing.T) {
	if at, err := parseSince("2h"); err != nil || time.Since(at).Round(time.Minute) != 2*time.Hour {
		t.Errorf("duration: got %s, %v", at, err)
	}
	if at, err := parseSince("2030-01-31T14:00:00Z"); err != nil || at.Hour() != 14 {
		t.Errorf("timestamp: got %s, %v", at, err)
	}
	if _, err := parseSince("yesterday"); err == nil || !strings.HasPrefix(err.Error(), "--since: ") {
		t.Error(err)
	}
}

func TestLogErrorExplainsSimulatedNodes(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		node, isNode := strings.CutPrefix(r.URL.Path, "/api/v1/nodes/")
		if !isNode {
			http.Error(w, "kubelet unreachable", http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"apiVersion":"v1","kind":"Node","metadata":{"labels":{"muster.sh/simulated":"%t"}}}`, node == "simulated")
	}))
	defer server.Close()
	jobs := directJobs{&apiclient.Cluster{Kube: kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL})}}
	job := &workload.Job{Job: jobview.BatchJob.Of(&batchv1.Job{})}
	for node, want := range map[string]string{"simulated": "simulated nodes run no containers", "real": "kubelet unreachable"} {
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "train-0"},
			Spec:       corev1.PodSpec{NodeName: node, Containers: []corev1.Container{{Name: "main"}}},
		}
		if _, err := jobs.openLog(t.Context(), job, pod, &logOptions{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("node %s: got %v, want %q", node, err, want)
		}
	}
}
