// Package zones publishes the available resources of a node's NUMA zones as a NodeResourceTopology.
package zones

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2"
	"github.com/k8stopologyawareschedwg/podfingerprint"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	config "k8s.io/kubelet/config/v1beta1"
	podresources "k8s.io/kubelet/pkg/apis/podresources/v1"
	"k8s.io/utils/cpuset"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpureport"
	"muster.sh/muster/internal/host/kubelet"

	vector "muster.sh/muster/internal/resource"
)

// Topology returns the NodeResourceTopology of a node, with the resources of each NUMA zone and the kubelet's policies.
// It includes only resources that the kubelet allocates per zone: exclusive CPUs, memory that is reserved in a specific
// zone, and devices with a known zone.
func Topology(
	node string, machine *devices.Inventory, policies *config.KubeletConfiguration, held kubelet.Holdings,
) *v1alpha2.NodeResourceTopology {
	b := newLedger(machine)
	b.addAllocatable(held.Allocatable)
	for _, pod := range held.Pods {
		for _, container := range pod.Containers {
			b.addUsage(container)
		}
	}
	return &v1alpha2.NodeResourceTopology{
		ObjectMeta: metav1.ObjectMeta{Name: node},
		Attributes: slices.Concat(attributes(machine, policies, held.Pods), b.listDevices(unknownZone), unhealthy(machine, unknownZone)),
		Zones:      b.zones(),
	}
}

func attributes(machine *devices.Inventory, k *config.KubeletConfiguration, pods []*podresources.PodResources) v1alpha2.AttributeList {
	f := podfingerprint.NewFingerprint(len(pods))
	for _, pod := range pods {
		_ = f.Add(pod.Namespace, pod.Name) // never returns an error
	}
	all := map[string]string{
		v1alpha1.TopologyPolicyAttribute:  k.TopologyManagerPolicy,
		v1alpha1.TopologyScopeAttribute:   k.TopologyManagerScope,
		v1alpha1.TopologyOptionsAttribute: options(k.TopologyManagerPolicyOptions),
		v1alpha1.CPUPolicyAttribute:       k.CPUManagerPolicy,
		v1alpha1.CPUOptionsAttribute:      options(k.CPUManagerPolicyOptions),
		v1alpha1.MemoryPolicyAttribute:    k.MemoryManagerPolicy,
		v1alpha1.CPUsPerCoreAttribute:     strconv.Itoa(machine.CPUsPerCore),
		gpureport.IdentitiesAttribute:     identities(machine),
		podfingerprint.Attribute:          f.Sign(),
		podfingerprint.AttributeMethod:    podfingerprint.MethodAll,
	}
	var list v1alpha2.AttributeList
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if all[name] != "" {
			list = append(list, v1alpha2.AttributeInfo{Name: name, Value: all[name]})
		}
	}
	return list
}

// identities returns the value of gpureport.IdentitiesAttribute, or "" if the node has no GPUs.
func identities(machine *devices.Inventory) string {
	if len(machine.GPUs) == 0 {
		return ""
	}
	byUUID := map[string]gpureport.Identity{}
	for _, gpu := range machine.GPUs {
		byUUID[gpu.UUID] = gpureport.Identity{Index: gpu.Index, Model: gpu.Name}
		for _, part := range gpu.Parts {
			byUUID[part.UUID] = byUUID[gpu.UUID]
		}
	}
	text, _ := json.Marshal(byUUID) // cannot fail for strings and numbers
	return string(text)
}

func options(all map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		pairs = append(pairs, name+"="+all[name])
	}
	return strings.Join(pairs, ",")
}

// amount is a zone's quantity of one resource, in CPUs, bytes or devices.
type amount struct{ capacity, allocatable, available int64 }

// ledger tracks the total and available resources of each zone.
type ledger struct {
	machine *devices.Inventory
	order   []int // zone IDs
	cpus    map[int]cpuset.CPUSet
	amounts map[int]map[string]*amount
	devices map[string]map[string]*device // by resource and name
}

// device is a device that the kubelet can allocate.
type device struct {
	zone  int // unknownZone if the zone is not known
	taken bool
}

