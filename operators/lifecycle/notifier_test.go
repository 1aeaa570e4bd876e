package lifecycle

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/lifecycle/notify"
)

// ended returns a Job that has succeeded.
func ended() *batchv1.Job {
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "x", UID: "1", Annotations: map[string]string{v1alpha1.NotifyURLAnnotation: "https://hooks.example.com"}}}
	job.Status.CompletionTime = &metav1.Time{Time: time.Unix(1_900_000_000, 0)}
	job.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobComplete, Status: corev1.ConditionTrue}}
	return job
}

func TestNotificationIsRetriedUntilDelivered(t *testing.T) {
	results := []error{errors.New("the server returned status 503"), errors.New("connection refused"), nil}
	var ids []string
	log := events.NewFakeRecorder(10)
	cluster := fake.NewClientBuilder().WithScheme(scheme.Scheme).WithObjects(ended()).Build()
	newNotifier := func() *Notifier { // simulates a restart
		return &Notifier{kind: jobview.BatchJob, Client: cluster, Events: log, limiter: newNamespaceLimiter(), Send: func(_ context.Context, _, id string, _ []byte) error {
			ids = append(ids, id)
			return results[len(ids)-1]
		}}
	}
	request := ctrl.Request{NamespacedName: client.ObjectKey{Namespace: "a", Name: "x"}}
	for i := range results {
		result, err := newNotifier().Reconcile(t.Context(), request)
		if err != nil || (result.RequeueAfter > 0) != (results[i] != nil) {
			t.Errorf("after result %v: retry in %s, %v", results[i], result.RequeueAfter, err)
		}
	}
	if result, err := newNotifier().Reconcile(t.Context(), request); err != nil || result.RequeueAfter != 0 || len(ids) != len(results) {
		t.Errorf("a delivered notification was sent again: %v, %v", ids, err)
	}
	if ids[0] == "" || ids[0] != ids[1] || ids[1] != ids[2] {
		t.Errorf("retries have different IDs: %v", ids)
	}
	if len(log.Events) != 1 {
		t.Errorf("got %d events for two consecutive failures", len(log.Events))
	}
}

func TestDisallowedURLIsNotRetried(t *testing.T) {
	cluster := fake.NewClientBuilder().WithScheme(scheme.Scheme).WithObjects(ended()).Build()
	n := &Notifier{kind: jobview.BatchJob, Client: cluster, Events: events.NewFakeRecorder(10), limiter: newNamespaceLimiter(), Send: notify.New(nil, nil).Send}
	if result, err := n.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKey{Namespace: "a", Name: "x"}}); err != nil || result.RequeueAfter != 0 {
		t.Errorf("got a retry in %s, %v", result.RequeueAfter, err)
	}
}

func TestEachEndHasItsOwnNotification(t *testing.T) {
	k, job := jobview.BatchJob, ended()
	first := notificationOf(k, job)
	if first == nil || first.State != jobview.Succeeded || first.ID != "1" {
		t.Fatalf("succeeded job: got notification %+v", first)
	}
	job.Status.Conditions[0].Type = batchv1.JobFailed
	if second := notificationOf(k, job); second.Notification == first.Notification {
		t.Error("the second end has the same ID as the first")
	}
	job.Status.Conditions = nil
	if notification := notificationOf(k, job); notification != nil {
		t.Errorf("running job: got notification %+v", notification)
	}
}

func TestNotificationHasTheCauseFromThePods(t *testing.T) {
	job := ended()
	job.Status.Conditions[0] = batchv1.JobCondition{Type: batchv1.JobFailed, Status: corev1.ConditionTrue, Reason: batchv1.JobReasonBackoffLimitExceeded}
	pod := podOf(jobview.BatchJob, job, corev1.PodStatus{Phase: corev1.PodFailed, ContainerStatuses: []corev1.ContainerStatus{{
		Name: "main", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled"}},
	}}})
	cluster := newFakeCluster(job, pod)
	var sent Notification
	n := &Notifier{kind: jobview.BatchJob, Client: cluster, Live: cluster, limiter: newNamespaceLimiter(), Send: func(_ context.Context, _, _ string, body []byte) error {
		return json.Unmarshal(body, &sent)
	}}
	if _, err := n.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(job)}); err != nil {
		t.Fatal(err)
	}
	if sent.Reason != jobview.OutOfMemory || sent.Cause != cause.OOMKilled || sent.Notification != notificationOf(jobview.BatchJob, job).Notification {
		t.Errorf("got %+v, want an OOM kill under the ID that the job has without pods", sent)
	}
}

// If an ID changed, an upgrade would send the notification of an ended job again.
func TestNotificationIDsAreStable(t *testing.T) {
	cancelled := ended()
	cancelled.Status.Conditions, cancelled.Spec.Suspend = nil, new(true)
	cancelled.Annotations[v1alpha1.CancelledByAnnotation] = "ann"
	for want, job := range map[string]*batchv1.Job{"e5b94ad197c97ab5dd65da3dd26b8e45": ended(), "8e93f24ea6ff051acd7b1102df07da65": cancelled} {
		if got := notificationOf(jobview.BatchJob, job); got.Notification != want {
			t.Errorf("%s: got ID %s, want %s", got.State, got.Notification, want)
		}
	}
}

func TestConcurrencyIsLimitedPerNamespace(t *testing.T) {
	all := newNamespaceLimiter()
	for range maxPerNamespace {
		if !all.tryAcquire("a") {
			t.Fatal("a namespace was refused below its limit")
		}
	}
	if all.tryAcquire("a") || !all.tryAcquire("b") {
		t.Error("a namespace exceeded its limit or blocked another namespace")
	}
	all.release("a")
	if !all.tryAcquire("a") {
		t.Error("a released slot cannot be acquired again")
	}
}
