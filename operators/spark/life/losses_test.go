package life

import (
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/nodeeviction"
)

func disrupted(pod *corev1.Pod) {
	exited(143)(pod)
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue, Reason: "EvictionByEvictionAPI"}}
}

func exitsAroundDeletion(delay time.Duration) func(*corev1.Pod) {
	return func(pod *corev1.Pod) {
		exited(0)(pod)
		pod.DeletionTimestamp, pod.DeletionGracePeriodSeconds = new(metav1.NewTime(now.Add(30*time.Second))), new(int64(30))
		pod.Status.ContainerStatuses[0].State.Terminated.FinishedAt = metav1.NewTime(now.Add(delay))
	}
}

func TestLostDriverIsRecordedOnce(t *testing.T) {
	for name, tc := range map[string]struct {
		drivers func(*v1beta2.SparkApplication) []*corev1.Pod
		known   podloss.DriverLosses
		want    *podloss.DriverLosses
	}{
		"it is evicted, preempted, or its node is gone": {driverIn(corev1.PodFailed, disrupted), podloss.DriverLosses{}, &podloss.DriverLosses{Count: 1, Last: "this"}},
		"the kubelet rejects it": {driverIn(corev1.PodFailed, func(pod *corev1.Pod) {
			pod.Status.Reason, pod.Status.Message = "OutOfcpu", "Pod was rejected: Node didn't have enough resource: cpu"
		}), podloss.DriverLosses{}, &podloss.DriverLosses{Count: 1, Last: "this", DroppedByNode: true}},
		"it has filled its own disk": {driverIn(corev1.PodFailed, func(pod *corev1.Pod) {
			pod.Status.Reason, pod.Status.Message = "Evicted", `Usage of EmptyDir volume "scratch" exceeds the limit "10Mi". `
		}), podloss.DriverLosses{}, nil},
		"it exceeds its GPU share": {driverIn(corev1.PodFailed, func(pod *corev1.Pod) {
			pod.Status.Conditions = []corev1.PodCondition{{Type: nodeeviction.ShareExceededCondition, Status: corev1.ConditionTrue}}
			pod.DeletionTimestamp = new(metav1.NewTime(now))
		}), podloss.DriverLosses{}, nil},
		"it is deleted while it runs": {driverIn(corev1.PodFailed, func(pod *corev1.Pod) {
			exited(143)(pod)
			pod.DeletionTimestamp = new(metav1.NewTime(now))
		}), podloss.DriverLosses{}, &podloss.DriverLosses{Count: 1, Last: "this"}},
		"it is gone":                       {func(*v1beta2.SparkApplication) []*corev1.Pod { return nil }, podloss.DriverLosses{}, &podloss.DriverLosses{Count: 1, Last: "this"}},
		"it is not the first":              {driverIn(corev1.PodFailed, disrupted), podloss.DriverLosses{Count: 2, Last: "other"}, &podloss.DriverLosses{Count: 3, Last: "this"}},
		"it is already recorded":           {driverIn(corev1.PodFailed, disrupted), podloss.DriverLosses{Count: 2, Last: "this"}, nil},
		"its program fails":                {driverIn(corev1.PodFailed, exited(1)), podloss.DriverLosses{}, nil},
		"its program uses too much memory": {driverIn(corev1.PodFailed, exited(137)), podloss.DriverLosses{}, nil},
		"it finishes before its deletion":  {driverIn(corev1.PodSucceeded, exitsAroundDeletion(-time.Second)), podloss.DriverLosses{}, nil},
		"it exits with 0 on SIGTERM":       {driverIn(corev1.PodSucceeded, exitsAroundDeletion(0)), podloss.DriverLosses{}, &podloss.DriverLosses{Count: 1, Last: "this"}},
		"it exits with 0 under node pressure": {driverIn(corev1.PodSucceeded, func(pod *corev1.Pod) {
			disrupted(pod)
			exited(0)(pod)
			pod.Status.Conditions[0].Reason = corev1.PodReasonTerminationByKubelet
		}), podloss.DriverLosses{}, &podloss.DriverLosses{Count: 1, Last: "this"}},
		"it runs, and is about to be lost": {driverIn(corev1.PodRunning, func(pod *corev1.Pod) { disrupted(pod); pod.Status.ContainerStatuses = nil }), podloss.DriverLosses{}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			app := submitted(v1beta2.ApplicationStateRunning, nil)
			app.Status.SubmissionID = "this"
			app.Annotations = map[string]string{bookkeeping.Losses: tc.known.Annotation()}
			got := Next(Seen{App: app, Drivers: tc.drivers(app), Now: now}).Losses
			if (got == nil) != (tc.want == nil) || got != nil && *got != *tc.want {
				t.Errorf("got losses %v, want %v", got, tc.want)
			}
		})
	}
}

func driverIn(phase corev1.PodPhase, change func(*corev1.Pod)) func(*v1beta2.SparkApplication) []*corev1.Pod {
	return func(app *v1beta2.SparkApplication) []*corev1.Pod { return driverOf(app, phase, change) }
}

