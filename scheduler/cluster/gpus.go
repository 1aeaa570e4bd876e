package cluster

import (
	"slices"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
)

// gpus returns the free memory of the node's GPUs without the pods for which gone returns true. gone may be nil.
func (s *state) gpus(gone func(Pod) bool) *gpupacking.State {
	if s.spec.GPUMemory == 0 {
		return nil
	}
	all := &gpupacking.State{Memory: s.spec.GPUMemory, Empty: int(s.spec.Allocatable.Get(resource.GPU) / resource.WholeGPU)}
	used := map[string]int64{}
	for _, p := range s.pods {
		if gone != nil && gone(p) {
			continue
		}
		d := p.GPUs.Or(&p.Request)
		if all.Empty -= d.Whole; p.OnGPUs == nil {
			all.Arriving = append(all.Arriving, d.Shares...)
		}
		for device, memory := range p.OnGPUs {
			used[device] += memory
		}
	}
	for _, memory := range used {
		all.Empty, all.Partial = all.Empty-1, append(all.Partial, max(all.Memory-memory, 0))
	}
	slices.Sort(all.Partial)
	return all
}
