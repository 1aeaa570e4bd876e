package source

import (
	"slices"
	"strings"
	"testing"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
)

// setVolcano passes a Volcano PodGroup to the collector.
func (s *scenario) setVolcano(pg *volcano.PodGroup) {
	s.t.Helper()
	s.setGroup(volcanoGroups.declaration(object(s.t, pg, volcano.SchemeGroupVersion.WithKind("PodGroup"))))
}

func TestPodGroupIsAGangOnceBothItAndAPodOfOursAreThere(t *testing.T) {
	spec := volcano.PodGroupSpec{MinMember: 3, Queue: "train"}
	t.Run("the group first", func(t *testing.T) {
		s := newScenario(t)
		s.expect("synced")
		s.setVolcano(newPodGroup("g", spec))
		s.expect() // it may be another scheduler's
		s.setPod(newPod("p1", inGroup("g")))
		s.expect("gang podgroup/team/g; default 0..-1; min 3; queue train", "p1 is default of podgroup/team/g")
		s.setPod(newPod("p2", inGroup("g")))
		s.expect("p2 is default of podgroup/team/g")
	})
	t.Run("a pod first", func(t *testing.T) {
		s := newScenario(t)
		s.expect("synced")
		s.setPod(newPod("p1", inGroup("g")))
		s.expect("p1 is default of podgroup/team/g")
		s.setVolcano(newPodGroup("g", spec))
		s.expect("gang podgroup/team/g; default 0..-1; min 3; queue train")
	})
	t.Run("the group first, with no other scheduler of groups", func(t *testing.T) {
		s := newScenario(t)
		s.emptyGroups = true
		s.expect("synced")
		s.setVolcano(newPodGroup("g", spec))
		s.expect("gang podgroup/team/g; min 3; queue train")
		s.setPod(newPod("p1", inGroup("g")))
		s.expect("gang podgroup/team/g; default 0..-1; min 3; queue train", "p1 is default of podgroup/team/g")
	})
	t.Run("pods of another scheduler", func(t *testing.T) {
		s := newScenario(t)
		s.take()
		s.setVolcano(newPodGroup("g", spec))
		s.setPod(newPod("p1", inGroup("g"), scheduledBy("volcano"), on("n1")))
		s.expect("p1 on n1")
	})
}

// KubeRay and mpi-operator set Volcano's scheduler name, regardless of the pod templates.
func TestPodsOfEachNameThatIsServedAreMembersOfOneGang(t *testing.T) {
	s := newScenario(t)
	s.schedulerNames = append(s.schedulerNames, "volcano")
	s.take()
	s.setVolcano(newPodGroup("ray-rc-pg", volcano.PodGroupSpec{MinMember: 2}))
	s.setPod(newPod("head", inGroup("ray-rc-pg"), scheduledBy("volcano"), annotation("volcano.sh/task-spec", "headgroup")))
	s.expect("gang podgroup/team/ray-rc-pg; headgroup 0..-1; min 2", "head is headgroup of podgroup/team/ray-rc-pg")
	s.setPod(newPod("other", inGroup("ray-rc-pg"), annotation("volcano.sh/task-spec", "headgroup")))
	s.expect("other is headgroup of podgroup/team/ray-rc-pg")
	s.setPod(newPod("stranger", inGroup("ray-rc-pg"), scheduledBy("yunikorn"), on("n1")))
	s.expect("stranger on n1")
}

func TestPodGroupsTasksAreItsRoles(t *testing.T) {
	s := newScenario(t)
	s.take()
	need := v1.ResourceList{v1.ResourceCPU: resource.MustParse("6"), "nvidia.com/gpu": resource.MustParse("2")}
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{
		MinMember: 3, MinTaskMember: map[string]int32{"worker": 2, "ps": 1}, MinResources: &need,
	}))
	s.setPod(newPod("p", inGroup("g"), annotation("volcano.sh/task-spec", "worker")))
	s.expect("gang podgroup/team/g; ps 1..-1; worker 2..-1; min 3; needs cpu=6 nvidia.com/gpu=2", "p is worker of podgroup/team/g")
	s.setPod(newPod("q", inGroup("g"), annotation("volcano.sh/task-spec", "evaluator")))
	s.expect("gang podgroup/team/g; evaluator 0..-1; ps 1..-1; worker 2..-1; min 3; needs cpu=6 nvidia.com/gpu=2", "q is evaluator of podgroup/team/g")
}

// This is the PodGroup that Volcano's job controller writes for its example/job.yaml. Three of six replicas are enough,
// and the resources include ResourceQuota names.
func TestTasksDoNotBindWhereTheMinimumIsSmaller(t *testing.T) {
	need := v1.ResourceList{
		"count/pods": resource.MustParse("3"), "cpu": resource.MustParse("3"), "pods": resource.MustParse("3"), "requests.cpu": resource.MustParse("3"),
		"limits.cpu": resource.MustParse("9"), "limits.memory": resource.MustParse("9Gi"), "limits.example.com/licence": resource.MustParse("9"),
	}
	s := newScenario(t)
	s.take()
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 3, MinTaskMember: map[string]int32{"work": 6}, MinResources: &need, Queue: "default"}))
	s.setPod(newPod("p", inGroup("g"), annotation("volcano.sh/task-spec", "work")))
	s.expect("gang podgroup/team/g; work 0..-1; min 3; needs cpu=3 pods=3", "p is work of podgroup/team/g")
}

