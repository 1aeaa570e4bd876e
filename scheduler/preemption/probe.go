package preemption

import "slices"

// Probe asks whether a gang could pass the filters at all: on empty nodes, and if necessary after all
// other workloads of the scheduler have ended. A probe that is inconclusive passes.
type Probe struct {
	// Members have no nodes. They are placed in this order.
	Members []PlannedMember
	// Nodes are the nodes that the planner allows, the largest first, indexed by PlannedMember.Want.
	Nodes [][]string
	// Fit has the same indexes as Nodes. It is the number of such members that the empty node takes.
	// If it is nil, capacity is unlimited.
	Fit [][]int `json:",omitempty"`
}

// maxStarts bounds the nodes from which a probe or a check tries to place a gang.
const maxStarts = 16

func (p *Probe) run(f Filters) Result {
	result := p.place(f, func() {})
	if result.Rejection == nil || result.Rejection.Unresolvable {
		return result
	}
	f.Reset()
	f.RemoveAll()
	if result = p.place(f, f.RemoveAll); result.Rejection != nil && result.Rejection.Unresolvable {
		return Result{} // the gang needs one of the removed pods
	}
	return result
}

// place places all members. Pod affinity ties a gang to the domain of its first member, so if nodes become full
// there, place begins again in another domain. Prepare restores the initial state after a reset.
func (p *Probe) place(f Filters, prepare func()) Result {
	best := p.placeFrom(f, 0)
	if best.Rejection == nil || !best.filledNode {
		return best.Result
	}
	tried, starts, oneNodeEach := slices.Clone(best.nodes), 1, len(best.nodes) == 1
	for i, node := range p.Nodes[p.Members[0].Want] {
		if slices.Contains(tried, node) {
			continue
		}
		if starts++; starts > maxStarts {
			if oneNodeEach { // The remaining nodes are no larger.
				break
			}
			return Result{}
		}
		f.Reset()
		prepare()
		next := p.placeFrom(f, i)
		if next.Rejection == nil {
			return Result{}
		}
		tried, oneNodeEach = append(tried, next.nodes...), oneNodeEach && len(next.nodes) <= 1
	}
	best.Rejection = &Rejection{Veto: best.Rejection.Veto} // Running pods may have kept the gang off a larger domain.
	return best.Result
}

// trial is the outcome of placeFrom.
type trial struct {
	Result
	// nodes are the nodes that got a member, and filledNode reports whether one of them had no capacity for another.
	nodes      []string
	filledNode bool
}

// placeFrom places each member on the next node that accepts it, beginning with the node at an index. If no node
// does, the rejection is unresolvable only if it is on all nodes.
func (p *Probe) placeFrom(f Filters, start int) (t trial) {
	next, placedOn := make([]int, len(p.Nodes)), map[[2]int]int{}
	next[p.Members[0].Want] = start
	for placed, m := range p.Members {
		nodes, test, found := p.Nodes[m.Want], f.For(m.Pod), false
		var rejection *Rejection
		for step := 0; step < len(nodes) && !found; step++ {
			i := (next[m.Want] + step) % len(nodes)
			if p.Fit != nil && placedOn[[2]int{m.Want, i}] >= p.Fit[m.Want][i] {
				t.filledNode = true
			} else if r := test(nodes[i]); r == nil {
				next[m.Want], found = i, true
			} else if rejection == nil || rejection.Unresolvable && !r.Unresolvable {
				rejection = r
			}
		}
		if !found {
			t.Result = Result{Rejection: rejection, Placed: placed}
			return t
		}
		node := nodes[next[m.Want]]
		f.Place(m.Pod, node)
		if placedOn[[2]int{m.Want, next[m.Want]}]++; !slices.Contains(t.nodes, node) {
			t.nodes = append(t.nodes, node)
		}
	}
	return t
}
