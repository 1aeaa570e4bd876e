package deviceclaims

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
)

// SetClaim adds or updates a ResourceClaim, and returns the nodes whose device capacity may have changed.
func (inv *Inventory) SetClaim(claim *resourcev1.ResourceClaim) []string {
	return inv.replaceClaim(types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name}, claim)
}

// RemoveClaim removes a ResourceClaim, and returns the nodes whose device capacity may have changed.
func (inv *Inventory) RemoveClaim(namespace, name string) []string {
	return inv.replaceClaim(types.NamespacedName{Namespace: namespace, Name: name}, nil)
}

// Claim returns a claim, or nil if it does not exist.
func (inv *Inventory) Claim(namespace, name string) *resourcev1.ResourceClaim {
	return inv.claims[types.NamespacedName{Namespace: namespace, Name: name}]
}

func (inv *Inventory) replaceClaim(key types.NamespacedName, claim *resourcev1.ResourceClaim) []string {
	wasTolerant := inv.tolerant > 0
	nodes := append(inv.countClaim(inv.claims[key], -1), inv.countClaim(claim, 1)...)
	if inv.claims[key] = claim; claim == nil {
		delete(inv.claims, key)
	}
	if wasTolerant != (inv.tolerant > 0) {
		return inv.Nodes()
	}
	return distinct(nodes)
}

// countClaim adds a ResourceClaim to the inventory's counters, or subtracts the claim if sign is negative. It returns
// the nodes on which the claim holds tainted devices.
func (inv *Inventory) countClaim(claim *resourcev1.ResourceClaim, sign int) (nodes []string) {
	if claim == nil {
		return nil
	}
	for i := range claim.Spec.Devices.Requests {
		for _, a := range alternatives(&claim.Spec.Devices.Requests[i]) {
			inv.tolerant += sign * len(a.Tolerations)
		}
	}
	for _, r := range results(claim) {
		id := deviceID{poolID{r.Driver, r.Pool}, r.Device}
		if inv.allocated[id] += sign; inv.allocated[id] == 0 {
			delete(inv.allocated, id)
		}
		if s, i := inv.find(id); s != nil && IsTainted(&s.Spec.Devices[i]) {
			nodes = append(nodes, s.node())
		}
	}
	return nodes
}

func results(claim *resourcev1.ResourceClaim) []resourcev1.DeviceRequestAllocationResult {
	if claim.Status.Allocation == nil {
		return nil
	}
	return claim.Status.Allocation.Devices.Results
}

// alternatives returns the ways to satisfy a device request. It returns no alternatives for a request for admin access,
// because such a request leaves the device available to other claims.
func alternatives(r *resourcev1.DeviceRequest) []resourcev1.DeviceSubRequest {
	e := r.Exactly
	switch {
	case e == nil:
		return r.FirstAvailable
	case ptr.Deref(e.AdminAccess, false):
		return nil
	}
	return []resourcev1.DeviceSubRequest{{
		DeviceClassName: e.DeviceClassName, AllocationMode: e.AllocationMode, Count: e.Count, Tolerations: e.Tolerations, Capacity: e.Capacity,
	}}
}

// Demand is the smallest and the largest amount of devices that ResourceClaims can use once they are allocated. Least
// and Most differ for requests with allocationMode All or with firstAvailable.
type Demand struct {
	Least, Most resource.Vector
	// shares holds the shares of GPUs, and shared is their part of the amounts. Until a share is allocated, it counts as a
	// fraction of the largest GPU. devices holds the GPUs of the allocated shares, in order.
	shares  []gpupacking.Share
	shared  int64
	devices []string
}

// Add returns the sum of two demands.
func (d Demand) Add(other Demand) Demand {
	return Demand{
		Least: d.Least.Add(other.Least), Most: d.Most.Add(other.Most),
		shares: slices.Concat(d.shares, other.shares), shared: d.shared + other.shared, devices: slices.Concat(d.devices, other.devices),
	}
}

// Demand returns the range of device amounts that a ResourceClaim or a ResourceClaimTemplate needs, based only on the
// spec.
func (inv *Inventory) Demand(spec *resourcev1.ResourceClaimSpec) Demand {
	inv.classify()
	var sum Demand
	for i := range spec.Devices.Requests {
		var d Demand
		for j, a := range alternatives(&spec.Devices.Requests[i]) {
			one := inv.demandOf(&a)
			if j > 0 {
				one = Demand{Least: lower(d.Least, one.Least), Most: upper(d.asWhole(), one.asWhole())}
			}
			d = one
		}
		sum = sum.Add(d)
	}
	return sum
}

// maxCount limits the device count of a request, so that sums do not overflow. The limit is higher than the number of
// devices that Kubernetes can allocate to one claim.
const maxCount = 1 << 10

func (inv *Inventory) demandOf(r *resourcev1.DeviceSubRequest) Demand {
	var requested quantities
	if r.Capacity != nil {
		requested = r.Capacity.Requests
	}
	each := inv.cheapest(r.DeviceClassName, requested)
	count := min(max(r.Count, 1), maxCount)
	d := Demand{Least: each.Scale(count), Most: each.Scale(count)}
	if memory := inv.shareOf(r.DeviceClassName, requested); memory > 0 {
		if !each.HasDeviceMemory() { // No GPU is large enough. Count the least amount, so that a lack of quota does not hide this cause.
			least := each.With(resource.GPU, 1)
			d.Least, d.Most = least, least
		}
		d.shares, d.shared = []gpupacking.Share{{Count: int(count), Memory: memory}}, d.Least.Get(resource.GPU)
	}
	if r.AllocationMode == resourcev1.DeviceAllocationModeAll {
		return Demand{Least: each, Most: d.asWhole().Scale(max(inv.mostOnANode(r.DeviceClassName), 1))}
	}
	return d
}

