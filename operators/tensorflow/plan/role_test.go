package plan

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestAPodThatExitsWithZeroUnderNodePressureIsLost(t *testing.T) {
	evicted := corev1.PodCondition{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue, Reason: corev1.PodReasonTerminationByKubelet}
	if got := stateOf(&corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodSucceeded, Conditions: []corev1.PodCondition{evicted}}}); got != lost {
		t.Errorf("got the state %d, want %d", got, lost)
	}
}
