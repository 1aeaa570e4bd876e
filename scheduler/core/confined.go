package core

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// confinement describes the nodes that a preempting gang cannot use because of taints, node affinity or reservations, although
// other gangs can use them. It also covers the pieces of shared GPUs that are too small for the gang.
type confinement struct {
	// stranded is the free capacity of the nodes that the gang cannot use.
	stranded resource.Vector
	others   []cluster.Row
	// shared caches isSharedBy for each queue, role and shape, and isOther the names in others.
	shared  map[[2]string]bool
	isOther map[string]bool
}

// confinementOf describes the otherwise usable nodes that the given members of g cannot run on. It returns nil if there are
// no such nodes. The released slots count as free.
func confinementOf(g *group, t *tolerances, wants []planner.Want, released ...ledger.SlotID) *confinement {
	c, book, isReserved := &confinement{shared: map[[2]string]bool{}}, g.book, g.reservedForOthers()
	book.ReadWithout(released, func(v cluster.View) {
		for i := range v.Rows {
			row := &v.Rows[i]
			isUsable := slices.ContainsFunc(wants, func(w planner.Want) bool { return row.Takes(&w.Shape) }) && !isReserved(row.Node.Name)
			if !isUsable && !book.IsUnusable(row.Node.Name, t.tolerate) {
				c.stranded, c.others = c.stranded.Add(row.Node.Quota(row.Free.Positive())), append(c.others, *row)
			} else if pieces := strandedPieces(row, wants); !pieces.IsZero() {
				c.stranded = c.stranded.Add(row.Node.Quota(pieces))
			}
		}
	})
	if len(c.others) == 0 && c.stranded.IsZero() {
		return nil
	}
	return c
}

// strandedPieces returns the free parts of a node's shared GPUs that none of the members can use.
func strandedPieces(row *cluster.Row, wants []planner.Want) resource.Vector {
	if row.GPUs == nil || !slices.ContainsFunc(wants, func(w planner.Want) bool { return row.Takes(&w.Shape) && w.Shape.Request.HasGPUs() }) {
		return resource.Vector{}
	}
	var sum int64
	for _, free := range row.GPUs.Partial {
		if !slices.ContainsFunc(wants, func(w planner.Want) bool { return w.Shape.GPUs != nil && w.Shape.GPUs.Largest() <= free }) {
			sum += free * resource.WholeGPU / row.GPUs.Memory
		}
	}
	return resource.Vector{}.With(resource.GPU, sum)
}

// isSharedBy reports whether all members of g are also unable to use the stranded capacity.
func (c *confinement) isSharedBy(g *group) bool {
	return c != nil && !slices.ContainsFunc(g.order, func(mem *member) bool {
		key := [2]string{g.queueName(), mem.want()}
		if len(g.windows.Current) == 0 {
			key[0] = ""
		}
		shared, known := c.shared[key]
		if !known {
			shared = !c.fits(&mem.Shape, g.reservedForOthers())
			c.shared[key] = shared
		}
		return !shared
	})
}

// runsElsewhere reports whether g has a slot on a node that the confined gang cannot use.
func (c *confinement) runsElsewhere(g *group) bool {
	if c.isOther == nil {
		c.isOther = make(map[string]bool, len(c.others))
		for i := range c.others {
			c.isOther[c.others[i].Node.Name] = true
		}
	}
	return slices.ContainsFunc(g.book.Holding(g.decl.ID).Slots, func(s *ledger.Slot) bool { return c.isOther[s.Node] })
}

func (c *confinement) fits(s *gang.Shape, isReserved func(node string) bool) bool {
	return slices.ContainsFunc(c.others, func(row cluster.Row) bool {
		return row.Takes(s) && s.Request.Fits(row.Free) && !isReserved(row.Node.Name)
	})
}
