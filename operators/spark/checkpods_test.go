package spark

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
)

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func runningOnANode(t *testing.T) *world {
	t.Helper()
	app := pi()
	app.Generation = 1
	w := newWorld(t, app)
	w.settle()
	driver := w.driver()
	driver.Spec.NodeName = "node"
	w.must(w.client.Update(t.Context(), driver))
	w.becomes(corev1.PodRunning)
	w.settle()
	return w
}

func (w *world) setArguments(arguments ...string) {
	app := w.app()
	app.Spec.Arguments, app.Generation = arguments, app.Generation+1
	w.must(w.client.Update(w.t.Context(), app))
	w.settle()
}

func (w *world) checkPods() []corev1.Pod {
	var pods corev1.PodList
	w.must(w.client.List(w.t.Context(), &pods, client.HasLabels{v1alpha1.PrePullLabel}))
	return pods.Items
}

func TestAnEditWaitsForItsCheckPods(t *testing.T) {
	reports := func(phase corev1.PodPhase, container corev1.ContainerStatus, conditions ...corev1.PodCondition) func(*world) {
		return func(w *world) {
			for _, pod := range w.checkPods() {
				pod.Status = corev1.PodStatus{Phase: phase, ContainerStatuses: []corev1.ContainerStatus{container}, Conditions: conditions}
				w.must(w.client.Status().Update(w.t.Context(), &pod))
			}
		}
	}
	var none corev1.ContainerStatus
	pulled := reports(corev1.PodFailed, corev1.ContainerStatus{ImageID: "1"})
	noImage := reports(corev1.PodPending, corev1.ContainerStatus{State: corev1.ContainerState{
		Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "no such image"},
	}})
	evicted := reports(corev1.PodFailed, none, corev1.PodCondition{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue})
	noSecret := func(w *world) {
		w.must(w.client.Create(w.t.Context(), &corev1.Event{
			ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "mount"}, Reason: "FailedMount", Message: "no such secret",
			InvolvedObject: corev1.ObjectReference{UID: w.checkPods()[1].UID},
		}))
	}
	timePasses := func(w *world) {
		for _, pod := range w.checkPods() {
			pod.CreationTimestamp = metav1.NewTime(pod.CreationTimestamp.Add(-checkTimeout))
			w.must(w.client.Update(w.t.Context(), &pod))
		}
	}
	type steps = []func(*world)
	for name, test := range map[string]struct {
		steps   steps
		applied bool
		message string
	}{
		"no result yet":             {},
		"no result in time":         {steps{timePasses}, true, ""},
		"success":                   {steps{pulled}, true, ""},
		"rejected by the node":      {steps{reports(corev1.PodFailed, none)}, true, ""},
		"missing image":             {steps{noImage, timePasses}, false, "driver could not start: no such image"},
		"missing Secret":            {steps{noSecret, timePasses}, false, "executor could not start: no such secret"},
		"Secret created later":      {steps{noSecret, pulled}, true, ""},
		"evicted after a rejection": {steps{noImage, evicted, timePasses}, false, ""},
		"corrected edit":            {steps{noImage, func(w *world) { w.setArguments("v3") }}, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := runningOnANode(t)
			first := w.driver().UID
			w.setArguments("v2")
			for _, step := range test.steps {
				step(w)
				w.settle()
			}
			applied, message := w.driver().UID != first, w.app().Status.AppState.ErrorMessage
			if applied != test.applied || !strings.HasSuffix(message, test.message) || (message == "") != (test.message == "") {
				t.Fatalf("applied: %v, message: %q", applied, message)
			}
			if w.setArguments(); !applied && (len(w.checkPods()) > 0 || w.driver().UID != first) {
				t.Error("the reverted edit has left check pods, or has stopped the driver")
			}
		})
	}
}

func TestAnEditIsAppliedIfItsCheckPodsAreRefused(t *testing.T) {
	w := runningOnANode(t)
	w.refuse = apierrors.NewForbidden(corev1.Resource("pods"), "check", errors.New("no cost center"))
	if w.setArguments("v2"); w.driver() != nil || !strings.Contains(strings.Join(w.events, " "), "SparkApplicationEditUnchecked") {
		t.Errorf("got the driver %v and the events %q", w.driver(), w.events)
	}
}
