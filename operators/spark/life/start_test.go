package life

import (
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
)

func waits(name, reason, message string) corev1.ContainerStatus {
	return corev1.ContainerStatus{Name: name, State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}}
}

func TestADriverThatCannotStartIsGivenUp(t *testing.T) {
	since := func(kind corev1.PodConditionType, ago time.Duration) corev1.PodCondition {
		return corev1.PodCondition{Type: kind, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(now.Add(-ago))}
	}
	noImage := []corev1.ContainerStatus{waits("main", "ImagePullBackOff", "no such image")}
	copied := func(ago time.Duration) corev1.ContainerStatus {
		return corev1.ContainerStatus{Name: "copy", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{FinishedAt: metav1.NewTime(now.Add(-ago))}}}
	}
	copies := corev1.ContainerStatus{Name: "copy", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}
	for name, tc := range map[string]struct {
		limit string // the annotation
		queue *time.Duration
		pod   corev1.PodStatus
		state v1beta2.ApplicationStateType
		why   string
		after time.Duration
	}{
		"it waits for a node for days": {
			pod: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, LastTransitionTime: metav1.NewTime(now.Add(-72 * time.Hour))}}}, state: "SUBMITTED"},
		"image pull fails": {
			pod: corev1.PodStatus{Conditions: []corev1.PodCondition{since(corev1.PodScheduled, 20*time.Minute)}, ContainerStatuses: noImage}, state: "SUBMITTED", why: "no such image", after: 40 * time.Minute},
		"image pull fails until the timeout": {
			pod: corev1.PodStatus{Conditions: []corev1.PodCondition{since(corev1.PodScheduled, time.Hour)}, ContainerStatuses: noImage}, state: "FAILING", why: "within 60m: container main: ImagePullBackOff: no such image"},
		"a volume cannot be mounted, which the status does not show": {
			limit: "90s", pod: corev1.PodStatus{Conditions: []corev1.PodCondition{since(corev1.PodScheduled, 2*time.Minute)}}, state: "FAILING", why: "within 90s: kubectl describe pod pi-driver -n a"},
		"timeout disabled": {
			limit: "0", pod: corev1.PodStatus{Conditions: []corev1.PodCondition{since(corev1.PodScheduled, 72*time.Hour)}, ContainerStatuses: noImage}, state: "SUBMITTED", why: "no such image"},
		"its queue has a default": {
			queue: ptr.To(time.Minute), pod: corev1.PodStatus{Conditions: []corev1.PodCondition{since(corev1.PodScheduled, 2*time.Minute)}}, state: "FAILING", why: "within 60s"},
		"its own timeout overrides the queue's": {
			limit: "5m", queue: ptr.To(time.Minute), pod: corev1.PodStatus{Conditions: []corev1.PodCondition{since(corev1.PodScheduled, 2*time.Minute)}}, state: "SUBMITTED", after: 3 * time.Minute},
		"an init container works for hours": {
			pod: corev1.PodStatus{Conditions: []corev1.PodCondition{since(corev1.PodScheduled, 5*time.Hour)}, InitContainerStatuses: []corev1.ContainerStatus{copies}}, state: "SUBMITTED"},
		"an init container has just ended": {
			pod: corev1.PodStatus{Conditions: []corev1.PodCondition{since(corev1.PodScheduled, 5*time.Hour)}, InitContainerStatuses: []corev1.ContainerStatus{copied(time.Minute)}}, state: "SUBMITTED", after: 59 * time.Minute},
		"a proxy runs, and the image hasn't come": {
			pod: corev1.PodStatus{Conditions: []corev1.PodCondition{since(corev1.PodScheduled, 5*time.Hour), since(corev1.PodInitialized, 4*time.Hour)},
				InitContainerStatuses: []corev1.ContainerStatus{copies}, ContainerStatuses: noImage}, state: "FAILING", why: "no such image"},
	} {
		t.Run(name, func(t *testing.T) {
			app := submitted(v1beta2.ApplicationStateSubmitted, nil)
			if tc.limit != "" {
				app.Annotations = map[string]string{v1alpha1.StartTimeoutAnnotation: tc.limit}
			}
			step := Next(Seen{App: app, Now: now, QueueStartTimeout: tc.queue, Drivers: driverOf(app, corev1.PodPending, func(pod *corev1.Pod) {
				pod.Status = tc.pod
				pod.Status.Phase = corev1.PodPending
			})})
			if (step.Cause == cause.StartTimeout) != (tc.state == "FAILING") {
				t.Errorf("got cause %q", step.Cause)
			}
			got := step.Status.AppState
			if got.State != tc.state || !strings.Contains(got.ErrorMessage, tc.why) || step.After != tc.after || (len(step.Delete) == 1) != (tc.state == "FAILING") {
				t.Errorf("got %+v, requeued after %s, with %d drivers deleted", got, step.After, len(step.Delete))
			}
		})
	}
}

func TestExecutorThatCannotStartIsReported(t *testing.T) {
	app := submitted(v1beta2.ApplicationStateRunning, nil)
	executor := func(name string, statuses ...corev1.ContainerStatus) corev1.Pod {
		return corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: statuses,
			Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "no room"}}}}
	}
	seen := Seen{App: app, Now: now, Drivers: driverOf(app, corev1.PodRunning, nil), Executors: []corev1.Pod{
		executor("pi-exec-3", waits("spark", "ErrImagePull", "denied")), executor("pi-exec-2", waits("spark", "ErrImagePull", "no such image")), executor("pi-exec-1"),
	}}
	const want = "executor pi-exec-2 can't start: container spark: ErrImagePull: no such image"
	step := Next(seen)
	if got := step.Status.AppState; got.State != v1beta2.ApplicationStateRunning || got.ErrorMessage != want || len(step.Events) != 1 || step.Events[0].Message != want {
		t.Fatalf("got %+v with events %v", got, step.Events)
	}
	app.Status = step.Status
	if again := Next(seen); len(again.Events) > 0 {
		t.Errorf("the event is repeated: %v", again.Events)
	}
	seen.Executors = nil
	if got := Next(seen).Status.AppState.ErrorMessage; got != "" {
		t.Errorf("the message remains: %s", got)
	}
}