const (
	// gpuResource is the extended resource name for GPUs.
	gpuResource = vector.GPU

	unknownZone = -1
	// maxListed is the maximum number of devices of a resource that are listed by name.
	maxListed = 128
)

func newLedger(machine *devices.Inventory) *ledger {
	b := &ledger{
		machine: machine, cpus: map[int]cpuset.CPUSet{}, amounts: map[int]map[string]*amount{},
		devices: map[string]map[string]*device{},
	}
	for _, z := range machine.Zones {
		cpus, _ := cpuset.Parse(z.CPUs) // the inventory has validated the list
		b.order, b.cpus[z.ID], b.amounts[z.ID] = append(b.order, z.ID), cpus, map[string]*amount{}
	}
	return b
}

// of returns a zone's amount of a resource. For an unknown zone, it returns a throwaway value.
func (b *ledger) of(zone int, name string) *amount {
	resources := b.amounts[zone]
	if resources == nil {
		return &amount{}
	}
	if resources[name] == nil {
		resources[name] = &amount{}
	}
	return resources[name]
}

// addAllocatable records the resources that the kubelet can allocate.
func (b *ledger) addAllocatable(all *podresources.AllocatableResourcesResponse) {
	b.addCPUs(all.CpuIds)
	for _, block := range all.Memory {
		for _, zone := range numbers(block.Topology) {
			a := b.of(zone, block.MemoryType)
			a.allocatable += int64(block.Size)
			a.available += int64(block.Size)
		}
	}
	for _, z := range b.machine.Zones {
		if len(all.Memory) > 0 {
			b.of(z.ID, string(corev1.ResourceMemory)).capacity = z.Memory
			for kB, bytes := range z.HugePages {
				b.of(z.ID, corev1.ResourceHugePagesPrefix+resource.NewQuantity(kB<<10, resource.BinarySI).String()).capacity = bytes
			}
		}
	}
	for _, d := range all.Devices {
		if b.devices[d.ResourceName] == nil {
			b.devices[d.ResourceName] = map[string]*device{}
		}
		zone := append(numbers(d.Topology), unknownZone)[0]
		a := b.of(zone, d.ResourceName)
		for _, id := range d.DeviceIds {
			if b.devices[d.ResourceName][id] == nil { // a device can be listed once for each of its zones
				b.devices[d.ResourceName][id] = &device{zone: zone}
				a.capacity, a.allocatable, a.available = a.capacity+1, a.allocatable+1, a.available+1
			}
		}
	}
}

// addCPUs records the CPUs that can be allocated exclusively. If there are none, pods share all CPUs regardless of
// zone.
func (b *ledger) addCPUs(ids []int64) {
	if len(ids) == 0 {
		return
	}
	for _, zone := range b.order {
		if b.cpus[zone].IsEmpty() {
			continue
		}
		n := int64(b.cpus[zone].Intersection(setOf(ids)).Size())
		*b.of(zone, string(corev1.ResourceCPU)) = amount{int64(b.cpus[zone].Size()), n, n}
	}
}

// addUsage records the resources that are allocated to a container.
func (b *ledger) addUsage(c *podresources.ContainerResources) {
	own := setOf(c.CpuIds)
	for _, zone := range b.order {
		if n := int64(b.cpus[zone].Intersection(own).Size()); n > 0 {
			b.of(zone, string(corev1.ResourceCPU)).available -= n
		}
	}
	for _, block := range c.Memory {
		left := int64(block.Size)
		for _, zone := range numbers(block.Topology) { // a memory block that spans several zones fills the zones with the lowest IDs first
			a := b.of(zone, block.MemoryType)
			part := min(left, max(a.available, 0))
			a.available -= part
			left -= part
		}
	}
	for _, d := range c.Devices {
		for _, id := range d.DeviceIds {
			if dev := b.devices[d.ResourceName][id]; dev != nil && !dev.taken {
				dev.taken = true
				b.of(dev.zone, d.ResourceName).available--
			}
		}
	}
}

