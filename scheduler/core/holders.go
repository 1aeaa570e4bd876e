package core

import (
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// NodeRecord describes a node's capacity and the gangs that hold it.
type NodeRecord struct {
	Name, Flavor string
	// Window names an active window.
	Window string
	// InMaintenance is true if an active window has no queues.
	InMaintenance bool
	// Labels holds the node's labels. Callers must not change the map.
	Labels                 map[string]string
	Ready, Unschedulable   bool
	Allocatable, Available resource.Vector
	Zones                  []ZoneRecord
	// Holders lists the gangs that have members or slots on the node, ordered by ID. Capacity that is neither held nor
	// available is used by pods that belong to no gang.
	Holders []Holder
}

// ZoneRecord describes the capacity of a NUMA zone.
type ZoneRecord struct {
	ID int
	// Ill is the quantity of unhealthy devices in the zone.
	Allocatable, Ill resource.Vector
	// Available is nil while the free capacity is unknown.
	Available *resource.Vector
}

// Holder is a gang and the capacity that it holds on a node.
type Holder struct {
	Gang  gang.ID
	Owner gang.Object
	// Members is the number of existing and expected members that the capacity is for.
	Members int
	Request resource.Vector
}

// Capacity returns the total capacity that is available to gangs.
func (m *Machine) Capacity() resource.Vector { return m.book.ForGangs() }

// Unavailable returns the part of Capacity that is unused on nodes that are cordoned or not ready.
func (m *Machine) Unavailable() resource.Vector {
	return m.book.Unusable(func([]gang.Taint) bool { return true })
}

// Nodes returns the records of at most limit nodes whose names sort after the given name.
func (m *Machine) Nodes(after string, limit int) []NodeRecord {
	var out []NodeRecord
	m.book.Read(func(now cluster.View) {
		at, found := now.Find(after)
		if found {
			at++
		}
		for i := at; i < min(at+limit, len(now.Rows)); i++ {
			out = append(out, m.nodeRecord(&now.Rows[i]))
		}
	})
	return out
}

// Node returns the record of one node.
func (m *Machine) Node(name string) (r NodeRecord, found bool) {
	m.book.Read(func(now cluster.View) {
		i, exists := now.Find(name)
		if found = exists; exists {
			r = m.nodeRecord(&now.Rows[i])
		}
	})
	return r, found
}

func (m *Machine) nodeRecord(row *cluster.Row) NodeRecord {
	n := row.Node
	closure, isInWindow := m.windows.Closure(n.Name)
	return NodeRecord{
		Name: n.Name, Flavor: n.Flavor, Labels: n.Labels, Ready: n.Ready, Unschedulable: n.Unschedulable,
		Allocatable: n.Allocatable, Available: row.Free.Positive(),
		Zones: zoneRecords(row), Holders: m.holders(n.Name), Window: m.windows.ActiveOn(n.Name),
		InMaintenance: isInWindow && len(closure.Queues) == 0,
	}
}

func (m *Machine) holders(node string) []Holder {
	index := map[gang.ID]int{}
	var out []Holder
	for _, s := range m.book.OnNode(node) {
		if s.Gang == "" {
			continue // reserved for a waiting preemptor
		}
		i, known := index[s.Gang]
		if !known {
			i, index[s.Gang] = len(out), len(out)
			out = append(out, Holder{Gang: s.Gang})
			if g := m.groups[s.Gang]; g != nil {
				out[i].Owner = g.decl.Owner
			}
		}
		if !s.Placeholder {
			out[i].Members++
		}
		request := s.Shape.Request
		if pod, known := m.book.Pod(s.Claimant); known && pod.Node == node {
			request = pod.Request // The pod may have been resized in place.
		}
		out[i].Request = out[i].Request.Add(request)
	}
	slices.SortFunc(out, func(a, b Holder) int { return strings.Compare(string(a.Gang), string(b.Gang)) })
	return out
}

func zoneRecords(row *cluster.Row) []ZoneRecord {
	if row.Node.NUMA == nil {
		return nil
	}
	var out []ZoneRecord
	for i := range row.Node.NUMA.Zones {
		zone := &row.Node.NUMA.Zones[i]
		r := ZoneRecord{ID: zone.ID, Allocatable: zone.Allocatable}
		zone.Capacity.Sub(zone.Allocatable).Each(func(name string, value int64) {
			if value > 0 && strings.Contains(name, "/") { // only devices: CPUs and memory that are not allocatable are reserved, not unhealthy
				r.Ill = r.Ill.With(name, value)
			}
		})
		if row.Zones != nil && row.Zones.State != nil && len(row.Zones.Arriving) == 0 {
			left := row.Zones.State[i].Left
			r.Available = &left
		}
		out = append(out, r)
	}
	return out
}
