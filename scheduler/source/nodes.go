package source

import (
	"maps"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/kube/nodequarantine"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// node converts a Node to the properties that placement needs.
//
// A node is ready unless it has a not-ready or unreachable taint. kube-scheduler also uses the taint rather than the
// condition from which the node controller derives it, and both must agree on where a pod may go. For the same reason,
// an uncordoned node stays cordoned until its unschedulable taint is removed, a moment later.
func node(n *v1.Node) cluster.Node {
	out := cluster.Node{
		Name:          n.Name,
		Labels:        maps.Clone(n.Labels),
		Unschedulable: n.Spec.Unschedulable,
		Ready:         true,
		Allocatable:   vector(n.Status.Allocatable),
		Images:        imagesOn(&n.Status),
	}
	for name, capacity := range n.Status.Capacity {
		if name := string(name); resource.IsGPU(name) {
			out.Unhealthy = out.Unhealthy.With(name, max(resource.FromWhole(name, capacity.Value())-out.Allocatable.Get(name), 0))
		}
	}
	for _, t := range n.Spec.Taints {
		out.Taints = append(out.Taints, gang.Taint{Key: t.Key, Value: t.Value, Effect: gang.Effect(t.Effect)})
		if t.Effect != v1.TaintEffectPreferNoSchedule && (t.Key == v1.TaintNodeNotReady || t.Key == v1.TaintNodeUnreachable) {
			out.Ready = false
		}
		out.Suspected = out.Suspected || t.Key == nodequarantine.Key && t.Effect == nodequarantine.Suspected
		out.Unschedulable = out.Unschedulable || t.Key == v1.TaintNodeUnschedulable && t.Effect == v1.TaintEffectNoSchedule
	}
	return out
}

// Amounts converts the resources of a node, for a simulation.
func Amounts(list v1.ResourceList) resource.Vector { return vector(list) }
