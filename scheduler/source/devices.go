package source

import (
	"cmp"
	"slices"

	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/kube/deviceclaims"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
)

// devices holds the state of dynamic resource allocation (DRA). Package core treats a node's devices as extended
// resources, and package deviceclaims defines the resource names. kube-scheduler still chooses the specific device in
// each pod's scheduling cycle.
type devices struct {
	*deviceclaims.Inventory
	// version is the version of the device inventory that was used for the last events about pods, gangs and queues.
	version int
	// onNode holds the device capacity in the last event about each node. Devices that are not local to one node are
	// stored under the empty node name.
	onNode    map[string]resource.Vector
	gpuMemory map[string]int64
	templates map[types.NamespacedName]*resourcev1.ResourceClaimSpec
	// users are the pods that name each claim, whether or not the claim exists.
	users map[types.NamespacedName]*claimUsers
}

func newDevices() devices {
	return devices{
		Inventory: deviceclaims.NewInventory(), onNode: map[string]resource.Vector{}, gpuMemory: map[string]int64{},
		templates: map[types.NamespacedName]*resourcev1.ResourceClaimSpec{}, users: map[types.NamespacedName]*claimUsers{},
	}
}

func (c *collector) setDeviceClass(class *resourcev1.DeviceClass) {
	c.devices.SetClass(class)
	c.countDevices(c.devices.Nodes())
}

func (c *collector) removeDeviceClass(class *resourcev1.DeviceClass) {
	c.devices.RemoveClass(class.Name)
	c.countDevices(c.devices.Nodes())
}

func (c *collector) setSlice(s *resourcev1.ResourceSlice) { c.countDevices(c.devices.SetSlice(s)) }

func (c *collector) removeSlice(s *resourcev1.ResourceSlice) {
	c.countDevices(c.devices.RemoveSlice(s.Name))
}

// countDevices emits an event for each given node whose devices have changed. If the device inventory has a new
// version, it also emits events for all other objects that depend on the inventory.
func (c *collector) countDevices(nodes []string) {
	if c.replay != nil {
		return // the start method counts all existing devices in one pass
	}
	if version := c.devices.Version(); version != c.devices.version {
		c.devices.version, nodes = version, slices.Concat(nodes, c.devices.Nodes())
		c.renameDevices()
	}
	for _, node := range nodes {
		now, memory := c.devices.Capacity(node), c.devices.GPUMemory(node)
		if now.Equal(c.devices.onNode[node]) && memory == c.devices.gpuMemory[node] {
			continue
		}
		if memory != c.devices.gpuMemory[node] {
			c.recountClaimsOn(node)
		}
		if c.devices.onNode[node], c.devices.gpuMemory[node] = now, memory; now.IsZero() {
			delete(c.devices.onNode, node)
			delete(c.devices.gpuMemory, node)
		}
		if node == "" {
			c.emitNodes()
		} else if n := c.nodes[node]; n != nil {
			c.emitNode(n)
		}
	}
}

// recountClaimsOn emits new events for the pods with claims on a node, whose shares depend on the node's GPUs.
func (c *collector) recountClaimsOn(node string) {
	var pods []*pod
	for _, users := range c.devices.users {
		if len(users.charged) == 1 && users.charged[0].obj.Spec.NodeName == node && users.charged[0].emitted != nil {
			pods = append(pods, users.charged[0])
		}
	}
	slices.SortFunc(pods, func(a, b *pod) int { return cmp.Compare(a.obj.UID, b.obj.UID) })
	for _, p := range pods {
		c.emitPod(p)
	}
}

// renameDevices emits new events for the queues, pods and gangs whose device amounts may have changed.
func (c *collector) renameDevices() {
	c.countFlavors()
	for _, name := range ordered.Keys(c.queues) {
		if s := c.queues[name]; slices.ContainsFunc(
			slices.Concat(s.Capability, s.Deserved, s.MaxExpected, s.MaxNonPreemptible, s.Guarantee.Extra),
			func(a resource.Amount) bool { return deviceclaims.NamesClass(a.Name) }) {
			c.emitQueue(name)
		}
	}
	c.reshape()
	for _, id := range ordered.Keys(c.groups) {
		if g := c.groups[id]; g.declared != nil && len(g.declared.gang.MinResources.Extra) > 0 {
			c.declareGroup(id, g)
		}
	}
}

// addTo adds the devices of a node to its allocatable resources. Where a device plugin provides a resource,
// only the plugin's devices count, because kube-scheduler then makes no claim for that resource.
func (d *devices) addTo(node string, allocatable resource.Vector) resource.Vector {
	all := allocatable
	for _, a := range d.onNode[node].Add(d.onNode[""]).Extra {
		if allocatable.Get(a.Name) == 0 {
			all = all.With(a.Name, a.Value)
		}
	}
	return all
}

// canonicalLimits replaces the device class names in a queue's limits with the names of the resources that the devices
// count as. If two limits apply to one resource, the lower limit is used.
func (d *devices) canonicalLimits(l queue.Limits) queue.Limits {
	if len(l) == 0 {
		return l
	}
	amounts := map[string]int64{}
	for _, a := range l {
		plain, _ := resource.CutFlavor(a.Name)
		name := d.Canonical(plain) + a.Name[len(plain):]
		if name != a.Name {
			a.Value = resource.FromWhole(name, a.Value)
		}
		if other, twice := amounts[name]; !twice || a.Value < other {
			amounts[name] = a.Value
		}
	}
	return queue.LimitsOf(amounts)
}

// canonicalVector is like canonicalLimits, for a vector.
func (d *devices) canonicalVector(v resource.Vector) resource.Vector {
	v.Extra = d.canonicalLimits(v.Extra)
	return v
}
