package planner

import "muster.sh/muster/internal/resource"

// The planner ranks nodes by how empty they are, on a scale of discrete levels. Free devices are compared first,
// because devices are scarce and nodes that have them should be kept free. Free CPU and memory are compared second.
const (
	deviceLevels = 16
	otherLevels  = 128
	levels       = (deviceLevels + 1) * (otherLevels + 1)
)

// emptiness returns how empty node i is for a pod of the Want at index w, as a number less than the constant levels.
// Nodes are ranked first by the largest free fraction among the requested devices, or among all devices if the pod
// requests none. Nodes are ranked second by the larger free fraction of CPU and memory. In the second ranking, a node
// that has the pod's images counts as fuller than any node without the images.
func (p *plan) emptiness(w, i int) int {
	free, row := p.free(i), &p.view.Rows[i]
	devices := int64(0)
	if row.HasExtra() {
		devices = freeDevices(free, &row.Node.Allocatable, p.wants[w].Shape.Request.Extra)
	}
	cpu, memory := row.Size()
	rest := max(part(free.MilliCPU, cpu, otherLevels), part(free.Memory, memory, otherLevels))
	if p.preferences[w].images > 0 {
		rest /= 2
		if p.isCold(w, i) {
			rest += otherLevels / 2
		}
	}
	return int(devices*(otherLevels+1) + rest)
}

// freeDevices returns the largest free fraction among the requested devices, or among all devices if none is requested.
// The fraction is scaled to the range of deviceLevels.
func freeDevices(free, all *resource.Vector, asked []resource.Amount) int64 {
	most, asks := int64(0), false
	for _, a := range asked {
		if resource.IsDevice(a.Name) && a.Name != resource.GPUMemory {
			most, asks = max(most, part(free.Get(a.Name), all.Get(a.Name), deviceLevels)), true
		}
	}
	if asks {
		return most
	}
	for _, a := range all.Extra {
		if resource.IsDevice(a.Name) && a.Name != resource.GPUMemory {
			most = max(most, part(free.Get(a.Name), a.Value, deviceLevels))
		}
	}
	return most
}

// part returns free divided by all, scaled to the range from 0 to full. It uses float64 division, which is several
// times faster than int64 division and is exact enough up to a few PiB.
func part(free, all, full int64) int64 {
	if all <= 0 || free <= 0 {
		return 0
	}
	return min(int64(float64(free*full)/float64(all)), full)
}
