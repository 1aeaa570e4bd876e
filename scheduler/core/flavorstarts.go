package core

import (
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// FlavorStart is the predicted outcome for a waiting gang if it accepted only one flavor.
type FlavorStart struct {
	Flavor string
	Prediction
}

// maxFlavorStarts limits the predictions for one gang.
const maxFlavorStarts = 16

// FlavorStarts returns a prediction for each flavor that a waiting gang can use, in order of preference.
func (m *Machine) FlavorStarts(id gang.ID) []FlavorStart {
	g := m.groups[id]
	if g == nil || g.phase != Waiting {
		return nil
	}
	var starts []FlavorStart
	for _, flavor := range g.usableFlavors() {
		p := m.predictVariant(g, g.inFlavor(flavor), maxLine)
		if b := m.holds.Booking(id); b != nil && b.Promised && g.waitsIn(flavor) { // The earlier gangs of its queue must keep the promise.
			p.Start = Estimate{At: b.At}
		}
		starts = append(starts, FlavorStart{flavor, p})
	}
	return starts
}

// waitsIn reports whether a waiting gang is assigned to a flavor. Only the pods with GPUs count, if it has any.
func (g *group) waitsIn(flavor string) bool {
	wants, _ := g.wants(g.need())
	return slices.ContainsFunc(wants, func(w planner.Want) bool {
		return w.Shape.Pool != nil && w.Shape.Pool.Flavor == flavor && partOf(w.Role, &w.Shape, false).gpus == g.hasGPUs()
	})
}

// inFlavor returns a hypothetical copy of a waiting gang that accepts only one flavor.
func (g *group) inFlavor(flavor string) *group {
	variant := g.withRoles(nil)
	variant.decl, variant.roster, variant.minimumKept = g.decl, g.roster, g.minimumKept
	variant.decl.Flavors = []string{flavor}
	return variant
}

// usableFlavors returns the first flavors that a waiting gang can use, in order of preference.
func (g *group) usableFlavors() []string {
	if !g.usesPools() {
		return nil
	}
	wants, _ := g.wants(g.need())
	flavors := slices.Clone(g.decl.Flavors)
	for i := range wants {
		w := &wants[i]
		if p := partOf(w.Role, &w.Shape, false); p.gpus == g.hasGPUs() {
			for _, pool := range g.poolOptions(p, &w.Shape) {
				if pool.Flavor != "" && !slices.Contains(flavors, pool.Flavor) {
					flavors = append(flavors, pool.Flavor)
				}
			}
		}
	}
	return flavors[:min(len(flavors), maxFlavorStarts)]
}

// supposePools assigns a hypothetical gang to the pools in which it would start or wait.
func (m *Machine) supposePools(g *group) {
	pending := g.demand(g.need()).All // A gang counts as demand only in the pools that it waits for.
	starts := func(pending resource.Vector) bool {
		return m.supposeDecision(g, pending, false).Obstacle == admission.None
	}
	if g.firstFreeAssignment(func() bool { return starts(pending) }) {
		return
	}
	if m.assignBestPools(g); !g.usesPools() {
		return
	}
	// A gang that gets no booking in these pools waits for others: see bookInEarliestPools.
	if c := m.claimToBook(g); !m.holds.CanHold(&c.Rank, c.Class) {
		g.firstFreeAssignment(func() bool { return starts(g.demand(g.need()).All) })
	}
}

// describeUnknownFlavors returns a note on the flavors in a gang's lists that have no nodes.
func (g *group) describeUnknownFlavors() []string {
	unknown := slices.DeleteFunc(slices.Concat(g.decl.Flavors, g.decl.ElasticFlavors), func(flavor string) bool {
		return len(g.pools.rows[gang.Pool{Flavor: flavor}]) > 0
	})
	if len(unknown) == 0 {
		return nil
	}
	slices.Sort(unknown)
	return []string{"No node has the flavor " + strings.Join(slices.Compact(unknown), " or ") + ". To list the flavors, run: muster flavors."}
}

// whyNoPool returns the cause for a request that does not fit the empty cluster, if it would fit without its pools.
func (x *poolIndex) whyNoPool(r planner.Request) gang.Words {
	r = r.Unvetoed()
	r.Wants = slices.Clone(r.Wants)
	var pool *gang.Pool
	for i := range r.Wants {
		if own := r.Wants[i].Shape.Pool; own != nil && (pool == nil || len(x.rows[*own]) == 0) {
			pool = own
		}
		r.Wants[i].Shape.Pool = nil
	}
	if pool == nil || !x.fitsEmpty(r) {
		return gang.Words{}
	}
	w := gang.Words{Fix: "Correct muster.sh/flavors on the job or on its PodGroup, or add nodes."}
	switch {
	case len(x.rows[gang.Pool{Flavor: pool.Flavor}]) == 0 && pool.Flavor != "":
		w.Summary = "can't start: no node has the flavor " + pool.Flavor
	case len(x.rows[*pool]) == 0:
		w.Summary = "can't start: no accepted flavor has the GPU model of the running pods"
	default:
		w.Summary = "can't start: too few suitable nodes in one flavor"
		w.Evidence = []string{"The required pods of a role start in one flavor, on one GPU model."}
		w.Fix = "Ask for fewer pods or for other flavors, check the node selector and tolerations, or add nodes."
	}
	return w
}
