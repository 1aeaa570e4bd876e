package preemption

import (
	"slices"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
)

// Capacity is the capacity that a preemption frees for a waiting gang. On each node, the gang is promised the amount
// that its pods will use there. The part that is already free is reserved immediately, as slots in the ledger. Whenever
// a pod ends on the node, more capacity is reserved, until the gang has the promised amount. Any other capacity that
// the evicted pods free is available to other gangs.
type Capacity struct {
	For gang.ID
	// Layout assigns the gang's pods to nodes.
	Layout planner.Layout
	// Takes is the capacity that the gang will use on each node. Incomplete holds the nodes on which that capacity is
	// not fully reserved yet.
	Takes      map[string]gang.Shape
	Incomplete map[string]bool
	// Departing holds the pods that must end before the waiting gang can start, including pods that are evicted for
	// other gangs. The value is true if the pod is evicted individually for this waiting gang.
	Departing map[gang.PodID]bool
}

// newCapacity returns the Capacity for a waiting gang. wants describes the gang's pods, and shares assigns those pods
// to nodes.
func newCapacity(id gang.ID, wants []planner.Want, shares []planner.Share) *Capacity {
	c := &Capacity{For: id, Takes: map[string]gang.Shape{}, Incomplete: map[string]bool{}, Departing: map[gang.PodID]bool{}}
	c.Layout = planner.Layout{Wants: wants, Shares: shares}
	for _, share := range shares {
		want, has := &wants[share.Want].Shape, c.Takes[share.Node]
		gpus := has.GPUDemand().Plus(want.GPUDemand(), share.Count)
		c.Takes[share.Node] = gang.Shape{
			GPUs:      &gpus,
			Request:   has.Request.Add(want.Request.Scale(int64(share.Count))),
			HostPorts: slices.Concat(has.HostPorts, want.HostPorts),
			Affinity:  want.Affinity, Tolerations: want.Tolerations,
		}
	}
	return c
}

// takeMinFree adds the part of a request's MinFree that its pods do not use. It prefers the nodes on which pods end, so that
// capacity that is free now stays available to other gangs.
func (c *Capacity) takeMinFree(book *ledger.Book, q *Query, found *Found) {
	after, rest := book.Suppose(), q.Request.MinFree
	after.Evict(slices.Concat(q.Leaving, found.Pods())...)
	after.Hold(q.Promised...)
	for i := range found.Units {
		after.Release(found.Units[i].Slots...)
	}
	for node := range c.Takes {
		rest = rest.Short(c.Takes[node].Request)
	}
	rows := after.View().Rows
	for _, freed := range []bool{true, false} {
		for i := 0; i < len(rows) && !rest.IsZero(); i++ {
			n := rows[i].Node
			takes, planned := c.Takes[n.Name]
			piece := rest.Sub(rest.Short(q.Request.CountedFree(cluster.View{Rows: rows[i : i+1]}).Short(takes.Request)))
			if now, _ := book.Free(n.Name); piece.IsZero() || freed == now.Equal(rows[i].Free) {
				continue
			}
			if !planned {
				takes = gang.Shape{GPUs: &gpupacking.Demand{}, Tolerations: []gang.Toleration{{AnyValue: true}}}
			}
			takes.Request, rest = takes.Request.Add(piece), rest.Sub(piece)
			c.Takes[n.Name] = takes
		}
	}
}

// IsOn reports whether the waiting gang will run pods on the given node.
func (c *Capacity) IsOn(node string) bool {
	_, takes := c.Takes[node]
	return takes
}

// Keep reserves a node's free capacity for the waiting gang, up to the promised amount, and reports whether it reserved
// any capacity. If the gang needs all resources of a pod that has ended on the node, Keep also reserves that pod's NUMA
// zones, and tookZones is true. The amount in later stays available to other gangs, because victims will free it.
func (c *Capacity) Keep(book *ledger.Book, node string, ended *gang.Shape, later resource.Vector) (held, tookZones bool) {
	if !c.IsOn(node) {
		return false, false
	}
	owed := c.owed(book, node)
	free, _ := book.Free(node)
	short := owed.Short(free.Short(resource.Vector{}))                       // ignores overcommitted resources
	if n := book.Node(node); n != nil && n.NUMA == nil && n.GPUMemory == 0 { // Elsewhere, equal amounts are not interchangeable.
		short = short.Max(owed.Sub(owed.Short(later)))
	}
	if c.Incomplete[node] = true; short.IsZero() {
		delete(c.Incomplete, node)
	}
	if owed.IsZero() {
		return false, false
	}
	s := ledger.Slot{KeptFor: c.For, Node: node, Shape: c.Takes[node]}
	s.Shape.GPUs = c.owedGPUs(book, node)
	if s.Shape.Request = owed.Sub(short); s.Shape.Request.IsZero() && len(s.Shape.HostPorts) == 0 {
		return false, false
	}
	if tookZones = ended != nil && ended.Request.Fits(s.Shape.Request); tookZones {
		s.Shape.Aligned = ended.Aligned
	}
	txn := book.Begin()
	txn.Hold(s)
	_, err := txn.Commit()
	return err == nil, tookZones
}

// owed returns the capacity on a node that is promised to the waiting gang but not reserved yet.
func (c *Capacity) owed(book *ledger.Book, node string) resource.Vector {
	owed := c.Takes[node].Request
	for _, s := range book.OnNode(node) {
		if s.KeptFor == c.For {
			owed = owed.Short(s.Shape.Request)
		}
	}
	return owed
}

// owedGPUs returns the demand for shared GPUs that the gang's next slot on a node must have. A share cannot be reserved in
// pieces, so the first slot has the whole demand. No other gang gets GPUs on the node until that demand fits.
func (c *Capacity) owedGPUs(book *ledger.Book, node string) *gpupacking.Demand {
	if n := book.Node(node); n == nil || n.GPUMemory == 0 {
		return nil
	}
	all := c.Takes[node].GPUs
	if slices.ContainsFunc(book.OnNode(node), func(s *ledger.Slot) bool { return s.KeptFor == c.For && s.Shape.GPUs.Equal(all) }) {
		return &gpupacking.Demand{}
	}
	return all
}

// Promised returns the capacity that is promised to the waiting gang but not reserved yet, in the form of ledger slots.
func (c *Capacity) Promised(book *ledger.Book) []ledger.Slot {
	var out []ledger.Slot
	for _, node := range ordered.Keys(c.Incomplete) {
		out = append(out, ledger.Slot{KeptFor: c.For, Node: node, Shape: gang.Shape{Request: c.owed(book, node), GPUs: c.owedGPUs(book, node)}})
	}
	return out
}

// Kept returns the slots that are reserved for the gang.
func (c *Capacity) Kept(book *ledger.Book) []ledger.SlotID {
	var ids []ledger.SlotID
	for _, s := range book.Kept() {
		if s.KeptFor == c.For {
			ids = append(ids, s.ID)
		}
	}
	return ids
}
