package life

import (
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// leaving makes a pod a deleted driver on node-1 whose grace period has expired.
func leaving(pod *corev1.Pod) {
	pod.DeletionTimestamp, pod.Spec.NodeName = new(metav1.NewTime(now)), "node-1"
}

func TestUnconfirmedDriverTermination(t *testing.T) {
	const silent = "node node-1 doesn't confirm"
	again := func(app *v1beta2.SparkApplication) { app.Status.SubmissionID = "" }
	for name, tc := range map[string]struct {
		state   v1beta2.ApplicationStateType
		change  func(*v1beta2.SparkApplication)
		driver  corev1.PodPhase
		later   time.Duration
		want    v1beta2.ApplicationStateType
		after   time.Duration
		message string
		lost    bool
	}{
		"it is waited for at first": {
			state: "RUNNING", driver: corev1.PodRunning, later: 10 * time.Second, want: "RUNNING", after: 20 * time.Second},
		"then it is lost": {
			state: "RUNNING", driver: corev1.PodRunning, later: 30 * time.Second, want: "FAILING", message: silent, lost: true},
		"so is one that never began": {
			state: "SUBMITTED", driver: corev1.PodPending, later: 30 * time.Second, want: "FAILING", message: silent, lost: true},
		"one that has ended is not": {
			state: "RUNNING", driver: corev1.PodSucceeded, later: time.Hour, want: "COMPLETED"},
		"no other driver starts while it may run": {
			state: "PENDING_RERUN", change: again, driver: corev1.PodRunning, later: time.Hour, want: "PENDING_RERUN", after: deletionPollInterval, message: silent},
		"a delayed suspension is explained": {
			state: "SUSPENDING", change: suspend, driver: corev1.PodRunning, later: time.Hour, want: "SUSPENDING", after: deletionPollInterval, message: silent},
	} {
		t.Run(name, func(t *testing.T) {
			app := submitted(tc.state, nil)
			drivers := driverOf(app, tc.driver, leaving)
			if tc.change != nil {
				tc.change(app)
			}
			step := Next(Seen{App: app, Drivers: drivers, Now: now.Add(tc.later)})
			got := step.Status.AppState
			if got.State != tc.want || step.After != tc.after || !strings.HasPrefix(got.ErrorMessage, tc.message) || tc.message == "" && got.ErrorMessage != "" {
				t.Errorf("got %+v, requeued after %s", got, step.After)
			}
			if (step.Losses != nil) != tc.lost || step.Status.SubmissionID != app.Status.SubmissionID || step.Submit {
				t.Errorf("the step is %+v", step)
			}
		})
	}
}
