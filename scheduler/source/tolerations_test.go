package source

import (
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/scheduler/gang"
)

func TestExecutorsTolerateTheirGPUsUntilAPodShowsOtherwise(t *testing.T) {
	s := newScenario(t)
	s.setPod(newPod("d", driverOf("app")))
	s.confRead("uid-d", conf{properties: properties(1) + "\nspark.executor.resource.gpu.amount=1\nspark.executor.resource.gpu.vendor=nvidia.com\n"})
	tolerates := func() bool {
		return slices.ContainsFunc(s.apps["spark/team/app"].posted.Roles[1].Shape.Tolerations, func(t gang.Toleration) bool { return t.Key == "nvidia.com/gpu" })
	}
	if !tolerates() {
		t.Error("the executors lack the toleration")
	}
	plain := newPod("plain")
	plain.Spec.Containers[0].Resources.Limits = v1.ResourceList{"nvidia.com/gpu": apiresource.MustParse("1")}
	if s.setPod(plain); tolerates() {
		t.Error("the executors have a toleration that admission does not add")
	}
}
