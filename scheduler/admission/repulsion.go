package admission

import (
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Domains holds the topology domains in which the anti-affinity of a pod would keep gangs off their booked nodes.
type Domains struct {
	book *ledger.Book
	// values holds the values of each node label that defines a domain.
	values map[string]map[string]bool
}

// Repelling returns the domains in which a pod must not run while the gangs of the holds start.
func (t *Table) Repelling(s *gang.Shape, holds ...*Hold) Domains {
	d := Domains{book: t.cluster.Book}
	for i := range s.Repels {
		for _, h := range holds {
			if term := &s.Repels[i]; t.cluster.Selects(term, h.Gang) {
				d.add(term.TopologyKey, h.On)
			}
		}
	}
	return d
}

func (d *Domains) add(key string, nodes []string) {
	if d.values == nil {
		d.values = map[string]map[string]bool{}
	}
	if d.values[key] == nil {
		d.values[key] = map[string]bool{}
	}
	for _, node := range nodes {
		if value, exists := labelOf(d.book.Node(node), key); exists {
			d.values[key][value] = true
		}
	}
}

func labelOf(n *cluster.Node, key string) (value string, exists bool) {
	if n != nil {
		value, exists = n.Labels[key]
	}
	return value, exists
}

// Contains reports whether a node is in one of the domains.
func (d Domains) Contains(node string) bool {
	for key, values := range d.values {
		if value, exists := labelOf(d.book.Node(node), key); exists && values[value] {
			return true
		}
	}
	return false
}

// Nodes returns the nodes in the domains.
func (d Domains) Nodes() (nodes []string) {
	if len(d.values) == 0 {
		return nil
	}
	for _, row := range d.book.View().Rows {
		if d.Contains(row.Node.Name) {
			nodes = append(nodes, row.Node.Name)
		}
	}
	return nodes
}

// repels reports whether the anti-affinity of the pods in a layout would keep a gang off its booked nodes.
func (t *Table) repels(l planner.Layout, h *Hold) bool {
	for i := range l.Wants {
		d := t.Repelling(&l.Wants[i].Shape, h)
		if len(d.values) > 0 && slices.ContainsFunc(l.Shares, func(s planner.Share) bool { return s.Want == i && d.Contains(s.Node) }) {
			return true
		}
	}
	return false
}

func hasAntiAffinity(r *planner.Request) bool {
	return slices.ContainsFunc(r.Wants, func(w planner.Want) bool { return len(w.Shape.Repels) > 0 })
}

// avoid returns a request that excludes the nodes of the holds, and the nodes from which its pods would repel their gangs.
func (t *Table) avoid(holds Holds, r planner.Request) planner.Request {
	if r = holds.Avoid(r); !hasAntiAffinity(&r) {
		return r
	}
	excluded, known := r.Excluded, map[*gang.Shape]Domains{}
	r.Excluded = func(s *gang.Shape, node string) bool {
		if _, exists := known[s]; !exists {
			known[s] = t.Repelling(s, holds...)
		}
		return known[s].Contains(node) || excluded != nil && excluded(s, node)
	}
	return r
}
