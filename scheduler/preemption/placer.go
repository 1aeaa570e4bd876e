package preemption

import (
	"cmp"
	"maps"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

const (
	// Blockers are running pods that make a filter reject a node. Finding the blockers of one node runs all filters
	// several times, so the search tries at most maxBlockedNodes nodes, and stops after it has succeeded on
	// maxBlockerChoices nodes.
	maxBlockedNodes, maxBlockerChoices = 32, 4
)

// placer chooses a node and victims for one pod of the waiting gang at a time. It represents a set of eviction
// candidates as a list of indices.
type placer struct {
	*Alternatives
	filters Filters
	free    map[string]resource.Vector
	// onNode lists, for each node, the eviction candidates that have a pod or slot on the node. hosts holds the nodes
	// on which pods of the waiting gang have been placed.
	onNode map[string][]int
	hosts  map[string]bool
	// evicted and blocks are indexed by eviction candidate. A pod can be part of two candidates, so removals counts how
	// many times each pod has been removed.
	evicted, blocks []bool
	removals        map[gang.PodID]int
}

func newPlacer(c *Check, f Filters) *placer {
	n := len(c.Alternatives.Candidates)
	p := &placer{
		Alternatives: c.Alternatives, filters: f, free: map[string]resource.Vector{}, onNode: map[string][]int{}, hosts: map[string]bool{},
		evicted: make([]bool, n), blocks: make([]bool, n), removals: map[gang.PodID]int{},
	}
	maps.Copy(p.free, p.Free)
	for _, pod := range c.Leaving {
		p.removals[pod]++
		f.SetRemoved(pod, true)
	}
	for i := range p.Candidates {
		for _, part := range p.Candidates[i].Parts {
			if list := p.onNode[part.Node]; len(list) == 0 || list[len(list)-1] != i {
				p.onNode[part.Node] = append(list, i)
			}
		}
	}
	return p
}

// option is a possible node for a pod, together with the victims that must be evicted to free capacity on that node.
type option struct {
	node    string
	victims []int
	cost    float64
}

// place chooses a node for one pod of the gang, and simulates the eviction of the necessary victims. It prefers nodes
// that pass the filters without additional evictions: first the planned node, and then the node with the cheapest
// victims.
func (p *placer) place(m *PlannedMember) *Rejection {
	request, test := p.Wants[m.Want].Request, p.filtersFor(m)
	var first *Rejection
	var blocked []option
	for _, o := range p.options(m) {
		r := test(o.node)
		if r == nil {
			if r = p.commit(m, o); r == nil {
				return nil
			}
		} else if !r.Unresolvable {
			blocked = append(blocked, o)
		}
		if first = cmp.Or(first, r); r.IsFinal() {
			return r
		}
	}
	fits := func(node string) func() bool {
		return func() bool { return request.Fits(p.free[node]) && p.filtersFor(m)(node) == nil }
	}
	o, found := p.blockersOnNode(blocked, fits)
	if !found {
		o, found = p.blockersAnywhere(m, blocked, fits)
	}
	if !found || p.commit(m, o) != nil {
		return cmp.Or(first, &Rejection{Veto: gang.Veto{Reason: "no node has enough capacity"}})
	}
	for _, i := range o.victims {
		p.blocks[i] = true
	}
	return nil
}

func (p *placer) filtersFor(m *PlannedMember) func(string) *Rejection {
	if m.Pod == "" {
		return func(string) *Rejection { return nil }
	}
	return p.filters.For(m.Pod)
}

// commit simulates the eviction of the option's victims, and places the pod on the option's node. It returns a
// Rejection if a filter rejects the pod after the evictions.
func (p *placer) commit(m *PlannedMember, o option) *Rejection {
	p.setEvicted(o.victims, true)
	if r := p.filtersFor(m)(o.node); r != nil {
		p.setEvicted(o.victims, false)
		return r
	}
	m.Node, p.hosts[o.node], p.free[o.node] = o.node, true, p.free[o.node].Sub(p.Wants[m.Want].Request)
	if m.Pod != "" {
		p.filters.Place(m.Pod, o.node)
	}
	return nil
}

// options returns the nodes on which evictions can free capacity for a member. The planned node comes first, and the
// other nodes are ordered by cost.
func (p *placer) options(m *PlannedMember) []option {
	var all []option
	for _, node := range p.Wants[m.Want].Nodes {
		if o, ok := p.capacityOn(node, p.Wants[m.Want].Request); ok {
			all = append(all, o)
		}
	}
	slices.SortStableFunc(all, func(a, b option) int {
		return cmp.Or(firstIf(a.node == m.Node)-firstIf(b.node == m.Node), cmp.Compare(a.cost, b.cost))
	})
	return all
}

func firstIf(is bool) int {
	if is {
		return 0
	}
	return 1
}

// capacityOn returns low-cost victims whose eviction frees enough capacity on the node for the given request.
func (p *placer) capacityOn(node string, request resource.Vector) (option, bool) {
	fits := func(set []int) bool {
		free, counted := p.free[node], map[gang.PodID]bool{}
		for _, i := range set {
			for _, part := range p.Candidates[i].Parts {
				if part.Node == node && (part.Pod == "" || p.removals[part.Pod] == 0 && !counted[part.Pod]) {
					free, counted[part.Pod] = free.Add(part.Request), true
				}
			}
		}
		return request.Fits(free)
	}
	if request.Fits(p.free[node]) {
		return option{node: node}, true
	}
	set := p.remaining(p.onNode[node])
	if !fits(set) {
		return option{}, false
	}
	for k := range slices.Backward(set) {
		if fewer := slices.Delete(slices.Clone(set), k, k+1); fits(fewer) {
			set = fewer
		}
	}
	return p.option(node, set), true
}

func (p *placer) option(node string, victims []int) option {
	o := option{node: node, victims: victims}
	for _, i := range victims {
		o.cost += p.Candidates[i].Cost
	}
	return o
}

// remaining returns the candidates of a set that are not evicted yet.
func (p *placer) remaining(set []int) []int {
	return slices.DeleteFunc(slices.Clone(set), func(i int) bool { return p.evicted[i] })
}

// blockersOnNode looks for a node on which the filters accept the pod after evicting candidates from that same node.
func (p *placer) blockersOnNode(blocked []option, fits func(node string) func() bool) (best option, found bool) {
	blocked = slices.DeleteFunc(slices.Clone(blocked), func(o option) bool { return len(p.remaining(p.onNode[o.node])) == 0 })
	// On a node that already has a pod of the waiting gang, that pod is usually the reason for the filter's rejection.
	slices.SortStableFunc(blocked, func(a, b option) int { return firstIf(!p.hosts[a.node]) - firstIf(!p.hosts[b.node]) })
	choices := 0
	for _, o := range blocked[:min(len(blocked), maxBlockedNodes)] {
		pool := p.remaining(p.onNode[o.node])
		if p.setEvicted(pool, true); !fits(o.node)() {
			p.setEvicted(pool, false)
			continue
		}
		if o = p.option(o.node, p.needed(pool, fits(o.node))); !found || o.cost < best.cost {
			best, found = o, true
		}
		if choices++; choices == maxBlockerChoices {
			break
		}
	}
	return best, found
}

// blockersAnywhere looks for a node on which the filters accept the pod after evicting candidates from any nodes.
// Zone-wide anti-affinity can require evictions on other nodes.
func (p *placer) blockersAnywhere(m *PlannedMember, blocked []option, fits func(node string) func() bool) (option, bool) {
	if len(blocked) == 0 {
		return option{}, false
	}
	var pool []int
	for i, evicted := range p.evicted {
		if !evicted {
			pool = append(pool, i)
		}
	}
	p.setEvicted(pool, true)
	test := p.filtersFor(m)
	for _, o := range blocked {
		if test(o.node) == nil {
			return p.option(o.node, p.needed(pool, fits(o.node))), true
		}
	}
	p.setEvicted(pool, false)
	return option{}, false
}

// needed returns the candidates in set that must be evicted for the function ok to return true. All of set must be
// evicted on entry, and needed undoes those evictions. It tries to omit expensive candidates first, and tests half of a
// set at a time.
func (p *placer) needed(set []int, ok func() bool) []int {
	var needed []int
	var spare func([]int)
	spare = func(some []int) {
		if p.setEvicted(some, false); ok() {
			return
		}
		if p.setEvicted(some, true); len(some) <= 1 {
			needed = append(needed, some...)
			return
		}
		spare(some[len(some)/2:])
		spare(some[:len(some)/2])
	}
	spare(set)
	p.setEvicted(needed, false)
	return needed
}

func (p *placer) setEvicted(set []int, evicted bool) {
	by := 1
	if !evicted {
		by = -1
	}
	for _, i := range set {
		p.evicted[i] = evicted
		for _, part := range p.Candidates[i].Parts {
			if part.Pod != "" {
				before := p.removals[part.Pod]
				if p.removals[part.Pod] += by; before > 0 && before+by > 0 {
					continue
				}
				p.filters.SetRemoved(part.Pod, evicted)
			}
			p.free[part.Node] = p.free[part.Node].Add(part.Request.Scale(int64(by)))
		}
	}
}

// victims returns the evicted candidates, the subset that was evicted to satisfy a filter (blockers), and the pods of
// the evicted candidates.
func (p *placer) victims() (victims, blockers []Victim, pods []gang.PodID) {
	whole := map[gang.ID]bool{}
	for i, c := range p.Candidates {
		whole[c.Gang] = whole[c.Gang] || p.evicted[i] && c.Pod == ""
	}
	for i, c := range p.Candidates {
		if p.blocks[i] {
			blockers = append(blockers, c.Victim)
		}
		if !p.evicted[i] || c.Pod != "" && whole[c.Gang] {
			continue
		}
		victims = append(victims, c.Victim)
		for _, part := range c.Parts {
			if part.Pod != "" {
				pods = append(pods, part.Pod)
			}
		}
	}
	return victims, blockers, pods
}
