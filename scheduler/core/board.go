package core

import (
	"sync"
	"sync/atomic"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/numa"
)

// Board is the part of the Machine's state that other goroutines can read. Only the event loop writes to the Board, and
// readers block neither the loop nor each other. Published values are immutable: an update replaces the value.
type Board struct {
	nodes  sync.Map // node name -> []Held
	zones  sync.Map // node name -> *Zones
	places sync.Map // gang.PodID -> Placement
	// windows holds the nodes that have an active window.
	windows sync.Map // node name -> window name
	// offered holds the schedulable nodes that the Machine has processed.
	offered         sync.Map // node name -> true
	anyBelowMinimum atomic.Bool
}

// Held is capacity on a node that is reserved for one member. The capacity is subtracted from the node's free capacity
// only until the Claimant pod appears among the node's pods. If Claimant is empty, the capacity is always subtracted.
type Held struct {
	Gang     gang.ID
	Role     string
	Claimant gang.PodID
	Request  resource.Vector
	GPUs     *gpupacking.Demand
}

// Placement is the node on which a member must run after the member is released to kube-scheduler.
type Placement struct {
	Gang  gang.ID
	Role  string
	Node  string
	Queue string
	Epoch Epoch
	// Roams is true if the member's scheduling cycle may choose another node that has enough unreserved capacity. Such
	// members of one gang may take the capacity that is reserved for each other, and then give up their own
	// reservation.
	Roams bool
	// Except lists the nodes that a member with Roams must not choose, because binding failed there or kube-scheduler's
	// checks rejected the node earlier.
	Except []string
	// Within is the sorted list of nodes that the member can choose from. Nil means all nodes.
	Within []string
	// Check lists the nodes that hold capacity for members whose pods do not exist yet. Before the gang may be bound,
	// the member's scheduling cycle verifies in kube-scheduler's snapshot that these nodes are not overcommitted.
	Check []string
}

// Zones is the guaranteed state of a node's NUMA zones, including all reservations on the node.
type Zones struct {
	*cluster.Zones
	// Pods is the sorted list of the node's pods that this state accounts for.
	Pods []gang.PodID
	// Held is the demand that is reserved for members that are not on the node yet. Arriving includes this demand.
	Held map[gang.PodID]*numa.Demand
}

// Takes reports whether the node's kubelet will admit a pod with demand d in addition to all arriving pods. It ignores
// the members in Held for which yields returns true, because those members move to another node. others is the demand
// of additional arriving pods that z does not include yet.
func (z *Zones) Takes(d *numa.Demand, others []*numa.Demand, yields func(gang.PodID) bool) bool {
	var gone []*numa.Demand
	for id, held := range z.Held {
		if yields(id) {
			gone = append(gone, held)
		}
	}
	return z.Without(gone).Times(d, others, 1) > 0
}

// Zones returns the state of a node's NUMA zones. It returns nil if the kubelet admits every pod that fits the node.
func (b *Board) Zones(node string) *Zones {
	v, ok := b.zones.Load(node)
	if !ok {
		return nil
	}
	return v.(*Zones)
}

func (b *Board) setZones(node string, z *Zones) {
	if z.Zones == nil {
		b.zones.Delete(node)
		return
	}
	b.zones.Store(node, z)
}

// Held returns the capacity that is reserved on a node.
func (b *Board) Held(node string) []Held {
	v, ok := b.nodes.Load(node)
	if !ok {
		return nil
	}
	return v.([]Held)
}

// Placement returns the placement of a pod. A gang member without a placement must not run on any node.
func (b *Board) Placement(pod gang.PodID) (Placement, bool) {
	v, ok := b.places.Load(pod)
	if !ok {
		return Placement{}, false
	}
	return v.(Placement), true
}

// IsHeldBack reports whether a node must first be offered to started gangs that have fewer members than they require. A
// node is held back from when it is added or becomes schedulable again until the Machine has processed that change.
// Other pods must wait during that time, or the fastest pod would take the capacity that is needed to replace lost
// members.
func (b *Board) IsHeldBack(node string) bool {
	if !b.anyBelowMinimum.Load() {
		return false
	}
	_, offered := b.offered.Load(node)
	return !offered
}

// WindowOn returns the name of a window that is active on a node, or "".
func (b *Board) WindowOn(node string) string {
	v, _ := b.windows.Load(node)
	name, _ := v.(string)
	return name
}

func (b *Board) setWindow(node, name string) {
	if name == "" {
		b.windows.Delete(node)
	} else {
		b.windows.Store(node, name)
	}
}

func (b *Board) setOffered(node string, is bool) {
	if is {
		b.offered.Store(node, true)
	} else {
		b.offered.Delete(node)
	}
}

func (b *Board) setHeld(node string, held []Held) {
	if len(held) == 0 {
		b.nodes.Delete(node)
		return
	}
	b.nodes.Store(node, held)
}

func (b *Board) setPlacement(pod gang.PodID, p Placement) { b.places.Store(pod, p) }

func (b *Board) dropPlacement(pod gang.PodID) { b.places.Delete(pod) }
