package dryrun

import (
	"maps"
	"slices"

	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/dynamic-resource-allocation/structured"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/utils/ptr"

	"muster.sh/muster/scheduler/gang"
)

// devices is the state of dynamic resource allocation in a dry run. A resource claim counts as deallocated if the dry
// run has removed all pods that use the claim. The claims of pods that the dry run has placed count as allocated.
type devices struct {
	fwk.SharedDRAManager
	removed   map[types.UID]bool
	allocated map[types.UID]*resourceapi.ResourceClaim
	// ended reports whether a pod counts as removed from the start.
	ended func(gang.PodID) bool
}

func newDevices(live fwk.SharedDRAManager) *devices {
	d := &devices{SharedDRAManager: live}
	d.reset()
	return d
}

func (d *devices) reset() {
	d.removed, d.allocated = map[types.UID]bool{}, map[types.UID]*resourceapi.ResourceClaim{}
}

// ResourceClaims implements fwk.SharedDRAManager.
func (d *devices) ResourceClaims() fwk.ResourceClaimTracker { return claims{d} }

// claims implements fwk.ResourceClaimTracker without changing the live tracker.
type claims struct{ *devices }

// simulated returns a resource claim with the allocation state that the claim has in the dry run.
func (c claims) simulated(claim *resourceapi.ResourceClaim) *resourceapi.ResourceClaim {
	if own := c.allocated[claim.UID]; own != nil {
		return own
	}
	users, changed := claim.Status.ReservedFor, *claim
	stays := func(user resourceapi.ResourceClaimConsumerReference) bool {
		return user.Resource != "pods" || !c.removed[user.UID] && !c.ended(gang.PodID(user.UID))
	}
	switch {
	case claim.Status.Allocation == nil:
		changed.Status.Allocation = c.SharedDRAManager.ResourceClaims().GetPendingAllocation(claim.UID)
	case len(users) > 0 && !slices.ContainsFunc(users, stays):
		changed.Status = resourceapi.ResourceClaimStatus{}
	}
	return &changed
}

// Get returns a claim in its simulated state.
func (c claims) Get(namespace, name string) (*resourceapi.ResourceClaim, error) {
	claim, err := c.SharedDRAManager.ResourceClaims().Get(namespace, name)
	if err != nil {
		return nil, err
	}
	return c.simulated(claim), nil
}

// List returns all claims in their simulated state.
func (c claims) List() ([]*resourceapi.ResourceClaim, error) {
	live, err := c.SharedDRAManager.ResourceClaims().List()
	all := slices.Collect(maps.Values(c.allocated))
	for _, claim := range live {
		if c.allocated[claim.UID] == nil {
			all = append(all, c.simulated(claim))
		}
	}
	return all, err
}

// GatherAllocatedState returns the devices and capacity that these claims hold.
func (c claims) GatherAllocatedState() (*structured.AllocatedState, error) {
	state := &structured.AllocatedState{
		AllocatedDevices: sets.New[structured.DeviceID](), AllocatedSharedDeviceIDs: sets.New[structured.SharedDeviceID](),
		AggregatedCapacity: structured.NewConsumedCapacityCollection(),
	}
	all, err := c.List()
	for _, claim := range all {
		if claim.Status.Allocation == nil {
			continue
		}
		for _, r := range claim.Status.Allocation.Devices.Results {
			switch id := structured.MakeDeviceID(r.Driver, r.Pool, r.Device); {
			case ptr.Deref(r.AdminAccess, false):
			case r.ShareID == nil:
				state.AllocatedDevices.Insert(id)
			default:
				state.AllocatedSharedDeviceIDs.Insert(structured.MakeSharedDeviceID(id, r.ShareID))
				state.AggregatedCapacity.Insert(structured.NewDeviceConsumedCapacity(id, r.ConsumedCapacity))
			}
		}
	}
	return state, err
}

// ListAllAllocatedDevices returns the devices that these claims hold, whole or in part.
func (c claims) ListAllAllocatedDevices() (sets.Set[structured.DeviceID], error) {
	state, err := c.GatherAllocatedState()
	for shared := range state.AllocatedSharedDeviceIDs {
		state.AllocatedDevices.Insert(shared.GetDeviceID())
	}
	return state.AllocatedDevices, err
}

// SignalClaimPendingAllocation records an allocation for the rest of the dry run.
func (c claims) SignalClaimPendingAllocation(uid types.UID, claim *resourceapi.ResourceClaim) error {
	c.allocated[uid] = claim
	return nil
}

// GetPendingAllocation returns nil, because Get and List show pending allocations as complete.
func (claims) GetPendingAllocation(types.UID) *resourceapi.AllocationResult { return nil }

// MaybeRemoveClaimPendingAllocation does nothing, because a dry run undoes no allocation.
func (claims) MaybeRemoveClaimPendingAllocation(types.UID, bool) bool { return false }

// AssumeClaimAfterAPICall does nothing, because a dry run makes no API calls.
func (claims) AssumeClaimAfterAPICall(*resourceapi.ResourceClaim) error { return nil }

// AssumedClaimRestore does nothing, because a dry run adds no claims to the assume cache.
func (claims) AssumedClaimRestore(_, _ string) {}
