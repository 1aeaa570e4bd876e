package coretest

import (
	"slices"
	"strconv"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// allocateGPUs simulates the device allocation in a member's cycle. It returns the memory of the member's shares by device,
// and whether the member fits.
func (w *World) allocateGPUs(mem *core.Member, node string) (map[string]int64, bool) {
	size, demand, on := w.Nodes[node].GPUMemory, mem.Shape.GPUDemand(), w.On(node)
	if size == 0 || demand.IsZero() {
		return nil, true
	}
	free := w.freeGPUMemory(node)
	chosen := gpupacking.Choose(size, free, demand, gpupacking.Demand{})
	if place, _ := w.Board.Placement(mem.ID); !place.Roams && mem.Shape.GPUs != nil {
		isOnNode := func(id gang.PodID) bool {
			return slices.ContainsFunc(on, func(p cluster.Pod) bool { return p.ID == id })
		}
		chosen = core.ChooseGPUs(mem.ID, w.Board.Held(node), isOnNode, size, free)
	}
	if chosen == nil || mem.Shape.GPUs == nil {
		return nil, chosen != nil
	}
	used := map[string]int64{}
	for _, s := range demand.Shares {
		for _, i := range chosen[:s.Count] {
			used[strconv.Itoa(i)] += s.Memory
		}
		chosen = chosen[s.Count:]
	}
	return used, true
}

// HasGPUsFor reports whether a member without a slot fits on the shared GPUs of a node, beside all reservations.
func (w *World) HasGPUsFor(mem *core.Member, node string) bool {
	size, demand := w.Nodes[node].GPUMemory, mem.Shape.GPUDemand()
	var reserved gpupacking.Demand
	for _, h := range w.Board.Held(node) {
		if w.Bound[h.Claimant] != node {
			reserved = reserved.Plus(h.GPUs.Or(&h.Request), 1)
		}
	}
	return size == 0 || demand.IsZero() || gpupacking.Choose(size, w.freeGPUMemory(node), demand, reserved) != nil
}

func (w *World) freeGPUMemory(node string) []int64 {
	n, whole := w.Nodes[node], 0
	free := slices.Repeat([]int64{n.GPUMemory}, int(n.Allocatable.Get(resource.GPU)/resource.WholeGPU))
	for _, p := range w.On(node) {
		whole += p.GPUs.Or(&p.Request).Whole
		for i := range free {
			free[i] = max(free[i]-w.OnGPUs[p.ID][strconv.Itoa(i)], 0)
		}
	}
	for i := range free {
		if free[i] == n.GPUMemory && whole > 0 {
			free[i], whole = 0, whole-1
		}
	}
	return free
}
