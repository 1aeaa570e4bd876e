package source

import (
	"slices"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/scheduler/core"
)

func gatedBy(names ...string) podOption {
	return func(p *v1.Pod) {
		for _, name := range names {
			p.Spec.SchedulingGates = append(p.Spec.SchedulingGates, v1.PodSchedulingGate{Name: name})
		}
	}
}

func TestGangNamesTheGatesOfItsPods(t *testing.T) {
	const id = "job/team/j/1"
	v := newView(t)
	v.setPod(newPod("a", ofJob("2"), gatedBy("quota", "approval")))
	v.setPod(newPod("b", ofJob("2"), gatedBy("quota")))
	v.expectGang(id, "default 0..-1; min 2; gates approval,quota")
	v.setPod(newPod("a", ofJob("2")))
	v.expectGang(id, "default 0..-1; min 2; gates quota")
	v.removePod(newPod("b", ofJob("2")))
	v.expectGang(id, "default 0..-1; min 2")
}

func TestApplicationNamesTheGateOfItsDriver(t *testing.T) {
	v := newView(t)
	v.setPod(newPod("d", driverOf("app"), gatedBy("quota")))
	v.settings("d", 1)
	if got := v.sync().gangs["spark/team/app"].Gates; !slices.Equal(got, []string{"quota"}) {
		t.Errorf("the gates are %v", got)
	}
	v.setPod(newPod("d", driverOf("app")))
	if got := v.sync().gangs["spark/team/app"].Gates; got != nil {
		t.Errorf("the gates are %v after their removal", got)
	}
}

func TestGangNamesAMissingClaimTemplate(t *testing.T) {
	v, template := newView(t), "typo"
	v.setPod(newPod("a", ofJob("1"), func(p *v1.Pod) {
		p.Spec.ResourceClaims = []v1.PodResourceClaim{{Name: "gpu", ResourceClaimTemplateName: &template}}
	}))
	v.expectGang("job/team/j/1", "default 0..-1; min 1; gates ResourceClaimTemplate typo")
}

func TestTheRuntimeOfARunningJobCanBeRaised(t *testing.T) {
	s := newScenario(t)
	for _, runtime := range []time.Duration{time.Second, time.Hour} {
		s.setPod(newPod("a", ofJob("1"), on("n1"), annotation("muster.sh/runtime", runtime.String())))
		if events, _ := s.take(); !slices.ContainsFunc(events, func(e core.Event) bool {
			set, is := e.(core.GangSet)
			return is && set.Gang.Runtime == runtime
		}) {
			t.Errorf("got %v, want a gang with the runtime %s", events, runtime)
		}
	}
}

func TestAnEditOfAWaitingPodChangesItsGang(t *testing.T) {
	s := newScenario(t)
	for _, flavor := range []string{"typo", "h100"} {
		s.setPod(newPod("a", ofJob("1"), func(p *v1.Pod) { p.Annotations["muster.sh/flavors"] = flavor }))
		if events, _ := s.take(); !slices.ContainsFunc(events, func(e core.Event) bool {
			set, is := e.(core.GangSet)
			return is && slices.Equal(set.Gang.Flavors, []string{flavor})
		}) {
			t.Errorf("got %v, want a gang with the flavor %s", events, flavor)
		}
	}
}
