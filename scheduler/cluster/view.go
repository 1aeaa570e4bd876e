package cluster

import (
	"sort"
	"strings"
	"sync"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// View is an immutable snapshot of the free capacity of every node, sorted by node name. A planner does not modify the
// View; it records the capacity that its plan uses in its own buffers.
type View struct {
	Rows []Row
	// Soft is true if any node has a PreferNoSchedule taint. If it is false, callers can skip checking for these
	// taints.
	Soft bool
	// Images holds the image counts of all nodes, or nil if images have not been counted.
	Images *Images
	// Gone reports whether a gang is assumed to have ended. It is nil if all gangs run.
	Gone func(gang.ID) bool
	// Index, if set, is up to date with Rows. A caller that changes rows must create a new View.
	Index Index
	// total caches the result of Total. If it is nil, Total recomputes the sum on each call.
	total func() resource.Vector
}

// Index is data that is derived from the rows of a View.
type Index interface {
	// Count adds a row, or removes it if by is -1.
	Count(row *Row, by int)
}

// Find returns the position at which a node's row is or would be, and whether the row exists.
func (v View) Find(name string) (int, bool) {
	return sort.Find(len(v.Rows), func(i int) int { return strings.Compare(name, v.Rows[i].Node.Name) })
}

// Row is one node of a View. Create it with NewRow. Free is negative for a resource that is overcommitted on the node.
type Row struct {
	Node *Node
	Free resource.Vector
	// Ports are the host ports in use.
	Ports map[string]bool
	// Zones is the state of the node's NUMA zones. It is nil if the node's kubelet never rejects pods because of NUMA
	// alignment.
	Zones *Zones
	// GPUs is the free memory of each GPU. It is nil if the node does not share its GPUs.
	GPUs *gpupacking.State

	// These fields cache the node properties that most plans read. On large clusters, dereferencing each Node would
	// dominate the planning time.
	open        bool // true if the node accepts pods that have no tolerations and no node affinity
	extra       bool
	cpu, memory int64
}

// NewRow returns the row of a node with the given free capacity.
func NewRow(n *Node, free resource.Vector) Row {
	return Row{
		Node: n, Free: free, open: Takes(n, &gang.Shape{}),
		extra: len(n.Allocatable.Extra) > 0, cpu: n.Allocatable.MilliCPU, memory: n.Allocatable.Memory,
	}
}

// Takes reports whether a pod of the given shape may run on the row's node. It does not check free resources.
func (r *Row) Takes(s *gang.Shape) bool {
	switch {
	case s.Pool != nil && !s.Pool.Has(r.Node.Flavor, r.Node.GPUModel), !hasGPUsFor(r.Node, s):
		return false
	case r.open && len(s.Affinity)+len(s.Volumes) == 0:
		return true
	case !r.open && len(s.Tolerations) == 0:
		return false
	}
	return Takes(r.Node, s)
}

// Size returns the node's allocatable CPU, in millicores, and its allocatable memory.
func (r *Row) Size() (cpu, memory int64) { return r.cpu, r.memory }

// HasExtra reports whether the node has extended resources or huge pages.
func (r *Row) HasExtra() bool { return r.extra }

// Times returns how many pods of a shape fit on the row's node, up to limit.
func (r Row) Times(s *gang.Shape, limit int) int {
	if !r.Takes(s) {
		return 0
	}
	if len(s.HostPorts) > 0 {
		limit = min(limit, 1)
	}
	for _, port := range s.HostPorts {
		if r.Ports[port] {
			return 0
		}
	}
	if limit = int(s.Request.Times(&r.Free, int64(limit))); r.GPUs != nil {
		limit = r.GPUs.Times(s.GPUDemand(), limit)
	}
	return r.Zones.Times(s.Aligned, nil, limit)
}

// Summed returns a copy of the view that caches the result of Total on first use. The cached total is valid only for
// the current rows, so a caller that changes rows must create a new View.
func (v View) Summed() View {
	v.total = sync.OnceValue(v.sum)
	return v
}

// Total returns the free capacity of all schedulable, ready nodes. An overcommitted resource on a node counts as zero.
func (v View) Total() resource.Vector {
	if v.total != nil {
		return v.total()
	}
	return v.sum()
}

func (v View) sum() resource.Vector {
	var sum resource.Vector
	for i := range v.Rows {
		if r := &v.Rows[i]; !r.Node.Unschedulable && r.Node.Ready {
			sum = sum.Add(r.Free.Positive())
		}
	}
	return sum
}

// Suits returns the constraints, other than resources, that prevent a shape from running on a node. The result is empty
// if the shape can run there.
func Suits(n *Node, s *gang.Shape) []gang.Constraint {
	if !s.Pool.Has(n.Flavor, n.GPUModel) {
		return []gang.Constraint{s.Pool.Outside(n.Flavor)}
	}
	var out []gang.Constraint
	if !n.Ready {
		out = append(out, gang.NotReady)
	}
	if cordoned(n, s) {
		out = append(out, gang.Unschedulable)
	}
	if taint := blockingTaint(n, s); taint != nil && (len(out) == 0 || !isConditionTaint(taint)) {
		out = append(out, gang.Tainted(*taint))
	}
	if !s.Admits(n.Name, n.Labels) {
		out = append(out, gang.NodeAffinity)
	}
	if !s.ReachesVolumes(n.Labels) {
		out = append(out, gang.NoVolume)
	}
	switch {
	case hasGPUsFor(n, s):
	case n.GPUMemory == 0:
		out = append(out, gang.NoSharedGPUs)
	default:
		out = append(out, gang.SmallGPUs)
	}
	return out
}

// hasGPUsFor reports whether each share of a shape fits on an empty GPU of a node.
func hasGPUsFor(n *Node, s *gang.Shape) bool {
	return s.GPUs == nil || s.GPUs.Largest() <= n.GPUMemory
}

// Takes reports whether a pod of the given shape may run on a node, that is, whether Suits returns no constraints. It
// does not check free resources.
func Takes(n *Node, s *gang.Shape) bool {
	return n.Ready && !cordoned(n, s) && blockingTaint(n, s) == nil && s.Admits(n.Name, n.Labels) && s.ReachesVolumes(n.Labels) &&
		s.Pool.Has(n.Flavor, n.GPUModel) && hasGPUsFor(n, s)
}

func cordoned(n *Node, s *gang.Shape) bool {
	return n.Unschedulable && !s.Tolerates(gang.Taint{Key: "node.kubernetes.io/unschedulable", Effect: gang.NoSchedule})
}

// blockingTaint returns the first taint that keeps a shape off a node, or nil.
func blockingTaint(n *Node, s *gang.Shape) *gang.Taint {
	for i := range n.Taints {
		if taint := &n.Taints[i]; taint.Effect != gang.PreferNoSchedule && !s.Tolerates(*taint) {
			return taint
		}
	}
	return nil
}

// isConditionTaint reports whether t is a taint that Kubernetes adds to cordoned or unready nodes.
func isConditionTaint(t *gang.Taint) bool {
	switch t.Key {
	case "node.kubernetes.io/unschedulable", "node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable":
		return true
	}
	return false
}

// Discourages returns the number of the node's PreferNoSchedule taints that the shape does not tolerate.
func Discourages(n *Node, s *gang.Shape) int64 {
	count := int64(0)
	for _, taint := range n.Taints {
		if taint.Effect == gang.PreferNoSchedule && !s.Tolerates(taint) {
			count++
		}
	}
	return count
}
