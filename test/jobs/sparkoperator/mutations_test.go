package sparkoperator

import (
	"context"
	"encoding/json"
	"flag"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	admission "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"pgregory.net/rapid"
	"sigs.k8s.io/controller-runtime/pkg/client"

	muster "muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/mutation"
	"muster.sh/muster/test/testcluster"
)

// mutations is the number of mutated manifests of each kind.
var mutations = flag.Int("mutations", 15, "the number of mutated manifests of each kind")

// atOnce is the number of objects of each kind that exist at the same time.
const atOnce = 15

// settled reports, for each kind, whether an object has either made progress or reported why it cannot.
var settled = map[schema.GroupVersionResource]func(*unstructured.Unstructured) bool{
	v1beta2.SchemeGroupVersion.WithResource("sparkapplications"): func(u *unstructured.Unstructured) bool {
		why := text(u, "applicationState", "errorMessage")
		switch v1beta2.ApplicationStateType(text(u, "applicationState", "state")) {
		case v1beta2.ApplicationStateSubmitted, v1beta2.ApplicationStateRunning, v1beta2.ApplicationStateCompleted, v1beta2.ApplicationStateSuspended:
			return true
		case v1beta2.ApplicationStateFailed, v1beta2.ApplicationStateFailedSubmission:
			return why != ""
		}
		return false
	},
	v1beta2.SchemeGroupVersion.WithResource("scheduledsparkapplications"): func(u *unstructured.Unstructured) bool {
		state := text(u, "scheduleState")
		return state == string(v1beta2.ScheduleStateScheduled) || state != "" && text(u, "reason") != ""
	},
	v1alpha1.SchemeGroupVersion.WithResource("sparkconnects"): func(u *unstructured.Unstructured) bool {
		conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
		return text(u, "state") != "" && len(conditions) > 0
	},
	kubeflow.SchemeGroupVersion.WithResource(kubeflow.TFJobPlural): func(u *unstructured.Unstructured) bool {
		conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
		return len(conditions) > 0
	},
}

func text(u *unstructured.Unstructured, path ...string) string {
	found, _, _ := unstructured.NestedString(u.Object, append([]string{"status"}, path...)...)
	return found
}

// toleratesMutations submits mutated manifests while only the CRDs validate them. The operators must settle every
// object without crashing, and must leave nothing behind after the objects are deleted.
func (s *fixture) toleratesMutations(ctx context.Context, t *testing.T) {
	if err := s.client.DeleteAllOf(ctx, &admission.ValidatingAdmissionPolicyBinding{}); err != nil {
		t.Fatal(err)
	}
	testcluster.AwaitAdmission(ctx, t, s.client, pi("any", func(app *application) { app.Spec.Driver.Memory = new("1.5g") }), true)
	before, err := s.PID(localcluster.OperatorsComponent)
	if err != nil {
		t.Fatal(err)
	}
	valid := validManifests(t)
	taken := 0
	for first := 0; first < *mutations; first += atOnce {
		for i := first; i < min(first+atOnce, *mutations); i++ {
			for _, manifest := range valid {
				taken += s.submit(ctx, t, mutated(t, manifest, i))
			}
		}
		for kind, good := range settled {
			s.awaitSettled(ctx, t, kind, good)
		}
		s.removeAll(ctx, t, valid)
	}
	t.Logf("%d of %d manifests were accepted", taken, *mutations*len(valid))
	if taken < *mutations {
		t.Error("too few manifests were accepted for a meaningful test")
	}
	if after, err := s.PID(localcluster.OperatorsComponent); err != nil || after != before {
		t.Errorf("the operators' PID changed from %d to %d: %v", before, after, err)
	}
	s.awaitMetrics(ctx, t, `controller_runtime_reconcile_panics_total{controller="sparkapplication"} 0`,
		`controller_runtime_reconcile_panics_total{controller="scheduledsparkapplication"} 0`,
		`controller_runtime_reconcile_panics_total{controller="sparkconnect"} 0`, `controller_runtime_reconcile_panics_total{controller="tensorflow"} 0`)
}

