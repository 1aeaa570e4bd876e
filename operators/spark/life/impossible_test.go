package life

import (
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/spark/sparkspec"
)

func TestAWaitingClientsApplicationFailsIfItCanNeverStart(t *testing.T) {
	const batch = v1alpha1.LivyBatchLabel
	for name, tc := range map[string]struct {
		label, nodeWait string
		cause           cause.Code
		age, after      time.Duration
		fails           bool
	}{
		"an unknown queue":         {label: batch, cause: cause.QueueNotAllowed, age: time.Minute, fails: true},
		"a queue may appear":       {label: batch, cause: cause.QueueNotAllowed, age: 5 * time.Second, after: 10 * time.Second},
		"a Livy session":           {label: v1alpha1.LivySessionLabel, cause: cause.ExceedsQueueLimit, age: time.Minute, fails: true},
		"a Connect session":        {label: v1alpha1.SparkSessionLabel, cause: cause.NeverFits, age: time.Hour, fails: true},
		"nodes may be added":       {label: batch, cause: cause.NeverFits, age: time.Minute, after: 9 * time.Minute},
		"a shorter wait for nodes": {label: batch, nodeWait: "30s", cause: cause.NeverFits, age: time.Minute, fails: true},
		"an unlimited wait":        {label: batch, nodeWait: "0", cause: cause.NeverFits, age: time.Hour},
		"a busy cluster":           {label: batch, cause: cause.InsufficientCapacity, age: time.Hour},
		"a missing image":          {label: batch, cause: cause.ImagePullFailed, age: 3 * time.Minute, fails: true},
		"a registry may recover":   {label: batch, cause: cause.ImagePullFailed, age: time.Minute, after: time.Minute},
		"no client waits":          {label: "other", cause: cause.QueueNotAllowed, age: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			app := submitted(v1beta2.ApplicationStateSubmitted, nil)
			app.Labels, app.Spec.SparkConf = map[string]string{tc.label: "1"}, map[string]string{sparkspec.NodeWaitKey: tc.nodeWait}
			step := Next(Seen{App: app, Now: now, Drivers: driverOf(app, corev1.PodPending, func(pod *corev1.Pod) {
				condition := corev1.PodCondition{Type: v1alpha1.VerdictPodCondition, Status: corev1.ConditionTrue, Reason: string(tc.cause),
					Message: "the reason", LastTransitionTime: metav1.NewTime(now.Add(-tc.age))}
				if pod.Spec.NodeName = ""; tc.cause == cause.ImagePullFailed {
					pod.Spec.NodeName, condition.Type = "node", corev1.PodScheduled
					pod.Status.ContainerStatuses = []corev1.ContainerStatus{waits("main", "ImagePullBackOff", "the reason")}
				}
				pod.Status.Conditions = []corev1.PodCondition{condition, {Type: corev1.PodScheduled, Status: corev1.ConditionFalse}}
			})})
			got := step.Status.AppState
			if (got.State == v1beta2.ApplicationStateFailing) != tc.fails || (len(step.Delete) == 1) != tc.fails || step.After != tc.after {
				t.Errorf("got %+v, requeued after %s, with %d drivers deleted", got, step.After, len(step.Delete))
			}
			if tc.fails && (step.Cause != tc.cause || !strings.Contains(got.ErrorMessage, "the reason")) {
				t.Errorf("got the cause %s: %s", step.Cause, got.ErrorMessage)
			}
		})
	}
}

func TestAWaitingClientsApplicationFailsIfNoExecutorCanStart(t *testing.T) {
	for name, tc := range map[string]struct {
		label   string
		age     time.Duration
		earlier map[string]v1beta2.ExecutorState
		fails   bool
	}{
		"a missing image":        {label: v1alpha1.LivyBatchLabel, age: 3 * time.Minute, fails: true},
		"a registry may recover": {label: v1alpha1.LivyBatchLabel, age: time.Minute},
		"no client waits":        {label: "other", age: time.Hour},
		"an executor has run": {
			label: v1alpha1.LivySessionLabel, age: time.Hour, earlier: map[string]v1beta2.ExecutorState{"gone": v1beta2.ExecutorStateRunning},
		},
	} {
		app := submitted(v1beta2.ApplicationStateRunning, nil)
		app.Labels, app.Status.ExecutorState = map[string]string{tc.label: "1"}, tc.earlier
		executor := corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: "exec-2", Labels: map[string]string{labelExecutorID: "2"}}, Spec: corev1.PodSpec{NodeName: "node"},
			Status: corev1.PodStatus{
				Phase: corev1.PodPending, ContainerStatuses: []corev1.ContainerStatus{waits("main", "ImagePullBackOff", "the reason")},
				Conditions: []corev1.PodCondition{
					{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(now.Add(-tc.age))},
				},
			},
		}
		step := Next(Seen{App: app, Now: now, Drivers: driverOf(app, corev1.PodRunning, nil), Executors: []corev1.Pod{executor}, MaxExecutors: 9})
		got := step.Status.AppState
		if (got.State == v1beta2.ApplicationStateFailing) != tc.fails || (len(step.Delete) == 1) != tc.fails ||
			(step.Cause == cause.ImagePullFailed) != tc.fails || !strings.Contains(got.ErrorMessage, "the reason") {
			t.Errorf("%s: got %+v with the cause %q, and %d drivers deleted", name, got, step.Cause, len(step.Delete))
		}
	}
}
