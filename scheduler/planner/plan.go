// Package planner assigns the pods of a gang to nodes. Planning has no side effects: it takes a request and a snapshot
// of free capacity, and returns an assignment or the reasons why no assignment exists. Identical pods are placed in
// bulk, so the cost grows with the number of gangs and nodes, and not with the number of pods.
package planner

import (
	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/numa"
)

// Plan places either all pods of the request or none. If Plan fails, the verdict reports which role could not be placed
// and why.
//
// A request consists of Wants, which are groups of pods with the same shape (requests and constraints). Plan first
// computes the usable nodes for each shape. Wants with few pods are placed first. Each of these pods goes to a
// preferred node, and among the preferred nodes to the node where the other Wants lose the least capacity. The strategy
// then places the last Want. For a single shape, the strategy succeeds whenever a placement exists. A driver with
// identical executors is therefore placed whenever possible.
//
// For three or more shapes the algorithm is a heuristic, because vector bin packing is NP-hard. Plan tries the Wants in
// several orders, and falls back to Pack if the strategy or the pods' preferences prevent a placement. Plan then runs
// an exhaustive search with a limited number of steps. If the search reaches the limit, the verdict has Unsure set.
func Plan(v cluster.View, r Request) ([]Share, gang.Verdict) {
	if !r.MinFree.IsZero() {
		if short := r.MissingFree(v); !short.IsZero() {
			return nil, gang.Verdict{Code: gang.NoRoom, Missing: short, MinFree: r.MinFree, Nodes: len(v.Rows)}
		}
	}
	if k := rankingFor(v, &r); k != nil {
		shares, verdict := planOn(k.shortlist(v, &r), r, &k.unusable)
		if verdict.Code == "" || r.Excluded == nil && r.Closed == nil || r.Unexplained { // A ranking does not count excluded nodes.
			return shares, verdict
		}
	}
	return planOn(v, r, nil)
}

// planOn plans on the rows of a view. If the view lacks unusable nodes, omitted holds their reasons.
func planOn(v cluster.View, r Request, omitted *reasons) ([]Share, gang.Verdict) {
	p := newPlan(v, r)
	defer p.done()
	p.omitted, p.unexplained = omitted, r.Unexplained
	first, ok := p.placeAll(&r)
	if _, packs := p.strategy.(Pack); !ok && len(r.Wants) > 1 && (p.clearPreferences() || !packs) {
		p.strategy = Pack{}
		_, ok = p.placeAll(&r)
	}
	if !ok && r.dropPreferences() {
		_, ok = p.placeAll(&r)
	}
	if !ok && !r.Exact() {
		first.Unsure = true
		if !r.Quick {
			ok, first.Unsure = p.search(&r)
		}
	}
	if !ok {
		return nil, first
	}
	return p.shares, gang.Verdict{}
}

// plan is the state of one attempt to place a gang.
type plan struct {
	*scratch
	view     cluster.View
	wants    []Want
	excluded func(s *gang.Shape, node string) bool
	closed   func(node string) bool
	strategy Strategy
	ports    map[int]map[string]bool     // by row: host ports that this plan takes
	aligned  map[int][]*numa.Demand      // by row: NUMA demands that this plan adds
	gpus     map[int][]*gpupacking.State // by row: the state of shared GPUs after each placement
	censuses map[*Rule]*census
	shares   []Share
	rows     []int // for each entry of shares, the index of its node in the view

	omitted     *reasons
	unexplained bool
}

func newPlan(v cluster.View, r Request) *plan {
	p := &plan{
		scratch: scratches.Get().(*scratch), view: v, wants: r.Wants, excluded: r.Excluded, closed: r.Closed,
		strategy: r.Strategy, ports: map[int]map[string]bool{}, aligned: map[int][]*numa.Demand{},
	}
	if p.strategy == nil {
		p.strategy = Pack{}
	}
	p.fit(len(v.Rows), len(r.Wants))
	p.reset()
	for w := range r.Wants {
		p.findUsable(w)
	}
	return p
}

// reset undoes all placements.
func (p *plan) reset() {
	p.attempt++
	clear(p.ports)
	clear(p.aligned)
	clear(p.gpus)
	clear(p.censuses)
	p.shares, p.rows = nil, nil
}

// findUsable lists the nodes that meet the constraints of Want w and have capacity for at least one pod. It ignores
// NUMA zones, which are expensive to check. A plan only consumes capacity, so the other nodes stay unusable for the
// rest of the plan.
func (p *plan) findUsable(w int) {
	rows := p.usable[w][:0]
	for i := range p.view.Rows {
		if p.fits(w, i, 1) > 0 && p.suits(w, i) {
			rows = append(rows, i)
		}
	}
	p.usable[w] = rows
	p.loadPreferences(w)
}

// suits reports whether the pods of Want w may run on node i. It does not check free capacity.
func (p *plan) suits(w, i int) bool {
	return p.view.Rows[i].Takes(&p.wants[w].Shape) && !p.vetoed(w, i) && !p.isClosed(i)
}

func (p *plan) isClosed(i int) bool { return p.closed != nil && p.closed(p.view.Rows[i].Node.Name) }

