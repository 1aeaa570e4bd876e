// Package deviceclaims converts the objects of dynamic resource allocation (DRA) into resource amounts, so that devices
// can be counted like extended resources.
//
// The devices of a DeviceClass are counted under the class's extended resource name, or under deviceclass/<class> if
// the class has no such name. A device that matches several classes is counted under each name. If a class has devices
// that several claims can share, each capacity of the devices, such as memory, is also counted, under
// <capacity>.deviceclass/<class>. Volcano's queues use the same two name formats. A share of a GPU's memory counts as that
// fraction of nvidia.com/gpu.
//
// The amounts that this package computes for a node are upper bounds, and [Demand.Least] is a lower bound. If a pod
// does not fit according to these amounts, the pod's devices therefore cannot be allocated. A pod that fits may still
// fail to get its devices, because only kube-scheduler evaluates the selectors and constraints of claims.
package deviceclaims

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/dynamic-resource-allocation/cel"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/resource"
)

// ClassPrefix is the prefix of the resource name for a DeviceClass that has no extended resource name.
const ClassPrefix = "deviceclass/"

// Unlimited is the capacity that a node reports for a shareable device, which several nodes or claims can use at once.
// The value exceeds every real device count.
const Unlimited = 1 << 20

// Inventory holds the DeviceClasses, ResourceSlices and ResourceClaims of a cluster. It does no I/O,
// and is not safe for concurrent use.
type Inventory struct {
	classes map[string]*resourcev1.DeviceClass
	// extended maps each extended resource name to the class that provides it.
	extended map[string]string

	slices map[string]*slice
	// byNode and byPool index the ResourceSlices. A ResourceSlice that is not local to one node is indexed under the
	// node name "".
	byNode map[string]map[*slice]bool
	byPool map[poolID]map[*slice]bool
	// unclassified holds the ResourceSlices whose devices have not been matched against the current DeviceClasses.
	unclassified map[*slice]bool
	profiles     map[string]*profile
	selectors    *cel.Cache
	version      int
	// largest caches, for each DeviceClass, the largest number of devices that any one node can use.
	largest map[string]int64

	claims map[types.NamespacedName]*resourcev1.ResourceClaim
	// allocated counts the claims that hold each device.
	allocated map[deviceID]int
	// tolerant counts the claims that tolerate device taints.
	tolerant int
}

type poolID struct{ driver, name string }

type deviceID struct {
	pool poolID
	name string
}

// slice is a ResourceSlice with the profile of each of its devices.
type slice struct {
	*resourcev1.ResourceSlice
	profiles []*profile
}

func (s *slice) node() string { return ptr.Deref(s.Spec.NodeName, "") }
func (s *slice) pool() poolID { return poolID{s.Spec.Driver, s.Spec.Pool.Name} }

// NewInventory returns an empty inventory.
func NewInventory() *Inventory {
	const compiledSelectors = 100
	return &Inventory{
		classes: map[string]*resourcev1.DeviceClass{}, extended: map[string]string{},
		slices: map[string]*slice{}, byNode: map[string]map[*slice]bool{}, byPool: map[poolID]map[*slice]bool{},
		unclassified: map[*slice]bool{}, profiles: map[string]*profile{}, largest: map[string]int64{},
		selectors: cel.NewCache(compiledSelectors, cel.Features{EnableConsumableCapacity: true, EnableListTypeAttributes: true}),
		claims:    map[types.NamespacedName]*resourcev1.ResourceClaim{}, allocated: map[deviceID]int{},
	}
}

// Version returns a number that changes when a DeviceClass changes, when a new type of device appears, or when the last
// device of a type disappears. When the number changes, callers must compute each Demand again.
func (inv *Inventory) Version() int {
	inv.classify()
	return inv.version
}

// SetClass adds or updates a DeviceClass. The device capacity of every node may change as a result.
func (inv *Inventory) SetClass(class *resourcev1.DeviceClass) {
	old := inv.classes[class.Name]
	inv.classes[class.Name] = class
	if old == nil || old.UID != class.UID || !reflect.DeepEqual(old.Spec, class.Spec) {
		inv.classesChanged()
	}
}