func validManifests(t *testing.T) []*unstructured.Unstructured {
	t.Helper()
	file, err := os.ReadFile("testdata/right.yaml")
	if err != nil {
		t.Fatal(err)
	}
	valid, err := testcluster.Objects(string(file), "SparkApplication", "ScheduledSparkApplication", "SparkConnect", "TFJob")
	if err != nil || len(valid) != len(settled) {
		t.Fatalf("found %d manifests: %v", len(valid), err)
	}
	return valid
}

// mutated returns a manifest with one to three mutations. The result is deterministic for a seed.
func mutated(t *testing.T, valid *unstructured.Unstructured, seed int) *unstructured.Unstructured {
	t.Helper()
	spec := rapid.Custom(func(t *rapid.T) any {
		spec := valid.DeepCopy().Object["spec"]
		for range rapid.IntRange(1, 3).Draw(t, "mutations") {
			spec = mutation.Of(t, spec)
		}
		return spec
	}).Example(seed)
	wrong := valid.DeepCopy()
	wrong.Object["spec"] = spec
	wrong.SetNamespace(testcluster.Namespace)
	wrong.SetName(valid.GetName() + "-" + strconv.Itoa(seed))
	return wrong
}

// submit returns 1 if the API server accepts an object, and 0 if it rejects the object.
func (s *fixture) submit(ctx context.Context, t *testing.T, object *unstructured.Unstructured) int {
	t.Helper()
	switch err := s.client.Create(ctx, object); {
	case err == nil:
		return 1
	case !apierrors.IsInvalid(err) && !apierrors.IsBadRequest(err):
		t.Fatalf("%s: %v", object.GetName(), err)
	}
	return 0
}

func (s *fixture) awaitSettled(ctx context.Context, t *testing.T, kind schema.GroupVersionResource, good func(*unstructured.Unstructured) bool) {
	t.Helper()
	var waits []unstructured.Unstructured
	err := s.AwaitAll(ctx, kind, "all objects are reconciled", func(all []unstructured.Unstructured) bool {
		waits = nil
		for _, u := range all {
			if !good(&u) {
				waits = append(waits, u)
			}
		}
		return len(waits) == 0
	})
	if err != nil {
		for _, u := range waits {
			manifest, _ := json.Marshal(u.Object)
			t.Logf("%s", manifest)
		}
		t.Fatal(err)
	}
}

// removeAll deletes all jobs and waits until their objects are gone.
func (s *fixture) removeAll(ctx context.Context, t *testing.T, kinds []*unstructured.Unstructured) {
	t.Helper()
	for _, kind := range kinds {
		if err := s.client.DeleteAllOf(ctx, kind, client.InNamespace(testcluster.Namespace)); err != nil {
			t.Fatal(err)
		}
	}
	for kind := range settled {
		s.requireNone(ctx, t, kind)
	}
	for _, kind := range []schema.GroupVersionResource{
		corev1.SchemeGroupVersion.WithResource("pods"), corev1.SchemeGroupVersion.WithResource("services"),
		corev1.SchemeGroupVersion.WithResource("configmaps"), corev1.SchemeGroupVersion.WithResource("secrets"),
		corev1.SchemeGroupVersion.WithResource("persistentvolumeclaims"), networkingv1.SchemeGroupVersion.WithResource("ingresses"),
		networkingv1.SchemeGroupVersion.WithResource("networkpolicies"), testcluster.PodGroups, muster.ReservationResource,
	} {
		s.requireNone(ctx, t, kind)
	}
}

// requireNone waits until only the cluster's built-in objects of a kind remain.
func (s *fixture) requireNone(ctx context.Context, t *testing.T, kind schema.GroupVersionResource) {
	t.Helper()
	err := s.AwaitAll(ctx, kind, "only built-in objects remain", func(all []unstructured.Unstructured) bool {
		for _, u := range all {
			if !strings.HasPrefix(u.GetName(), "kube") {
				return false
			}
		}
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
}