func TestRequestsInMinResourcesCountUnlessThePlainNameIsSet(t *testing.T) {
	for _, name := range []v1.ResourceName{"cpu", "ephemeral-storage", "hugepages-2Mi", "nvidia.com/gpu", "deviceclass.resource.kubernetes.io/gpu"} {
		two, nine := resource.MustParse("2"), resource.MustParse("9")
		for _, list := range []v1.ResourceList{{"requests." + name: two, "limits." + name: nine}, {name: two, "requests." + name: nine}} {
			var d declaration
			err := setMinimum(&d, 1, list)
			if got, want := d.gang.MinResources.String(), vector(v1.ResourceList{name: two}).String(); err != nil || got != want || len(d.notes) > 0 {
				t.Errorf("%v: got %s with notes %q and error %v, want %s", list, got, d.notes, err, want)
			}
		}
	}
}

func TestInvalidNameInMinResourcesIsReported(t *testing.T) {
	s := newScenario(t, newPod("p", inGroup("g")))
	need := v1.ResourceList{"cpus": resource.MustParse("2"), "requests.gpu": resource.MustParse("2")}
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinResources: &need}))
	s.expectNotice("spec.minResources[cpus] is ignored", "spec.minResources[requests.gpu] is ignored")
}

func TestAPodGroupHasThePriorityOfItsClass(t *testing.T) {
	s := newScenario(t)
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 1, PriorityClassName: "high"}))
	s.setPod(newPod("p", inGroup("g")))
	priority := func() *int64 {
		t.Helper()
		events, _ := s.take()
		for _, e := range events {
			if set, ok := e.(core.GangSet); ok {
				return set.Gang.Priority
			}
		}
		t.Fatal("no gang was emitted")
		return nil
	}
	if p := priority(); p != nil {
		t.Errorf("priority %d of a class that does not exist", *p)
	}
	s.setPriority("high", 1000)
	if p := priority(); p == nil || *p != 1000 {
		t.Errorf("priority %v, want 1000", p)
	}
}

func TestPodGroupWithZeroMinimumStartsWithItsFirstPod(t *testing.T) {
	s := newScenario(t)
	s.take()
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{}))
	s.setPod(newPod("p", inGroup("g")))
	s.expect("gang podgroup/team/g; default 0..-1; min 1", "p is default of podgroup/team/g")
}

func TestInvalidPodGroupIsRefusedUntilFixed(t *testing.T) {
	less := v1.ResourceList{v1.ResourceCPU: resource.MustParse("-1")}
	for name, c := range map[string]struct {
		spec volcano.PodGroupSpec
		want string
	}{
		"a negative minMember": {
			spec: volcano.PodGroupSpec{MinMember: -2},
			want: "spec.minMember=-2 is negative; set it to the number of pods that start together",
		},
		"a negative task": {
			spec: volcano.PodGroupSpec{MinTaskMember: map[string]int32{"ps": -1}},
			want: "spec.minTaskMember[ps]=-1 is negative; set it to the number of pods of the task that start together",
		},
		"negative resources": {
			spec: volcano.PodGroupSpec{MinResources: &less},
			want: "spec.minResources[cpu]=-1 is negative; set it to the group's total request, or leave it out",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t)
			s.setPod(newPod("p", inGroup("g")))
			s.take()
			s.setVolcano(newPodGroup("g", c.spec))
			s.expect("refused podgroup/team/g: " + c.want)
			s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 1}))
			s.expect("gang podgroup/team/g; default 0..-1; min 1")
		})
	}
}

func TestPodGroupStatusChangeIsNotEmitted(t *testing.T) {
	s := newScenario(t)
	s.setPod(newPod("p", inGroup("g")))
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 1}))
	s.take()
	pg := newPodGroup("g", volcano.PodGroupSpec{MinMember: 1})
	pg.Status.Phase = volcano.PodGroupRunning
	s.setVolcano(pg)
	s.expect()
}

func TestDeletedPodGroupEndsItsGang(t *testing.T) {
	s := newScenario(t)
	pg := newPodGroup("g", volcano.PodGroupSpec{MinMember: 1})
	s.setVolcano(pg)
	s.setVolcano(newPodGroup("others", volcano.PodGroupSpec{}))
	s.setPod(newPod("p", inGroup("g")))
	s.take()
	s.removeGroup("podgroup/team/g")
	s.expect("gone podgroup/team/g")
	s.setVolcano(pg)
	s.expect("gang podgroup/team/g; default 0..-1; min 1")
	s.removeGroups(kindPodGroup) // the CRD was removed
	s.expect("gone podgroup/team/g")
	s.removePod(newPod("p", inGroup("g")))
	s.expect("p Deleted")
	if len(s.groups) != 0 {
		t.Fatalf("kept %v", s.groups)
	}
}

