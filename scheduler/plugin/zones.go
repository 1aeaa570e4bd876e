package plugin

import (
	"slices"
	"sync"

	fwk "k8s.io/kube-scheduler/framework"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/numa"
)

// arrivals holds the pods that a scheduling cycle has assigned to a node, but that the scheduler's event loop has not
// processed yet. Scheduling cycles can run faster than the event loop.
type arrivals struct {
	mu     sync.Mutex
	onNode map[string]map[gang.PodID]*numa.Demand
}

func newArrivals() *arrivals {
	return &arrivals{onNode: map[string]map[gang.PodID]*numa.Demand{}}
}

func (a *arrivals) add(node string, pod gang.PodID, d *numa.Demand) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.onNode[node] == nil {
		a.onNode[node] = map[gang.PodID]*numa.Demand{}
	}
	a.onNode[node][pod] = d
}

func (a *arrivals) remove(node string, pod gang.PodID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.onNode[node], pod)
	if len(a.onNode[node]) == 0 {
		delete(a.onNode, node)
	}
}

// untracked returns the NUMA demands of the pods that were recently assigned to the node and are not yet included in
// the zone state z. It also forgets the pods that z already includes, and the pods that have left the node, because
// their entries would otherwise block other pods forever.
func (a *arrivals) untracked(node string, z *core.Zones, isOnNode func(gang.PodID) bool) []*numa.Demand {
	a.mu.Lock()
	defer a.mu.Unlock()
	var out []*numa.Demand
	for pod, d := range a.onNode[node] {
		if _, counted := slices.BinarySearch(z.Pods, pod); counted || !isOnNode(pod) {
			delete(a.onNode[node], pod)
			continue
		}
		if z.Held[pod] == nil {
			out = append(out, d)
		}
	}
	return out
}

// on returns a function that reports whether a pod is on the given node in kube-scheduler's snapshot. kube-scheduler
// adds a pod to that snapshot before calling Reserve. The NodeInfo that Filter receives is unsuitable for this check,
// because a preemption simulation may have removed pods from that NodeInfo.
func on(handle fwk.Handle, node string) func(gang.PodID) bool {
	return func(pod gang.PodID) bool {
		info, err := handle.SnapshotSharedLister().NodeInfos().Get(node)
		return err == nil && slices.ContainsFunc(info.GetPods(), func(o fwk.PodInfo) bool { return idOf(o.GetPod()) == pod })
	}
}

// unaligned returns the reason why the node's kubelet would or might reject the pod because of NUMA alignment, or "".
// It skips the check for a gang member on its planned node, because the planner has already checked that placement.
func (p *Plugin) unaligned(c *cycle, self gang.PodID, node string, z *core.Zones) string {
	if z == nil || c.aligned == nil || c.place != nil && !c.place.Roams {
		return ""
	}
	isOnNode := on(p.handle, node)
	yields := func(other gang.PodID) bool {
		return other == self || c.place != nil && p.roams(c.place.Gang, other) && !isOnNode(other)
	}
	switch {
	case z.Takes(c.aligned, p.arrivals.untracked(node, z, isOnNode), yields):
		return ""
	case z.State == nil:
		return string(gang.ZonesUnknown)
	}
	return string(gang.Unaligned)
}
