package core

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// These functions return members of a gang that have no slot. A held member waits outside kube-scheduler's queue.
//
//   - withoutSlot: all such members, in any state.
//   - heldWithoutSlot: the held members, both required and optional.
//   - need.members: the required members that have a pod, even while they are returning from kube-scheduler.
//   - extraMembers: the held members beyond the gang's minimum size.
//   - allowedMembers: the held members that fit within the maximum size of their role.

// need lists the required members for which a gang still lacks capacity: members with a pod but no slot, and the number
// of expected members per role.
type need struct {
	members  []*member
	expected []expectation
	// absent counts the missing members that neither exist nor are expected.
	absent int
	// elastic is true if the members are optional.
	elastic bool
	// books is true if the request is for a hold.
	books bool
}

type expectation struct {
	role  gang.Role
	count int
}

func (n need) empty() bool { return len(n.members) == 0 && len(n.expected) == 0 }

// withoutSlot returns the members without a slot, oldest first. It searches from the youngest member, because members
// without a slot are usually young.
func (g *group) withoutSlot() []*member {
	n := len(g.order) - g.book.Holding(g.decl.ID).Claimed
	if n == 0 || n == len(g.order) {
		return g.order[:n]
	}
	out := make([]*member, 0, n)
	for i := len(g.order) - 1; len(out) < n; i-- {
		if g.book.ClaimedBy(g.order[i].ID) == nil {
			out = append(out, g.order[i])
		}
	}
	slices.Reverse(out)
	return out
}

// heldWithoutSlot returns the members that have no slot and wait outside kube-scheduler's queue.
func (g *group) heldWithoutSlot() []*member {
	var out []*member
	for _, mem := range g.withoutSlot() {
		if mem.state == held && !mem.terminating {
			out = append(out, mem)
		}
	}
	return out
}

// need returns the required members for which a gang still lacks capacity.
func (g *group) need() need {
	var n need
	have := g.book.Holding(g.decl.ID).Roles
	free := map[string][]*member{}
	for _, mem := range supersededLast(g.withoutSlot()) {
		if mem.state != bound && mem.isPresent() {
			free[mem.Role] = append(free[mem.Role], mem)
		}
	}
	for _, r := range g.decl.Roles {
		lack := g.minimum(r) - have[r.Name].Minimum
		if lack <= 0 {
			continue
		}
		take := min(lack, len(free[r.Name]))
		n.members = append(n.members, free[r.Name][:take]...)
		free[r.Name] = free[r.Name][take:]
		if lack -= take; lack > 0 && r.Expected {
			n.expected = append(n.expected, expectation{r, lack})
		} else {
			n.absent += lack
		}
	}
	n.fromAnyRole(free, g.slotsLackingOfAnyRole(have))
	return n
}

func (g *group) needToBook() need {
	n := g.need()
	n.books = true
	return n
}

// supersededLast takes members that are ordered by age, and moves the pods of a Deployment's earlier templates to the
// end. A Deployment keeps an old pod until its successor is ready, so the old pod must not keep the gang from starting.
func supersededLast(members []*member) []*member {
	if !slices.ContainsFunc(members, func(mem *member) bool { return mem.Deployment != "" }) {
		return members
	}
	newest := map[string]*member{}
	for _, mem := range members { // Creation times have a resolution of one second.
		if last := newest[mem.Deployment]; !mem.terminating && (last == nil || mem.Created.After(last.Created) || mem.arrival > last.arrival) {
			newest[mem.Deployment] = mem
		}
	}
	var current, superseded []*member
	for _, mem := range members {
		if last := newest[mem.Deployment]; mem.Deployment == "" || last != nil && mem.Template == last.Template {
			current = append(current, mem)
		} else {
			superseded = append(superseded, mem)
		}
	}
	return append(current, superseded...)
}

// fromAnyRole adds the oldest remaining members of any role to the need, up to count members.
func (n *need) fromAnyRole(free map[string][]*member, count int) {
	if count <= 0 {
		return
	}
	var rest []*member
	for _, list := range free {
		rest = append(rest, list...)
	}
	slices.SortFunc(rest, byAge)
	take := min(count, len(rest))
	n.members = append(n.members, supersededLast(rest)[:take]...)
	n.absent += count - take
}

