package admission

import (
	"slices"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// Repels reports whether the anti-affinity of a pod on a node would keep a gang off one of its booked nodes.
func (t *Table) Repels(s *gang.Shape, node string, h *Hold) bool {
	return slices.ContainsFunc(s.Repels, func(r gang.Repulsion) bool {
		domain, exists := t.label(node, r.TopologyKey)
		return exists && t.cluster.Selects(&r, h.Gang) && slices.ContainsFunc(h.On, func(booked string) bool {
			other, exists := t.label(booked, r.TopologyKey)
			return exists && other == domain
		})
	})
}

// RepellingNodes returns the nodes for which Repels is true.
func (t *Table) RepellingNodes(s *gang.Shape, h *Hold) (nodes []string) {
	if len(s.Repels) == 0 {
		return nil
	}
	for _, row := range t.cluster.Book.View().Rows {
		if t.Repels(s, row.Node.Name, h) {
			nodes = append(nodes, row.Node.Name)
		}
	}
	return nodes
}

func (t *Table) label(node, key string) (value string, exists bool) {
	if n := t.cluster.Book.Node(node); n != nil {
		value, exists = n.Labels[key]
	}
	return value, exists
}

func repels(r *planner.Request) bool {
	return slices.ContainsFunc(r.Wants, func(w planner.Want) bool { return len(w.Shape.Repels) > 0 })
}

// avoid returns a request that excludes the nodes of the holds, and the nodes from which its pods would repel their gangs.
func (t *Table) avoid(holds Holds, r planner.Request) planner.Request {
	r = holds.Avoid(r)
	if excluded := r.Excluded; repels(&r) {
		r.Excluded = func(s *gang.Shape, node string) bool {
			return excluded != nil && excluded(s, node) || slices.ContainsFunc(holds, func(h *Hold) bool { return t.Repels(s, node, h) })
		}
	}
	return r
}
