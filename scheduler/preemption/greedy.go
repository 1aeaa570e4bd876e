package preemption

import (
	"cmp"
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

const (
	// maxDomains is the maximum number of network domains to try for a gang with a required topology.
	maxDomains = 8
	// maxBans is the maximum number of victims that the search rejects because they fit on no other node. After that
	// many rejections, the search stops.
	maxBans = 8
)

// greedily returns a set of victims that lets the waiting gang start, or nil if it finds no such set. Every victim in
// the set is necessary, but a cheaper set may exist.
func (s *search) greedily() []int {
	var best []int
	for _, inside := range s.parts() {
		clear(s.banned)
		set := s.inPart(inside)
		if set == nil && s.banPartsOfGangs() {
			set = s.inPart(inside)
		}
		if set != nil && (best == nil || s.cost(set) < s.cost(best)) {
			best = set
		}
	}
	return best
}

// banPartsOfGangs excludes the single pods of the gangs that can be evicted as a whole, and reports whether there are any. Such
// pods are chosen first because they are cheap, and then rule out their gang.
func (s *search) banPartsOfGangs() bool {
	whole := map[gang.ID]bool{}
	for _, u := range s.units {
		whole[u.Gang] = whole[u.Gang] || u.Whole
	}
	clear(s.banned)
	for k, u := range s.units {
		if !u.Whole && whole[u.Gang] {
			s.banned[k] = true
		}
	}
	return len(s.banned) > 0
}

// parts returns one node filter for each network domain that the waiting gang might use. If the gang has no required
// topology, parts returns a single filter that accepts all nodes.
func (s *search) parts() []func(int) bool {
	near := s.q.Request.Near
	if !near.Required || len(near.Levels) == 0 {
		return []func(int) bool{func(int) bool { return true }}
	}
	level := near.Levels[len(near.Levels)-1]
	capacity := map[string]int{}
	for i := range s.rows {
		for w := range s.fit {
			capacity[s.rows[i].Node.Domain(level)] += s.fit[w][i]
		}
	}
	delete(capacity, "")
	var names []string
	for name := range capacity {
		names = append(names, name)
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(capacity[b]-capacity[a], cmp.Compare(a, b)) })
	var out []func(int) bool
	for _, name := range names[:min(len(names), maxDomains)] {
		out = append(out, func(i int) bool { return s.rows[i].Node.Domain(level) == name })
	}
	return out
}

// inPart searches for victims in one network domain. If a chosen victim cannot be placed on any other node, inPart
// excludes that victim and chooses again.
func (s *search) inPart(inside func(int) bool) []int {
	for range maxBans {
		g := s.collect(inside)
		if g == nil {
			return nil
		}
		if m := g.proves(); m == nothing {
			return g.reduce()
		} else if m.unit >= 0 {
			s.banned[m.unit] = true
		}
	}
	return nil
}

// isExhausted reports whether a search has exceeded its work limit.
func (s *search) isExhausted() bool { return s.work > maxWork }

// collect adds victims until the waiting gang fits. In each step, it chooses the group of victims with the lowest
// eviction cost per waiting pod that gains capacity. It then adds victims that free the gang's missing quota. It does
// not check whether the victims fit on other nodes.
func (s *search) collect(inside func(int) bool) *scenario {
	g := s.emptyScenario()
	bundles := make([][]bundle, len(s.fit)) // by want and row
	for w := range bundles {
		bundles[w] = make([]bundle, len(s.rows))
	}
	for !s.isExhausted() {
		m := g.lacks()
		switch {
		case m == nothing:
			return g
		case m.minFree:
			if !g.coverMinFree() {
				return nil
			}
			continue
		case m.want < 0:
			if !g.coverQuota() {
				s.lackedQuota = true
				return nil
			}
			continue
		}
		best, row := g.bestBundle(m, inside, bundles[m.want])
		for w := 0; m.jammed && best.gain == 0 && w < len(bundles); w++ {
			m.want = w // freeing capacity for the gang's other pods might leave enough capacity for the pods that do not fit
			best, row = g.bestBundle(m, inside, bundles[w])
		}
		if best.gain == 0 && m.jammed {
			best, row = g.bundleOnSharedNode(inside)
		}
		if best.gain == 0 {
			return nil
		}
		if !s.allowed(join(g.set, best.units)) { // victims that were added after this bundle was computed have changed which victims are allowed
			bundles[m.want][row] = g.bundleOn(row, m.want)
			continue
		}
		g.setEvicted(true, best.units...)
		for _, i := range s.rowsOf(best.units) {
			for w := range bundles {
				bundles[w][i] = bundle{}
			}
		}
	}
	return nil
}

func join(a, b []int) []int {
	out := slices.Concat(a, b)
	slices.Sort(out)
	return out
}

// bundle is a set of victims that together free capacity for more pods of the waiting gang. The gain field is the
// number of those pods.
type bundle struct {
	known bool
	units []int
	gain  int
	cost  float64
}

// less reports whether bundle a has a lower eviction cost than bundle b per waiting pod that gains capacity. The
// argument lack is the maximum number of pods to count.
func (a *bundle) less(b *bundle, lack int) bool {
	return a.cost/float64(min(a.gain, lack)) < b.cost/float64(min(b.gain, lack))
}

