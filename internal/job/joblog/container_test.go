package joblog

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestTheLogOfAFailedInitContainerIsShown(t *testing.T) {
	exited := func(code int32) corev1.ContainerState {
		return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code}}
	}
	waiting, none := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{}}, corev1.ContainerState{}
	for name, tc := range map[string]struct {
		setup, lastSetup, main corev1.ContainerState
		want                   string
	}{
		"failed":           {exited(3), none, waiting, "setup"},
		"crash loop":       {waiting, exited(3), waiting, "setup"},
		"succeeded later":  {exited(0), exited(3), waiting, "main"},
		"a killed sidecar": {exited(137), none, exited(0), "main"},
	} {
		pod := &corev1.Pod{Status: corev1.PodStatus{
			InitContainerStatuses: []corev1.ContainerStatus{{Name: "setup", State: tc.setup, LastTerminationState: tc.lastSetup}},
			ContainerStatuses:     []corev1.ContainerStatus{{Name: "main", State: tc.main}},
		}}
		if got := Container(pod, "main"); got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}