func (b *ledger) zones() v1alpha2.ZoneList {
	list := v1alpha2.ZoneList{}
	for _, z := range b.machine.Zones {
		zone := v1alpha2.Zone{Name: zoneName(z.ID), Type: "Node"}
		if z.CPUs != "" {
			zone.Attributes = v1alpha2.AttributeList{{Name: v1alpha1.CPUsAttribute, Value: z.CPUs}}
		}
		zone.Attributes = slices.Concat(zone.Attributes, b.listDevices(z.ID), unhealthy(b.machine, z.ID))
		if len(z.Distances) == len(b.machine.Zones) {
			for i, to := range b.machine.Zones {
				zone.Costs = append(zone.Costs, v1alpha2.CostInfo{Name: zoneName(to.ID), Value: int64(z.Distances[i])})
			}
		}
		for _, name := range slices.Sorted(maps.Keys(b.amounts[z.ID])) {
			if a := b.amounts[z.ID][name]; a.capacity > 0 {
				zone.Resources = append(zone.Resources, v1alpha2.ResourceInfo{
					Name: name, Capacity: quantity(name, a.capacity), Allocatable: quantity(name, a.allocatable),
					Available: quantity(name, max(a.available, 0)),
				})
			}
		}
		list = append(list, zone)
	}
	return list
}

// listDevices returns the attributes that list a zone's devices and its allocated devices.
func (b *ledger) listDevices(zone int) v1alpha2.AttributeList {
	var list v1alpha2.AttributeList
	for _, resource := range slices.Sorted(maps.Keys(b.devices)) {
		var all, taken []string
		for _, id := range slices.Sorted(maps.Keys(b.devices[resource])) {
			if d := b.devices[resource][id]; d.zone == zone {
				all = append(all, id)
				if d.taken {
					taken = append(taken, id)
				}
			}
		}
		if len(all) > 0 && len(all) <= maxListed {
			list = append(list, v1alpha2.AttributeInfo{Name: resource + v1alpha1.DevicesAttribute, Value: strings.Join(all, ",")})
		}
		if len(taken) > 0 && len(all) <= maxListed {
			list = append(list, v1alpha2.AttributeInfo{Name: resource + v1alpha1.TakenAttribute, Value: strings.Join(taken, ",")})
		}
	}
	return list
}

// unhealthy returns the attribute that lists a zone's unhealthy GPUs with their reasons. The kubelet omits these GPUs
// from its own list.
func unhealthy(machine *devices.Inventory, zone int) v1alpha2.AttributeList {
	why := map[string]string{}
	for _, gpu := range machine.GPUs {
		if ptr.Deref(gpu.Place.Zone, unknownZone) != zone {
			continue
		}
		if !gpu.Health.Usable() {
			why[gpu.UUID] = gpu.Health.Reason
			continue
		}
		for _, part := range gpu.Parts {
			if !part.Health.Usable() {
				why[part.UUID] = part.Health.Reason
			}
		}
	}
	if len(why) == 0 {
		return nil
	}
	text, _ := json.Marshal(why) // cannot fail for strings
	return v1alpha2.AttributeList{{Name: gpuResource + v1alpha1.UnhealthyAttribute, Value: string(text)}}
}

func zoneName(id int) string { return fmt.Sprint("node-", id) }

func quantity(name string, n int64) resource.Quantity {
	if name == string(corev1.ResourceMemory) || strings.HasPrefix(name, corev1.ResourceHugePagesPrefix) {
		return *resource.NewQuantity(n, resource.BinarySI)
	}
	return *resource.NewQuantity(n, resource.DecimalSI)
}

func setOf(ids []int64) cpuset.CPUSet {
	numbers := make([]int, len(ids))
	for i, id := range ids {
		numbers[i] = int(id)
	}
	return cpuset.New(numbers...)
}

// numbers returns the zone IDs in t, in ascending order.
func numbers(t *podresources.TopologyInfo) []int {
	var all []int
	for _, node := range t.GetNodes() {
		if node.ID >= 0 {
			all = append(all, int(node.ID))
		}
	}
	slices.SortFunc(all, cmp.Compare[int])
	return all
}
