package notebook

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	resourcev1 "k8s.io/api/resource/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/fakeclient"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/notebook/plan"
)

var request = ctrl.Request{NamespacedName: types.NamespacedName{Namespace: "team", Name: "lab"}}

// rig runs a reconciler against a fake API server.
type rig struct {
	*Reconciler
	*testing.T
}

func newRig(t *testing.T, calls interceptor.Funcs, spec v1alpha1.NotebookSpec, others ...client.Object) *rig {
	t.Helper()
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{scheme.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	nb := &v1alpha1.Notebook{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "lab", UID: "u"}, Spec: spec}
	server := fakeclient.Builder(known).WithObjects(append(others, nb)...).WithStatusSubresource(nb).Build()
	return &rig{&Reconciler{
		Client: interceptor.NewClient(server, calls), Live: server, Events: events.NewFakeRecorder(100), Options: plan.Options{SchedulerName: "muster"},
	}, t}
}

// settle reconciles until the Notebook stops changing.
func (r *rig) settle() *v1alpha1.Notebook {
	r.Helper()
	const most = 10
	for before := ""; ; {
		result, err := r.Reconcile(r.Context(), request)
		if err != nil {
			r.Fatal(err)
		}
		nb := &v1alpha1.Notebook{}
		if err := r.Live.Get(r.Context(), request.NamespacedName, nb); err != nil {
			r.Fatal(err)
		}
		if nb.ResourceVersion == before {
			if nb.Status.Phase == v1alpha1.NotebookWaiting && r.pod() == nil && result.RequeueAfter == 0 {
				r.Error("the Notebook is not requeued")
			}
			return nb
		}
		if before = nb.ResourceVersion; len(before) > most {
			r.Fatal("the Notebook never stops changing")
		}
	}
}

func (r *rig) pod() *corev1.Pod {
	r.Helper()
	pod := &corev1.Pod{}
	err := r.Live.Get(r.Context(), client.ObjectKey{Namespace: "team", Name: "lab-notebook"}, pod)
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		r.Fatal(err)
	}
	return pod
}

