package source

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podcharge"
)

func (v *view) expectHome(pod, want string) {
	v.t.Helper()
	if got := v.sync().pods[pod].Member.FormerHome; got != want {
		v.t.Errorf("the former home of %s is %q, want %q", pod, got, want)
	}
}

func TestARunningGangKeepsTheQueueOfItsNamespace(t *testing.T) {
	v := newView(t)
	first, late := newPod("first", inGroup("g"), on("n1")), newPod("late", inGroup("g"), on("n1"))
	v.setNamespace(first.Namespace, "old")
	v.setVolcano(newPodGroup("g", volcano.PodGroupSpec{}))
	v.setPod(newPod("first", inGroup("g")))
	v.setPod(newPod("late", inGroup("g")))
	v.setPod(newPod("named", label(v1alpha1.QueueLabel, "own")))
	v.setPod(newPod("named", label(v1alpha1.QueueLabel, "own"), on("n1")))
	v.setPod(first)

	v.setNamespace(first.Namespace, "new")
	v.expectStored(map[string]string{"first": "old"}, "")
	v.setNamespace(first.Namespace, "newer")
	v.setPod(late)
	v.expectStored(map[string]string{"late": "old"}, "")
	v.expectHome("late", "old")
	v.expectHome("named", "")

	v.removeQueue("old")
	v.expectStored(map[string]string{"first": "newer", "late": "newer"}, "")
	v.expectHome("late", "newer")

	v.removePod(first)
	v.removePod(late)
	v.setPod(newPod("again", inGroup("g"), on("n1")))
	v.expectHome("again", "")
}

func TestOnlyAChangeOfTheNamespaceStoresAFormerHome(t *testing.T) {
	for reason, want := range map[string]string{namespaceChanged: "old", quotaBypass: ""} {
		v := newView(t)
		v.setPod(newPod("p", inGroup("g"), on("n1"), func(p *v1.Pod) {
			p.Status.Conditions = []v1.PodCondition{{Type: v1alpha1.QueuePodCondition, Reason: reason, Message: "old"}}
		}))
		v.expectHome("p", want)
	}
}

func TestAPodWhoseQueueLabelIsRemovedWhileNoSchedulerLeadsStaysCharged(t *testing.T) {
	pod := newPod("p", on("n1"), func(p *v1.Pod) { p.Annotations = podcharge.Annotations(p, "team") })
	if got := classify(pod); got.kind != kindPod {
		t.Errorf("got %+v", got)
	}
}

func TestAChangeWhileNoSchedulerLeadsDoesNotMoveARunningPod(t *testing.T) {
	for named, want := range map[string]string{"other": "default", "default": ""} {
		v := newView(t)
		v.setPod(newPod("p", label(v1alpha1.QueueLabel, named), on("n1"), func(p *v1.Pod) {
			p.Annotations = podcharge.Annotations(p, "default")
		}))
		v.expectHome("p", want)
	}
}
