package sparkoperator

import (
	"context"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/test/testcluster"
)

// runsAgainAtOnce deletes and recreates an application while its driver is still terminating. The final audit check
// would detect two concurrent drivers.
func (s *fixture) runsAgainAtOnce(ctx context.Context, t *testing.T) {
	t.Helper()
	const slow = "muster.sh/test"
	s.create(ctx, t, endless("again", v1beta2.RestartPolicyNever))
	s.awaitState(ctx, t, "again", v1beta2.ApplicationStateRunning)
	finalize := func(finalizers ...string) {
		driver := s.driver(ctx, t, "again")
		old := driver.DeepCopy()
		driver.Finalizers = finalizers
		if err := s.client.Patch(ctx, driver, client.MergeFrom(old)); err != nil {
			t.Fatal(err)
		}
	}
	finalize(slow)
	if err := s.client.Delete(ctx, pi("again", nil)); err != nil {
		t.Fatal(err)
	}
	s.create(ctx, t, pi("again", nil))
	s.await(ctx, t, "again", "waits for the previous driver", func(app *application) bool {
		return app.Status.AppState.State == v1beta2.ApplicationStateSubmitted && strings.Contains(app.Status.AppState.ErrorMessage, "again-driver")
	})
	finalize()
	if app := s.awaitState(ctx, t, "again", v1beta2.ApplicationStateCompleted); app.Status.SubmissionAttempts != 1 {
		t.Errorf("got %d submissions", app.Status.SubmissionAttempts)
	}
}

// predictsRefusals uses a namespace whose ResourceQuota requires limits and fits only a driver.
func (s *fixture) predictsRefusals(ctx context.Context, t *testing.T) {
	t.Helper()
	quota := &corev1.ResourceQuota{
		ObjectMeta: metav1.ObjectMeta{Name: "small", Namespace: bounded},
		Spec:       corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{"limits.cpu": resource.MustParse("8"), corev1.ResourcePods: resource.MustParse("2")}},
	}
	if err := s.client.Create(ctx, quota); err != nil {
		t.Fatal(err)
	}
	app := pi("limited", func(app *application) {
		app.Namespace, app.Spec.Driver.CoreLimit = bounded, new("1")
	})
	await := func(words string, good func(v1beta2.ApplicationState) bool) {
		t.Helper()
		testcluster.AwaitSparkApplicationThat(ctx, t, s.client, client.ObjectKeyFromObject(app), words, func(app *application) bool {
			return good(app.Status.AppState)
		})
	}
	s.create(ctx, t, app)
	await("names the field", func(is v1beta2.ApplicationState) bool {
		return is.State == v1beta2.ApplicationStateFailed && strings.Contains(is.ErrorMessage, "spec.executor.coreLimit")
	})
	old := app.DeepCopy()
	app.Spec.Executor.CoreLimit = new("1")
	if err := s.client.Patch(ctx, app, client.MergeFrom(old)); err != nil {
		t.Fatal(err)
	}
	await("waits for the quota", func(is v1beta2.ApplicationState) bool {
		return is.State == v1beta2.ApplicationStatePendingRerun && strings.Contains(is.ErrorMessage, "pods=3")
	})
	before := quota.DeepCopy()
	quota.Spec.Hard[corev1.ResourcePods] = resource.MustParse("3")
	if err := s.client.Patch(ctx, quota, client.MergeFrom(before)); err != nil {
		t.Fatal(err)
	}
	await("completes", func(is v1beta2.ApplicationState) bool { return is.State == v1beta2.ApplicationStateCompleted })
	if err := s.client.Delete(ctx, app); err != nil {
		t.Fatal(err)
	}
}
