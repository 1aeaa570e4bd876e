package core

import (
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Queues are charged for the flavor of the node on which a member runs. Quota is checked before a gang is planned, so a
// member that uses quota by flavor is first assigned to a pool, and then planned only on the nodes of that pool.

// part identifies the members of a gang that are assigned to a pool together.
type part struct {
	role string
	selector
	elastic bool
}

// assignment holds the pool of each part of a gang. It is never modified in place.
type assignment map[part]gang.Pool

// pooling is the state of a gang's choice of pools.
type pooling struct {
	// assigned holds the pools that the gang waits for. A part without a valid entry uses its first option.
	assigned assignment
	// rejectedIn counts how often kube-scheduler found no node for a member in each pool.
	rejectedIn map[gang.Pool]int
	// retriesPoolUntil delays preemption in other pools after the first rejection, whose cause might be brief.
	retriesPoolUntil time.Time
	// heldIn holds the pools in which the gang would not fit even after all jobs have ended.
	heldIn map[gang.Pool]bool
}

const poolRetryTime = 20 * time.Second

// usesPools reports whether any member of a gang might be assigned to a pool.
func (g *group) usesPools() bool {
	return g.pools.flavored+len(g.decl.Flavors)+len(g.decl.ElasticFlavors) > 0
}

func partOf(role string, s *gang.Shape, elastic bool) part {
	p := part{role: role, selector: selector{gpus: s.Request.HasGPUs()}, elastic: elastic}
	if len(s.Affinity) > 0 {
		p.affinity = fmt.Sprint(s.Affinity)
	}
	return p
}

// accepted returns the flavors that a gang lists for a part, or nil if the part accepts all nodes. In a gang with GPUs,
// the lists apply only to the members with GPUs.
func (g *group) accepted(p part) []string {
	flavors := g.decl.Flavors
	if p.elastic && len(g.decl.ElasticFlavors) > 0 {
		if flavors = g.decl.ElasticFlavors; g.misplaced(p.role) != nil { // The next member can then take over that slot's place.
			isOnlyElastic := func(flavor string) bool { return !slices.Contains(g.decl.Flavors, flavor) }
			isRequired := func(flavor string) bool { return !isOnlyElastic(flavor) }
			flavors = append(slices.DeleteFunc(slices.Clone(flavors), isOnlyElastic), slices.DeleteFunc(slices.Clone(flavors), isRequired)...)
		}
	}
	if len(flavors) > 0 && !p.gpus && g.hasGPUs() {
		return nil
	}
	return flavors
}

// suitsMinimum reports whether a slot is in a flavor that the gang's required members accept.
func (g *group) suitsMinimum(s *ledger.Slot) bool {
	flavors, n := g.accepted(part{selector: selector{gpus: s.Shape.Request.HasGPUs()}}), g.book.Node(s.Node)
	return len(flavors) == 0 || n == nil || slices.Contains(flavors, n.Flavor)
}

// misplaced returns a slot that has joined the minimum of a role from an elastic flavor, or nil.
func (g *group) misplaced(role string) *ledger.Slot {
	for _, s := range g.book.Holding(g.decl.ID).Slots {
		if !s.Elastic && s.Role == role && s.Claimant != "" && !g.suitsMinimum(s) {
			return s
		}
	}
	return nil
}

// restoreMinimumFlavors exchanges misplaced members for equal optional members in the flavors of the minimum. Otherwise the loss of
// one spot node would evict the whole gang.
func (g *group) restoreMinimumFlavors() {
	if len(g.decl.ElasticFlavors) == 0 {
		return
	}
	settled := map[string]bool{}
	for _, s := range g.book.OfGang(g.decl.ID) {
		mem := g.members[s.Claimant]
		if !s.Elastic || settled[s.Role] || mem == nil || !mem.stays() || !g.suitsMinimum(s) {
			continue
		}
		if other := g.misplaced(s.Role); other == nil {
			settled[s.Role] = true
		} else if other.Shape.Request.Equal(s.Shape.Request) {
			g.book.SetElastic(other.ID, true)
			g.book.SetElastic(s.ID, false)
		}
	}
}

func (g *group) hasGPUs() bool {
	return g.withGPUs > 0 || slices.ContainsFunc(g.decl.Roles, func(r gang.Role) bool { return r.Shape.Request.HasGPUs() })
}

// poolOptions returns the pools that members of a part can use, in order of preference. The result is empty if the members
// need no pool, and must not be modified.
func (g *group) poolOptions(p part, s *gang.Shape) []gang.Pool {
	flavors := g.accepted(p)
	if len(flavors) == 0 && !p.gpus && !g.pools.isCounted(s) {
		return nil
	}
	matching := g.pools.poolsMatching(p.selector, s.Affinity)
	pools, fallback := matching, gang.Pool{}
	if len(flavors) > 0 {
		pools, fallback.Flavor = nil, flavors[0]
	} else if len(pools) == 0 {
		return nil
	}
	for _, flavor := range flavors {
		for _, pool := range matching {
			if pool.Flavor == flavor {
				pools = append(pools, pool)
			}
		}
	}
	if running, exists := g.runningPool(p); exists {
		// Nodes that report no model might differ, so only the gang's own list for elastic members can mix their flavors.
		mayMix := running.GPUModel != "" || len(g.decl.ElasticFlavors) > 0
		pools = slices.DeleteFunc(slices.Clone(pools), func(o gang.Pool) bool {
			return o.GPUModel != running.GPUModel || !mayMix && o.Flavor != running.Flavor
		})
		fallback.GPUModel, fallback.OneModel = running.GPUModel, true
	}
	if len(pools) == 0 {
		return []gang.Pool{fallback}
	}
	if len(g.rejectedIn) > 0 {
		return slices.SortedStableFunc(slices.Values(pools), func(a, b gang.Pool) int { return g.rejectedIn[a] - g.rejectedIn[b] })
	}
	return pools
}

// runningPool returns the pool in which a part already has GPUs.
func (g *group) runningPool(p part) (gang.Pool, bool) {
	if !p.gpus {
		return gang.Pool{}, false
	}
	for _, s := range g.book.Holding(g.decl.ID).Slots {
		if n := g.book.Node(s.Node); s.Role == p.role && n != nil && partOf(s.Role, &s.Shape, p.elastic) == p {
			return n.Pool(true), true
		}
	}
	return gang.Pool{}, false
}

// slotMoved reevaluates a gang whose result of runningPool may have changed.
func (m *Machine) slotMoved(g *group) {
	if g.usesPools() {
		m.touch(g)
	}
}

// poolOf returns the pool to which members are assigned, or nil if they need no pool.
func (g *group) poolOf(role string, s *gang.Shape, elastic bool) *gang.Pool {
	if !g.usesPools() {
		return nil
	}
	p := partOf(role, s, elastic)
	pools := g.poolOptions(p, s)
	if len(pools) == 0 {
		return nil
	}
	if pool, isAssigned := g.assigned[p]; isAssigned {
		return &pools[max(slices.Index(pools, pool), 0)]
	}
	return &pools[0]
}

// quotaOf returns the quota that one member uses in the pool of its shape.
func (x *poolIndex) quotaOf(s *gang.Shape) resource.Vector {
	if s.Pool == nil {
		return s.Request
	}
	return s.GPUs.Charge(s.Request, x.smallestGPU(*s.Pool, s.GPUs)).WithFlavor(s.Pool.Flavor, x.counted[s.Pool.Flavor])
}

// quotaFor returns the quota that the needed members use in their pools.
func (g *group) quotaFor(n need) (sum resource.Vector) {
	if !g.usesPools() {
		return n.sum()
	}
	wants, _ := g.wants(n)
	for i := range wants {
		sum = sum.Add(g.pools.quotaOf(&wants[i].Shape).Scale(int64(wants[i].Count)))
	}
	return sum
}

// requestBeside returns a request that moves a member's slot within its pool, so that the gang's quota stays the same.
func (m *Machine) requestBeside(g *group, mem *member, s *ledger.Slot) planner.Request {
	r := m.request(g, need{members: []*member{mem}}).Request
	r.Wants[0].Shape.Pool = g.poolOfSlot(mem, s)
	return r
}

// poolOfSlot returns the pool that a member must stay in if it leaves the node of its slot, or nil.
func (g *group) poolOfSlot(mem *member, s *ledger.Slot) *gang.Pool {
	n := g.book.Node(s.Node)
	if n == nil || s.Shape.Pool == nil && g.poolOf(mem.Role, &mem.Shape, s.Elastic) == nil {
		return s.Shape.Pool
	}
	pool := n.Pool(mem.Shape.Request.HasGPUs())
	return &pool
}

// withinPool restricts the nodes that a member may choose to the pool of its slot. A nil list means all nodes.
func (g *group) withinPool(mem *member, s *ledger.Slot, within []string) []string {
	pool := g.poolOfSlot(mem, s)
	if pool == nil {
		return within
	}
	nodes := g.pools.nodesIn(*pool)
	if within == nil {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(within), func(name string) bool { _, is := slices.BinarySearch(nodes, name); return !is })
}

// noteRejectedPool makes a gang prefer other pools, because constraints such as volumes can rule out a whole pool.
func (g *group) noteRejectedPool(pool *gang.Pool, e *Parked) {
	if pool == nil || e.Everywhere {
		return
	}
	if g.rejectedIn == nil {
		g.rejectedIn, g.retriesPoolUntil = map[gang.Pool]int{}, g.now.Add(poolRetryTime)
	}
	g.rejectedIn[*pool]++
	g.assigned = nil
}

// inEachPool calls place for each group of identical waiting members, once for each of their pools. The group is the want
// with index w of the request. waiting is called again for each further pool, because place assigns slots to members.
func (m *Machine) inEachPool(g *group, waiting func() need, place func(n need, r *request, w int)) {
	tried := map[string][]gang.Pool{}
	for first, more := true, true; more; first = false {
		n := waiting()
		r := m.request(g, n)
		more = false
		for w, key := range r.keys {
			if want := &r.Wants[w]; want.Shape.Pool != nil {
				left := slices.DeleteFunc(slices.Clone(g.poolOptions(partOf(want.Role, &want.Shape, n.elastic), &want.Shape)),
					func(p gang.Pool) bool { return slices.Contains(tried[key], p) })
				if len(left) == 0 {
					continue
				}
				want.Shape.Pool, tried[key], more = &left[0], append(tried[key], left[0]), more || len(left) > 1
			} else if !first {
				continue
			}
			place(n, &r, w)
		}
	}
}