func (p *plan) vetoed(w, i int) bool {
	return p.excluded != nil && p.excluded(&p.wants[w].Shape, p.view.Rows[i].Node.Name)
}

// placeAll places either all pods of the request or none. On failure, the verdict gives the reason.
func (p *plan) placeAll(r *Request) (gang.Verdict, bool) {
	all := p.allWants()
	return p.inOneDomain(all, r.Near, func() (gang.Verdict, bool) { return p.placeRoles(all, r.NearByRole) })
}

// placeRoles first places the roles that have a topology constraint, largest role first, and then places the remaining
// pods.
func (p *plan) placeRoles(all []int, near map[string]Near) (gang.Verdict, bool) {
	if len(near) == 0 {
		return p.placeInSomeOrder(all)
	}
	mark := len(p.shares)
	together, rest := p.byRole(all, near)
	for _, ws := range together {
		v, ok := p.inOneDomain(ws, near[p.wants[ws[0]].Role], func() (gang.Verdict, bool) { return p.placeInSomeOrder(ws) })
		if !ok {
			p.undo(mark)
			return v, false
		}
	}
	v, ok := p.placeInSomeOrder(rest)
	if !ok {
		p.undo(mark)
	}
	return v, ok
}

// placeInSomeOrder places either all pods of the given Wants or none, and tries the Wants in several orders. If every
// order fails, it returns the verdict for the first order.
func (p *plan) placeInSomeOrder(ws []int) (gang.Verdict, bool) {
	var first gang.Verdict
	mark := len(p.shares)
	for i, order := range p.orders(ws) {
		w, placed, ok := p.place(order)
		if ok {
			return gang.Verdict{}, true
		}
		if i == 0 {
			first = p.explain(w, placed)
		}
		p.undo(mark)
	}
	return first, false
}

// place places the pods of the Wants in the given order. On failure, it returns the index of the Want that did not fit,
// and how many pods of that Want were placed.
func (p *plan) place(order []int) (want, placed int, ok bool) {
	for i, w := range order {
		if later := order[i+1:]; len(later) > 0 && p.wants[w].Count <= singly {
			placed = p.placeSingly(w, later)
		} else {
			placed = p.fill(w, p.wants[w].Count)
		}
		if placed < p.wants[w].Count {
			return w, placed, false
		}
	}
	return 0, 0, true
}

// times returns how many pods of Want w currently fit on node i, up to limit.
func (p *plan) times(w, i, limit int) int {
	if limit = p.fits(w, i, limit); limit > 0 && len(p.wants[w].Obeys) > 0 {
		limit = p.allowed(w, i, limit)
	}
	if s := &p.wants[w].Shape; s.Aligned != nil && limit > 0 {
		return p.view.Rows[i].Zones.Times(s.Aligned, p.aligned[i], limit)
	}
	return limit
}

// fits returns how many pods of Want w fit on node i, up to limit. Unlike the times method, it ignores NUMA zones and rules.
func (p *plan) fits(w, i, limit int) int {
	s := &p.wants[w].Shape
	if len(s.HostPorts) > 0 {
		limit = min(limit, 1)
		for _, port := range s.HostPorts {
			if p.ports[i][port] || p.view.Rows[i].Ports[port] {
				return 0
			}
		}
	}
	if limit = int(s.Request.Times(p.free(i), int64(limit))); limit > 0 && p.view.Rows[i].GPUs != nil {
		return p.gpusOn(i).Times(s.GPUDemand(), limit)
	}
	return limit
}

func (p *plan) take(w, i, count int) {
	s := &p.wants[w].Shape
	p.setFree(i, p.free(i).Sub(s.Request.Scale(int64(count))))
	p.placed[i] += count
	for _, port := range s.HostPorts {
		if p.ports[i] == nil {
			p.ports[i] = map[string]bool{}
		}
		p.ports[i][port] = true
	}
	p.align(s, i, count)
	p.countInRules(w, i, count)
	p.shares = append(p.shares, Share{Want: w, Node: p.view.Rows[i].Node.Name, Count: count})
	p.rows = append(p.rows, i)
}

// align adds the NUMA and GPU demands of count pods of shape s to node i. A negative count removes the most recently added
// demands.
func (p *plan) align(s *gang.Shape, i, count int) {
	p.takeGPUs(s, i, count)
	if s.Aligned == nil || p.view.Rows[i].Zones == nil {
		return
	}
	list := p.aligned[i]
	for range count {
		list = append(list, s.Aligned)
	}
	p.aligned[i] = list[:len(list)+min(count, 0)]
}

// undo reverts the most recent placements, so that only the first mark entries of p.shares remain.
func (p *plan) undo(mark int) {
	if mark == 0 {
		p.reset()
		return
	}
	for k := mark; k < len(p.shares); k++ {
		share, i := p.shares[k], p.rows[k]
		s := &p.wants[share.Want].Shape
		p.setFree(i, p.free(i).Add(s.Request.Scale(int64(share.Count))))
		p.placed[i] -= share.Count
		for _, port := range s.HostPorts {
			delete(p.ports[i], port)
		}
		p.align(s, i, -share.Count)
		p.countInRules(share.Want, i, -share.Count)
	}
	p.shares, p.rows = p.shares[:mark], p.rows[:mark]
}
