package plugin

import (
	"context"
	"slices"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/dynamic-resource-allocation/structured"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/kube/deviceclaims"
	"muster.sh/muster/scheduler/core"
)

// kube-scheduler's allocator gives a share the first GPU that has room. That splits empty GPUs, and can take the only GPU on
// which another reserved pod fits. The allocator has no preferences, so Muster hides the other GPUs of the planned node
// behind a pending allocation while PreFilter copies the allocated devices. If the claim's selectors reject the chosen
// GPUs, the member roams in its next cycle, and then sees all GPUs.

// hidingClaim is the UID of that pending allocation. Scheduling cycles run one at a time.
const hidingClaim types.UID = "muster-hidden-gpus"

// RunPreFilterPlugins restricts a member with shares to the GPUs that suit it best.
func (g guarded) RunPreFilterPlugins(
	ctx context.Context, state fwk.CycleState, pod *v1.Pod,
) (*fwk.PreFilterResult, *fwk.Status, sets.Set[string]) {
	if hidden := g.gpusToHide(pod); len(hidden) > 0 {
		claim, claims := &resourcev1.ResourceClaim{}, g.SharedDRAManager().ResourceClaims()
		// The tracker needs the name of a claim that exists.
		claim.UID, claim.Namespace, claim.Name = hidingClaim, pod.Namespace, deviceclaims.ClaimNames(pod)[0]
		claim.Status.Allocation = &resourcev1.AllocationResult{Devices: resourcev1.DeviceAllocationResult{Results: hidden}}
		if claims.SignalClaimPendingAllocation(hidingClaim, claim) == nil { // Otherwise PreFilter reports the missing claim.
			defer claims.MaybeRemoveClaimPendingAllocation(hidingClaim, true)
		}
	}
	return g.Framework.RunPreFilterPlugins(ctx, state, pod)
}

func (g guarded) gpusToHide(pod *v1.Pod) []resourcev1.DeviceRequestAllocationResult {
	if len(deviceclaims.ClaimNames(pod)) == 0 {
		return nil
	}
	place, planned := g.board.Placement(idOf(pod))
	held := g.board.Held(place.Node)
	hasShares := slices.ContainsFunc(held, func(h core.Held) bool { return h.Claimant == idOf(pod) && h.GPUs != nil })
	if !planned || place.Roams || !hasShares {
		return nil
	}
	gpus := g.sharedGPUs(place.Node)
	chosen := core.ChooseGPUs(idOf(pod), held, on(g, place.Node), gpus.size, gpus.free)
	var hidden []resourcev1.DeviceRequestAllocationResult
	for i, device := range gpus.devices {
		if chosen != nil && !slices.Contains(chosen, i) {
			hidden = append(hidden, device)
		}
	}
	return hidden
}

// nodeGPUs holds the usable shared GPUs of a node, with their free memory and the size of the smallest one.
type nodeGPUs struct {
	devices []resourcev1.DeviceRequestAllocationResult
	free    []int64
	size    int64
}

func (g guarded) sharedGPUs(node string) (gpus nodeGPUs) {
	const reads = 100 // A read fails if a claim changes at the same time.
	var allocated *structured.AllocatedState
	for i := 0; i < reads && allocated == nil; i++ {
		allocated, _ = g.SharedDRAManager().ResourceClaims().GatherAllocatedState()
	}
	all, err := g.SharedDRAManager().ResourceSlices().ListWithDeviceTaintRules()
	if allocated == nil || err != nil {
		return gpus
	}
	for _, s := range all {
		if ptr.Deref(s.Spec.NodeName, "") == node {
			gpus.add(s, allocated)
		}
	}
	return gpus
}

func (n *nodeGPUs) add(s *resourcev1.ResourceSlice, allocated *structured.AllocatedState) {
	for i := range s.Spec.Devices {
		d := &s.Spec.Devices[i]
		memory, id := d.Capacity["memory"].Value, structured.MakeDeviceID(s.Spec.Driver, s.Spec.Pool.Name, d.Name)
		free := memory.Value()
		if free == 0 || !ptr.Deref(d.AllowMultipleAllocations, false) || deviceclaims.IsTainted(d) || allocated.AllocatedDevices.Has(id) {
			continue
		}
		if n.size == 0 || free < n.size {
			n.size = free
		}
		if used := allocated.AggregatedCapacity[id]["memory"]; used != nil {
			free -= used.Value()
		}
		n.free = append(n.free, free)
		n.devices = append(n.devices, resourcev1.DeviceRequestAllocationResult{Driver: s.Spec.Driver, Pool: s.Spec.Pool.Name, Device: d.Name})
	}
}