// RemoveClass removes a DeviceClass. The device capacity of every node may change as a result.
func (inv *Inventory) RemoveClass(name string) {
	delete(inv.classes, name)
	inv.classesChanged()
}

func (inv *Inventory) classesChanged() {
	// As in kube-scheduler, if several DeviceClasses have the same extended resource name, the newest class provides
	// the resource. The lowest class name breaks ties.
	classes := slices.SortedFunc(maps.Values(inv.classes), func(a, b *resourcev1.DeviceClass) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(b.Name, a.Name))
	})
	clear(inv.extended)
	for _, class := range classes {
		if name := class.Spec.ExtendedResourceName; name != nil {
			inv.extended[*name] = class.Name
		}
	}
	for _, s := range inv.slices {
		inv.unclassified[s] = true
	}
	clear(inv.largest)
	inv.version++
}

// nameOf returns the resource name under which the devices of a DeviceClass are counted.
func (inv *Inventory) nameOf(class string) string {
	if c := inv.classes[class]; c != nil && c.Spec.ExtendedResourceName != nil && inv.extended[*c.Spec.ExtendedResourceName] == class {
		return *c.Spec.ExtendedResourceName
	}
	return ClassPrefix + class
}

// Canonical returns the name under which this package counts a resource. It maps deviceclass/<class>, and the implicit
// extended resource name that Kubernetes defines for a DeviceClass, to the resource name of that class. Other names are
// returned unchanged.
func (inv *Inventory) Canonical(name string) string {
	for _, prefix := range [...]string{ClassPrefix, resourcev1.ResourceDeviceClassPrefix} {
		if class, ok := strings.CutPrefix(name, prefix); ok {
			return inv.nameOf(class)
		}
	}
	return name
}

// NamesClass reports whether a resource name refers to a DeviceClass, so that [Inventory.Canonical] may map it to
// another name.
func NamesClass(name string) bool {
	return strings.HasPrefix(name, ClassPrefix) || strings.HasPrefix(name, resourcev1.ResourceDeviceClassPrefix)
}

// Provides reports whether kube-scheduler can satisfy a request for an extended resource with a claim.
func (inv *Inventory) Provides(name string) bool {
	return inv.extended[name] != "" || strings.HasPrefix(name, resourcev1.ResourceDeviceClassPrefix)
}

// SetSlice adds or updates a ResourceSlice, and returns the nodes whose device capacity may have changed.
func (inv *Inventory) SetSlice(obj *resourcev1.ResourceSlice) []string {
	s, old := &slice{ResourceSlice: obj}, inv.slices[obj.Name]
	var nodes []string
	if old != nil {
		// Keep the old device profiles until the new slice is classified, so that Version stays the same if the devices
		// are unchanged.
		s.profiles, old.profiles = old.profiles, nil
		nodes = inv.RemoveSlice(obj.Name)
	}
	inv.slices[obj.Name], inv.unclassified[s] = s, true
	index(inv.byNode, s.node(), s)
	index(inv.byPool, s.pool(), s)
	clear(inv.largest)
	return distinct(append(nodes, inv.nodesOf(s.pool())...))
}

// RemoveSlice removes a ResourceSlice, and returns the nodes whose device capacity may have changed.
func (inv *Inventory) RemoveSlice(name string) []string {
	s := inv.slices[name]
	if s == nil {
		return nil
	}
	nodes := inv.nodesOf(s.pool())
	delete(inv.slices, name)
	delete(inv.unclassified, s)
	unindex(inv.byNode, s.node(), s)
	unindex(inv.byPool, s.pool(), s)
	inv.release(s.profiles)
	clear(inv.largest)
	return distinct(nodes)
}

func index[K comparable](sets map[K]map[*slice]bool, key K, s *slice) {
	if sets[key] == nil {
		sets[key] = map[*slice]bool{}
	}
	sets[key][s] = true
}

