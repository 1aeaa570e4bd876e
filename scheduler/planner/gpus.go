package planner

import (
	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/scheduler/gang"
)

// gpusOn returns the state of the shared GPUs of node i, including the pods that this plan has placed.
func (p *plan) gpusOn(i int) *gpupacking.State {
	if states := p.gpus[i]; len(states) > 0 {
		return states[len(states)-1]
	}
	return p.view.Rows[i].GPUs
}

// takeGPUs adds count pods of shape s to the shared GPUs of node i. A negative count reverts the last call for the node.
func (p *plan) takeGPUs(s *gang.Shape, i, count int) {
	switch {
	case p.view.Rows[i].GPUs == nil:
	case count < 0:
		p.gpus[i] = p.gpus[i][:len(p.gpus[i])-1]
	default:
		if p.gpus == nil {
			p.gpus = map[int][]*gpupacking.State{}
		}
		p.gpus[i] = append(p.gpus[i], p.gpusOn(i).With(s.GPUDemand(), count))
	}
}

// settledGPUs returns the state of the shared GPUs of node i before and after one more pod of Want w is allocated.
func (p *plan) settledGPUs(w, i int) (before, after *gpupacking.State) {
	if now := p.gpusOn(i); now != nil {
		before, _ = now.Settled()
		after, _ = now.With(p.wants[w].Shape.GPUDemand(), 1).Settled()
	}
	return before, after
}

// slack ranks node i for a pod of Want w that has shares. Nodes on which the pod needs no empty GPU come first, and among
// them the node on which it leaves the least memory on its GPUs.
func (p *plan) slack(w, i int) int64 {
	before, after := p.settledGPUs(w, i)
	if opened := before.Empty - after.Empty; opened > 0 {
		return int64(opened) << 52
	}
	// Taking m from f lowers the sum of squares by 2fm - m², which is least for the fullest GPU.
	squares := func(s *gpupacking.State) (sum int64) {
		for _, free := range s.Partial {
			sum += (free >> 20) * (free >> 20)
		}
		return sum
	}
	return squares(before) - squares(after)
}