func TestIdleNotebookStaysStoppedUntilStarted(t *testing.T) {
	r := newRig(t, interceptor.Funcs{}, v1alpha1.NotebookSpec{NotebookSettings: v1alpha1.NotebookSettings{Image: "lab:1", Spark: &v1alpha1.NotebookSpark{}}})
	if nb := r.settle(); nb.Status.ClaimName != "lab-home" {
		t.Errorf("the home volume is missing: %+v", nb.Status)
	}
	if err := r.Live.Get(t.Context(), client.ObjectKey{Namespace: "team", Name: "notebook-spark"}, &rbacv1.RoleBinding{}); err != nil {
		t.Errorf("the RoleBinding for Spark is missing: %v", err)
	}
	pod := r.pod()
	if pod == nil {
		t.Fatal("the pod is missing")
	}
	pod.Status = corev1.PodStatus{Phase: corev1.PodSucceeded, ContainerStatuses: []corev1.ContainerStatus{{State: corev1.ContainerState{
		Terminated: &corev1.ContainerStateTerminated{Message: `{"reason":"Idle","message":"idle for 2h"}`},
	}}}}
	if err := r.Client.Status().Update(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	nb := r.settle()
	if !nb.Spec.Stopped || nb.Status.Phase != v1alpha1.NotebookStopped || nb.Status.Reason != "Idle" || r.pod() != nil {
		t.Fatalf("got %+v, stopped %v", nb.Status, nb.Spec.Stopped)
	}
	nb.Spec.Stopped = false
	if err := r.Client.Update(t.Context(), nb); err != nil {
		t.Fatal(err)
	}
	if nb = r.settle(); nb.Status.Phase != v1alpha1.NotebookWaiting || r.pod() == nil {
		t.Errorf("the Notebook did not start again: %+v", nb.Status)
	}
}

func TestAProfileWithGPUMemoryClaimsAShare(t *testing.T) {
	spec := v1alpha1.NotebookSpec{Profile: "shared"}
	spec.Resources.Limits = corev1.ResourceList{"nvidia.com/gpu": resource.MustParse("2")}
	r := newRig(t, interceptor.Funcs{}, spec)
	r.Profiles = map[string]config.NotebookProfile{"shared": {NotebookSettings: v1alpha1.NotebookSettings{Image: "lab:1", GPUMemory: "10Gi"}}}
	r.settle()
	pod, template := r.pod().Spec, &resourcev1.ResourceClaimTemplate{}
	if got := pod.Containers[0].Resources; len(got.Limits) != 0 || len(got.Claims) != 1 {
		t.Fatalf("got %+v, want only a claim", got)
	}
	if err := r.Live.Get(t.Context(), client.ObjectKey{Namespace: "team", Name: *pod.ResourceClaims[0].ResourceClaimTemplateName}, template); err != nil {
		t.Fatal(err)
	}
	if got := template.Spec.Spec.Devices.Requests[0].Exactly; got.Count != 2 || !got.Capacity.Requests["memory"].Equal(resource.MustParse("10Gi")) {
		t.Errorf("got %+v, want 10Gi on each of 2 GPUs", got)
	}
}

func TestStatusExplainsMissingPod(t *testing.T) {
	full := apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, "lab-notebook",
		&quotaError{"exceeded quota: team, requested: requests.cpu=2, used: requests.cpu=3, limited: requests.cpu=4"})
	refuse := interceptor.Funcs{Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
		if _, is := o.(*corev1.Pod); is {
			return full
		}
		return c.Create(ctx, o, options...)
	}}
	of := v1alpha1.NotebookSettings{Image: "lab:1"}
	foreign := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "lab-notebook"}}
	for name, tc := range map[string]struct {
		calls   interceptor.Funcs
		spec    v1alpha1.NotebookSpec
		others  []client.Object
		cause   cause.Code
		message string
	}{
		"a quota is full":      {refuse, v1alpha1.NotebookSpec{NotebookSettings: of}, nil, cause.ResourceQuotaExceeded, "waiting for ResourceQuota team"},
		"it has no image":      {interceptor.Funcs{}, v1alpha1.NotebookSpec{}, nil, cause.InvalidSetting, "spec.image"},
		"there is no profile":  {interceptor.Funcs{}, v1alpha1.NotebookSpec{Profile: "large"}, nil, cause.InvalidSetting, "profile large"},
		"a foreign pod exists": {interceptor.Funcs{}, v1alpha1.NotebookSpec{NotebookSettings: of}, []client.Object{foreign}, cause.Blocked, "does not belong to this Notebook"},
	} {
		t.Run(name, func(t *testing.T) {
			nb := newRig(t, tc.calls, tc.spec, tc.others...).settle()
			if nb.Status.Phase != v1alpha1.NotebookWaiting || nb.Status.Reason != string(tc.cause.QueuedReason()) ||
				jobview.Notebook.Of(nb).Cause != tc.cause || !strings.Contains(nb.Status.Message, tc.message) {
				t.Errorf("got %+v", nb.Status)
			}
		})
	}
}

type quotaError struct{ text string }

func (e *quotaError) Error() string { return e.text }

func TestTheStatusReportsAStopForIdleGPUs(t *testing.T) {
	r := newRig(t, interceptor.Funcs{}, v1alpha1.NotebookSpec{NotebookSettings: v1alpha1.NotebookSettings{Image: "lab:1"}})
	nb := r.settle()
	nb.Spec.Stopped = true
	metav1.SetMetaDataAnnotation(&nb.ObjectMeta, bookkeeping.IdleGPUs, `{"job":"u","message":"its GPUs were idle","generation":1}`)
	if err := r.Client.Update(t.Context(), nb); err != nil {
		t.Fatal(err)
	}
	if nb = r.settle(); nb.Status.Phase != v1alpha1.NotebookStopped || nb.Status.Message != "its GPUs were idle" {
		t.Errorf("got %+v", nb.Status)
	}
}
