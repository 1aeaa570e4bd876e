package planner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// Near is a topology constraint, together with the state that affects the choice of a domain.
type Near struct {
	gang.Topology
	// On lists the nodes on which members already run or have reserved capacity. New members go to the domain that
	// contains most of these nodes.
	On []string
	// Excluded reports whether an earlier placement of the gang failed in the given topology domain. The planner does
	// not choose such a domain again. Excluded is nil if no placement has failed.
	Excluded func(level, domain string) bool
}

func (n *Near) excludes(level, domain string) bool {
	return n.Excluded != nil && n.Excluded(level, domain)
}

// inOneDomain tries to place the pods of the given Wants in a single topology domain. It calls place once for each
// candidate domain, with only that domain's nodes, until a call succeeds. The narrowest topology level is tried first.
// Within a level, preferred domains are tried first, and then the domains with the least capacity, so that large
// domains stay free for large gangs. If all domains fail and the topology constraint is only a preference, inOneDomain
// calls place with all nodes.
func (p *plan) inOneDomain(ws []int, near Near, place func() (gang.Verdict, bool)) (gang.Verdict, bool) {
	var tried gang.Verdict
	for _, level := range near.Levels {
		for _, d := range fittingDomains(p.domains(level, ws, near.On)) {
			if near.excludes(level, d.name) {
				continue
			}
			restore := p.keepTo(ws, level, d.name)
			v, ok := place()
			restore()
			if ok {
				return v, true
			}
			tried = v
		}
	}
	if len(near.Levels) == 0 || !near.Required {
		return place()
	}
	return p.noDomain(ws, near, tried), false
}

// domain is a topology domain at one level, such as a rack.
type domain struct {
	name string
	// capacity holds, for each Want, how many of its pods would fit in the domain if the other Wants were ignored.
	capacity []int
	// least and spare are based on a ratio for each Want: the number of pods that fit in the domain, divided by the
	// number requested. least is the lowest ratio, and spare is the sum of the ratios.
	least, spare float64
	// points is the highest preference score of any node in the domain.
	points int
	// on counts the domain's nodes that already have members.
	on int
}

// measure computes the fields d.least and d.spare.
func (d *domain) measure(p *plan, ws []int) {
	d.least = manyPods
	for k, w := range ws {
		if count := p.wants[w].Count; count > 0 {
			often := float64(d.capacity[k]) / float64(count)
			d.least, d.spare = min(d.least, often), d.spare+often
		}
	}
}

// domains returns the topology domains at a level, sorted by name, with the number of pods of each Want that fit in
// each domain. If the gang already has pods on some nodes, it returns only the domain that contains most of those
// nodes.
func (p *plan) domains(level string, ws []int, on []string) []domain {
	found := map[string]*domain{}
	at := func(i int) *domain {
		name := p.view.Rows[i].Node.Domain(level)
		d := found[name]
		if d == nil {
			d = &domain{name: name, capacity: make([]int, len(ws))}
			found[name] = d
		}
		return d
	}
	for k, w := range ws {
		for _, i := range p.usable[w] {
			d := at(i)
			d.capacity[k] += p.times(w, i, p.wants[w].Count)
			d.points = max(d.points, p.points(w, i))
		}
	}
	if len(on) > 0 {
		for i := range p.view.Rows {
			if slices.Contains(on, p.view.Rows[i].Node.Name) {
				at(i).on++
			}
		}
	}
	delete(found, "") // nodes that are in no domain
	out := make([]domain, 0, len(found))
	for _, d := range found {
		d.measure(p, ws)
		out = append(out, *d)
	}
	slices.SortFunc(out, func(a, b domain) int { return cmp.Or(b.on-a.on, strings.Compare(a.name, b.name)) })
	if len(on) > 0 && len(out) > 0 && out[0].on > 0 {
		out = out[:1]
	}
	return out
}

