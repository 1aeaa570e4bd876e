package coretest

import (
	"maps"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
)

// conflict is the rejection reason of the filter that keeps two members apart.
const conflict = "anti-affinity"

// check responds to a CheckPlan.
func (w *World) check(d core.CheckPlan) {
	w.send("check", func() {
		f := &filters{World: w}
		f.Reset()
		e := core.PlanChecked{Gang: d.Gang, Epoch: d.Epoch, Result: d.Run(f)}
		w.send("checked", func() { w.Step(e) })
	})
}

// conflicts reports whether a member on a node would conflict with one of the members on nodes.
func (w *World) conflicts(mem *core.Member, node string, nodes map[gang.PodID]string) bool {
	if w.Conflict == nil {
		return false
	}
	for _, id := range ordered.Keys(nodes) {
		if other := w.Members[id]; other != nil && id != mem.ID && w.Conflict(mem, other, node, nodes[id]) {
			return true
		}
	}
	return false
}

// placed returns the nodes of the members that are bound or assumed.
func (w *World) placed() map[gang.PodID]string {
	nodes := map[gang.PodID]string{}
	for id, c := range w.cycles {
		if c.node != "" {
			nodes[id] = c.node
		}
	}
	maps.Copy(nodes, w.Bound)
	return nodes
}

// filters implements preemption.Filters with World.Missing, World.Veto and World.Conflict.
type filters struct {
	*World
	nodes map[gang.PodID]string
}

// Reset restores the pod placements of the world.
func (f *filters) Reset() { f.nodes = f.placed() }

// Place adds a planned pod to a node.
func (f *filters) Place(pod gang.PodID, node string) { f.nodes[pod] = node }

// SetRemoved removes a victim from its node, or puts it back.
func (f *filters) SetRemoved(pod gang.PodID, removed bool) {
	if delete(f.nodes, pod); !removed && f.Bound[pod] != "" {
		f.nodes[pod] = f.Bound[pod]
	}
}

// RemoveAll removes all members from their nodes.
func (f *filters) RemoveAll() {
	maps.DeleteFunc(f.nodes, func(pod gang.PodID, _ string) bool { return f.Members[pod] != nil })
}

// For returns a function that checks a pod against a node.
func (f *filters) For(pod gang.PodID) func(string) *preemption.Rejection {
	mem := f.Members[pod]
	return func(node string) *preemption.Rejection {
		switch {
		case mem == nil:
			return &preemption.Rejection{Veto: gang.Veto{Reason: "the pod is gone"}, Unresolvable: true}
		case f.Missing != nil && f.Missing(mem) != "":
			return &preemption.Rejection{Veto: gang.Veto{Pod: mem.Name, Reason: f.Missing(mem)}, Unresolvable: true}
		case f.Veto != nil && f.Veto(mem, node) != "":
			return &preemption.Rejection{Veto: gang.Veto{Pod: mem.Name, Node: node, Reason: f.Veto(mem, node)}, Unresolvable: true}
		case f.conflicts(mem, node, f.nodes):
			return &preemption.Rejection{Veto: gang.Veto{Pod: mem.Name, Node: node, Reason: conflict}}
		}
		return nil
	}
}
