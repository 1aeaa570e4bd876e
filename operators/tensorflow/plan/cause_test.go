package plan_test

import (
	"strings"
	"testing"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/nodeeviction"
)

func TestFailureIsExplainedWithoutPods(t *testing.T) {
	limited := func(job *kubeflow.TFJob) {
		job.Spec.TFReplicaSpecs["Worker"].Template.Spec.Containers[0].Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("64Mi")}
	}
	ended := func(code int32, reason string, after time.Duration) corev1.ContainerState {
		return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Reason: reason, FinishedAt: metav1.NewTime(start.Add(after))}}
	}
	status := func(phase corev1.PodPhase, c corev1.ContainerStatus) corev1.PodStatus {
		c.Name = "tensorflow"
		return corev1.PodStatus{Phase: phase, ContainerStatuses: []corev1.ContainerStatus{c}}
	}
	for name, tc := range map[string]struct {
		job     *kubeflow.TFJob
		life    func(*world)
		cause   cause.Code
		message string
	}{
		"misleading name": {newJob("Worker=1", func(job *kubeflow.TFJob) { job.Name = "train-preemption-study" }), func(w *world) { w.exit("preemption-study-worker-0", 1) },
			cause.ProgramFailed, "pod train-preemption-study-worker-0 failed with exit code 1"},
		"first of two failures": {newJob("Worker=2", limited), func(w *world) {
			w.set("worker-0", status(corev1.PodFailed, corev1.ContainerStatus{State: ended(1, "Error", 2*time.Second)}))
			w.set("worker-1", status(corev1.PodFailed, corev1.ContainerStatus{State: ended(137, "OOMKilled", time.Second)}))
		}, cause.OOMKilled, "2 workers failed. First, pod train-worker-1 ran out of memory (OOMKilled) at its limit of 64Mi"},
		"GPU share exceeded": {newJob("Worker=1"), func(w *world) {
			conditions := []corev1.PodCondition{{Type: nodeeviction.ShareExceededCondition, Status: corev1.ConditionTrue}}
			w.set("worker-0", corev1.PodStatus{Phase: corev1.PodRunning, Conditions: conditions})
			w.pods["train-worker-0"].DeletionTimestamp = &metav1.Time{Time: start}
		}, cause.GPUShareExceeded, "pod train-worker-0 was evicted"},
		"no restart left": {newJob("Worker=1", restarts(kubeflow.RestartPolicyExitCode), backoffLimit(0)), func(w *world) { w.exit("worker-0", 130) },
			cause.ProgramFailed, "no restart: pod train-worker-0 failed with exit code 130"},
		"restarted in place": {newJob("Worker=1", restarts(kubeflow.RestartPolicyOnFailure), backoffLimit(2)), func(w *world) {
			w.set("worker-0", status(corev1.PodRunning, corev1.ContainerStatus{
				RestartCount: 2, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}, LastTerminationState: ended(3, "Error", 0),
			}))
		}, cause.CrashLoop, "pod train-worker-0 keeps failing, last with exit code 3"},
		"invalid": {newJob("Worker=1", cleans("Some")), func(*world) {}, cause.InvalidSetting, "invalid: "},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(tc.job)
			w.must()
			if got := w.job.Annotations[v1alpha1.CauseAnnotation]; got != "" && w.is() != kubeflow.JobFailed {
				t.Errorf("a healthy job has the cause %s", got)
			}
			tc.life(w)
			w.must()
			j := jobview.TensorFlow.Of(w.job)
			if w.job.Annotations[v1alpha1.CauseAnnotation] != jobview.CauseAnnotation(tc.cause, j.Message) || !strings.Contains(j.Message, tc.message) {
				t.Errorf("got %q with annotations %v, want %s: %q", j.Message, w.job.Annotations, tc.cause, tc.message)
			}
		})
	}
}

func TestReplacedPodsShowInTheStatus(t *testing.T) {
	w := newWorld(newJob("Worker=1", restarts(kubeflow.RestartPolicyExitCode)))
	w.must()
	status := func() jobview.Status {
		j := jobview.TensorFlow.Of(w.job)
		return j.Status(jobview.Observed{Now: w.now})
	}
	oom := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled"}}
	for _, want := range []cause.Code{"", "", cause.OOMKilled} {
		w.now = w.now.Add(time.Minute)
		w.set("worker-0", corev1.PodStatus{Phase: corev1.PodFailed, ContainerStatuses: []corev1.ContainerStatus{{Name: "tensorflow", State: oom}}})
		w.must()
		w.gone()
		w.must()
		w.run("worker-0")
		w.must()
		if s := status(); s.State != jobview.PhaseRunning || s.Cause != want || s.NeedsAction != (want != "") || !strings.Contains(s.Message, "out of memory") {
			t.Fatalf("got %+v, want the cause %q", s, want)
		}
	}
	w.now = w.now.Add(time.Hour)
	if s := status(); s.Cause != "" || s.Message != "" {
		t.Errorf("an hour after the last restart, the status is %+v", s)
	}
}

func TestATimeLimitStopsThePods(t *testing.T) {
	for _, timeLimit := range []bool{true, false} {
		w := newWorld(newJob("Worker=2", func(job *kubeflow.TFJob) {
			if job.Spec.RunPolicy.ActiveDeadlineSeconds = new(int64(10)); timeLimit {
				job.Annotations = map[string]string{v1alpha1.TimeLimitAnnotation: "10s", v1alpha1.TimeLimitStateAnnotation: "{}"}
			}
		}))
		w.must()
		w.run("worker-0", "worker-1")
		w.must()
		w.now = w.now.Add(10 * time.Second)
		w.must()
		w.gone()
		w.must()
		var pods []corev1.Pod
		for _, pod := range w.pods {
			pods = append(pods, *pod)
		}
		j := jobview.TensorFlow.Of(w.job)
		s := j.Status(jobview.Observed{Pods: jobview.TensorFlow.InspectAll(pods), Now: w.now})
		// The job's own deadline follows cleanPodPolicy, as with Kubeflow's operator.
		if s.Cause != cause.DeadlineExceeded || (len(pods) == 0) != timeLimit || strings.Contains(s.Message, "cleanPodPolicy") == timeLimit {
			t.Errorf("with a time limit: %t, %d pods remain, and the status is %+v", timeLimit, len(pods), s)
		}
	}
}

func TestTheSchedulerSeesTheDeadlineAsATimeLimit(t *testing.T) {
	w := newWorld(newJob("Worker=2", func(job *kubeflow.TFJob) { job.Spec.RunPolicy.ActiveDeadlineSeconds = new(int64(600)) }))
	if w.must(); w.group.Annotations[v1alpha1.TimeLimitAnnotation] != "600" {
		t.Errorf("the PodGroup has the annotations %v", w.group.Annotations)
	}
}
