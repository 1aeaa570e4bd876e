package jobview_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/jobview"
)

func TestAPodStatusNamesAFailedContainerOtherThanTheMainContainer(t *testing.T) {
	for exitCodes, want := range map[[2]int32]string{{0, 3}: "second", {3, 0}: "", {3, 3}: "", {0, 0}: ""} {
		pod := &corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodFailed}}
		for i, name := range []string{"first", "second"} {
			pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container{Name: name})
			pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, corev1.ContainerStatus{
				Name: name, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: exitCodes[i]}},
			})
		}
		if got := jobview.Named("job").Inspect(pod).FailedContainer; got != want {
			t.Errorf("exit codes %v: got %q, want %q", exitCodes, got, want)
		}
	}
}
