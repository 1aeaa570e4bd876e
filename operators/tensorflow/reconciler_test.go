package tensorflow

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/fakeclient"
	"muster.sh/muster/operators/tensorflow/plan"
)

func newJob() *kubeflow.TFJob {
	return &kubeflow.TFJob{
		ObjectMeta: metav1.ObjectMeta{Name: "train", Namespace: "ns", UID: "job"},
		Spec: kubeflow.TFJobSpec{TFReplicaSpecs: map[kubeflow.ReplicaType]*kubeflow.ReplicaSpec{"Worker": {
			Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "tensorflow", Image: "tf"}}}},
		}}},
	}
}

// rig runs a reconciler against a fake API server.
type rig struct {
	*Reconciler
	t      *testing.T
	events *events.FakeRecorder
}

func newRig(t *testing.T, calls interceptor.Funcs, objects ...client.Object) *rig {
	t.Helper()
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{scheme.AddToScheme, kubeflow.AddToScheme, volcano.AddToScheme} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	server := fakeclient.Builder(known).WithObjects(objects...).WithStatusSubresource(&kubeflow.TFJob{}).Build()
	recorder := events.NewFakeRecorder(100)
	return &rig{t: t, events: recorder, Reconciler: &Reconciler{
		Client: interceptor.NewClient(server, calls), Live: server, Events: recorder,
		Options: plan.Options{SchedulerName: "muster", Gangs: config.GangByAnnotation},
	}}
}

var request = ctrl.Request{NamespacedName: types.NamespacedName{Namespace: "ns", Name: "train"}}

func (r *rig) reconcile() error {
	_, err := r.Reconcile(r.t.Context(), request)
	return err
}

func (r *rig) job() *kubeflow.TFJob {
	r.t.Helper()
	var job kubeflow.TFJob
	if err := r.Live.Get(r.t.Context(), request.NamespacedName, &job); err != nil {
		r.t.Fatal(err)
	}
	return &job
}

func (r *rig) pods() []corev1.Pod {
	r.t.Helper()
	var pods corev1.PodList
	if err := r.Live.List(r.t.Context(), &pods); err != nil {
		r.t.Fatal(err)
	}
	return pods.Items
}

func TestStaleJobCreatesNoPods(t *testing.T) {
	behind := newJob() // the cached job, which has started
	behind.Status.Conditions = []kubeflow.JobCondition{{Type: kubeflow.JobCreated, Status: corev1.ConditionTrue, Reason: "TFJobCreated"}}
	behind.Status.StartTime = &metav1.Time{}
	behind.Status.ReplicaStatuses = map[kubeflow.ReplicaType]*kubeflow.ReplicaStatus{"Worker": {}}
	finished := behind.DeepCopy()
	finished.Status.Conditions = append(finished.Status.Conditions, kubeflow.JobCondition{Type: kubeflow.JobSucceeded, Status: corev1.ConditionTrue})
	for name, stored := range map[string][]client.Object{"that has finished": {finished}, "that is gone": nil} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, interceptor.Funcs{
				Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
					job, ok := o.(*kubeflow.TFJob)
					if !ok {
						return c.Get(ctx, key, o, opts...)
					}
					behind.DeepCopyInto(job)
					job.ResourceVersion = "1"
					return nil
				},
			}, stored...)
			if err := r.reconcile(); err != nil {
				t.Fatal(err)
			}
			if pods := r.pods(); len(pods) > 0 {
				t.Errorf("%d pods were created", len(pods))
			}
		})
	}
}

func TestForeignPodIsNotAdopted(t *testing.T) {
	earlier := []metav1.OwnerReference{{APIVersion: "kubeflow.org/v1", Kind: kubeflow.TFJobKind, Name: "train", UID: "earlier", Controller: new(true)}}
	for name, tc := range map[string]struct {
		owner   []metav1.OwnerReference
		message string
		warns   bool
	}{
		"an unrelated pod":        {nil, "can't start: Pod train-worker-0 exists and does not belong to this job", true},
		"a pod of an earlier job": {earlier, "waiting for an earlier Pod train-worker-0 to be deleted", false},
	} {
		t.Run(name, func(t *testing.T) {
			foreign := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "train-worker-0", Namespace: "ns", OwnerReferences: tc.owner}}
			r := newRig(t, interceptor.Funcs{}, newJob(), foreign)
			r.requireBlocked(tc.message, tc.warns)
			if pods := r.pods(); len(pods) != 1 || !reflect.DeepEqual(pods[0].OwnerReferences, tc.owner) {
				t.Errorf("there are %v", pods)
			}
		})
	}
}

