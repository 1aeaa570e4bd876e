package ledger

import (
	"iter"
	"reflect"
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// Book combines the node table with the slots on the nodes. A slot is capacity that is reserved for one pod of a gang.
// Only one goroutine writes the book, so the book has no lock.
type Book struct {
	table  *cluster.Table
	slots  map[SlotID]*Slot
	byNode map[string][]*Slot // sorted by ID
	byGang map[gang.ID]*Holding
	claims map[gang.PodID]*Slot
	kept   []*Slot // sorted by ID
	// placeholders lists the placeholder slots of each gang, sorted by ID.
	placeholders map[gang.ID][]*Slot
	closed       closedNodes
	// lastID is the most recently assigned slot ID. lastVersion is the most recently assigned value of Holding.Version.
	lastID      SlotID
	lastVersion uint64

	rows    rows
	charges charges
	// empty caches the capacity that the nodes would have without any pods. emptyAt is the value of changes.Nodes at
	// the time when empty was computed.
	empty   cluster.View
	emptyAt uint64
	// touched holds the nodes whose slots changed since the last call to Touched.
	touched map[string]bool
	// zonesTouched holds the nodes whose NUMA zones may have changed since the last call to ZonesTouched. zoned records
	// which nodes had tracked NUMA zones when they last changed.
	zonesTouched, zoned map[string]bool
	changes             Changes
}

// Changes holds counters of capacity changes. The scheduler uses the counters to avoid retries: a failed placement can
// succeed only after more capacity is freed.
type Changes struct {
	// Freed increases whenever capacity may have become free, or a node has changed.
	Freed uint64
	// Nodes increases whenever a node changes.
	Nodes uint64
	// Taken increases whenever a pod that belongs to no gang takes capacity, which it may keep forever, and on NoteTaken.
	Taken uint64
}

// New returns an empty book.
func New() *Book {
	return &Book{
		table: cluster.NewTable(), slots: map[SlotID]*Slot{},
		byNode: map[string][]*Slot{}, byGang: map[gang.ID]*Holding{}, claims: map[gang.PodID]*Slot{},
		rows: rows{stale: map[string]bool{}}, touched: map[string]bool{},
		zonesTouched: map[string]bool{}, zoned: map[string]bool{},
		charges: newCharges(), placeholders: map[gang.ID][]*Slot{}, closed: newClosedNodes(),
	}
}

// SetNode adds or updates a node. It reports whether anything other than the node's images changed, because images do
// not affect capacity.
func (b *Book) SetNode(n cluster.Node) bool {
	old := b.table.Node(n.Name)
	b.recountNode(n.Name, &n, func() { b.table.SetNode(n) })
	b.closed.stale[n.Name] = true
	b.changed(n.Name)
	if old != nil {
		was := *old
		if was.Images = n.Images; reflect.DeepEqual(was, n) {
			return false
		}
	}
	b.changes.Nodes++
	b.changes.Freed++
	return true
}

// RemoveNode removes a node. The slots (reservations) on the node remain until their gangs move them to other nodes.
func (b *Book) RemoveNode(name string) {
	b.recountNode(name, &cluster.Node{}, func() { b.table.RemoveNode(name) })
	b.changed(name)
	b.changes.Nodes++
	b.changes.Freed++ // invalidate placement attempts and start estimates that relied on this node's capacity
}

// HasRoomFor reports whether the pod's request fits in the capacity that the pod already uses, or in the slot that is
// reserved for the pod. It returns false if the kubelet aligns the pod to NUMA zones or the pod has shares of GPUs,
// because the result would be uncertain.
func (b *Book) HasRoomFor(p *cluster.Pod) bool {
	old, _ := b.table.Pod(p.ID)
	has, on := gang.Shape{Request: old.Request, HostPorts: old.HostPorts}, old.Node
	if s := b.claims[p.ID]; s != nil && b.Counts(s) {
		has, on = s.Shape, s.Node
	}
	takes := gang.Shape{Request: p.Request, HostPorts: p.HostPorts}
	return on == p.Node && p.GPUs == nil && (p.Aligned == nil || !b.table.HasZones(p.Node)) && takes.Covers(&has)
}

// SetPod records that a pod takes capacity.
func (b *Book) SetPod(p cluster.Pod) {
	old, known := b.table.Pod(p.ID)
	known = known && old.Node == p.Node
	if s := b.claims[p.ID]; s != nil && b.Counts(s) && !s.Shape.Covers(&gang.Shape{Request: p.Request, HostPorts: p.HostPorts, GPUs: p.GPUs}) {
		b.changes.Freed++ // the pod uses less than its slot reserved
	}
	if old.Node != "" {
		b.changed(old.Node)
		if !known || !old.Request.Fits(p.Request) || !old.GPUs.Equal(p.GPUs) {
			b.changes.Freed++
		}
	}
	if p.Gang == "" && (!known || !p.Request.Fits(old.Request)) {
		b.changes.Taken++
	}
	if p.Aligned != nil && p.Started && (!known || !old.Started) {
		b.changes.Freed++ // the NUMA zones of the pod are now known
	}
	b.recount(p.ID, func() {
		if b.table.SetPod(p) {
			b.changes.Freed++ // the change allowed the node's pending NUMA zone report to be applied
		}
	})
	b.changed(p.Node)
}

// RemovePod records that a pod no longer uses capacity. The slot that the pod claimed remains, so the slot's capacity
// is again reserved on the node.
func (b *Book) RemovePod(id gang.PodID) bool {
	p, ok := b.table.Pod(id)
	if ok {
		b.recount(id, func() { b.table.RemovePod(id) })
		b.changed(p.Node)
		b.changes.Freed++
	}
	return ok
}

// ReportZones records a node's report of its NUMA zones.
func (b *Book) ReportZones(node string, r cluster.ZoneReport) {
	if b.table.ReportZones(node, r) {
		b.changed(node)
		b.changes.Freed++
	}
}

// NoteFreed records that capacity became available to some gangs without a change in the book.
func (b *Book) NoteFreed() { b.changes.Freed++ }

// NoteTaken records that capacity became unavailable to some gangs without a change in the book.
func (b *Book) NoteTaken() { b.changes.Taken++ }

// Node returns a node, or nil.
func (b *Book) Node(name string) *cluster.Node { return b.table.Node(name) }

// Pod returns the record of a pod that uses capacity.
func (b *Book) Pod(id gang.PodID) (cluster.Pod, bool) { return b.table.Pod(id) }

// PodsOn returns the pods on a node, in unspecified order.
func (b *Book) PodsOn(node string) iter.Seq[cluster.Pod] { return b.table.PodsOn(node) }

// Changes returns the current change counters.
func (b *Book) Changes() Changes { return b.changes }

// Slot returns a slot by its ID, or nil. It must not be changed.
func (b *Book) Slot(id SlotID) *Slot { return b.slots[id] }

// OfGang returns the slots of a gang, sorted by ID. The slots must not be modified. Unlike Holding.Slots, the slice is
// a copy that later changes do not affect.
func (b *Book) OfGang(id gang.ID) []*Slot { return slices.Clone(b.Holding(id).Slots) }

// OnNode returns the slots on a node, sorted by ID. The slots must not be modified.
func (b *Book) OnNode(name string) []*Slot { return slices.Clone(b.byNode[name]) }

// ClaimedBy returns the slot that a pod has claimed, or nil.
func (b *Book) ClaimedBy(id gang.PodID) *Slot { return b.claims[id] }

// Counts reports whether a slot currently reduces the free capacity of its node. A slot does so unless the pod that
// claimed the slot is recorded on that node.
func (b *Book) Counts(s *Slot) bool {
	if s.Claimant == "" {
		return true
	}
	p, ok := b.table.Pod(s.Claimant)
	return !ok || p.Node != s.Node
}

// Claim gives an unclaimed slot to a pod.
func (b *Book) Claim(id SlotID, pod gang.PodID) {
	s := b.slots[id]
	if s == nil || s.Claimant != "" || b.claims[pod] != nil {
		panic("ledger: claim of a slot that is not free, or by a pod that has one")
	}
	b.countSlot(s, -1)
	s.Claimant = pod
	b.claims[pod] = s
	b.countSlot(s, 1)
	b.byGang[s.Gang].Claimed++
	b.slotChanged(s)
}

// Unclaim detaches a slot from its pod, so that another pod can claim it.
func (b *Book) Unclaim(id SlotID) {
	s := b.slots[id]
	b.countSlot(s, -1)
	delete(b.claims, s.Claimant)
	s.Claimant = ""
	b.countSlot(s, 1)
	b.byGang[s.Gang].Claimed--
	b.slotChanged(s)
}

// SetElastic sets whether a slot is for an optional (elastic) pod or for one of the gang's required pods.
func (b *Book) SetElastic(id SlotID, elastic bool) {
	s := b.slots[id]
	h := b.byGang[s.Gang]
	b.tally(h, s, -1)
	s.Elastic = elastic
	b.tally(h, s, 1)
}

// Adopt adds a slot for a pod that is already bound. It does not check capacity, because the binding cannot be undone.
// If the pod had claimed a slot elsewhere, the new slot replaces that slot.
func (b *Book) Adopt(s Slot) *Slot {
	if own := b.claims[s.Claimant]; own != nil {
		b.remove(own.ID)
	}
	return b.insert(s)
}

// Release frees slots.
func (b *Book) Release(ids ...SlotID) {
	for _, id := range ids {
		b.remove(id)
	}
}

// Touched returns the sorted names of the nodes whose slots have changed since the previous call.
func (b *Book) Touched() []string {
	if len(b.touched) == 0 {
		return nil
	}
	names := ordered.Keys(b.touched)
	b.touched = map[string]bool{} // allocate a new map, because a cleared map is as slow to iterate as it was at its largest size
	return names
}

func (b *Book) insert(s Slot) *Slot {
	b.lastID++
	s.ID = b.lastID
	p := &s
	b.file(p)
	b.countSlot(p, 1)
	b.slotChanged(p)
	return p
}

func (b *Book) remove(id SlotID) {
	s := b.slots[id]
	if s == nil {
		return
	}
	b.countSlot(s, -1)
	b.unfile(s)
	b.slotChanged(s)
	b.changes.Freed++
}

func (b *Book) slotChanged(s *Slot) {
	b.touched[s.Node] = true
	b.changed(s.Node)
}