// fittingDomains returns the topology domains that have capacity for each Want, sorted by descending preference and
// then by ascending spare capacity.
func fittingDomains(all []domain) []domain {
	fit := slices.DeleteFunc(slices.Clone(all), func(d domain) bool { return d.least < 1 })
	slices.SortStableFunc(fit, func(a, b domain) int { return cmp.Or(b.points-a.points, cmp.Compare(a.spare, b.spare)) })
	return fit
}

// keepTo restricts the given Wants to the nodes of one topology domain, until the returned function is called.
func (p *plan) keepTo(ws []int, level, name string) (restore func()) {
	before := make([][]int, len(ws))
	for k, w := range ws {
		before[k] = p.usable[w]
		var inside []int
		for _, i := range p.usable[w] {
			if p.view.Rows[i].Node.Domain(level) == name {
				inside = append(inside, i)
			}
		}
		p.usable[w] = inside
	}
	return func() {
		for k, w := range ws {
			p.usable[w] = before[k]
		}
	}
}

// noDomain returns the verdict for pods that fit in no topology domain, even at the widest level. tried is the verdict
// of the last placement attempt, if there was an attempt.
func (p *plan) noDomain(ws []int, near Near, tried gang.Verdict) gang.Verdict {
	level := near.Levels[len(near.Levels)-1]
	all := p.domains(level, ws, near.On)
	if len(all) == 0 {
		w := &p.wants[ws[0]]
		v := gang.Verdict{Code: gang.NoRoom, Role: w.Role, Wanted: w.Count, Nodes: len(p.view.Rows), Together: level}
		if slices.ContainsFunc(p.view.Rows, func(row cluster.Row) bool { return row.Node.Domain(level) != "" && row.Takes(&w.Shape) }) {
			return v.Add("No suitable node has enough free capacity.")
		}
		v.Unlabeled = true
		return v.Add("No suitable node has that label.")
	}
	best := slices.MaxFunc(all, func(a, b domain) int { return cmp.Compare(a.least, b.least) })
	v := tried
	if v.Code == "" {
		v = p.lackIn(&best, ws, level)
	}
	v.Together = level
	if len(near.On) > 0 {
		v = v.Add(fmt.Sprintf("Its other pods are in %s.", best.name))
	} else {
		v = v.Add(fmt.Sprintf("Of %d candidates, %q has the most capacity.", len(all), best.name))
	}
	if near.Excluded != nil {
		v.RuledOut = p.countExcluded(&near, v.RuledOut)
	}
	return v
}

// countExcluded counts the nodes in the topology domains that near.Excluded rejects, and adds them to the number of
// excluded nodes per constraint.
func (p *plan) countExcluded(near *Near, out map[gang.Constraint]int) map[gang.Constraint]int {
	level, n := near.Levels[len(near.Levels)-1], 0
	for i := range p.view.Rows {
		if near.excludes(level, p.view.Rows[i].Node.Domain(level)) {
			n++
		}
	}
	if n == 0 {
		return out
	}
	if out = maps.Clone(out); out == nil {
		out = map[gang.Constraint]int{}
	}
	out[gang.Excluded] += n
	return out
}

// lackIn returns a verdict that describes the missing capacity in a topology domain. The verdict is about the Want for
// which the smallest fraction of pods fits.
func (p *plan) lackIn(d *domain, ws []int, level string) gang.Verdict {
	least := slices.MinFunc(ws, func(a, b int) int {
		return cmp.Compare(d.capacity[slices.Index(ws, a)]*p.wants[b].Count, d.capacity[slices.Index(ws, b)]*p.wants[a].Count)
	})
	w, capacity := &p.wants[least], d.capacity[slices.Index(ws, least)]
	placed, short := min(capacity, w.Count), p.lacksOf(least)
	for i := range p.view.Rows {
		if p.view.Rows[i].Node.Domain(level) == d.name && p.suits(least, i) {
			short.count(p.free(i), 1)
		}
	}
	return gang.Verdict{
		Code: gang.NoRoom, Role: w.Role, Placed: placed, Wanted: w.Count, Nodes: len(p.view.Rows),
		Missing: missing(w, w.Count-placed, short),
	}
}
