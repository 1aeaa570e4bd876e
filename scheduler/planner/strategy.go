package planner

import "muster.sh/muster/scheduler/ordered"

// Strategy chooses among the nodes that have capacity for a member. It does not affect whether a gang can be placed: if
// a strategy finds no placement, Pack is tried too.
type Strategy interface {
	// fill places up to count pods of Want w, and returns how many it placed.
	fill(p *plan, w, count int) int
	// cost returns the cost of placing another pod of Want w on node i, which must have capacity for the pod. The node
	// with the lowest cost is used first.
	cost(p *plan, w, i int) cost
}

// cost ranks a node for a pod. Costs are compared by the field first, and then by the field second.
type cost struct{ first, second int64 }

func (c cost) less(d cost) bool {
	return c.first < d.first || (c.first == d.first && c.second < d.second)
}

// placeByCost places up to count pods of Want w one by one, each on the node with the lowest cost.
func (p *plan) placeByCost(w, count int) int {
	q := p.offers[:0]
	for _, i := range p.usable[w] {
		if p.times(w, i, 1) > 0 {
			q = append(q, offer{p.strategy.cost(p, w, i), i})
		}
	}
	p.offers = q
	best := ordered.NewHeap(cheaper, q...)
	placed := 0
	for placed < count && best.Len() > 0 {
		row := best.Items()[0].row
		if p.allowed(w, row, 1) > 0 { // A pod on another node might have filled the domain.
			p.take(w, row, 1)
			placed++
		}
		if p.times(w, row, 1) == 0 {
			best.Pop()
			continue
		}
		best.Items()[0].cost = p.strategy.cost(p, w, row)
		best.Fix(0)
	}
	return placed
}

// offer is the cost of placing one more pod on a node.
type offer struct {
	cost
	row int
}

// cheaper reports whether a has a lower cost than b. The node index breaks ties.
func cheaper(a, b *offer) bool {
	return a.less(b.cost) || (a.cost == b.cost && a.row < b.row)
}
