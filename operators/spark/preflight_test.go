package spark

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/operators/spark/life"
)

// A driver whose executors are rejected would report that only in its log.
func TestAnApplicationWhoseExecutorsWouldBeRefusedGetsNoDriver(t *testing.T) {
	w := newWorld(t, pi())
	w.judge = apierrors.NewForbidden(corev1.Resource("pods"), "pi-driver-exec-", errors.New("failed quota: small: must specify limits.cpu for: spark-kubernetes-executor"))
	w.settle()
	w.requireState(v1beta2.ApplicationStateFailed)
	if why := w.app().Status.AppState.ErrorMessage; !strings.Contains(why, "spec.executor.coreLimit") || w.driver() != nil {
		t.Errorf("got message %q", why)
	}
}

func podQuota(hard, used string) *corev1.ResourceQuota {
	of := func(amount string) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourcePods: resource.MustParse(amount)}
	}
	return &corev1.ResourceQuota{
		ObjectMeta: metav1.ObjectMeta{Name: "small", Namespace: "a"}, Status: corev1.ResourceQuotaStatus{Hard: of(hard), Used: of(used)},
	}
}

func TestALivyBatchFailsOnlyIfTheWholeQuotaIsTooSmall(t *testing.T) {
	for hard, want := range map[string]v1beta2.ApplicationStateType{"1": v1beta2.ApplicationStateFailed, "2": v1beta2.ApplicationStateSubmitted} {
		app := pi()
		app.Labels = map[string]string{"muster.sh/livy-batch": "1"}
		w := newWorld(t, app)
		if err := w.client.Create(t.Context(), podQuota(hard, "1")); err != nil {
			t.Fatal(err)
		}
		w.settle()
		w.requireState(want)
	}
}

// There is quota for the driver, and not for its executor.
func TestSubmissionWaitsForEnoughQuota(t *testing.T) {
	w := newWorld(t, pi())
	if err := w.client.Create(context.Background(), podQuota("3", "2")); err != nil {
		t.Fatal(err)
	}
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
	if w.app().Status.ExecutionAttempts != 0 {
		t.Fatal("the application did not wait")
	}
	if why := w.app().Status.AppState.ErrorMessage; !strings.Contains(why, "small") || w.driver() != nil {
		t.Errorf("got message %q", why)
	}
	w.update(podQuota("4", "2"))
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
	// The application's own driver must not make it wait again.
	w.update(podQuota("4", "4"))
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
}

// Quota that is reserved for one application is unavailable to others until its executors exist or are no longer
// expected.
func TestCapacityIsPromisedOnce(t *testing.T) {
	gang := admission.Gang{Driver: &corev1.Pod{}, Executor: &corev1.Pod{}, Executors: 2}
	name := func(app string) types.NamespacedName { return types.NamespacedName{Namespace: "a", Name: app} }
	start := time.Unix(1700000000, 0)
	var e expected
	asks := func(app, used string, at time.Time) bool {
		t.Helper()
		lack, err := e.reserve(name(app), gang, at, func() ([]corev1.ResourceQuota, error) {
			return []corev1.ResourceQuota{*podQuota("5", used)}, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return lack == ""
	}
	seen := func(state v1beta2.ApplicationStateType, phase corev1.PodPhase, executors int) life.Seen {
		app := pi()
		app.Name, app.Status.AppState.State = "first", state
		return life.Seen{App: app, Now: start, Drivers: []*corev1.Pod{{Status: corev1.PodStatus{Phase: phase}}}, Executors: make([]corev1.Pod, executors)}
	}
	for range 2 {
		if !asks("first", "0", start) {
			t.Fatal("the first application was not admitted")
		}
	}
	if asks("second", "0", start) {
		t.Fatal("the quota is not reserved for the first application")
	}
	e.update(seen(v1beta2.ApplicationStateSubmitted, corev1.PodPending, 0))
	if asks("second", "1", start.Add(24*time.Hour)) {
		t.Error("the executors of a waiting driver are no longer expected")
	}
	e.update(seen(v1beta2.ApplicationStateRunning, corev1.PodRunning, 1))
	if asks("second", "2", start) || !asks("second", "2", start.Add(executorsDue)) {
		t.Error("a missing executor is expected forever, or not at all")
	}
	e.forget(name("second"))
	e.update(seen(v1beta2.ApplicationStateRunning, corev1.PodRunning, 2))
	if !asks("second", "2", start) {
		t.Error("existing executors are still expected")
	}
}

// The dry-run result for one executor applies to all identical executors.
func TestIdenticalApplicationsShareOneDryRun(t *testing.T) {
	w, asked := newWorld(t, pi()), map[string]int{}
	counting := interceptor.NewClient(w.client, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			if len((&client.CreateOptions{}).ApplyOptions(opts).DryRun) > 0 {
				asked["executor"]++
			}
			return c.Create(ctx, o, opts...)
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if _, ok := list.(*corev1.ResourceQuotaList); ok {
				asked["quotas"]++
			}
			return c.List(ctx, list, opts...)
		},
	})
	r := &Reconciler{Client: counting, Live: counting, responses: newResponseCache()}
	for _, name := range []string{"pi", "e", "phi"} {
		app := pi()
		app.Name = name
		if planned, err := plan.Make(app, plan.NewSubmission(app), plan.Options{}); err != nil || r.preflight(context.Background(), app, planned) != nil {
			t.Fatalf("%s can't be submitted (%v)", name, err)
		}
	}
	if asked["executor"] != 1 || asked["quotas"] != 1 {
		t.Errorf("got API requests %v", asked)
	}
}
