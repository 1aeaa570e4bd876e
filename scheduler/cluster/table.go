package cluster

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// Table holds every node and every pod that uses capacity on a node. Only one goroutine writes the table, so the table
// has no lock.
type Table struct {
	// states is sorted by node name, so that placement does not depend on the order in which the scheduler learned
	// about the nodes.
	states []*state
	byName map[string]*state
	pods   map[gang.PodID]Pod
	// nodesOf counts the pods of each gang on each node.
	nodesOf map[gang.ID][]podsOn
	// soft counts the nodes with PreferNoSchedule taints.
	soft   int
	images Images
}

// state holds a node and its pods. spec is nil if the scheduler received a pod of the node before the Node object.
type state struct {
	name string
	spec *Node
	pods map[gang.PodID]Pod
	// used is the sum of all pod requests. inGangs holds the sum for each gang.
	used    resource.Vector
	inGangs map[gang.ID]resource.Vector
	// ported counts the pods with host ports.
	ported int
	// zoning is nil if the node has not reported a NUMA topology, or if its kubelet never rejects pods.
	zoning *zoning
}

type podsOn struct {
	node  string
	count int
}

// countPod adds a pod to the nodes of its gang, or removes it if by is -1. The nodes are sorted by name.
func (t *Table) countPod(p *Pod, by int) {
	if p.Gang == "" {
		return
	}
	nodes := t.nodesOf[p.Gang]
	i, found := slices.BinarySearchFunc(nodes, p.Node, func(on podsOn, name string) int { return strings.Compare(on.node, name) })
	if !found {
		nodes = slices.Insert(nodes, i, podsOn{node: p.Node})
	}
	if nodes[i].count += by; nodes[i].count == 0 {
		nodes = slices.Delete(nodes, i, i+1)
	}
	if t.nodesOf[p.Gang] = nodes; len(nodes) == 0 {
		delete(t.nodesOf, p.Gang)
	}
}

// NewTable returns an empty table.
func NewTable() *Table {
	return &Table{
		nodesOf: map[gang.ID][]podsOn{},
		byName:  map[string]*state{}, pods: map[gang.PodID]Pod{}, images: Images{on: map[gang.Image]int{}},
	}
}

// SetNode adds or replaces a node.
func (t *Table) SetNode(n Node) {
	s := t.state(n.Name)
	t.setSpec(s, &n)
	s.align(n.NUMA)
}

// RemoveNode removes a node. Pods that are still recorded on it are kept until
// they are removed themselves.
func (t *Table) RemoveNode(name string) {
	if s, ok := t.byName[name]; ok {
		t.setSpec(s, nil)
		s.zoning = nil
		t.dropEmpty(s)
	}
}

// setSpec replaces a node's spec and updates the cluster-wide counters. n is nil if the node was removed.
func (t *Table) setSpec(s *state, n *Node) {
	t.countSoft(s.spec, -1)
	t.countSoft(n, 1)
	t.images.replace(s.spec, n)
	s.spec = n
}

func (t *Table) countSoft(n *Node, by int) {
	if n != nil && slices.ContainsFunc(n.Taints, func(taint gang.Taint) bool { return taint.Effect == gang.PreferNoSchedule }) {
		t.soft += by
	}
}

// Soft reports whether any node has a PreferNoSchedule taint.
func (t *Table) Soft() bool { return t.soft > 0 }

// Images returns the image counts. The result is live: it reflects later changes to the table.
func (t *Table) Images() *Images { return &t.images }

// SetPod records that a pod uses capacity on pod.Node, and removes the pod from any other node. It returns true if the
// table learned something new about the node's NUMA zones.
func (t *Table) SetPod(pod Pod) bool {
	if old, known := t.pods[pod.ID]; known && old.Node == pod.Node {
		t.byName[pod.Node].remove(old)
		t.countPod(&old, -1)
	} else if known {
		t.RemovePod(pod.ID)
	}
	s := t.state(pod.Node)
	s.add(pod)
	t.countPod(&pod, 1)
	t.pods[pod.ID] = pod
	if s.zoning == nil {
		return false
	}
	s.zoning.set(&pod)
	return s.zoning.applyReport(s.pods)
}

