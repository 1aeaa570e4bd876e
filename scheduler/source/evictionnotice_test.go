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

func TestCancellingAJobEndsItsNotice(t *testing.T) {
	for name, cancel := range map[string]func(*view){
		"suspended": func(v *view) { v.setJob(newJob("a", 1, 1, suspended)) },
		"deleted":   func(v *view) { v.removeJob("a") },
	} {
		v := newView(t)
		for _, job := range []string{"a", "b"} {
			p := newPod(job, inGroup(job), ownedByJob(job, job))
			p.Status.Conditions = []v1.PodCondition{{Type: v1alpha1.NoticePodCondition, Status: v1.ConditionTrue, LastProbeTime: metav1.Now()}}
			v.setJob(newJob(job, 1, 1))
			v.setPod(p)
		}
		if cancel(v); !v.sync().pods["a"].Member.Checkpointed || v.pods["b"].Member.Checkpointed {
			t.Errorf("%s: got %+v and %+v, want only the first notice to end", name, v.pods["a"].Member, v.pods["b"].Member)
		}
	}
}
