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
	evicted := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, whole := range []Job{BatchJob.Of(job), TensorFlow.Of(tf)} {
		for form, j := range map[string]Job{"whole": whole, "compact": whole.Compact()} {
			for now, want := range map[time.Time]bool{evicted.Add(time.Minute): true, evicted.Add(11 * time.Minute): false, {}: false} {
				if s := j.Status(Observed{Now: now}); strings.Contains(s.Message, "GPU 0") != want {
					t.Errorf("%s %s at %s: got %q", form, j.Kind.API, now, s.Message)
				}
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

func TestACompactJobWaitsToRetryLikeAWholeOne(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 1, 0, 0, time.UTC)
	for stored, want := range map[string]string{
		"": "waiting to retry: a pod has failed or was deleted",
		`{"at":"2030-01-01T00:00:00Z","cause":"GPUShareExceeded","message":"GPU 0"}`: "waiting to retry: GPU 0",
	} {
		job := &batchv1.Job{Status: batchv1.JobStatus{Failed: 1}}
		job.Annotations = map[string]string{bookkeeping.LastFailure: stored}
		whole := BatchJob.Of(job)
		for form, j := range map[string]Job{"whole": whole, "compact": whole.Compact()} {
			if got := j.Status(Observed{Now: now}).Message; got != want {
				t.Errorf("%s: got %q, want %q", form, got, want)
			}
		}
	}
}