func TestALossCostsNoRetry(t *testing.T) {
	for name, tc := range map[string]struct {
		policy  v1beta2.RestartPolicyType
		retries string // the annotation
		runs    int32
		losses  podloss.DriverLosses
		later   time.Duration
		state   v1beta2.ApplicationStateType
		after   time.Duration
	}{
		"first loss without retries":             {policy: "OnFailure", runs: 1, losses: podloss.DriverLosses{Count: 1, Last: "this"}, later: time.Minute, state: "PENDING_RERUN"},
		"it waits a while":                       {policy: "OnFailure", runs: 1, losses: podloss.DriverLosses{Count: 1, Last: "this"}, state: "FAILING", after: 10 * time.Second},
		"and longer each time":                   {policy: "OnFailure", runs: 3, losses: podloss.DriverLosses{Count: 3, Last: "this"}, state: "FAILING", after: 30 * time.Second},
		"last allowed loss":                      {policy: "OnFailure", runs: 3, losses: podloss.DriverLosses{Count: 3, Last: "this"}, later: time.Minute, state: "PENDING_RERUN"},
		"one too many":                           {policy: "OnFailure", runs: 4, losses: podloss.DriverLosses{Count: 4, Last: "this"}, later: time.Minute, state: "FAILED"},
		"the program's own failure after a loss": {policy: "OnFailure", runs: 2, losses: podloss.DriverLosses{Count: 1, Last: "other"}, later: time.Minute, state: "FAILED"},
		"as many as the user allows":             {policy: "OnFailure", retries: "5", runs: 5, losses: podloss.DriverLosses{Count: 5, Last: "this"}, later: time.Hour, state: "PENDING_RERUN"},
		"none, if the user allows none":          {policy: "OnFailure", retries: "0", runs: 1, losses: podloss.DriverLosses{Count: 1, Last: "this"}, later: time.Minute, state: "FAILED"},
		"restart policy Never":                   {policy: "Never", runs: 1, losses: podloss.DriverLosses{Count: 1, Last: "this"}, later: time.Minute, state: "FAILED"},
		"unless the user allows it":              {policy: "Never", retries: "1", runs: 1, losses: podloss.DriverLosses{Count: 1, Last: "this"}, later: time.Minute, state: "PENDING_RERUN"},
		"restart policy Always":                  {policy: "Always", runs: 9, losses: podloss.DriverLosses{Count: 9, Last: "this"}, later: time.Hour, state: "PENDING_RERUN"},

		"no restart policy, and a deleted driver": {runs: 1, losses: podloss.DriverLosses{Count: 1, Last: "this"}, later: time.Minute, state: "FAILED"},
		"no restart policy, and a rebooted node": {
			runs: 1, losses: podloss.DriverLosses{Count: 1, Last: "this", DroppedByNode: true}, later: time.Minute, state: "PENDING_RERUN",
		},
		"no restart policy, and too many reboots": {
			runs: 4, losses: podloss.DriverLosses{Count: 4, Last: "this", DroppedByNode: true}, later: time.Hour, state: "FAILED",
		},
		"restart policy Never, and a rebooted node": {
			policy: "Never", runs: 1, losses: podloss.DriverLosses{Count: 1, Last: "this", DroppedByNode: true}, later: time.Minute, state: "FAILED",
		},
	} {
		t.Run(name, func(t *testing.T) {
			app := submitted(v1beta2.ApplicationStateFailing, withPolicy(tc.policy, 0, 10))
			app.Status.SubmissionID, app.Status.ExecutionAttempts, app.Status.AppState.ErrorMessage = "this", tc.runs, "driver pod is gone"
			app.Annotations = map[string]string{bookkeeping.Losses: tc.losses.Annotation()}
			if tc.retries != "" {
				app.Annotations[v1alpha1.InfrastructureRetriesAnnotation] = tc.retries
			}
			step := Next(Seen{App: app, Now: now.Add(tc.later)})
			if step.Status.AppState.State != tc.state || step.After != tc.after {
				t.Errorf("got %s, requeued after %s", step.Status.AppState.State, step.After)
			}
			reported := false
			for _, event := range step.Events {
				reported = reported || strings.Contains(event.Message, "Using infrastructure retry")
			}
			if spared := tc.state == "PENDING_RERUN" && tc.policy != "Always"; reported != spared {
				t.Errorf("got events %v", step.Events)
			}
		})
	}
}

// The invariant: exit code 0 is a success only if nothing has ended the pod from outside.
func TestADriverThatTheKubeletEndsDoesNotSucceed(t *testing.T) {
	for reason, want := range map[string]v1beta2.ApplicationStateType{"": "COMPLETED", "DeadlineExceeded": "FAILING", "Evicted": "FAILING"} {
		app := submitted(v1beta2.ApplicationStateRunning, nil)
		drivers := driverOf(app, corev1.PodRunning, exited(0))
		drivers[0].Status.ContainerStatuses[0].State.Terminated.FinishedAt = metav1.NewTime(now)
		if got := Next(Seen{App: app, Drivers: drivers, Now: now}).Status.AppState.State; got != v1beta2.ApplicationStateRunning {
			t.Errorf("got %s before the kubelet has reported the final phase", got)
		}
		if drivers[0].Status.Phase, drivers[0].Status.Reason = corev1.PodFailed, reason; reason == "" {
			drivers[0].Status.Phase = corev1.PodSucceeded
		}
		if got := Next(Seen{App: app, Drivers: drivers, Now: now}).Status.AppState.State; got != want {
			t.Errorf("with the reason %q: got %s, want %s", reason, got, want)
		}
	}
}

func TestALostDriverHasTheReasonOfTheScheduler(t *testing.T) {
	seen := Seen{App: submitted(v1beta2.ApplicationStateRunning, nil), Now: now, Eviction: func() string { return "evicted for a window" }}
	if got := Next(seen).Status.AppState.ErrorMessage; got != "driver was evicted for a window" {
		t.Errorf("got %q", got)
	}
}
