package numa

import (
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
)

// Demand holds all properties of a pod that affect NUMA alignment.
type Demand struct {
	// Pinned is true if the kubelet's CPU and memory managers handle the pod, which requires the Guaranteed QoS class
	// and no pod-level resources. The managers skip pods with pod-level resources while the PodLevelResourceManagers
	// feature gate is off, which is the default.
	Pinned bool `json:"pinned,omitempty"`
	// Containers is in the kubelet's order: init containers and sidecars as the pod lists them, then the regular
	// containers.
	Containers []Claim `json:"containers,omitempty"`
}

// Role is the kind of a container, which determines how long it runs.
type Role string

// The container roles. The zero value is App.
const (
	// App is a regular container, which runs as long as the pod.
	App Role = ""
	// Init is an init container. It ends before the next container starts, so the next container can reuse its
	// resources.
	Init Role = "init"
	// Sidecar is an init container with restartPolicy Always. It keeps running, so other containers cannot reuse its
	// resources.
	Sidecar Role = "sidecar"
)

// Claim is one container's request for CPU, memory, huge pages and devices.
type Claim struct {
	Role Role            `json:"role,omitempty"`
	Asks resource.Vector `json:"asks"`
}

// wants is the resource request for which the Topology Manager computes one hint. The request is for one container or,
// if the Topology Manager scope is "pod", for the whole pod.
type wants struct {
	// counted holds the resources that are allocated in whole units: CPUs, in millicores, and devices.
	counted []resource.Amount
	// memory holds memory and huge pages, which the memory manager allocates together.
	memory []resource.Amount
}

// wants returns the requested resources that this node's kubelet aligns to NUMA zones.
func (t *Topology) wants(d *Demand, asks resource.Vector) wants {
	var w wants
	asks.Each(func(name string, amount int64) {
		switch {
		case t.pinsMemory(d, name):
			w.memory = append(w.memory, resource.Amount{Name: name, Value: amount})
		case t.counts(d, name, amount):
			w.counted = append(w.counted, resource.Amount{Name: name, Value: amount})
		}
	})
	return w
}

func (t *Topology) pinsMemory(d *Demand, name string) bool {
	return d.Pinned && t.PinnedMemory && isMemory(name)
}

// counts reports whether the kubelet allocates a resource from NUMA zones in whole units, as it does for devices and
// exclusive CPUs. CPUs are exclusive only if the request is a whole number.
func (t *Topology) counts(d *Demand, name string, amount int64) bool {
	switch {
	case name == resource.CPU:
		return d.Pinned && t.ExclusiveCPUs && amount%1000 == 0
	case name == resource.Storage, name == resource.Pods, isMemory(name):
		return false
	}
	return t.bearing(name) != 0
}

func isMemory(name string) bool {
	return name == resource.Memory || strings.HasPrefix(name, "hugepages-")
}

// total returns the request that the Topology Manager uses in the "pod" scope: the highest combined request of
// containers that run at the same time. Like the kubelet, total ignores a kind of memory that only init containers
// request.
func (t *Topology) total(d *Demand) wants {
	var first, lasting, apps resource.Vector // peak during init; sum of sidecars; sum of regular containers
	for i := range d.Containers {
		c := &d.Containers[i]
		aligned := t.wants(d, c.Asks).vector()
		switch c.Role {
		case Init:
			first = first.Max(lasting.Add(aligned))
		case Sidecar:
			lasting = lasting.Add(aligned)
		default:
			apps = apps.Add(aligned)
		}
	}
	w := t.wants(d, first.Max(lasting.Add(apps)))
	kept := w.memory[:0]
	for _, m := range w.memory {
		if apps.Get(m.Name) > 0 {
			kept = append(kept, m)
		}
	}
	w.memory = kept
	return w
}

// Gives reports whether the kubelet gives a running pod exclusive CPUs, memory or devices. Init containers are ignored,
// because they have released their resources by the time the pod runs.
func (t *Topology) Gives(d *Demand) bool {
	return d != nil && slices.ContainsFunc(d.Containers, func(c Claim) bool {
		return c.Role != Init && !t.wants(d, c.Asks).vector().IsZero()
	})
}

func (w wants) vector() resource.Vector {
	var v resource.Vector
	for _, list := range [...][]resource.Amount{w.counted, w.memory} {
		for _, a := range list {
			v = v.With(a.Name, a.Value)
		}
	}
	return v
}

// Equal reports whether two demands are equivalent for alignment.
func (d *Demand) Equal(e *Demand) bool {
	same := func(a, b Claim) bool { return a.Role == b.Role && a.Asks.Equal(b.Asks) }
	return d == e || d.Pinned == e.Pinned && slices.EqualFunc(d.Containers, e.Containers, same)
}