// asWhole returns the most that one request can use on GPUs of any size.
func (d Demand) asWhole() resource.Vector {
	if len(d.shares) == 0 {
		return d.Most
	}
	return d.Most.With(resource.GPU, int64(d.shares[0].Count)*resource.WholeGPU)
}

// cheapest returns the minimum resource amounts that the allocation of one device of a DeviceClass uses. If all devices
// of the class also belong to another class, the result includes the resource names of both classes.
func (inv *Inventory) cheapest(class string, requested quantities) resource.Vector {
	least, found := resource.Vector{}.With(inv.nameOf(class), resource.Unit(inv.nameOf(class))), false
	for _, p := range inv.profiles {
		if !slices.Contains(p.classes, class) || !p.satisfies(requested) {
			continue
		}
		v := inv.consumed(p, requested)
		if found {
			v = lower(least, v)
		}
		least, found = v, true
	}
	return least
}

func (inv *Inventory) mostOnANode(class string) int64 {
	if most, known := inv.largest[class]; known || inv.classes[class] == nil {
		return most
	}
	var local, shared int64
	for node, all := range inv.byNode {
		count := int64(0)
		for s := range all {
			for _, p := range s.profiles {
				if slices.Contains(p.classes, class) {
					count++
				}
			}
		}
		if node == "" {
			shared = count
		} else {
			local = max(local, count)
		}
	}
	inv.largest[class] = min(local+shared, resourcev1.AllocationResultsMaxSize)
	return inv.largest[class]
}

func lower(a, b resource.Vector) resource.Vector { return a.Sub(a.Sub(b).Positive()) }
func upper(a, b resource.Vector) resource.Vector { return a.Add(b.Sub(a).Positive()) }

// Resolve translates a pod's requests for the implicit extended resources that Kubernetes defines for each DeviceClass.
// It replaces each such request with the amounts that a ResourceClaim for that class would use.
func (inv *Inventory) Resolve(request resource.Vector) resource.Vector {
	resolved := request
	for _, a := range request.Extra {
		if class, ok := strings.CutPrefix(a.Name, resourcev1.ResourceDeviceClassPrefix); ok {
			inv.classify()
			resolved = resolved.With(a.Name, 0).Add(inv.cheapest(class, nil).Scale(min(a.Value, maxCount)))
		}
	}
	return resolved
}

// Allocated returns the amounts that a claim holds. It reports false if the claim is not allocated.
func (inv *Inventory) Allocated(claim *resourcev1.ResourceClaim) (resource.Vector, bool) {
	inv.classify()
	var sum resource.Vector
	for _, r := range results(claim) {
		if ptr.Deref(r.AdminAccess, false) {
			continue
		}
		var one resource.Vector
		if s, i := inv.find(deviceID{poolID{r.Driver, r.Pool}, r.Device}); s != nil {
			one = inv.consumed(s.profiles[i], r.ConsumedCapacity)
		} else if class := classOf(claim, r.Request); class != "" { // the driver has deleted the ResourceSlice that listed the device
			one = inv.cheapest(class, r.ConsumedCapacity)
		}
		sum = sum.Add(one)
	}
	return sum, claim.Status.Allocation != nil
}

// classOf returns the DeviceClass of one request in a claim. The name of the request has the form "<request>" or
// "<request>/<subrequest>".
func classOf(claim *resourcev1.ResourceClaim, request string) string {
	name, subrequest, _ := strings.Cut(request, "/")
	for i := range claim.Spec.Devices.Requests {
		r := &claim.Spec.Devices.Requests[i]
		for _, a := range alternatives(r) {
			if r.Name == name && a.Name == subrequest {
				return a.DeviceClassName
			}
		}
	}
	return ""
}

// ClaimNames returns the sorted names of a pod's ResourceClaims. It omits claims that have not been created from their
// template yet. It also omits the claim for the pod's extended resources, because the pod's requests already include
// those resources.
func ClaimNames(pod *v1.Pod) []string {
	var names []string
	for _, c := range pod.Spec.ResourceClaims {
		if c.ResourceClaimName != nil {
			names = append(names, *c.ResourceClaimName)
		}
	}
	for _, c := range pod.Status.ResourceClaimStatuses {
		if c.ResourceClaimName != nil {
			names = append(names, *c.ResourceClaimName)
		}
	}
	return distinct(names)
}

// Held returns the devices that a pod holds through allocated ResourceClaims. A claim that several pods share counts
// only for the first pod that uses the claim.
func (inv *Inventory) Held(pod *v1.Pod) resource.Vector {
	var sum resource.Vector
	for _, name := range ClaimNames(pod) {
		if c := inv.Claim(pod.Namespace, name); c != nil && len(c.Status.ReservedFor) > 0 && c.Status.ReservedFor[0].UID == pod.UID {
			amounts, _ := inv.Allocated(c)
			sum = sum.Add(amounts)
		}
	}
	return sum
}
