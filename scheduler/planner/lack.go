package planner

import (
	"fmt"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// explain returns the verdict for a Want (a group of identical pods) that could not be placed. The verdict counts the
// nodes by the reason why they cannot accept another pod. Resource shortages are counted only on nodes that meet all
// other constraints.
func (p *plan) explain(w, placed int) gang.Verdict {
	want := p.wants[w]
	out, short := map[gang.Constraint]int{}, p.lacksOf(w)
	for i := range p.view.Rows {
		if !p.suits(w, i) {
			p.countAgainst(w, i, out)
			continue
		}
		if !short.count(p.free(i)) && p.times(w, i, 1) == 0 {
			out[p.otherLack(w, i)]++
		}
	}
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
		Code: gang.NoRoom, Role: want.Role, Placed: placed, Wanted: want.Count, Nodes: len(p.view.Rows),
		RuledOut: out, Missing: missing(&want, want.Count-placed, short), Words: words,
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

// count adds a node to the counts, and reports whether it is short of any resource.
func (l lacks) count(free *resource.Vector) (short bool) {
	for i := range l {
		if free.Get(l[i].name) < l[i].asked {
			l[i].nodes++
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

// countAgainst increments the counter in out for each constraint that prevents the pods of Want w from running on node
// i.
func (p *plan) countAgainst(w, i int, out map[gang.Constraint]int) {
	for _, c := range cluster.Suits(p.view.Rows[i].Node, &p.wants[w].Shape) {
		out[c]++
	}
	if p.vetoed(w, i) {
		out[gang.Excluded]++
	}
}
