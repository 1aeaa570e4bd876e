package workload

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

// The TFJob operator reports such a pod only in an event.
func TestJobReportsImagePullError(t *testing.T) {
	pod := func(name string, state corev1.ContainerStateWaiting) corev1.Pod {
		return corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PodSpec{NodeName: "node"}, Status: corev1.PodStatus{
			Conditions:        []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionTrue}},
			ContainerStatuses: []corev1.ContainerStatus{{Image: "tf:2", State: corev1.ContainerState{Waiting: &state}}},
		}}
	}
	starts := pod("train-worker-0", corev1.ContainerStateWaiting{Reason: "ContainerCreating"})
	stays := pod("train-worker-1", corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "no such host"})
	j := jobFrom(jobview.TensorFlow, &kubeflow.TFJob{})
	const want = "can't start: train-worker-1: image tf:2 cannot be pulled: it does not exist, or its registry is unreachable or " +
		"requires credentials. ErrImagePull: no such host"
	if text, color := headlineOf(&j, []corev1.Pod{starts, stays}); text != want || color != output.ToneAction {
		t.Errorf("got %q", text)
	}
	if text, _ := headlineOf(&j, []corev1.Pod{starts}); text != "" {
		t.Errorf("for a starting pod: got %q", text)
	}
}

func headlineOf(j *Job, pods []corev1.Pod) (string, output.Tone) {
	s := j.Status((&StatusInputs{}).Observed(j, pods))
	return j.Headline(&s)
}

func TestMissingSchedulerIsReported(t *testing.T) {
	pod := func(scheduler string, old time.Duration) corev1.Pod {
		return corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(time.Now().Add(-old))},
			Spec:       corev1.PodSpec{SchedulerName: scheduler}, Status: corev1.PodStatus{Phase: corev1.PodPending},
		}
	}
	looked, bound, gated := pod("muster", time.Hour), pod("muster", time.Hour), pod("muster", time.Hour)
	looked.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "waiting for capacity"}}
	bound.Spec.NodeName, bound.Status.Conditions = "n", []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionTrue}}
	gated.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "later"}}
	for name, tc := range map[string]struct {
		pods  []corev1.Pod
		want  string
		color output.Tone
	}{
		"a scheduler that is not installed": {[]corev1.Pod{pod("volcano", time.Hour)}, "its pods name scheduler volcano", output.ToneAction},
		"Muster's scheduler is down":        {[]corev1.Pod{pod("muster", time.Hour)}, "ask an administrator", output.ToneAction},
		"a new pod":                         {[]corev1.Pod{pod("volcano", time.Second)}, "", output.ToneNormal},
		"another pod has a reason":          {[]corev1.Pod{pod("muster", time.Hour), looked}, "waiting for capacity", output.ToneWaiting},
		"members above the minimum":         {[]corev1.Pod{pod("muster", time.Hour), bound}, "", output.ToneNormal},
		"a pod that is held back":           {[]corev1.Pod{gated}, "", output.ToneNormal},
	} {
		j := jobFrom(jobview.BatchJob, &batchv1.Job{})
		if got, color := headlineOf(&j, tc.pods); !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") || color != tc.color {
			t.Errorf("%s: got %q with tone %q, want %q", name, got, color, tc.want)
		}
	}
}

// jobFrom returns the Job for a typed object.
func jobFrom(k *jobview.Kind, o client.Object) Job { return Job{k.Of(o)} }

func TestTheHeadlineOfAJobThatWaitsForARetryIsItsFailure(t *testing.T) {
	j := Job{jobview.Job{Progress: "3 of 4 succeeded"}}
	if got, _ := j.Headline(&jobview.Status{State: jobview.Queued, Cause: cause.ProgramFailed, Message: "index 3 failed"}); got != "index 3 failed" {
		t.Errorf("got %q", got)
	}
}

func TestNoticesReplaceTheProgressInTheHeadline(t *testing.T) {
	pods := make([]corev1.Pod, 2)
	for i, name := range []string{"a", "b"} {
		pods[i].Name, pods[i].Spec.Containers, pods[i].Status.Phase = name, []corev1.Container{{Name: "main"}}, corev1.PodRunning
		pods[i].Status.Conditions = []corev1.PodCondition{{Type: v1alpha1.NoticePodCondition, Status: corev1.ConditionTrue, Reason: v1alpha1.NoticeForPod}}
	}
	j := jobFrom(jobview.BatchJob, &batchv1.Job{Status: batchv1.JobStatus{Active: 2, Ready: new(int32(2))}})
	j.Progress = "1 of 4 succeeded"
	if got, _ := headlineOf(&j, pods); !strings.HasPrefix(got, "2 pods are being preempted; pod a is stopping by") {
		t.Errorf("got %q", got)
	}
}
