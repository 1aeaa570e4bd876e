package core

import (
	"slices"
	"sort"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
)

// A gang's MinResources can exceed the requests of its required members, for example if a manager pod starts alone and
// creates its workers later. The difference is held as placeholders (reserved capacity without a pod), and the queue is
// charged for the placeholders. New members replace the placeholders. Unused placeholders expire like the slots of
// expected members. If a new member fits no placeholder, the gang can reclaim capacity for it as for a required member.

// reserve is the state of the placeholders that hold capacity for a gang's MinResources.
type reserve struct {
	// until is the time at which the placeholders expire. It is zero if the gang neither holds nor needs placeholders.
	until time.Time
	// triedAt is the version of the ledger at which the gang's placeholders were last reviewed. It is zero if the gang
	// has changed since then.
	triedAt ledger.Changes
	// lent reports whether the gang has given up its placeholders until its next member is placed.
	lent bool
}

// minResources returns the gang's MinResources. MinResources no longer apply once a required member has finished,
// because they include that member's requests.
func (g *group) minResources() resource.Vector {
	if g.decl.MinResources.IsZero() || g.minimumInAll() < g.decl.Min() {
		return resource.Vector{}
	}
	return g.decl.MinResources
}

// exceedsMinimum reports whether the MinResources of a waiting gang exceed the total requests of its required members.
func (g *group) exceedsMinimum() bool {
	return g.phase == Waiting && !g.minResources().IsZero() && !g.minResources().Fits(g.need().sum())
}

// withMinResources raises each resource of a request to the gang's MinResources.
func (g *group) withMinResources(request resource.Vector) resource.Vector {
	return request.Add(g.minResources().Short(request))
}

// reservePool returns the flavor to which a gang's later members are confined, or nil if they have a choice. Their GPUs are
// assumed to be on the nodes that a required member selects.
func (g *group) reservePool() *gang.Pool {
	if !g.usesPools() || g.minResources().IsZero() {
		return nil
	}
	accepted := g.decl.Flavors
	if len(g.decl.ElasticFlavors) > 0 {
		accepted = g.decl.ElasticFlavors
	}
	if len(accepted) == 1 {
		return &gang.Pool{Flavor: accepted[0]}
	} else if !g.minResources().HasGPUs() {
		return nil
	}
	like, flavors := g.typicalMember(), map[string]bool{}
	where, own := partOf("", &like, false).selector, like.Pool
	hasModel := where.gpus && own != nil
	where.gpus = true
	for _, p := range g.pools.poolsMatching(where, like.Affinity) {
		mixes := !hasModel || p == *own || p.GPUModel == own.GPUModel && (own.GPUModel != "" || len(g.decl.ElasticFlavors) > 0)
		if mixes && (len(accepted) == 0 || slices.Contains(accepted, p.Flavor)) {
			flavors[p.Flavor] = true
		}
	}
	if len(flavors) != 1 {
		return nil
	}
	return &gang.Pool{Flavor: ordered.Keys(flavors)[0]}
}

// typicalMember returns the shape and the pool of a required member, preferably of one with GPUs.
func (g *group) typicalMember() (like gang.Shape) {
	for _, s := range g.book.Holding(g.decl.ID).Slots {
		if n := g.book.Node(s.Node); !s.Elastic && n != nil && !like.Request.HasGPUs() {
			like = s.Shape
			like.Pool = new(n.Pool(true))
		}
	}
	wants, _ := g.wants(g.need())
	for i := range wants {
		if !like.Request.HasGPUs() {
			like = wants[i].Shape
		}
	}
	return like
}

// quotaIn returns the quota that an amount uses in a pool, which can be nil.
func (x *poolIndex) quotaIn(pool *gang.Pool, amount resource.Vector) resource.Vector {
	if pool == nil {
		return amount
	}
	return amount.WithFlavor(pool.Flavor, x.counted[pool.Flavor])
}

// quotaWithReserve returns the quota that the needed members and the rest of the MinResources use.
func (g *group) quotaWithReserve(n need) resource.Vector {
	quota := g.quotaFor(n)
	return quota.Add(g.reserveQuota(g.minResources().Short(quota)))
}

// reserveQuota returns the quota that a part of the MinResources uses.
func (g *group) reserveQuota(amount resource.Vector) resource.Vector {
	if amount.IsZero() {
		return amount
	}
	return g.pools.quotaIn(g.reservePool(), amount)
}

// openReserve lets a gang hold placeholder capacity for ExpectedTimeout, counting from the given time.
func (m *Machine) openReserve(g *group, from time.Time) {
	if until := from.Add(m.opts.ExpectedTimeout); !g.minResources().IsZero() && until.After(m.now) {
		g.reserve, m.reserving[g.decl.ID] = reserve{until: until}, true
		m.alarmAt(g, until)
	}
}

func (m *Machine) closeReserve(g *group) {
	m.book.Release(m.book.Placeholders(g.decl.ID)...)
	g.reserve = reserve{}
	delete(m.reserving, g.decl.ID)
}

// reviewReserves places new members on the capacity of placeholders, and holds new placeholders for capacity that was
// lost.
func (m *Machine) reviewReserves() {
	if len(m.reserving) == 0 {
		return
	}
	for _, id := range ordered.Keys(m.reserving) {
		if g := m.groups[id]; g.phase == Started && g.reserve.triedAt != m.book.Changes() {
			m.reviewReserve(g)
			g.notePending()
		}
	}
}

