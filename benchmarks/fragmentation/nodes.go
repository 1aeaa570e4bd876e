// Package fragmentation compares placement strategies for GPU pods. Pods arrive until the cluster is full, and the
// result is the fraction of GPUs in use. The simulation runs in memory with the scheduler's planner.
package fragmentation

import (
	"fmt"
	"math/rand/v2"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
)

// Resource names under which nodes advertise GPUs. As with device plugins, fractions of a GPU are also integer
// resources, and the kubelet chooses the physical GPU.
const (
	wholeGPU   = resource.GPU
	quarterGPU = "nvidia.com/gpu.shared"
	sliceGPU   = "nvidia.com/mig-1g.10gb"
)

// gpuParts is the number of units of each resource in one GPU.
var gpuParts = map[string]int64{wholeGPU: resource.WholeGPU, quarterGPU: 4, sliceGPU: 7}

const modelLabel = "nvidia.com/gpu.product"

// nodeKind is a machine type and its share of the cluster.
type nodeKind struct {
	share     int
	model     string
	cores     int64
	memory    int64 // GiB
	device    string
	devices   int64
	gpuMemory int64 // GiB
}

// nodeKinds models a heterogeneous cluster with several GPU generations.
var nodeKinds = []nodeKind{
	{share: 20, cores: 96, memory: 384},
	{share: 14, model: "Tesla-P100", gpuMemory: 16, cores: 32, memory: 128, device: wholeGPU, devices: 2},
	{share: 18, model: "Tesla-T4", gpuMemory: 16, cores: 48, memory: 192, device: wholeGPU, devices: 4},
	{share: 16, model: "Tesla-V100", gpuMemory: 32, cores: 72, memory: 384, device: wholeGPU, devices: 8},
	{share: 18, model: "A10", gpuMemory: 24, cores: 96, memory: 512, device: wholeGPU, devices: 8},
	{share: 8, model: "A100", gpuMemory: 40, cores: 128, memory: 1024, device: wholeGPU, devices: 8},
	{share: 4, model: "T4-shared", gpuMemory: 16, cores: 48, memory: 192, device: quarterGPU, devices: 4 * 4},
	{share: 2, model: "A100-MIG", gpuMemory: 40, cores: 96, memory: 768, device: sliceGPU, devices: 4 * 7},
}

// newCluster returns the nodes of a cluster in random order.
func newCluster(random *rand.Rand, size int, byMemory bool) []cluster.Row {
	var kinds []nodeKind
	for _, k := range nodeKinds {
		for range k.share {
			kinds = append(kinds, k)
		}
	}
	rows := make([]cluster.Row, size)
	for i, k := range random.Perm(size) {
		rows[i] = kinds[k%len(kinds)].row(fmt.Sprintf("node-%04d", i))
		if gib := kinds[k%len(kinds)].gpuMemory; byMemory && gib > 0 {
			shareByMemory(&rows[i], gib)
		}
	}
	return rows
}

func (k nodeKind) row(name string) cluster.Row {
	n := &cluster.Node{
		Name: name, Ready: true, Labels: map[string]string{},
		Allocatable: resource.Vector{MilliCPU: k.cores * 1000, Memory: k.memory << 30, Pods: 250},
	}
	if k.devices > 0 {
		n.Labels[modelLabel] = k.model
		n.Allocatable = n.Allocatable.With(k.device, resource.FromWhole(k.device, k.devices))
	}
	return cluster.NewRow(n, n.Allocatable)
}

// gpus returns the number of physical GPUs that a resource vector represents.
func gpus(v resource.Vector) float64 {
	sum := 0.0
	for _, a := range v.Extra {
		sum += float64(a.Value) / float64(gpuParts[a.Name])
	}
	return sum
}
