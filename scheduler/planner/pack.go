package planner

import "slices"

// Pack is a strategy that fills the fullest nodes first, with as many pods as fit on each node, so that other nodes
// keep large amounts of free capacity (best fit decreasing by node). Pods that request devices all go to one node, if a
// node has capacity for all of them. Shares go to the fullest GPUs.
type Pack struct{}

func (Pack) fill(p *plan, w, count int) int {
	if p.wants[w].Shape.GPUs != nil {
		return p.placeByCost(w, count)
	}
	if i := p.together(w, count); i >= 0 {
		p.take(w, i, count)
		return count
	}
	var first [levels]int        // by emptiness level: the head of a linked list of rows, as index plus one
	untouched := p.shares == nil // if the plan has placed no pods yet, every usable node still has capacity
	fullest, emptiest := levels, 0
	for _, i := range slices.Backward(p.usable[w]) {
		if untouched || p.fits(w, i, 1) > 0 {
			level := p.emptiness(w, i)
			p.next[i], first[level] = first[level], i+1
			fullest, emptiest = min(fullest, level), max(emptiest, level)
		}
	}
	placed := 0
	for level := fullest; level <= emptiest && placed < count; level++ {
		for row := first[level]; row > 0 && placed < count; row = p.next[row-1] {
			if k := p.times(w, row-1, count-placed); k > 0 {
				p.take(w, row-1, k)
				placed += k
			}
		}
	}
	return placed
}

func (Pack) cost(p *plan, w, i int) cost {
	if p.wants[w].Shape.GPUs != nil {
		return cost{p.slack(w, i), int64(p.emptiness(w, i))}
	}
	return cost{first: int64(p.emptiness(w, i))}
}
