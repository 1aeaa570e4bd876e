package jobview

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestADriverThatExitsWithZeroOnSIGTERMHasFailed(t *testing.T) {
	deleted := time.Unix(1_900_000_000, 0)
	for exitedAfter, failed := range map[time.Duration]bool{-time.Second: false, time.Second: true} {
		exit := &corev1.ContainerStateTerminated{FinishedAt: metav1.NewTime(deleted.Add(exitedAfter))}
		j := readDriver(&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{DeletionTimestamp: new(metav1.NewTime(deleted))},
			Status: corev1.PodStatus{
				Phase: corev1.PodSucceeded, ContainerStatuses: []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: exit}}},
			},
		})
		if j.Failed != failed {
			t.Errorf("exit %s after the deletion: failed is %t", exitedAfter, j.Failed)
		}
	}
}
