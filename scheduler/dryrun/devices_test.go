package dryrun

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

func TestClaimsOfEndedPodsCauseNoEviction(t *testing.T) {
	pods := map[gang.PodID]*v1.Pod{}
	for _, phase := range []v1.PodPhase{v1.PodPending, v1.PodRunning, v1.PodSucceeded, v1.PodFailed} {
		pods[gang.PodID(phase)] = &v1.Pod{Status: v1.PodStatus{Phase: phase}}
	}
	c := &Checker{cluster: newCluster(nil, nil), pod: func(id gang.PodID) *v1.Pod { return pods[id] }}
	for user, ended := range map[types.UID]bool{"Pending": false, "Running": false, "Succeeded": true, "Failed": true, "deleted": true} {
		for name, check := range map[string]preemption.Check{
			"choose": {Alternatives: &preemption.Alternatives{}}, "verify": {Victims: []gang.PodID{"other"}}, "start": {},
		} {
			for _, kind := range []string{"pods", "podgroups"} {
				c.cluster.devices.ended = c.endedPods(&check)
				got := claims{c.cluster.devices}.simulated(&resourceapi.ResourceClaim{Status: resourceapi.ResourceClaimStatus{
					Allocation: &resourceapi.AllocationResult{}, ReservedFor: []resourceapi.ResourceClaimConsumerReference{{Resource: kind, UID: user}},
				}})
				if free := got.Status.Allocation == nil; free != (ended && name != "start" && kind == "pods") {
					t.Errorf("%s, reserved for %s %s: free = %t", name, kind, user, free)
				}
			}
		}
	}
}
