package plugin

import (
	"context"
	"slices"

	v1 "k8s.io/api/core/v1"
	fwk "k8s.io/kube-scheduler/framework"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// Filter rejects a node on which the pod would take capacity that is reserved for another pod. For a gang member,
// Filter also rejects all nodes except the planned node, because kube-scheduler tries a pod's nominated node before the
// nodes that PreFilter allows.
//
// Filter uses the NodeInfo that it receives, because preemption and nomination simulate adding and removing pods in
// that NodeInfo. When preemption simulates the removal of a gang member, the member's capacity counts as reserved
// again, so preempting the member frees no capacity. System-critical pods ignore reservations.
func (p *Plugin) Filter(_ context.Context, state fwk.CycleState, pod *v1.Pod, info fwk.NodeInfo) *fwk.Status {
	c, err := cycleOf(state)
	if err != nil {
		return fwk.AsStatus(err)
	}
	name := info.Node().Name
	if c.place != nil && c.place.Node != name && !c.mayChoose(name) {
		return fwk.NewStatus(fwk.UnschedulableAndUnresolvable, "the gang's plan has the pod on another node")
	}
	if c.place == nil && isCritical(pod) {
		return nil
	}
	if c.place == nil && p.Board.IsHeldBack(name) && takesPods(info.Node()) {
		p.Contention.Awaited(name)
		return fwk.NewStatus(fwk.Unschedulable, "the node is new, and gangs that have lost members go first")
	}
	if c.place == nil && !runsOnCordonedNodes(pod) {
		if window := p.Board.WindowOn(name); window != "" {
			p.Contention.Awaited(name)
			return fwk.NewStatus(fwk.UnschedulableAndUnresolvable, "node(s) were reserved by the window "+window)
		}
	}
	held, zones := p.Board.Held(name), p.Board.Zones(name)
	if reason := p.unaligned(c, idOf(pod), name, zones); reason != "" {
		if c.place == nil {
			p.Contention.Refused(name, held, zones)
		}
		return fwk.NewStatus(fwk.Unschedulable, reason)
	}
	if len(held) == 0 {
		return nil
	}
	lacking := p.lacking(c, idOf(pod), info, held)
	if lacking == "" {
		return nil
	}
	if c.place == nil {
		p.Contention.Refused(name, held, zones)
	}
	return fwk.NewStatus(fwk.Unschedulable, "too little "+lacking+" beside the capacity that is reserved for gangs")
}

// runsOnCordonedNodes reports whether a pod explicitly tolerates a cordon, as the pods of DaemonSets do.
func runsOnCordonedNodes(pod *v1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Tolerations, func(t v1.Toleration) bool { return t.Key == v1.TaintNodeUnschedulable })
}

// takesPods reports whether a node is schedulable and ready. Some pods also run on cordoned or unready nodes, and a
// node may need those pods in order to become ready.
func takesPods(n *v1.Node) bool {
	return !n.Spec.Unschedulable && !slices.ContainsFunc(n.Spec.Taints, func(t v1.Taint) bool {
		return t.Key == v1.TaintNodeNotReady || t.Key == v1.TaintNodeUnreachable
	})
}

// mayChoose reports whether a member may run on a node other than the planned node.
func (c *cycle) mayChoose(node string) bool {
	if c.place.Within != nil {
		if _, is := slices.BinarySearch(c.place.Within, node); !is {
			return false
		}
	}
	return c.place.Roams && !slices.Contains(c.place.Except, node)
}

// lacking returns the name of a resource that is insufficient for the pod being scheduled after the reservations of
// other pods are subtracted, or "". The pod may use the reservations of pods in its own gang that are free to choose
// their node (Placement.Roams). Finding those pods is the slowest step, so lacking looks for them only if the pod does
// not fit otherwise.
func (p *Plugin) lacking(c *cycle, self gang.PodID, info fwk.NodeInfo, held []core.Held) string {
	if c.place != nil {
		own := slices.IndexFunc(held, func(h core.Held) bool { return h.Gang == c.place.Gang && h.Claimant == self })
		if own >= 0 && c.ask.lacking(info, held[:own], held[own+1:]) == "" {
			return ""
		}
	}
	return c.ask.lacking(info, p.promises(c, held, self))
}

// promises returns the reservations that are unavailable to the pod being scheduled. For a gang member, the result
// omits the member's own reservation, and the reservations of pods in the same gang that are free to choose their node
// (Placement.Roams). Those pods can still choose another node, or may already have done so without the Board showing
// the change.
func (p *Plugin) promises(c *cycle, held []core.Held, self gang.PodID) []core.Held {
	if c.place == nil {
		return held
	}
	own := func(h core.Held) bool {
		return h.Gang == c.place.Gang && (h.Claimant == self || p.roams(c.place.Gang, h.Claimant))
	}
	if !slices.ContainsFunc(held, own) {
		return held // the common case, which must be fast because a standalone pod checks every node
	}
	return slices.DeleteFunc(slices.Clone(held), own)
}

// roams reports whether a pod belongs to the given gang and may choose a node other than its planned node.
func (p *Plugin) roams(id gang.ID, pod gang.PodID) bool {
	place, ok := p.Board.Placement(pod)
	return ok && place.Roams && place.Gang == id
}
