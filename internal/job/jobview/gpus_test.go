package jobview

import (
	"strings"
	"testing"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/bookkeeping"
)

func TestARunningJobShowsARecentGPUEviction(t *testing.T) {
	stored := func(code string) map[string]string {
		return map[string]string{bookkeeping.LastFailure: `{"at":"2030-01-01T00:00:00Z","cause":"` + code + `","message":"GPU 0"}`}
	}
	job, tf := &batchv1.Job{}, &kubeflow.TFJob{}
	job.Annotations, tf.Annotations = stored("GPUShareExceeded"), stored("Evicted")
	job.Status.Ready = new(int32(1))
	tf.Status.Conditions = []kubeflow.JobCondition{{Type: kubeflow.JobRunning, Status: corev1.ConditionTrue}}
	for _, j := range []Job{BatchJob.Of(job), TensorFlow.Of(tf)} {
		for minute, want := range map[int]bool{1: true, 11: false} {
			s := j.Status(Observed{Now: time.Date(2030, 1, 1, 0, minute, 0, 0, time.UTC)})
			if strings.Contains(s.Message, "GPU 0") != want {
				t.Errorf("%s at minute %d: got %q", j.Kind.API, minute, s.Message)
			}
		}
	}
}

func TestAMissingDRADriverIsAnObstacle(t *testing.T) {
	seen := Observed{Warnings: Warnings{}, Pods: []PodStatus{{uid: "pod", Node: "n", Phase: corev1.PodPending, creating: true}}}
	seen.Warnings.Note(&corev1.Event{
		InvolvedObject: corev1.ObjectReference{UID: "pod"}, Type: corev1.EventTypeWarning,
		Reason: "FailedPrepareDynamicResources", Message: "DRA driver gpu.nvidia.com is not registered",
	})
	if got := seen.Obstacle(); !strings.Contains(got.Message, "is not registered") {
		t.Errorf("got %+v", got)
	}
}
