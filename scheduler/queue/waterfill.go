package queue

import (
	"math/bits"
	"slices"
)

// vessel is a queue's share of one resource while fair shares are computed by water filling.
type vessel struct {
	queue                       *node
	share                       int64
	demand, guarantee, deserved int64
	named                       bool
}

// divide sets a queue's fair share of one resource, given in parts of 1/scale, and divides it among the
// queue's children.
func (n *node) divide(name string, share, scale int64) {
	n.fair = n.fair.With(name, usable(name, share/scale, n.demand))
	// Cap each amount just above the share: larger amounts give the same result, and could overflow.
	scaled := func(amount int64) int64 { return min(amount, share/scale+1) * scale }
	vessels, demand, unnamed := make([]vessel, 0, len(n.children)), int64(0), share
	for _, c := range n.children {
		v := vessel{queue: c, demand: scaled(c.demand.Get(name))}
		v.guarantee = min(scaled(c.idle.committed.Get(name)), v.demand)
		deserved, named := c.deserved(name)
		v.deserved, v.named = scaled(deserved), named
		if unnamed = max(unnamed-max(v.deserved, v.guarantee), 0); v.demand > 0 {
			vessels, demand = append(vessels, v), demand+v.demand
		}
	}
	isScarce := demand > share && !n.isUndivided(name)
	if isScarce {
		n.contended = append(n.contended, name)
		fill(vessels, name, share, unnamed)
	}
	for _, v := range vessels {
		if !isScarce {
			v.share = min(v.demand, share)
		}
		v.queue.divide(name, v.share, scale)
	}
}

// fill divides a scarce resource among sibling queues in four steps. It assigns the guarantees first, and then the
// Deserved amounts. It divides the capacity that no queue lists in Deserved by weight among the queues without such an
// amount. It divides any remainder by weight among all queues.
func fill(vessels []vessel, name string, left, unnamed int64) {
	left -= pour(vessels, left, func(v *vessel) bounds { return bounds{v.queue.idle.committed.Get(name), 0, v.guarantee} })
	left -= pour(vessels, left, func(v *vessel) bounds {
		deserved, _ := v.queue.deserved(name)
		return bounds{deserved, v.share, min(v.deserved, v.demand)}
	})
	left -= pour(vessels, min(left, unnamed), func(v *vessel) bounds {
		if v.named {
			return bounds{}
		}
		return bounds{v.queue.weight(), v.share, v.demand}
	})
	pour(vessels, left, func(v *vessel) bounds { return bounds{v.queue.weight(), 0, v.demand - v.share} })
}

// bounds describes one queue in one step of water filling. The queue's share starts at low and rises to at most high.
// Between these bounds, the shares of queues are proportional to their weights.
type bounds struct{ weight, low, high int64 }

// maxWeight keeps the sum of weights within an int64.
const maxWeight = 1 << 48

// pour raises the shares of queues by at most amount in total (weighted water filling), and returns the total increase.
// Each round finalizes either the queues below their lower bound or the queues above their upper bound, whichever group
// has the larger total violation (Bitran and Hax, Management Science, 1981).
func pour(vessels []vessel, amount int64, boundsOf func(*vessel) bounds) (poured int64) {
	type open struct {
		*vessel
		bounds
		level int64
	}
	var active []open
	for i := range vessels {
		if b := boundsOf(&vessels[i]); b.weight > 0 && b.high > b.low {
			b.weight = min(b.weight, maxWeight)
			active, amount = append(active, open{vessel: &vessels[i], bounds: b}), amount+b.low
		}
	}
	for len(active) > 0 {
		var weights, above, below int64
		for i := range active {
			weights += active[i].weight
		}
		for i := range active {
			o := &active[i]
			o.level = part(max(amount, 0), o.weight, weights)
			above, below = above+max(o.level-o.high, 0), below+max(o.low-o.level, 0)
		}
		active = slices.DeleteFunc(active, func(o open) bool {
			if above > below && o.level <= o.high || above < below && o.level >= o.low {
				return false
			}
			level := min(max(o.level, o.low), o.high)
			o.share, poured, amount = o.share+level-o.low, poured+level-o.low, amount-level
			return true
		})
	}
	return poured
}

// part returns value × weight ÷ all, rounded down. weight must not exceed all.
func part(value, weight, all int64) int64 {
	high, low := bits.Mul64(uint64(value), uint64(weight))
	quotient, _ := bits.Div64(high, low, uint64(all))
	return int64(quotient)
}
