package jobview

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
)

func TestOnlyRunningPodsShowTheirNotice(t *testing.T) {
	for _, tc := range []struct {
		phase        corev1.PodPhase
		reason, want string
	}{
		{corev1.PodRunning, v1alpha1.NoticeForGang, "stopping by 12:05:00 UTC: preempted"},
		{corev1.PodRunning, v1alpha1.NoticeForPod, "pod a is stopping by 12:05:00 UTC: preempted"},
		{corev1.PodSucceeded, v1alpha1.NoticeForGang, ""},
	} {
		pod := corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "main"}}}}
		pod.Name, pod.Status.Phase = "a", tc.phase
		pod.Status.Conditions = []corev1.PodCondition{{
			Type: v1alpha1.NoticePodCondition, Status: corev1.ConditionTrue, Reason: tc.reason, Message: "preempted",
			LastProbeTime: metav1.Date(2030, 1, 1, 12, 5, 0, 0, time.UTC),
		}}
		seen := Observed{Pods: []PodStatus{BatchJob.Inspect(&pod)}}
		if got := seen.withNotice(Finding{}).Message; got != tc.want {
			t.Errorf("%s, %s: got %q, want %q", tc.phase, tc.reason, got, tc.want)
		}
	}
}
