package planner

import (
	"cmp"
	"slices"

	"muster.sh/muster/scheduler/cluster"
)

// Fill places as many pods of the request as fit within the request's topology constraints. The request must contain
// exactly one Want.
func Fill(v cluster.View, r Request) []Share {
	if k := rankingFor(v, &r); k != nil {
		v = k.shortlist(v, &r)
	}
	p := newPlan(v, r)
	defer p.done()
	nears := []Near{r.Near}
	if near, is := r.NearByRole[r.Wants[0].Role]; is {
		nears = append(nears, near)
	}
	p.fillNear(r.Wants[0].Count, nears)
	return p.shares
}

// fillNear places up to count pods of the first Want, and returns how many it placed. For each topology level in turn,
// it uses the domain that holds the gang's existing pods, or else the domain with the most capacity. If the topology
// constraint is only a preference, fillNear places the remaining pods on any nodes.
func (p *plan) fillNear(count int, nears []Near) int {
	if count <= 0 {
		return 0
	}
	if len(nears) == 0 {
		return p.fill(0, count)
	}
	near, inner, on, placed := nears[0], nears[1:], nears[0].On, 0
	for _, level := range near.Levels {
		p.want(count - placed)
		if d, ok := p.nearest(level, on); ok {
			restore := p.keepTo([]int{0}, level, d)
			placed += p.fillNear(count-placed, inner)
			restore()
		}
		if len(on) == 0 && placed > 0 {
			on = []string{p.shares[0].Node}
		}
	}
	if !near.Required || len(near.Levels) == 0 {
		placed += p.fillNear(count-placed, inner)
	}
	return placed
}

// want sets the number of pods of the first Want that still have to be placed.
func (p *plan) want(count int) {
	w := p.wants[0]
	w.Count = count
	p.wants = []Want{w}
}

// nearest chooses a topology domain at the given level. It returns the domain that holds the gang's existing pods, if
// there is such a domain. Otherwise it returns the smallest domain that fits all pods, or else the domain with the most
// capacity.
func (p *plan) nearest(level string, on []string) (string, bool) {
	all := p.domains(level, []int{0}, on)
	if fit := fittingDomains(all); len(fit) > 0 {
		return fit[0].name, true
	}
	if len(all) == 0 {
		return "", false
	}
	return slices.MaxFunc(all, func(a, b domain) int { return cmp.Compare(a.capacity[0], b.capacity[0]) }).name, true
}
