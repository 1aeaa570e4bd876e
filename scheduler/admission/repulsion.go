package admission

import (
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Domains holds the topology domains in which a pod would keep gangs off their booked nodes, through its anti-affinity or theirs.
type Domains struct {
	book *ledger.Book
	// values holds the values of each node label that defines a domain.
	values map[string]map[string]bool
}

// Repelling returns the domains in which pods with the given anti-affinity must not run while the gangs of the holds start.
func (all Holds) Repelling(repels []gang.PodTerm, pods gang.Labeled) (d Domains) {
	for _, h := range all {
		for i := range h.Request.Wants {
			w := &h.Request.Wants[i]
			d.add(h, repels, w.Pods)
			d.add(h, w.Shape.Repels, pods)
		}
	}
	return d
}

// add adds the domains of a hold for each term that selects one of the pods.
func (d *Domains) add(h *Hold, terms []gang.PodTerm, pods gang.Labeled) {
	for i := range terms {
		if !terms[i].SelectsAny(pods) {
			continue
		}
		key := terms[i].TopologyKey
		if d.values == nil {
			d.book, d.values = h.book, map[string]map[string]bool{}
		}
		if d.values[key] == nil {
			d.values[key] = map[string]bool{}
		}
		for _, node := range h.On {
			if value, exists := labelOf(d.book.Node(node), key); exists {
				d.values[key][value] = true
			}
		}
	}
}

func labelOf(n *cluster.Node, key string) (value string, exists bool) {
	if n != nil {
		value, exists = n.Labels[key]
	}
	return value, exists
}

// IsEmpty reports whether no anti-affinity applies.
func (d Domains) IsEmpty() bool { return d.values == nil }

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
	if d.IsEmpty() {
		return nil
	}
	for _, row := range d.book.Empty().Rows {
		if d.Contains(row.Node.Name) {
			nodes = append(nodes, row.Node.Name)
		}
	}
	return nodes
}

// Repels reports whether the gang has anti-affinity.
func (h *Hold) Repels() bool {
	for i := range h.Request.Wants {
		if len(h.Request.Wants[i].Shape.Repels) > 0 {
			return true
		}
	}
	return false
}

// isRepelledBy reports whether anti-affinity would keep the gang off its booked nodes, beside the pods of a layout.
func (h *Hold) isRepelledBy(l planner.Layout) bool {
	for i := range l.Wants {
		d := Holds{h}.Repelling(l.Wants[i].Shape.Repels, l.Wants[i].Pods)
		if !d.IsEmpty() && slices.ContainsFunc(l.Shares, func(s planner.Share) bool { return s.Want == i && d.Contains(s.Node) }) {
			return true
		}
	}
	return false
}

// conflictsWith reports whether anti-affinity keeps pods of two gangs apart.
func (h *Hold) conflictsWith(other *Hold) bool {
	return slices.ContainsFunc(other.Request.Wants, func(w planner.Want) bool { return !Holds{h}.Repelling(w.Shape.Repels, w.Pods).IsEmpty() })
}

// avoidDomains returns a request that excludes the nodes from which any of its pods would repel the gangs of the holds.
func (all Holds) avoidDomains(r planner.Request) planner.Request {
	for i := range r.Wants {
		if d := all.Repelling(r.Wants[i].Shape.Repels, r.Wants[i].Pods); !d.IsEmpty() {
			r = r.Excluding(d.Contains)
		}
	}
	return r
}
