package plugin

import (
	v1 "k8s.io/api/core/v1"
	podresource "k8s.io/component-helpers/resource"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// podRequest is the total resource request of a pod.
type podRequest struct{ request resource.Vector }

// podRequestOf computes the request of an unbound pod. The result equals the request that kube-scheduler's NodeInfo
// will record after the pod is bound.
func podRequestOf(pod *v1.Pod) podRequest {
	r := framework.NewResource(podresource.PodRequests(pod, podresource.PodResourcesOptions{}))
	v := resource.Vector{MilliCPU: r.MilliCPU, Memory: r.Memory, Storage: r.EphemeralStorage, Pods: 1}
	for name, value := range r.ScalarResources {
		v = v.With(string(name), resource.FromWhole(string(name), value))
	}
	return podRequest{request: v}
}

// lacking returns the name of a resource that is insufficient for the pod after the node's reserved capacity is
// subtracted, or "". It checks only resources that are reserved on the node; kube-scheduler's own plugins check the
// other resources.
func (a podRequest) lacking(info fwk.NodeInfo, held ...[]core.Held) string {
	// Fast path: the pod usually fits even if all reservations are subtracted, including reservations whose pods are
	// already on the node.
	if short(info, sum(held), a.request) == "" {
		return ""
	}
	return short(info, promised(info, held...), a.request)
}

// overdrawn returns a resource for which a node's pods and reservations together exceed its capacity, or "".
func overdrawn(info fwk.NodeInfo, held []core.Held) string {
	return short(info, promised(info, held), resource.Vector{})
}

// promised returns the capacity that is reserved on a node for gang members that are not currently on the node. Because
// the function checks the node's actual pods, each member's capacity is counted exactly once, even if the scheduler
// learns late that the pod started or ended.
func promised(info fwk.NodeInfo, held ...[]core.Held) resource.Vector {
	present := make(map[gang.PodID]bool, len(info.GetPods()))
	for _, p := range info.GetPods() {
		present[idOf(p.GetPod())] = true
	}
	var total resource.Vector
	for _, some := range held {
		for i := range some {
			if h := &some[i]; h.Claimant == "" || !present[h.Claimant] {
				total = total.Add(h.Request)
			}
		}
	}
	return total
}

func sum(held [][]core.Held) resource.Vector {
	var total resource.Vector
	for _, some := range held {
		for i := range some {
			total = total.Add(some[i].Request)
		}
	}
	return total
}

// short returns the first reserved resource for which the request in ask does not fit on the node. If ask is zero, it
// returns the first overcommitted resource. It skips devices that are not in the node's allocatable resources. Dynamic
// resource allocation (DRA) provides those devices and the DRA plugin checks them, so reservations of such devices
// affect only other gangs. The same holds for lent capacity, which only the ledger tracks.
func short(info fwk.NodeInfo, promised, ask resource.Vector) string {
	first := ""
	promised.Each(func(name string, value int64) {
		wanted := ask.Get(name)
		if first != "" || (wanted == 0 && !ask.IsZero()) || isClaimed(info, name) || resource.IsLent(name) {
			return
		}
		if free(info, name)-value < wanted {
			first = name
		}
	})
	return first
}

// isClaimed reports whether a node provides a resource only through resource claims.
func isClaimed(info fwk.NodeInfo, name string) bool {
	return resource.IsDevice(name) && info.GetAllocatable().GetScalarResources()[v1.ResourceName(name)] == 0
}

// free returns the node's allocatable amount of a resource, minus the requests of the node's pods.
func free(info fwk.NodeInfo, name string) int64 {
	total, used := info.GetAllocatable(), info.GetRequested()
	switch name {
	case resource.CPU:
		return total.GetMilliCPU() - used.GetMilliCPU()
	case resource.Memory:
		return total.GetMemory() - used.GetMemory()
	case resource.Storage:
		return total.GetEphemeralStorage() - used.GetEphemeralStorage()
	case resource.Pods:
		return int64(total.GetAllowedPodNumber() - len(info.GetPods()))
	}
	return resource.FromWhole(name, total.GetScalarResources()[v1.ResourceName(name)]-used.GetScalarResources()[v1.ResourceName(name)])
}