func unindex[K comparable](sets map[K]map[*slice]bool, key K, s *slice) {
	if delete(sets[key], s); len(sets[key]) == 0 {
		delete(sets, key)
	}
}

func distinct(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

func (inv *Inventory) nodesOf(pool poolID) []string {
	var nodes []string
	for s := range inv.byPool[pool] {
		nodes = append(nodes, s.node())
	}
	return nodes
}

// Nodes returns the sorted names of the nodes that have slices. The name "" stands for all slices
// that are not local to one node.
func (inv *Inventory) Nodes() []string { return slices.Sorted(maps.Keys(inv.byNode)) }

// Capacity returns the amounts of all devices of a node, both allocated and free. For the node name "", it returns the
// devices that are not local to one node; any node might use those devices.
func (inv *Inventory) Capacity(node string) resource.Vector {
	inv.classify()
	counts := map[*profile]int64{}
	for s := range inv.byNode[node] {
		if !inv.isCurrent(s) {
			continue
		}
		for i := range s.Spec.Devices {
			if inv.isUsable(s, &s.Spec.Devices[i]) {
				counts[s.profiles[i]]++
			}
		}
	}
	var sum resource.Vector
	for p, count := range counts {
		sum = sum.Add(inv.amounts(p, func(c capacity) int64 { return c.total }).Scale(count))
	}
	for p := range counts {
		for _, class := range p.classes {
			if name := inv.nameOf(class); node == "" || p.shareable && (name != resource.GPU || inv.gpuMemory(p) == nil) {
				sum = sum.With(name, resource.FromWhole(name, Unlimited))
			}
		}
	}
	return sum
}

// UnhealthyGPUs returns the amounts of the GPUs that Capacity omits because they are tainted.
func (inv *Inventory) UnhealthyGPUs(node string) (sum resource.Vector) {
	inv.classify()
	for s := range inv.byNode[node] {
		for i, p := range s.profiles {
			if inv.isUsable(s, &s.Spec.Devices[i]) || !inv.isCurrent(s) {
				continue
			}
			if one := inv.amounts(p, func(c capacity) int64 { return c.total }); one.HasGPUs() {
				sum = sum.Add(one)
			}
		}
	}
	return sum
}

// isCurrent reports whether a ResourceSlice belongs to the newest generation of its pool, and the driver has published
// all slices of that generation. kube-scheduler allocates devices only from such slices.
func (inv *Inventory) isCurrent(s *slice) bool {
	published := int64(0)
	for other := range inv.byPool[s.pool()] {
		switch generation := other.Spec.Pool.Generation; {
		case generation > s.Spec.Pool.Generation:
			return false
		case generation == s.Spec.Pool.Generation:
			published++
		}
	}
	return published >= s.Spec.Pool.ResourceSliceCount
}

// isUsable reports whether a device counts toward the capacity of its node. A tainted device counts while a claim holds
// the device, because the claim's pod is charged for the device. A tainted device also counts while any claim has
// tolerations.
func (inv *Inventory) isUsable(s *slice, d *resourcev1.Device) bool {
	return !IsTainted(d) || inv.tolerant > 0 || inv.allocated[deviceID{s.pool(), d.Name}] > 0
}

// IsTainted reports whether only claims with tolerations can get a device.
func IsTainted(d *resourcev1.Device) bool {
	return slices.ContainsFunc(d.Taints, func(t resourcev1.DeviceTaint) bool {
		return t.Effect == resourcev1.DeviceTaintEffectNoSchedule || t.Effect == resourcev1.DeviceTaintEffectNoExecute
	})
}

// find returns the slice that lists a device and the index of the device, or nil.
func (inv *Inventory) find(id deviceID) (found *slice, at int) {
	for s := range inv.byPool[id.pool] {
		i := slices.IndexFunc(s.Spec.Devices, func(d resourcev1.Device) bool { return d.Name == id.name })
		if i >= 0 && (found == nil || s.Spec.Pool.Generation > found.Spec.Pool.Generation) {
			found, at = s, i
		}
	}
	return found, at
}
