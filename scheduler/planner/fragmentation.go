package planner

import (
	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// Fragmentation is a strategy that places each pod on the node where the pod leaves the fewest free devices unusable
// for the cluster's typical pods. The strategy follows fragmentation gradient descent (Weng et al., "Beware of
// Fragmentation: Scheduling GPU-Sharing Workloads with Fragmentation Gradient Descent", USENIX ATC 2023). The cluster's
// fragmentation is the expected number of free devices that a typical pod cannot use. Each pod goes to the node where
// that number grows least. In the paper, a node's devices are unusable only if the typical pod does not fit on the
// node. This implementation also counts the devices that remain free after the node is filled with such pods.
//
// If nodes are equally good, or have no devices, Fragmentation behaves like Pack.
type Fragmentation struct{ Workload []Sample }

// Sample describes one kind of pod that requests devices, with a weight for how often such pods occur in the cluster's
// workload.
type Sample struct {
	Shape  gang.Shape
	Weight int64
}

func (f Fragmentation) fill(p *plan, w, count int) int {
	if len(f.Workload) == 0 {
		return Pack{}.fill(p, w, count)
	}
	return p.placeByCost(w, count)
}

func (f Fragmentation) cost(p *plan, w, i int) cost {
	c := cost{second: int64(p.emptiness(w, i))}
	if free := p.free(i); hasDevices(free) {
		node := p.view.Rows[i].Node
		s := &p.wants[w].Shape
		after := free.Sub(s.GPUs.Charge(s.Request, node.GPUMemory))
		gpus, gpusAfter := p.settledGPUs(w, i)
		c.first = f.useless(node, &after, gpusAfter) - f.useless(node, free, gpus)
	}
	return c
}

// useless returns the weighted number of a node's free devices that the typical workload cannot use, in thousandths.
func (f Fragmentation) useless(n *cluster.Node, free *resource.Vector, gpus *gpupacking.State) int64 {
	sum := int64(0)
	for s := range f.Workload {
		sample := &f.Workload[s]
		pods := int64(0)
		if cluster.Takes(n, &sample.Shape) {
			pods = sample.Shape.Request.Times(free, manyPods)
		}
		for _, a := range sample.Shape.Request.Extra {
			weight := sample.Weight
			switch {
			case a.Name == resource.GPU && gpus != nil && pods > 0:
				demand := sample.Shape.GPUDemand()
				pods, a.Value = int64(gpus.Times(demand, int(pods))), demand.Amount(gpus.Memory)
			case a.Name == resource.GPU:
			case resource.IsDevice(a.Name) && !resource.IsDeviceMemory(a.Name):
				weight *= resource.WholeGPU
			default:
				continue
			}
			sum += weight * (max(free.Get(a.Name), 0) - pods*a.Value)
		}
	}
	return sum
}

// manyPods is a number of pods that is larger than any node can run.
const manyPods = 1 << 20

// AsksForDevices reports whether a shape requests a device plugin resource.
func AsksForDevices(s *gang.Shape) bool { return hasDevices(&s.Request) }

func hasDevices(v *resource.Vector) bool {
	for _, a := range v.Extra {
		if a.Value > 0 && resource.IsDevice(a.Name) {
			return true
		}
	}
	return false
}
