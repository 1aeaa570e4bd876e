package source

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
)

func TestExecutorsMayExitDuringANotice(t *testing.T) {
	for role, want := range map[string]int{RoleDriver: 1, RoleExecutor: 0} {
		var c collector
		c.warnOfEarlyExit(&v1.Pod{
			ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"spark-role": role, "spark-app-selector": "pi"}},
			Status: v1.PodStatus{Phase: v1.PodSucceeded, Conditions: []v1.PodCondition{
				{Type: v1alpha1.NoticePodCondition, Status: v1.ConditionTrue, LastProbeTime: metav1.Now()},
			}},
		})
		if len(c.tasks) != want {
			t.Errorf("%s: got %d warnings, want %d", role, len(c.tasks), want)
		}
	}
}