// RemovePod removes a pod and returns its record.
func (t *Table) RemovePod(id gang.PodID) (Pod, bool) {
	pod, ok := t.pods[id]
	if !ok {
		return Pod{}, false
	}
	s := t.byName[pod.Node]
	s.remove(pod)
	t.countPod(&pod, -1)
	delete(t.pods, id)
	if s.zoning != nil {
		s.zoning.remove(id)
		s.zoning.applyReport(s.pods)
	}
	t.dropEmpty(s)
	return pod, true
}

func (s *state) add(p Pod) {
	s.pods[p.ID] = p
	s.used = s.used.Add(p.Request)
	if p.Gang != "" {
		s.inGangs[p.Gang] = s.inGangs[p.Gang].Add(p.Request)
	}
	if len(p.HostPorts) > 0 {
		s.ported++
	}
}

func (s *state) remove(p Pod) {
	delete(s.pods, p.ID)
	s.used = s.used.Sub(p.Request)
	if rest := s.inGangs[p.Gang].Sub(p.Request); rest.IsZero() {
		delete(s.inGangs, p.Gang)
	} else if p.Gang != "" {
		s.inGangs[p.Gang] = rest
	}
	if len(p.HostPorts) > 0 {
		s.ported--
	}
}

// Pod returns the record of a pod that uses capacity.
func (t *Table) Pod(id gang.PodID) (Pod, bool) {
	pod, ok := t.pods[id]
	return pod, ok
}

// Pods returns the records of all pods, in unspecified order.
func (t *Table) Pods() iter.Seq[Pod] { return maps.Values(t.pods) }

// PodsOn returns the pods on a node, in unspecified order.
func (t *Table) PodsOn(name string) iter.Seq[Pod] {
	var pods map[gang.PodID]Pod
	if s, ok := t.byName[name]; ok {
		pods = s.pods
	}
	return maps.Values(pods)
}

// Node returns the named node, or nil if it does not exist.
func (t *Table) Node(name string) *Node {
	if s, ok := t.byName[name]; ok {
		return s.spec
	}
	return nil
}

// Names returns the names of all nodes, sorted.
func (t *Table) Names() []string {
	names := make([]string, 0, len(t.states))
	for _, s := range t.states {
		if s.spec != nil {
			names = append(names, s.name)
		}
	}
	return names
}

// Row returns the free capacity of a node. It returns false if the node does not exist.
func (t *Table) Row(name string) (Row, bool) {
	s, ok := t.byName[name]
	if !ok || s.spec == nil {
		return Row{}, false
	}
	return s.row(s.spec.Allocatable.Sub(s.used), nil, s.zoning.zones()), true
}

// RowWithout returns the capacity that would be free on a node without the given pods and without all pods of the given
// gangs.
func (t *Table) RowWithout(name string, gone map[gang.PodID]bool, gangs map[gang.ID]bool) (Row, bool) {
	s, ok := t.byName[name]
	if !ok || s.spec == nil {
		return Row{}, false
	}
	if len(gone) == 0 && !s.hasAny(gangs) {
		return t.Row(name)
	}
	isGone := func(p Pod) bool { return gone[p.ID] || gangs[p.Gang] }
	free := s.spec.Allocatable.Sub(s.used).Add(s.partOf(func(id gang.ID) bool { return gangs[id] }))
	for id := range gone {
		if p := s.pods[id]; !gangs[p.Gang] {
			free = free.Add(p.Request)
		}
	}
	return s.row(free, isGone, s.zonesWithout(isGone)), true
}

// GangsOn returns the gangs that have pods on a node, in unspecified order.
func (t *Table) GangsOn(name string) iter.Seq[gang.ID] {
	var usage map[gang.ID]resource.Vector
	if s, ok := t.byName[name]; ok {
		usage = s.inGangs
	}
	return maps.Keys(usage)
}