// requireBlocked checks that a job reports why it is blocked, is retried soon, and has a warning event if a user must
// act.
func (r *rig) requireBlocked(message string, warns bool) {
	r.t.Helper()
	result, err := r.Reconcile(r.t.Context(), request)
	if err != nil || result.RequeueAfter != 30*time.Second {
		r.t.Errorf("got %v, %v", result, err)
	}
	if c := r.job().Status.Conditions[0]; c.Type != kubeflow.JobCreated || c.Reason != v1alpha1.TFJobHindered || c.Message != message {
		r.t.Errorf("got condition %+v", c)
	}
	warned := ""
	for len(r.events.Events) > 0 {
		if e := <-r.events.Events; strings.HasPrefix(e, corev1.EventTypeWarning) {
			warned = e
		}
	}
	if warns != strings.Contains(warned, "FailedCreatePod "+message) {
		r.t.Errorf("got event %q", warned)
	}
}

func refusePods(err error) interceptor.Funcs {
	return interceptor.Funcs{Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
		if _, pod := o.(*corev1.Pod); pod {
			return err
		}
		return c.Create(ctx, o, opts...)
	}}
}

func TestAQuotaThatIsInUseIsWaitedFor(t *testing.T) {
	full := apierrors.NewForbidden(corev1.Resource("pods"), "train-worker-0", errors.New("exceeded quota: team, requested: pods=1, used: pods=5, limited: pods=5"))
	newRig(t, refusePods(full), newJob()).requireBlocked("waiting for ResourceQuota team", true)
}

// Quota admission returns a conflict when too many pods are created at once. The job has not changed, so no watch event
// would trigger a retry.
func TestAConflictOfAQuotaIsTriedAgain(t *testing.T) {
	r := newRig(t, refusePods(apierrors.NewConflict(corev1.Resource("resourcequotas"), "team", errors.New("the object has been modified"))), newJob())
	if _, err := r.Reconcile(t.Context(), request); !apierrors.IsConflict(err) {
		t.Errorf("got error %v", err)
	}
}

// A mistake that is made while a job runs can still be fixed.
func TestRunningJobSurvivesARejectedPod(t *testing.T) {
	job := newJob()
	job.Status.Conditions = []kubeflow.JobCondition{
		{Type: kubeflow.JobCreated, Status: corev1.ConditionTrue}, {Type: kubeflow.JobRunning, Status: corev1.ConditionTrue},
	}
	r := newRig(t, refusePods(apierrors.NewInvalid(corev1.SchemeGroupVersion.WithKind("Pod").GroupKind(), "train-worker-0", nil)), job)
	if err := r.reconcile(); err != nil {
		t.Fatal(err)
	}
	if s := r.job().Status; !plan.Runs(&s) || s.Conditions[0].Reason != v1alpha1.TFJobHindered {
		t.Errorf("got %+v", s.Conditions)
	}
}

func TestUncachedPodCountsAsCreated(t *testing.T) {
	r := newRig(t, interceptor.Funcs{
		List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { return nil },
	}, newJob())
	for range 2 {
		if err := r.reconcile(); err != nil {
			t.Fatal(err)
		}
	}
	if pods := r.pods(); len(pods) != 1 {
		t.Errorf("there are %d pods", len(pods))
	}
}

func TestInvalidPodFailsTheJob(t *testing.T) {
	r := newRig(t, refusePods(apierrors.NewInvalid(corev1.SchemeGroupVersion.WithKind("Pod").GroupKind(), "train-worker-0", nil)), newJob())
	for range 3 {
		if err := r.reconcile(); err != nil {
			t.Fatal(err)
		}
	}
	job := r.job()
	var services corev1.ServiceList
	if err := r.Live.List(t.Context(), &services); err != nil {
		t.Fatal(err)
	}
	if !plan.IsTrue(&job.Status, kubeflow.JobFailed) || len(services.Items) > 0 {
		t.Errorf("got %v, with %d services", job.Status.Conditions, len(services.Items))
	}
}
