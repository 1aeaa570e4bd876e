package preemption

import "slices"

// Probe asks whether a gang could pass the filters at all: with unlimited capacity, and if necessary after all
// other workloads of the scheduler have ended. A probe that is inconclusive passes.
type Probe struct {
	// Members have no nodes. They are placed in this order.
	Members []PlannedMember
	// Nodes are the nodes that the planner allows, indexed by PlannedMember.Want.
	Nodes [][]string
}

func (p *Probe) run(f Filters) Result {
	result := p.placeAll(f)
	if result.Rejection == nil || result.Rejection.Unresolvable {
		return result
	}
	f.Reset()
	f.RemoveAll()
	if result = p.placeAll(f); result.Rejection != nil && result.Rejection.Unresolvable {
		return Result{} // the gang needs one of the removed pods
	}
	return result
}

// placeAll places each member on the next node that accepts it. If no node does, the rejection is unresolvable
// only if it is on all nodes.
func (p *Probe) placeAll(f Filters) Result {
	next := make([]int, len(p.Nodes))
	for placed, m := range p.Members {
		nodes, test := p.Nodes[m.Want], f.For(m.Pod)
		var rejection *Rejection
		i := slices.IndexFunc(slices.Concat(nodes[next[m.Want]:], nodes[:next[m.Want]]), func(node string) bool {
			r := test(node)
			if r != nil && (rejection == nil || rejection.Unresolvable && !r.Unresolvable) {
				rejection = r
			}
			return r == nil
		})
		if i < 0 {
			return Result{Rejection: rejection, Placed: placed}
		}
		next[m.Want] = (next[m.Want] + i) % len(nodes)
		f.Place(m.Pod, nodes[next[m.Want]])
	}
	return Result{}
}