// slotsLackingOfAnyRole returns the number of slots that a gang still needs to reach its total minimum size, after
// every role has reached its own minimum. Members of any role can fill these slots. A negative result is the number of
// surplus slots.
func (g *group) slotsLackingOfAnyRole(have map[string]ledger.Tally) int {
	covered := 0
	for _, r := range g.decl.Roles {
		covered += max(g.minimum(r), have[r.Name].Minimum)
	}
	for name, t := range have {
		if _, declared := g.decl.Role(name); !declared {
			covered += t.Minimum
		}
	}
	return g.minimumInAll() - covered
}

// slotsLacking returns how many more slots for required members a role can take, including the slots that any role can
// fill. A negative result is the number of surplus slots.
func (g *group) slotsLacking(role string) int {
	have := g.book.Holding(g.decl.ID).Roles
	r, _ := g.decl.Role(role)
	own, others := g.minimum(r)-have[role].Minimum, g.slotsLackingOfAnyRole(have)
	if own > 0 || others > 0 {
		return max(own, 0) + max(others, 0)
	}
	return max(own, others)
}

// request describes the members that need capacity, in the form that the planner takes.
type request struct {
	planner.Request
	// keys holds the role and shape key of each want (group of identical members).
	keys []string
}

// request converts the needed members into a planner request. Existing and expected members with the same role and
// shape form one planner.Want.
func (m *Machine) request(g *group, n need) request {
	r := request{Request: planner.Request{Excluded: m.holds.PinsAgainst(g.decl.ID).Excluding(g.decl.Owner.Namespace, g.vetoTest())}}
	if m.opts.Strategy != nil {
		r.Strategy = m.opts.Strategy(m.usualWork.samples)
	}
	// If the members cover MinResources, placing them is enough.
	if g.phase == Waiting && !g.minResources().IsZero() && !g.minResources().Fits(n.sum()) {
		r.MinFree = g.minResources()
	}
	g.addTopology(&r.Request)
	r.Wants, r.keys = g.wants(n)
	g.addWindows(&r.Request)
	if g.needsRules(n.books || m.holds.Of(g.decl.ID) != nil) {
		m.neighbors.AddRules(&r.Request, m.book.Empty())
	}
	if !r.MinFree.IsZero() { // Pods that are created later are assumed to use the same node pool, unless that pool is too small for them.
		r.MinFreeInPool = true
		r.MinFreeInPool = r.MissingFree(m.book.Empty()).IsZero()
	}
	return r
}

// wants groups the needed members by role and shape, and returns the key of each group.
func (g *group) wants(n need) (wants []planner.Want, keys []string) {
	index := map[string]int{}
	add := func(key, role string, s *gang.Shape, count int) *planner.Want {
		i, known := index[key]
		if !known {
			i = len(wants)
			index[key], keys = i, append(keys, key)
			wants = append(wants, planner.Want{Role: role, Shape: *s})
			wants[i].Shape.Pool = g.poolOf(role, s, n.elastic)
		}
		wants[i].Count += count
		return &wants[i]
	}
	for _, mem := range n.members {
		w := add(mem.want(), mem.Role, &mem.Shape, 1)
		w.Pods = gang.Labeled{Namespace: mem.Namespace, Labels: append(w.Pods.Labels, mem.Labels)}
	}
	for _, e := range n.expected {
		if w := add(wantKey(e.role.Name, &e.role.Shape), e.role.Name, &e.role.Shape, e.count); g.labels != nil {
			w.Pods = g.labels[w.Role]
		}
	}
	return wants, keys
}

// slots converts the planner's result into slots. Within each group of identical members, existing members get slots
// first, and expected members get the rest.
func (r *request) slots(g *group, n need, shares []planner.Share) []ledger.Slot {
	waiting := make(map[string][]*member, len(r.Wants))
	for _, mem := range n.members {
		waiting[mem.want()] = append(waiting[mem.want()], mem)
	}
	var out []ledger.Slot
	for _, share := range shares {
		w, key := &r.Wants[share.Want], r.keys[share.Want]
		for range share.Count {
			s := ledger.Slot{Gang: g.decl.ID, Role: w.Role, Node: share.Node, Shape: w.Shape}
			if list := waiting[key]; len(list) > 0 {
				s.Claimant, waiting[key] = list[0].ID, list[1:]
			}
			out = append(out, s)
		}
	}
	return out
}

// sum returns the total requests of the need.
func (n need) sum() resource.Vector {
	var v resource.Vector
	for _, mem := range n.members {
		v = v.Add(mem.Shape.Request)
	}
	for _, e := range n.expected {
		v = v.Add(e.role.Shape.Request.Scale(int64(e.count)))
	}
	return v
}