func TestEndedPodsOfAGroupAreCountedWhileTheyExist(t *testing.T) {
	done, failed := newPod("done", inGroup("g"), on("n"), phaseOf(v1.PodSucceeded)), newPod("failed", inGroup("g"), on("n"), phaseOf(v1.PodFailed))
	s := newScenario(t, done) // ended before the start
	s.setPod(newPod("failed", inGroup("g"), on("n")))
	s.setPod(failed)
	if ok, bad := s.ended("podgroup/team/g"); ok != 1 || bad != 1 {
		t.Fatalf("%d succeeded, %d failed", ok, bad)
	}
	s.removePod(done)
	s.removePod(failed)
	if ok, bad := s.ended("podgroup/team/g"); ok != 0 || bad != 0 || len(s.groups) != 0 {
		t.Fatalf("%d succeeded, %d failed, kept %v", ok, bad, s.groups)
	}
}

// The scheduler may start after part of a group has already succeeded.
func TestMembersOfAPodGroupThatHaveSucceededBeforeTheStartAreNotWaitedFor(t *testing.T) {
	task := func(name, role string, phase v1.PodPhase) *v1.Pod {
		return newPod(name, inGroup("g"), annotation("volcano.sh/task-spec", role), on("n"), phaseOf(phase))
	}
	group := newPodGroup("g", volcano.PodGroupSpec{MinMember: 4, MinTaskMember: map[string]int32{"ps": 1, "worker": 2}})
	s := newScenario(t, task("w1", "worker", v1.PodRunning), task("w2", "worker", v1.PodSucceeded), task("ps", "ps", v1.PodSucceeded), task("lost", "worker", v1.PodFailed))
	s.setVolcano(group)
	s.expect("w1 on n is worker of podgroup/team/g", "synced", "gang podgroup/team/g; ps 0..-1; worker 1..-1; min 2")

	// The core observes the ends of these two pods itself.
	s.setPod(task("w3", "worker", v1.PodRunning))
	s.setPod(task("w1", "worker", v1.PodFailed))
	s.setPod(task("w3", "worker", v1.PodSucceeded))
	s.expect("w3 on n is worker of podgroup/team/g", "w1 Failed", "w3 Succeeded", "wake podgroup/team/g at 3s")
	s.setPod(task("retry", "worker", v1.PodRunning))
	s.expect("retry on n is worker of podgroup/team/g")

	// A pod that arrives after all members have succeeded starts a new run of the whole group.
	s.setPod(task("retry", "worker", v1.PodSucceeded))
	s.expect("retry Succeeded", "wake podgroup/team/g at 3s")
	s.setPod(task("again", "worker", v1.PodRunning))
	s.expect("gang podgroup/team/g; ps 1..-1; worker 2..-1; min 4", "again on n is worker of podgroup/team/g")
}

func TestEarlierRunOfPodGroupIsNotCounted(t *testing.T) {
	s := newScenario(t, newPod("p", inGroup("g")), newPod("p1", inGroup("g"), on("n"), phaseOf(v1.PodSucceeded)), newPod("p2", inGroup("g"), on("n"), phaseOf(v1.PodSucceeded)))
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 2}))
	s.expect("p is default of podgroup/team/g", "synced", "gang podgroup/team/g; default 0..-1; min 2")
}

func TestAMissingPriorityClassIsReported(t *testing.T) {
	s := newScenario(t)
	s.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 1, PriorityClassName: "hihg"}))
	s.setPod(newPod("p", inGroup("g")))
	if got := s.notices(); len(got) != 1 || !strings.Contains(got[0], `PriorityClass "hihg" does not exist`) {
		t.Errorf("the notices are %q", got)
	}
}

func TestFlavorsOfPodsApplyIfAControllersPodGroupHasNone(t *testing.T) {
	for own, want := range map[string]string{"": "h100", "a100": "a100"} {
		s, pg := newScenario(t), &volcano.PodGroup{}
		pg.Namespace, pg.Name, pg.OwnerReferences = "team", "g", newPod("p", ownedBy("RayJob", "ray", "1")).OwnerReferences
		if pg.Status.Phase = volcano.PodGroupPending; own != "" {
			pg.Annotations = map[string]string{v1alpha1.FlavorsAnnotation: own}
		}
		s.setVolcano(pg)
		s.setPod(newPod("p", inGroup("g"), annotation(v1alpha1.FlavorsAnnotation, "h100")))
		if got := s.groups["podgroup/team/g"].emitted.(core.GangSet).Gang.Flavors; !slices.Equal(got, []string{want}) {
			t.Errorf("the gang has the flavors %v, want %s", got, want)
		}
	}
}
