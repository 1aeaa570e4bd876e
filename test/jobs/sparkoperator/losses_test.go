package sparkoperator

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/test/testcluster"
)

// sparesLosses evicts the driver of an application that has no retries left. The application must run again and report
// the loss.
func (s *fixture) sparesLosses(ctx context.Context, t *testing.T) {
	s.create(ctx, t, pi("evicted", func(app *application) {
		app.Spec.RestartPolicy = v1beta2.RestartPolicy{Type: v1beta2.RestartPolicyOnFailure, OnFailureRetries: ptr.To[int32](0), OnFailureRetryInterval: ptr.To[int64](1)}
	}))
	s.awaitState(ctx, t, "evicted", v1beta2.ApplicationStateRunning)
	driver := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "evicted-driver", Namespace: testcluster.Namespace}}
	if err := s.client.SubResource("eviction").Create(ctx, driver, &policyv1.Eviction{}); err != nil {
		t.Fatal(err)
	}
	app := s.awaitState(ctx, t, "evicted", v1beta2.ApplicationStateCompleted)
	if losses := app.Annotations[bookkeeping.Losses]; app.Status.ExecutionAttempts != 2 || !strings.HasPrefix(losses, `{"count":1,`) {
		t.Errorf("got %d runs and %s losses", app.Status.ExecutionAttempts, losses)
	}
	err := s.AwaitAll(ctx, corev1.SchemeGroupVersion.WithResource("events"), "an event reports the loss", func(all []unstructured.Unstructured) bool {
		return slices.ContainsFunc(all, func(event unstructured.Unstructured) bool {
			of, _, _ := unstructured.NestedString(event.Object, "involvedObject", "uid")
			message, _, _ := unstructured.NestedString(event.Object, "message")
			return of == string(app.UID) && strings.Contains(message, "Using infrastructure retry 1 of 3")
		})
	})
	if err != nil {
		t.Error(err)
	}
}
