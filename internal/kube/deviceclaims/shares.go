package deviceclaims

import (
	"slices"

	resourcev1 "k8s.io/api/resource/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
)

const gpuClass, memoryCapacity = "gpu.nvidia.com", "memory"

// gpuMemory returns the memory of a profile's devices if they are GPUs that claims share by memory, and otherwise nil. A
// claim that requests no memory gets such a GPU whole.
func (inv *Inventory) gpuMemory(p *profile) *capacity {
	i := slices.IndexFunc(p.capacities, func(c capacity) bool { return c.name == memoryCapacity && c.total > 0 && c.byDefault == c.total })
	if i < 0 || !p.shareable || !slices.Contains(p.classes, inv.extended[resource.GPU]) {
		return nil
	}
	return &p.capacities[i]
}

// GPUMemory returns the size of the smallest GPU of a node, or 0 unless claims can share all of its GPUs by memory.
func (inv *Inventory) GPUMemory(node string) (smallest int64) {
	inv.classify()
	for s := range inv.byNode[node] {
		for _, p := range s.profiles {
			switch memory := inv.gpuMemory(p); {
			case !slices.Contains(p.classes, inv.extended[resource.GPU]) || !inv.isCurrent(s):
			case memory == nil:
				return 0
			case smallest == 0 || memory.total < smallest:
				smallest = memory.total
			}
		}
	}
	return smallest
}

// shareOf returns the memory that a request takes from each of its GPUs. It returns 0 if the request is for whole devices.
func (inv *Inventory) shareOf(class string, requested quantities) (share int64) {
	if class == gpuClass && inv.mostOnANode(class) == 0 { // The scheduler then reports that no node shares its GPUs.
		return floor(requested[memoryCapacity])
	}
	var fitsShared, fitsWhole bool
	for _, p := range inv.profiles {
		switch memory := inv.gpuMemory(p); {
		case !slices.Contains(p.classes, class):
		case memory == nil:
			fitsWhole = fitsWhole || p.satisfies(requested)
		default:
			if amount, named := memory.requested(requested); named {
				share, fitsShared = max(share, amount, 1), fitsShared || p.satisfies(requested)
			}
		}
	}
	if fitsWhole && !fitsShared {
		return 0
	}
	return share
}

// DemandOfShares returns the demand of a claim for the same memory on count GPUs, or on one GPU if count is 0.
func (inv *Inventory) DemandOfShares(count int64, memory apiresource.Quantity) Demand {
	inv.classify()
	return inv.demandOf(&resourcev1.DeviceSubRequest{
		DeviceClassName: gpuClass, Count: count, Capacity: &resourcev1.CapacityRequirements{Requests: quantities{memoryCapacity: memory}},
	})
}

// AllocatedDemand is like Allocated, but also returns the claim's shares of GPUs.
func (inv *Inventory) AllocatedDemand(claim *resourcev1.ResourceClaim) (Demand, bool) {
	held, allocated := inv.Allocated(claim)
	d, request := Demand{Least: held, Most: held}, ""
	for _, r := range results(claim) {
		s, i := inv.find(deviceID{poolID{r.Driver, r.Pool}, r.Device})
		if s == nil || ptr.Deref(r.AdminAccess, false) || inv.gpuMemory(s.profiles[i]) == nil {
			continue
		}
		memory := inv.gpuMemory(s.profiles[i])
		share, _ := memory.requested(r.ConsumedCapacity)
		if share = max(share, 1); share >= memory.total {
			continue
		}
		if r.Request != request || len(d.shares) == 0 {
			d.shares, request = append(d.shares, gpupacking.Share{Memory: share}), r.Request
		}
		d.shares[len(d.shares)-1].Count++
		d.devices, d.shared = append(d.devices, r.Pool+"/"+r.Device), d.shared+gpupacking.Fraction(share, memory.total)
	}
	return d, allocated
}

// GPUs returns the shares in a demand, with the whole GPUs in the rest of the pod's request. It returns nil without shares.
func (d Demand) GPUs(request resource.Vector) *gpupacking.Demand {
	if len(d.shares) == 0 {
		return nil
	}
	return &gpupacking.Demand{Whole: int((request.Get(resource.GPU) - d.shared) / resource.WholeGPU), Shares: d.shares}
}

// OnGPUs returns the memory that the shares in a demand use on each GPU, or nil if a share is not allocated.
func (d Demand) OnGPUs() map[string]int64 {
	if len(d.devices) == 0 {
		return nil
	}
	used, rest := map[string]int64{}, d.devices
	for _, s := range d.shares {
		if len(rest) < s.Count {
			return nil
		}
		for _, device := range rest[:s.Count] {
			used[device] += s.Memory
		}
		rest = rest[s.Count:]
	}
	return used
}
