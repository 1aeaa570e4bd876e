package run

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"
	fwk "k8s.io/kube-scheduler/framework"
)

// slowAllocation reports a pending allocation for a number of reads.
type slowAllocation struct {
	fwk.ResourceClaimTracker
	reads int
}

func (*slowAllocation) Get(string, string) (*resourceapi.ResourceClaim, error) {
	return &resourceapi.ResourceClaim{}, nil
}

func (s *slowAllocation) GetPendingAllocation(types.UID) *resourceapi.AllocationResult {
	if s.reads == 0 {
		return nil
	}
	s.reads--
	return &resourceapi.AllocationResult{}
}

func TestAMemberAwaitsTheAllocationOfASharedClaim(t *testing.T) {
	pod := &v1.Pod{Spec: v1.PodSpec{ResourceClaims: []v1.PodResourceClaim{{ResourceClaimName: new("shared")}}}}
	for _, reads := range []int{0, 3} {
		claims := &slowAllocation{reads: reads}
		if retries := awaitAllocation(t.Context(), claims, pod); retries != (reads > 0) || claims.reads > 0 {
			t.Errorf("pending for %d reads: retries = %v, with %d reads left", reads, retries, claims.reads)
		}
	}
}
