package ledger

import (
	"slices"
	"strconv"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// rows caches the free capacity of each node. The entries of nodes that have changed are recomputed on the next read.
type rows struct {
	list  []cluster.Row // sorted by node name
	stale map[string]bool
	// view is the View whose rows are the list field.
	view cluster.View
	// lent is true if a View that was returned to a caller shares the list field. In that case, list must be copied
	// before it is modified.
	lent  bool
	index cluster.Index
}

func find(list []cluster.Row, name string) (int, bool) {
	return cluster.View{Rows: list}.Find(name)
}

// View returns the free capacity of every node.
func (b *Book) View() cluster.View {
	b.refresh()
	b.rows.lent = true
	return b.rows.view
}

// ReadWithout is like Read, but counts the given slots as free.
func (b *Book) ReadWithout(slots []SlotID, read func(cluster.View)) {
	if len(slots) == 0 {
		b.Read(read)
		return
	}
	released := b.Suppose()
	released.Release(slots...)
	read(released.View())
}

// Read calls the function read with the free capacity of every node. The function must not retain the view. Read is
// cheaper than View, because the Book does not have to copy its cached rows at the next change.
func (b *Book) Read(read func(cluster.View)) {
	b.refresh()
	v := b.rows.view
	v.Index = b.rows.index
	read(v)
}

// SetIndex makes the book keep an index up to date, and pass it to the callers of Read.
func (b *Book) SetIndex(index cluster.Index) { b.rows.index = index }

// refresh brings the cached rows up to date.
func (b *Book) refresh() {
	if len(b.rows.stale) == 0 {
		return
	}
	if b.rows.lent {
		b.rows.list, b.rows.lent = slices.Clone(b.rows.list), false
	}
	for name := range b.rows.stale {
		b.rows.set(name, b.row)
	}
	// Allocate a new map, because a cleared map is as slow to iterate as it was at its largest size.
	b.rows.stale = map[string]bool{}
	b.rows.view = cluster.View{Rows: b.rows.list, Soft: b.table.Soft(), Images: b.table.Images()}.Summed()
}

func (r *rows) set(name string, work func(string) (cluster.Row, bool)) {
	row, exists := work(name)
	i, known := find(r.list, name)
	if known && r.index != nil {
		r.index.Count(&r.list[i], -1)
	}
	switch {
	case exists && known:
		r.list[i] = row
	case exists:
		r.list = slices.Insert(r.list, i, row)
	case known:
		r.list = slices.Delete(r.list, i, i+1)
	}
	if exists && r.index != nil {
		r.index.Count(&r.list[i], 1)
	}
}

// row computes the free capacity of one node.
func (b *Book) row(name string) (cluster.Row, bool) {
	row, ok := b.table.Row(name)
	if !ok {
		return row, false
	}
	for _, s := range b.mayCount(name) {
		if b.Counts(s) {
			row = minusSlot(row, s)
		}
	}
	return row, true
}

// mayCount returns the slots on a node, or nil in the common case that all of their pods are bound.
func (b *Book) mayCount(node string) []*Slot {
	if b.charges.slots[node] == 0 && len(b.kept) == 0 { // Kept slots are not charged.
		return nil
	}
	return b.byNode[node]
}

// minusSlot subtracts a slot from a row. It modifies row.Ports, which must not be shared.
func minusSlot(row cluster.Row, s *Slot) cluster.Row {
	row.Free = row.Free.Sub(s.Shape.Request)
	row.Zones = row.Zones.With(s.Shape.Aligned)
	if row.GPUs != nil {
		row.GPUs = row.GPUs.With(s.Shape.GPUDemand(), 1)
	}
	for _, p := range s.Shape.HostPorts {
		if row.Ports == nil {
			row.Ports = map[string]bool{}
		}
		row.Ports[p] = true
	}
	return row
}

// Without returns the capacity that would be free without the gangs for which gone returns true. The result covers the
// nodes in the set on, or all nodes if that set is nil.
func (b *Book) Without(gone func(gang.ID) bool, on map[string]bool) cluster.View {
	v := b.table.Without(gone, on)
	v.Gone = gone
	for i := range v.Rows {
		for _, s := range b.mayCount(v.Rows[i].Node.Name) {
			if s.KeptFor == "" && !gone(s.Gang) && b.Counts(s) {
				v.Rows[i] = minusSlot(v.Rows[i], s)
			}
		}
	}
	return v
}

// Empty returns the capacity of the cluster without any pod.
func (b *Book) Empty() cluster.View {
	if b.emptyAt != b.changes.Nodes {
		b.empty, b.emptyAt = b.table.Empty().Summed(), b.changes.Nodes
		b.empty.Gone = func(gang.ID) bool { return true }
	}
	return b.empty
}

// Free returns the capacity on a node that no pod or slot uses. It is negative for an overcommitted resource.
func (b *Book) Free(name string) (resource.Vector, bool) {
	b.refresh()
	i, ok := find(b.rows.list, name)
	if !ok {
		return resource.Vector{}, false
	}
	return b.rows.list[i].Free, true
}

// Aligned reports whether a node's NUMA zones can hold all pods that are waiting for admission by the kubelet or have a
// slot on the node. It returns true if the zone state is unknown.
func (b *Book) Aligned(name string) bool {
	b.refresh()
	i, ok := find(b.rows.list, name)
	return !ok || b.rows.list[i].Zones.Admits()
}

// GPUsFit reports whether the shared GPUs of a node can hold all of its pods and slots. It ignores the capacity that is
// kept for preemptors, which victims may still use.
func (b *Book) GPUsFit(name string) bool {
	row, _ := b.table.Row(name)
	return b.minusSlots(name, row).GPUs.Fits()
}

// minusSlots returns the row of a node without the capacity of its slots, except for those that are kept for preemptors.
func (b *Book) minusSlots(name string, row cluster.Row) cluster.Row {
	for _, s := range b.byNode[name] {
		if s.KeptFor == "" && b.Counts(s) {
			row = minusSlot(row, s)
		}
	}
	return row
}

// Zones returns the state of a node's NUMA zones for planning, and the pods on the node that use aligned resources.
func (b *Book) Zones(name string) (*cluster.Zones, []gang.PodID) {
	b.refresh()
	i, ok := find(b.rows.list, name)
	if !ok || b.rows.list[i].Zones == nil {
		return nil, nil
	}
	return b.rows.list[i].Zones, b.table.AlignedPods(name)
}

// ZonesTouched returns the sorted names of the nodes whose NUMA zones may have changed since the previous call.
func (b *Book) ZonesTouched() []string {
	if len(b.zonesTouched) == 0 {
		return nil
	}
	names := ordered.Keys(b.zonesTouched)
	b.zonesTouched = map[string]bool{}
	return names
}

func (b *Book) changed(node string) {
	b.rows.stale[node] = true
	if _, closed := b.closed.nodes[node]; closed || b.table.Node(node) == nil {
		b.closed.stale[node] = true
	}
	if b.table.HasZones(node) || b.zoned[node] {
		b.zonesTouched[node] = true
		b.zoned[node] = b.table.HasZones(node)
	}
}

// Occupants returns all pods, and a pod for each slot that reserves capacity for a gang, in unspecified order.
func (b *Book) Occupants() []cluster.Pod {
	pods := slices.Collect(b.table.Pods())
	for node := range b.charges.slots {
		for _, s := range b.byNode[node] {
			if s.KeptFor == "" && b.Counts(s) {
				id := gang.PodID("slot " + strconv.FormatUint(uint64(s.ID), 10))
				pods = append(pods, cluster.Pod{
					ID: id, Gang: s.Gang, Node: node, Request: s.Shape.Request, HostPorts: s.Shape.HostPorts, GPUs: s.Shape.GPUs,
				})
			}
		}
	}
	return pods
}