func (m *Machine) reviewReserve(g *group) {
	if !g.reserve.until.After(m.now) {
		m.closeReserve(g)
		return
	}
	if g.preempts != nil { // The preemption keeps the capacity and the quota of the waiting members.
		return
	}
	// Required members can get other capacity, and the surplus placeholders must not exempt further members from the quota.
	if g.heldInReserve().Fits(g.unusedMinResources()) && m.placeOnReserve(g) {
		m.openReserve(g, m.now)
		m.settleGroup(g)
	}
	id, held, needed := g.decl.ID, g.heldInReserve(), g.unusedMinResources()
	switch more := needed.Short(held); {
	case needed.IsZero():
		m.closeReserve(g)
		return
	case !held.Short(needed).IsZero():
		m.book.Release(m.book.Placeholders(id)...)
		m.holdPlaceholders(g, needed.Sub(more))
		return
	case more.IsZero() || g.reserve.lent:
	case m.queues.CheckLimits(g.queueName(), queue.Demand{All: g.reserveQuota(more), Expected: more}) == nil:
		if m.holdPlaceholders(g, more); !g.heldInReserve().Equal(held) {
			return // The next review places the replacements that already wait.
		}
	}
	g.reserve.triedAt = m.book.Changes()
}

func (g *group) heldInReserve() resource.Vector {
	var sum resource.Vector
	for _, id := range g.book.Placeholders(g.decl.ID) {
		sum = sum.Add(g.book.Slot(id).Shape.Request)
	}
	return sum
}

// quotaInReserve returns the quota that a gang's placeholders use.
func (g *group) quotaInReserve() (sum resource.Vector) {
	for _, id := range g.book.Placeholders(g.decl.ID) {
		sum = sum.Add(g.book.SlotQuota(g.book.Slot(id)))
	}
	return sum
}

// unusedMinResources returns the part of a gang's MinResources that no member uses.
func (g *group) unusedMinResources() resource.Vector {
	return g.minResources().Short(g.book.Charge(g.decl.ID).Sub(g.heldInReserve()))
}

// growthWithinReserve returns how many waiting optional members are covered by the gang's MinResources.
func (g *group) growthWithinReserve() int {
	if g.reserve.until.IsZero() {
		return 0
	}
	members, unused := g.growthMembers(), g.unusedMinResources()
	for i, mem := range members {
		rest := unused.Short(mem.Shape.Request)
		if rest.Equal(unused) {
			return i
		}
		unused = rest
	}
	return len(members)
}

// suspendPlaceholders releases a gang's placeholders during a search for victims, because the gang may use the capacity
// and quota of its own placeholders. The returned function holds the placeholders again, except for the amount that a
// new preemption reserves.
//
// If repeated searches find no victims, the placeholders stay released. The placeholders might be too fragmented for
// the gang to use, and yet be the only reason why other queues stay within their shares. Once other queues borrow the
// released capacity, the gang can reclaim capacity on which its members fit.
func (m *Machine) suspendPlaceholders(g *group) (resume func()) {
	held := g.heldInReserve()
	if held.IsZero() {
		return func() {}
	}
	m.book.Release(m.book.Placeholders(g.decl.ID)...)
	g.notePending()
	searchedBefore := g.foundNoVictims
	return func() {
		switch {
		case g.preempts != nil:
			held = held.Short(g.claim().sum())
		case searchedBefore && g.check == nil && m.queues.IsShared() && g.growthWithinReserve() > 0:
			held, g.reserve.lent = resource.Vector{}, true
		}
		m.holdPlaceholders(g, held)
		g.notePending()
		m.recharge()
	}
}

// placeOnReserve places waiting members on the capacity of the placeholders, and reports whether it
// placed any. Members need quota only for their requests beyond the placeholders.
func (m *Machine) placeOnReserve(g *group) (placed bool) {
	m.inEachPool(g, func() need { return need{members: g.heldWithoutSlot()} }, func(n need, r *request, w int) {
		want := r.Wants[w]
		held, paid, each := g.heldInReserve(), g.quotaInReserve(), m.pools.quotaOf(&want.Shape)
		want.Count = sort.Search(min(want.Count, max(g.slotsAllowed(want.Role, true), 0)), func(before int) bool {
			usesReserve := !held.Short(each.Scale(int64(before))).Equal(held.Short(each.Scale(int64(before + 1))))
			return !usesReserve || m.queues.CheckLimits(g.queueName(), queue.Demand{All: each.Scale(int64(before + 1)).Short(paid)}) != nil
		})
		if want.Count == 0 {
			return
		}
		txn := m.book.Begin()
		txn.Release(m.book.Placeholders(g.decl.ID)...)
		slots := r.slots(g, n, m.fillWant(g, txn.View(), m.promisesAgainst(g).Avoid(r.Request), w, want))
		if len(slots) > 0 && m.placeMembers(g, txn, slots, true) {
			m.holdPlaceholders(g, held.Short(each.Scale(int64(len(slots)))))
			placed = true
		}
	})
	return placed
}
