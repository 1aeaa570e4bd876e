package queue

import (
	"fmt"
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
)

// check validates the specs of the queues. If the specs of sibling queues conflict, the oldest queues stay valid.
func (t *Tree) check() {
	queue := []*node{t.root}
	for len(queue) > 0 {
		n := queue[0]
		queue = append(queue[1:], n.children...)
		if n.declared && n.problem == "" {
			n.problem = t.faultOf(n)
		}
		n.checkSums()
	}
}

// faultOf returns the problem with a queue's own declaration or its position in the tree, or "" if there is none.
func (t *Tree) faultOf(n *node) string {
	if n.Refused != "" {
		return n.Refused
	}
	if n == t.root {
		return n.bounds()
	}
	if n.Parent != "" && n.Parent != Root {
		if p := t.nodes[n.Parent]; p == nil || !p.declared {
			return fmt.Sprintf("spec.parent %s does not exist; create it, or use another queue", n.Parent)
		}
		if path := t.cycle(n); path != nil {
			return fmt.Sprintf("spec.parent forms a cycle: %s; change one of them", strings.Join(path, " > "))
		}
		if n.parent.problem != "" {
			return fmt.Sprintf("the queue above it is refused: %s: %s", n.parent.path(), n.parent.problem)
		}
	}
	if fault := n.bounds(); fault != "" {
		return fault
	}
	return n.boundsAbove()
}

// boundsAbove checks a queue's deserved amounts against the capabilities of its ancestors.
func (n *node) boundsAbove() string {
	for at := n.parent; at != nil; at = at.parent {
		for _, d := range n.Deserved {
			if limit, ok := at.Capability.Get(d.Name); ok && d.Value > limit {
				return exceeds("spec.deserved", d.Name, d.Value, "queue "+at.Name+": spec.capability", limit)
			}
		}
	}
	return ""
}

// bounds checks that a queue's declaration satisfies guarantee ≤ deserved ≤ capability.
func (n *node) bounds() string {
	for _, d := range n.Deserved {
		if limit, ok := n.Capability.Get(d.Name); ok && d.Value > limit {
			return exceeds("spec.deserved", d.Name, d.Value, "spec.capability", limit)
		}
	}
	var fault string
	n.Guarantee.Each(func(name string, value int64) {
		if limit, ok := n.Deserved.Get(name); ok && value > limit && fault == "" {
			fault = exceeds("spec.guarantee.resource", name, value, "spec.deserved", limit)
		}
		if limit, ok := n.Capability.Get(name); ok && value > limit && fault == "" {
			fault = exceeds("spec.guarantee.resource", name, value, "spec.capability", limit)
		}
	})
	return fault
}

func exceeds(field, name string, value int64, than string, limit int64) string {
	return fmt.Sprintf("%s[%s]=%s is more than %s[%s]=%s; lower the first or raise the second",
		field, name, resource.Format(name, value), than, name, resource.Format(name, limit))
}

// checkSums checks that a queue can cover the guaranteed and deserved amounts of its children. It marks the children
// whose amounts exceed the remainder as invalid.
func (n *node) checkSums() {
	if n.parent == nil && !n.declared {
		return // the total capacity changes with the nodes
	}
	var guaranteed, deserved resource.Vector
	for _, c := range slices.SortedFunc(slices.Values(n.children), bySeniority) {
		if !c.declared || c.Refused != "" {
			continue
		}
		own := resource.Vector{}
		for _, d := range c.Deserved {
			own = own.With(d.Name, d.Value)
		}
		g, d := guaranteed.Add(c.Guarantee), deserved.Add(own)
		if c.problem = n.lacks("spec.guarantee.resource", c.Guarantee, g, n.guarantees); c.problem == "" {
			c.problem = n.lacks("spec.deserved", own, d, n.Deserved.Get)
		}
		if c.problem == "" {
			guaranteed, deserved = g, d
		}
	}
}

// guarantees returns how much of a resource a queue can guarantee to its children: its own guarantee, or else its
// capability.
func (n *node) guarantees(name string) (int64, bool) {
	if value := n.Guarantee.Get(name); value > 0 {
		return value, true
	}
	return n.Capability.Get(name)
}

// lacks returns an error message if a queue's children, including a new child, declare more than the queue has.
func (n *node) lacks(field string, own, all resource.Vector, has func(string) (int64, bool)) (fault string) {
	own.Each(func(name string, _ int64) {
		if limit, ok := has(name); ok && all.Get(name) > limit && fault == "" {
			fault = fmt.Sprintf("%s[%s]=%s brings the total of the child queues of %s to %s, above the limit of %s; lower the value, or raise "+
				"the limit in queue %s",
				field, name, resource.Format(name, own.Get(name)), n.path(), resource.Format(name, all.Get(name)), resource.Format(name, limit), n.Name)
		}
	})
	return fault
}

// Problem returns the problem with a queue's declaration and how to fix it, or "" if the declaration is valid.
func (t *Tree) Problem(name string) string {
	if n := t.nodes[name]; n != nil {
		return n.problem
	}
	return ""
}
