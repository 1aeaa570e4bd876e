package preemption

import (
	"cmp"
	"slices"

	"muster.sh/muster/scheduler/cluster"
)

const (
	// maxDomains is in how many parts of the network it is tried where members must
	// be together.
	maxDomains = 8
	// maxBans is how many units may be found to have no other place before it is
	// given up.
	maxBans = 8
)

// greedily returns a set that is irreducible, but may not be the cheapest; nil if it
// finds none.
func (s *search) greedily() []int {
	var best []int
	for _, inside := range s.parts() {
		if set := s.inPart(inside); set != nil && (best == nil || s.cost(set) < s.cost(best)) {
			best = set
		}
	}
	return best
}

// parts are the parts of the network in which the gang may be: tests of rows. Where the
// members need not be together that is all of it.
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

// inPart chooses again without a unit that has no other place, until all have one.
func (s *search) inPart(inside func(int) bool) []int {
	clear(s.banned)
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

// isExhausted says that a search has looked at as much as it may.
func (s *search) isExhausted() bool { return s.work > maxWork }

// collect adds, until the gang fits, what makes room for one more member of the want
// that lacks some at the least cost for each; and then what makes up for the quota that it
// lacks. It does not ask where the units go.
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
				return nil
			}
			continue
		}
		best, row := g.bestBundle(m, inside, bundles[m.want])
		for w := 0; m.jammed && best.gain == 0 && w < len(bundles); w++ {
			m.want = w // with more capacity for others it may find some
			best, row = g.bestBundle(m, inside, bundles[w])
		}
		if best.gain == 0 {
			return nil
		}
		if !s.allowed(join(g.set, best.units)) { // what goes besides has changed what may
			bundles[m.want][row] = g.bundleOn(row, m.want)
			continue
		}
		g.let(true, best.units...)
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

// bundle is units that together make room for so many more members.
type bundle struct {
	known bool
	units []int
	gain  int
	cost  float64
}

// less says whether a makes room at less cost for each member, of which at most lack
// are of use.
func (a *bundle) less(b *bundle, lack int) bool {
	return a.cost/float64(min(a.gain, lack)) < b.cost/float64(min(b.gain, lack))
}

// bestBundle returns the best of all rows, and the row.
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

// bundleOn returns few units on row i that make room there for one more member of want w.
func (g *scenario) bundleOn(i, w int) bundle {
	b := bundle{known: true}
	before := g.fit[w][i]
	makesRoom := func(units []int) bool { return g.times(w, i, g.row(i, units)) > before }
	var units []int
	for _, u := range g.onRow[i] {
		if g.banned[u] || g.has[u] || g.isExhausted() || !g.allowed(join(g.set, append(units, u))) {
			continue
		}
		if units = append(units, u); makesRoom(units) {
			b.units = units
			break
		}
	}
	for k := len(b.units) - 2; k >= 0; k-- { // the last one is needed
		if fewer := slices.Delete(slices.Clone(b.units), k, k+1); makesRoom(fewer) {
			b.units = fewer
		}
	}
	b.cost = g.cost(b.units)
	for _, j := range g.rowsOf(b.units) {
		b.gain += g.times(w, j, g.row(j, b.units)) - g.fit[w][j]
	}
	return b
}

// coverMinFree adds the cheapest units that free a part of the missing MinFree, and reports whether they free all of it.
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
			g.let(true, u)
			short = rest
		}
	}
	return short.IsZero()
}

// offer is a unit that would make up for some of the quota that lacks, for each cost.
type offer struct {
	unit  int
	worth float64
}

// coverQuota lets units go until the gang has the quota, always the one that makes up for the most
// of it at the least cost. What one is worth never grows with the others, so what was found
// before says who may be the best (Minoux, Accelerated greedy algorithms, 1978). It reports
// false if there are not enough.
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
		if len(offers) > 0 && offers[0].worth > o.worth*(1+1e-9) { // but for rounding
			i, _ := slices.BinarySearchFunc(offers, o, byWorth)
			offers = slices.Insert(offers, i, o)
			continue
		}
		g.let(true, o.unit)
		lack = g.lack(g.set)
	}
	return lack == 0
}

// reduce has units stay, the dearest first, until none goes that need not.
func (g *scenario) reduce() []int {
	for again := true; again; {
		again = false
		for _, u := range slices.Backward(slices.Clone(g.set)) {
			if g.isExhausted() {
				return nil
			}
			if g.let(false, u); g.proves() == nothing {
				again = true
			} else {
				g.let(true, u)
			}
		}
	}
	return g.set
}
