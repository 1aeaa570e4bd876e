// Package cluster implements the node table, which tracks nodes, their pods and their free capacity. One goroutine
// writes the table. Planning uses a View, which is immutable.
package cluster

import (
	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/numa"
)

// Node holds the node properties that placement uses. It is never modified in place.
type Node struct {
	Name          string            `json:"name"`
	Labels        map[string]string `json:"labels,omitempty"`
	Taints        []gang.Taint      `json:"taints,omitempty"`
	Unschedulable bool              `json:"unschedulable,omitempty"`
	Ready         bool              `json:"ready"`
	Allocatable   resource.Vector   `json:"allocatable"`
	// Suspected is true if jobs have failed on the node, so that the quarantine wants their retries to run elsewhere.
	Suspected bool `json:"suspected,omitempty"`
	// Unhealthy holds the GPUs that the node has in addition to Allocatable.
	Unhealthy resource.Vector `json:"unhealthy,omitzero"`
	// Tiers maps network topology levels to the node's domains, for levels that are not node labels.
	Tiers map[string]string `json:"tiers,omitempty"`
	// NUMA describes how the node's kubelet aligns pods to NUMA zones. It is nil if no topology was reported.
	NUMA *numa.Topology `json:"numa,omitempty"`
	// Images lists the large container images on the node, sorted.
	Images []gang.Image `json:"images,omitempty"`
	// Flavor is the flavor that pods on the node are charged to, if any. Counted lists the resources other than GPUs that
	// queues count in that flavor.
	Flavor  string   `json:"flavor,omitempty"`
	Counted []string `json:"counted,omitempty"`
	// GPUModel is empty if the node has no label with its GPU model.
	GPUModel string `json:"gpuModel,omitempty"`
	// GPUMemory is the size of each GPU if pods can share the GPUs by memory, and otherwise 0.
	GPUMemory int64 `json:"gpuMemory,omitempty"`
}

// PodQuota is like Quota, for a pod that may have shares of GPUs.
func (n *Node) PodQuota(request resource.Vector, gpus *gpupacking.Demand) resource.Vector {
	if n == nil {
		return request
	}
	return n.Quota(gpus.Charge(request, n.GPUMemory))
}

// Quota returns the quota that a request uses on the node. The node can be nil.
func (n *Node) Quota(request resource.Vector) resource.Vector {
	if n == nil {
		return request
	}
	return request.WithFlavor(n.Flavor, n.Counted)
}

// Pool returns the pool of the node, for pods with or without GPUs.
func (n *Node) Pool(gpus bool) gang.Pool {
	if gpus {
		return gang.Pool{Flavor: n.Flavor, GPUModel: n.GPUModel, OneModel: true}
	}
	return gang.Pool{Flavor: n.Flavor}
}

// Domain returns the node's topology domain at a level, from Tiers or from a label. It returns "" if the node has no
// domain at that level.
func (n *Node) Domain(level string) string {
	if d, ok := n.Tiers[level]; ok {
		return d
	}
	return n.Labels[level]
}

// Pod is a pod that uses capacity on a node, regardless of which scheduler placed it.
type Pod struct {
	ID        gang.PodID      `json:"id"`
	Namespace string          `json:"namespace,omitempty"`
	Name      string          `json:"name,omitempty"`
	Node      string          `json:"node"`
	Request   resource.Vector `json:"request"`
	HostPorts []string        `json:"hostPorts,omitempty"`
	// Aligned is the pod's demand for NUMA-aligned resources, or nil if it has none.
	Aligned *numa.Demand `json:"aligned,omitempty"`
	// GPUs is set if the pod has shares of GPUs. OnGPUs holds their memory by device, once they are allocated.
	GPUs   *gpupacking.Demand `json:"gpus,omitempty"`
	OnGPUs map[string]int64   `json:"onGPUs,omitempty"`
	// Started is true once the kubelet has admitted the pod.
	Started bool `json:"started,omitempty"`
	// Gang is empty if the pod does not belong to a gang.
	Gang gang.ID `json:"gang,omitempty"`
}
