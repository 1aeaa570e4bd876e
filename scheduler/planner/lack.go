package planner

import (
	"fmt"
	"maps"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// explain returns the verdict for a Want (a group of identical pods) that could not be placed. The verdict counts the
// nodes by the reason why they cannot accept another pod. Resource shortages are counted only on nodes that meet all
// other constraints.
func (p *plan) explain(w, placed int) gang.Verdict {
	if p.unexplained {
		return gang.Verdict{Code: gang.NoRoom}
	}
	want := p.wants[w]
	why := p.newReasons(w)
	if p.omitted != nil {
		why = reasons{p.omitted.nodes, maps.Clone(p.omitted.out), slices.Clone(p.omitted.short)}
	}
	for i := range p.view.Rows {
		p.countReasons(w, i, &why, 1)
	}
	out, short := why.out, why.short
	for _, l := range short {
		if l.nodes > 0 {
			out[gang.Lacks(l.name)] = l.nodes
		}
	}
	var words gang.Words
	if d := want.Shape.GPUDemand(); len(d.Shares) == 1 && (out[gang.SmallGPUs] > 0 || d.Shares[0].Count > 1) {
		words.Evidence = []string{fmt.Sprintf("A pod needs %s with %s free.",
			gang.Plural(d.Shares[0].Count, "GPU", "GPUs"), resource.Number(resource.GPUMemory, d.Shares[0].Memory))}
	}
	return gang.Verdict{
		Code: gang.NoRoom, Role: want.Role, Placed: placed, Wanted: want.Count, Nodes: why.nodes,
		RuledOut: out, Missing: missing(&want, want.Count-placed, short), Words: words,
	}
}

// reasons counts nodes by the reason why they cannot take another pod.
type reasons struct {
	nodes int
	out   map[gang.Constraint]int
	short lacks
}

func (p *plan) newReasons(w int) reasons {
	return reasons{out: map[gang.Constraint]int{}, short: p.lacksOf(w)}
}

func (r *reasons) count(c gang.Constraint, by int) {
	if r.out[c] += by; r.out[c] == 0 {
		delete(r.out, c)
	}
}

// countReasons adds node i to the reasons for Want w, or removes it if by is -1.
func (p *plan) countReasons(w, i int, why *reasons, by int) {
	why.nodes += by
	if p.suits(w, i) {
		if !why.short.count(p.free(i), by) && p.times(w, i, 1) == 0 {
			why.count(p.otherLack(w, i), by)
		}
		return
	}
	for _, c := range cluster.Suits(p.view.Rows[i].Node, &p.wants[w].Shape) {
		why.count(c, by)
	}
	if p.vetoed(w, i) {
		why.count(gang.Excluded, by)
	}
	if p.isClosed(i) && p.view.Rows[i].Takes(&p.wants[w].Shape) {
		why.count(gang.NodeInWindow, by)
	}
}

// lack counts the nodes that have less of a resource free than one member requests.
type lack struct {
	name  string
	asked int64
	nodes int
}

// lacks holds one shortage counter for each resource that a pod requests. The counters are recomputed for a waiting
// gang whenever capacity is freed, so the cost per node must be minimal.
type lacks []lack

func (p *plan) lacksOf(w int) lacks {
	var out lacks
	p.wants[w].Shape.Request.Each(func(name string, asked int64) {
		// The state of the shared GPUs explains a lack of shares better than the sums do.
		if asked > 0 && name != resource.GPUMemory && (name != resource.GPU || p.wants[w].Shape.GPUs == nil) {
			out = append(out, lack{name: name, asked: asked})
		}
	})
	return out
}

// count adds a node to the counts or removes it, and reports whether it is short of any resource.
func (l lacks) count(free *resource.Vector, by int) (short bool) {
	for i := range l {
		if free.Get(l[i].name) < l[i].asked {
			l[i].nodes += by
			short = true
		}
	}
	return short
}

// missing returns the total request of the given number of pods. The total includes only the resources that are
// insufficient on at least one node.
func missing(w *Want, members int, short lacks) resource.Vector {
	all := w.Shape.Request.Scale(int64(members)).With(resource.Pods, 0)
	if w.Shape.GPUs == nil {
		all = all.With(resource.GPUMemory, 0)
	}
	for _, l := range short {
		if l.nodes == 0 {
			all = all.With(l.name, 0)
		}
	}
	return all
}

// otherLack returns the constraint that prevents another pod of Want w from running on node i, although the node has
// enough free resources in total.
func (p *plan) otherLack(w, i int) gang.Constraint {
	s, zones := &p.wants[w].Shape, p.view.Rows[i].Zones
	switch {
	case p.allowed(w, i, 1) == 0:
		return gang.OtherPods
	case p.gpusOn(i).Times(s.GPUDemand(), 1) == 0 && s.GPUs == nil:
		return gang.PartlyUsedGPUs
	case p.gpusOn(i).Times(s.GPUDemand(), 1) == 0, !s.Request.Fits(*p.free(i)):
		return gang.ScatteredGPUMemory
	case s.Aligned == nil || zones.Times(s.Aligned, p.aligned[i], 1) > 0:
		return gang.HostPort
	case zones.State == nil:
		return gang.ZonesUnknown
	}
	return gang.Unaligned
}
