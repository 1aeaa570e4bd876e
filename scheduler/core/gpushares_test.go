package core_test

import (
	"fmt"

	"muster.sh/muster/internal/gpushare"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// withShares adds shares to a shape as the source does in a cluster whose largest GPUs have 80 GiB.
func withShares(s gang.Shape, count int, gib int64) gang.Shape {
	s.GPUs = &gpushare.Demand{Shares: []gpushare.Share{{Count: count, Memory: gib << 30}}}
	s.Request = s.GPUs.Charge(s.Request, 80<<30).With(resource.GPUMemory, int64(count)*gib<<30)
	return s
}

func withSharedGPUs(n cluster.Node, count, gib int64) cluster.Node {
	n.Allocatable = n.Allocatable.With(resource.GPU, count*resource.WholeGPU).With(resource.GPUMemory, count*gib<<30)
	n.GPUMemory, n.GPUModel = gib<<30, fmt.Sprint("m", gib)
	return n
}