// NodesOf returns the nodes that run pods of the given gangs, in unspecified order and once for each gang.
func (t *Table) NodesOf(gangs map[gang.ID]bool) iter.Seq[string] {
	return func(yield func(string) bool) {
		for id := range gangs {
			for _, on := range t.nodesOf[id] {
				if !yield(on.node) {
					return
				}
			}
		}
	}
}

func (s *state) hasAny(gangs map[gang.ID]bool) bool {
	for id := range s.inGangs {
		if gangs[id] {
			return true
		}
	}
	return false
}

// Without returns the capacity that would be free without the pods of the gangs for which gone returns true. The result
// covers the nodes in the set on, or all nodes if that set is nil.
func (t *Table) Without(gone func(gang.ID) bool, on map[string]bool) View {
	return t.view(on, func(s *state) Row {
		free := s.spec.Allocatable.Sub(s.used).Add(s.partOf(gone))
		others := func(p Pod) bool { return p.Gang != "" && gone(p.Gang) }
		return s.row(free, others, s.zonesWithout(others))
	})
}

// Empty returns a view of all nodes without any pods.
func (t *Table) Empty() View {
	allPods := func(Pod) bool { return true }
	return t.view(nil, func(s *state) Row {
		return s.row(s.spec.Allocatable, allPods, s.zonesWithout(allPods))
	})
}

// partOf returns the total requests of the matching gangs' pods on the node.
func (s *state) partOf(gangs func(gang.ID) bool) resource.Vector {
	var sum resource.Vector
	for id, part := range s.inGangs {
		if gangs(id) {
			sum = sum.Add(part)
		}
	}
	return sum
}

func (t *Table) view(on map[string]bool, row func(*state) Row) View {
	states := t.states
	if on != nil {
		states = t.statesOf(on)
	}
	v := View{Rows: make([]Row, 0, len(states)), Images: &t.images}
	for _, s := range states {
		if s.spec != nil {
			v.Rows = append(v.Rows, row(s))
		}
	}
	return v
}

// statesOf returns the states of the named nodes, sorted by name. It skips unknown nodes.
func (t *Table) statesOf(names map[string]bool) []*state {
	out := make([]*state, 0, len(names))
	for _, name := range ordered.Keys(names) {
		if s, ok := t.byName[name]; ok {
			out = append(out, s)
		}
	}
	return out
}

func (s *state) row(free resource.Vector, gone func(Pod) bool, zones *Zones) Row {
	r := NewRow(s.spec, free)
	r.Ports, r.Zones, r.GPUs = s.ports(gone), zones, s.gpus(gone)
	return r
}

// ports returns the host ports in use, excluding pods that match skip. skip may be nil.
func (s *state) ports(skip func(Pod) bool) map[string]bool {
	if s.ported == 0 {
		return nil
	}
	var ports map[string]bool
	for _, p := range s.pods {
		if skip == nil || !skip(p) {
			ports = withPorts(ports, p.HostPorts)
		}
	}
	return ports
}

func withPorts(ports map[string]bool, more []string) map[string]bool {
	for _, p := range more {
		if ports == nil {
			ports = map[string]bool{}
		}
		ports[p] = true
	}
	return ports
}

func (t *Table) state(name string) *state {
	if s, ok := t.byName[name]; ok {
		return s
	}
	s := &state{name: name, pods: map[gang.PodID]Pod{}, inGangs: map[gang.ID]resource.Vector{}}
	t.byName[name] = s
	i, _ := t.find(name)
	t.states = slices.Insert(t.states, i, s)
	return s
}

func (t *Table) dropEmpty(s *state) {
	if s.spec != nil || len(s.pods) > 0 {
		return
	}
	delete(t.byName, s.name)
	if i, ok := t.find(s.name); ok {
		t.states = slices.Delete(t.states, i, i+1)
	}
}

func (t *Table) find(name string) (int, bool) {
	return slices.BinarySearchFunc(t.states, name, func(s *state, n string) int { return strings.Compare(s.name, n) })
}