// bestBundle returns the best group of victims across all nodes, and the index of that group's node.
func (g *scenario) bestBundle(m missing, inside func(int) bool, bundles []bundle) (bundle, int) {
	var best bundle
	row := -1
	for i := range bundles {
		if g.work++; !inside(i) {
			continue
		}
		b := &bundles[i]
		if !b.known {
			*b = g.bundleOn(i, m.want)
		}
		if b.gain > 0 && (best.gain == 0 || b.less(&best, m.members)) {
			best, row = *b, i
		}
	}
	return best, row
}

// bundleOn returns a small set of victims on node i whose eviction frees capacity on that node for one more pod of Want
// w.
func (g *scenario) bundleOn(i, w int) bundle {
	b := bundle{known: true}
	before := g.fit[w][i]
	freesCapacity := func(units []int) bool { return g.times(w, i, g.row(i, units)) > before }
	var units []int
	for _, u := range g.onRow[i] {
		if g.banned[u] || g.has[u] || g.isExhausted() || !g.allowed(join(g.set, append(units, u))) {
			continue
		}
		if units = append(units, u); freesCapacity(units) {
			b.units = units
			break
		}
	}
	for k := len(b.units) - 2; k >= 0; k-- { // the last unit is always needed
		if fewer := slices.Delete(slices.Clone(b.units), k, k+1); freesCapacity(fewer) {
			b.units = fewer
		}
	}
	b.cost = g.cost(b.units)
	for _, j := range g.rowsOf(b.units) {
		b.gain += g.times(w, j, g.row(j, b.units)) - g.fit[w][j]
	}
	return b
}

// bundleOnSharedNode returns the cheapest victim on a node for which different pods of the gang compete, and the index of that
// node. For example, a node can fit either a driver or all of its executors, so that no victim increases the count of either.
func (g *scenario) bundleOnSharedNode(inside func(int) bool) (bundle, int) {
	for u := 0; u < len(g.units) && !g.isExhausted(); u++ {
		for _, i := range g.units[u].rows {
			competing := 0
			for w := range g.fit {
				competing += min(g.fit[w][i], 1)
			}
			if g.work++; competing > 1 && inside(i) && !g.has[u] && !g.banned[u] && g.allowed(join(g.set, []int{u})) {
				return bundle{units: []int{u}, gain: 1}, i
			}
		}
	}
	return bundle{}, -1
}

// coverMinFree adds the cheapest victims that increase the cluster's free capacity toward the request's MinFree. It
// reports whether the free capacity then reaches MinFree.
func (g *scenario) coverMinFree() bool {
	r := &g.q.Request
	short := r.MissingFree(cluster.View{Rows: g.rows})
	for u := 0; u < len(g.units) && !short.IsZero() && !g.isExhausted(); u++ {
		if g.has[u] || g.banned[u] {
			continue
		}
		var before, after cluster.View
		for _, i := range g.units[u].rows {
			before.Rows, after.Rows = append(before.Rows, g.rows[i]), append(after.Rows, g.row(i, []int{u}))
		}
		rest := short.Short(r.CountedFree(after).Sub(r.CountedFree(before)))
		if !rest.Equal(short) && g.allowed(join(g.set, []int{u})) {
			g.setEvicted(true, u)
			short = rest
		}
	}
	return short.IsZero()
}

// offer is a victim whose eviction would free some of the quota that the waiting gang lacks. worth is the freed quota
// divided by the eviction cost.
type offer struct {
	unit  int
	worth float64
}

// coverQuota adds victims until the waiting gang has enough quota, always choosing the victim that frees the most quota
// per eviction cost. This ratio never grows when other victims are added, so earlier values serve as upper bounds
// (Minoux, Accelerated greedy algorithms, 1978). coverQuota returns false if the available victims free too little
// quota.
func (g *scenario) coverQuota() bool {
	worth := func(u int, lack float64) float64 {
		return (lack - g.lack(join(g.set, []int{u}))) / g.units[u].Cost
	}
	lack := g.lack(g.set)
	var offers []offer
	for u := range g.units {
		if w := worth(u, lack); !g.has[u] && !g.banned[u] && w > 0 {
			offers = append(offers, offer{u, w})
		}
	}
	byWorth := func(a, b offer) int { return cmp.Or(cmp.Compare(b.worth, a.worth), a.unit-b.unit) }
	slices.SortFunc(offers, byWorth)
	for lack > 0 && len(offers) > 0 && !g.isExhausted() {
		o := offers[0]
		offers = offers[1:]
		if o.worth = worth(o.unit, lack); o.worth <= 0 || !g.allowed(join(g.set, []int{o.unit})) {
			continue
		}
		if len(offers) > 0 && offers[0].worth > o.worth*(1+1e-9) { // allows for rounding errors
			i, _ := slices.BinarySearchFunc(offers, o, byWorth)
			offers = slices.Insert(offers, i, o)
			continue
		}
		g.setEvicted(true, o.unit)
		lack = g.lack(g.set)
	}
	return lack == 0
}

// reduce removes unnecessary victims from the set, most expensive first, until every remaining victim is needed.
func (g *scenario) reduce() []int {
	for again := true; again; {
		again = false
		for _, u := range slices.Backward(slices.Clone(g.set)) {
			if g.isExhausted() {
				return nil
			}
			if g.setEvicted(false, u); g.proves() == nothing {
				again = true
			} else {
				g.setEvicted(true, u)
			}
		}
	}
	return g.set
}
