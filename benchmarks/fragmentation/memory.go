package fragmentation

import (
	"math/rand/v2"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// largestGPU is the most memory that a GPU of the cluster has.
const largestGPU = 40 << 30

// shareByMemory makes a node share its physical GPUs by memory.
func shareByMemory(row *cluster.Row, gib int64) {
	n, count := row.Node, int(gpus(row.Free))
	n.Allocatable.Extra, n.GPUMemory = nil, gib<<30
	n.Allocatable = n.Allocatable.With(wholeGPU, int64(count)*resource.WholeGPU)
	row.Free, row.GPUs = n.Allocatable, &gpupacking.State{Memory: n.GPUMemory, Empty: count}
}

// memoryShare returns a pod shape with a share of 2 to 20 GiB, and about one core for each 4 GiB.
func memoryShare(random *rand.Rand) gang.Shape {
	gib := 2 + random.Int64N(19)
	cores := max(gib*oneOf(random, 1, 2, 3)/8, 1)
	d := &gpupacking.Demand{Shares: []gpupacking.Share{{Count: 1, Memory: gib << 30}}}
	return gang.Shape{GPUs: d, Request: d.Charge(needs(cores, cores*oneOf(random, 2, 4, 8)), largestGPU)}
}

// with returns a node after a pod has started on it. With every policy, a share gets the node's fullest GPU that has room.
func with(row cluster.Row, s *gang.Shape) cluster.Row {
	row.Free = row.Free.Sub(s.GPUs.Charge(s.Request, row.Node.GPUMemory))
	if row.GPUs != nil {
		row.GPUs, _ = row.GPUs.With(s.GPUDemand(), 1).Settled()
	}
	return row
}

// unallocated returns the free GPU memory of nodes that share their GPUs, or else their free GPUs.
func unallocated(rows []cluster.Row) (sum float64) {
	for i := range rows {
		shared := rows[i].GPUs
		if shared == nil {
			sum += gpus(rows[i].Free)
			continue
		}
		sum += float64(shared.Empty) * float64(shared.Memory)
		for _, free := range shared.Partial {
			sum += float64(free)
		}
	}
	return sum
}

// tooSmall returns the free GPUs of a node that are in pieces too small for a pod.
func tooSmall(shared *gpupacking.State, s *gang.Shape) (sum float64) {
	if shared == nil {
		return 0
	}
	for _, free := range shared.Partial {
		if s.GPUs == nil || free < s.GPUs.Largest() {
			sum += float64(free) / float64(shared.Memory)
		}
	}
	return sum
}
