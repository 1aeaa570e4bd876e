package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
)

// Pods are evicted only for a plan that kube-scheduler's filters accept. A search for victims has the following rounds.
// Each round is one CheckPlan decision and its PlanChecked response:
//
//  1. The planner's own plan is checked. Most plans pass.
//  2. If that plan fails, the check chooses other nodes and victims, including pods that violate a constraint.
//  3. If a filter rejects a member of a gang with pod affinity, the check is repeated with such members placed last,
//     because they may need other members of the gang.
//  4. If the gang may not evict the chosen victims together, or the chosen nodes do not satisfy its required topology,
//     the search begins again without the nodes that failed.
//
// A gang with constraints that the planner does not model starts on exactly the checked nodes, once those nodes pass
// the filters again.

// CheckPlan asks whether kube-scheduler's filters accept a plan. The response is a PlanChecked event.
type CheckPlan struct {
	Gang  gang.ID
	Epoch Epoch
	preemption.Check
}

// PlanChecked is the result of a CheckPlan.
type PlanChecked struct {
	Gang  gang.ID
	Epoch Epoch
	preemption.Result
}

func (CheckPlan) isDecision() {}
func (PlanChecked) isEvent()  {}

const (
	// maxCheckRounds is the maximum number of plan checks in one search for victims.
	maxCheckRounds = 6
	// checkTimeout is how long a check may take, and resultTimeout is how long its result stays valid.
	checkTimeout, resultTimeout = 30 * time.Second, 3 * time.Second
)

// planCheck is a check of a plan by kube-scheduler's filters that is in progress, or whose result has not been used
// yet.
type planCheck struct {
	// assigned holds the pools of a plan that would replace a preemption.
	assigned assignment
	// keepsTurnUntil limits how long other gangs wait for the result.
	keepsTurnUntil time.Time
	// smaller is set if the plan would spare some victims of a preemption.
	smaller *preemption.Check
	epoch   Epoch
	kind    preemption.Kind
	expires time.Time
	// revision is the gang's revision when the plan was made.
	revision uint64
	members  []preemption.PlannedMember
	victims  []preemption.Victim
	result   *preemption.Result
	// round counts the earlier checks in the same search for victims, and avoid holds the nodes that those checks ruled
	// out.
	round        int
	avoid        map[string]bool
	alternatives bool
	// last lists the groups of identical members that are placed after all other members, in this order.
	last []string
	// maxGrowth, if positive, limits the members that a growing gang claims capacity for.
	maxGrowth int
}

// activeCheck returns the gang's plan check, or nil if the gang has no valid check.
func (g *group) activeCheck() *planCheck {
	if g.check != nil && (!g.check.expires.After(g.now) || g.check.revision != g.revision) {
		g.check = nil
	}
	return g.check
}

func (m *Machine) planChecked(e PlanChecked) {
	g := m.groups[e.Gang]
	if g != nil && g.probed == e.Epoch {
		m.noteProbe(g, &e.Result)
		return
	}
	if g == nil || g.check == nil || g.check.epoch != e.Epoch || g.check.result != nil {
		return
	}
	g.check.result, g.check.expires = &e.Result, m.now.Add(resultTimeout)
	if e.Rejection == nil {
		m.setUnplaceable(g, gang.Verdict{})
	}
	if g.preempts == nil {
		g.pace[g.check.kind].Next = m.now
	}
	m.nothingToOffer = false
}

// requestCheck asks kube-scheduler's filters to check the plan that a search for victims has found.
func (m *Machine) requestCheck(g *group, q *preemption.Query, found *preemption.Found, c *planCheck) {
	n := g.claim()
	r := m.request(g, n)
	c.members, c.victims = plannedMembers(r.slots(g, n, found.Shares), found.Shares), nil
	slices.SortStableFunc(c.members, func(a, b preemption.PlannedMember) int {
		return cmp.Or(slices.Index(c.last, r.keys[a.Want])-slices.Index(c.last, r.keys[b.Want]), m.constraintRank(a.Pod)-m.constraintRank(b.Pod))
	})
	for i := range found.Units {
		c.victims = append(c.victims, found.Units[i].Victim())
	}
	check := preemption.Check{Members: c.members, Leaving: q.Leaving, Victims: found.Pods()}
	if c.alternatives {
		check.Victims, check.Alternatives = nil, q.Alternatives(m.book, g.inPlannedDomains(&r, c.members))
	}
	c.kind = q.Kind
	m.sendCheck(g, c, check)
	m.searchLater(g, q.Kind, checkTimeout)
}

// plannedMembers combines a plan with the slots that were made from it.
func plannedMembers(slots []ledger.Slot, shares []planner.Share) (members []preemption.PlannedMember) {
	for _, share := range shares {
		for range share.Count {
			members = append(members, preemption.PlannedMember{Pod: slots[len(members)].Claimant, Want: share.Want, Node: share.Node})
		}
	}
	return members
}

func (m *Machine) sendCheck(g *group, c *planCheck, check preemption.Check) {
	c.epoch, c.expires, c.revision, c.result = m.nextEpoch(), m.now.Add(checkTimeout), g.revision, nil
	g.check = c
	m.decide(CheckPlan{Gang: g.decl.ID, Epoch: c.epoch, Check: check})
}

// inPlannedDomains returns a function that reports whether a node is in the same required topology domains as the nodes
// that are planned for a group of identical members.
func (g *group) inPlannedDomains(r *request, members []preemption.PlannedMember) func(int, *cluster.Node) bool {
	planned := make([]*cluster.Node, len(r.Wants))
	for _, mem := range members {
		planned[mem.Want] = g.book.Node(mem.Node)
	}
	return func(w int, n *cluster.Node) bool {
		return !slices.ContainsFunc(g.topologyRules(r.Wants[w].Role), func(t topologyRule) bool {
			widest := t.Levels[len(t.Levels)-1]
			return n.Domain(widest) != planned[w].Domain(widest)
		})
	}
}

// checkedPlan returns the plan that passed kube-scheduler's filters, if that plan is still valid.
func (m *Machine) checkedPlan(g *group, q *preemption.Query, c *planCheck) (preemption.Found, bool) {
	if c.result.Rejection != nil || !m.isPlanOf(g, c.members) {
		return preemption.Found{}, false
	}
	if c.alternatives {
		c.members, c.victims = slices.Clone(c.members), c.result.Victims
		for i, node := range c.result.Nodes {
			c.members[i].Node = node
		}
	}
	if relocate := q.Relocate; relocate != nil && len(c.result.Blockers) > 0 { // Pods that conflict with the gang cannot stay beside it.
		q.Relocate = func(u *preemption.Unit) planner.Request {
			return relocate(u).Excluding(func(node string) bool {
				return slices.ContainsFunc(c.members, func(p preemption.PlannedMember) bool { return p.Node == node })
			})
		}
	}
	found, ok := q.Verify(m.book, c.members, c.victims)
	if !ok && c.alternatives {
		for _, mem := range c.members {
			c.avoid[mem.Node] = true
		}
	}
	return found, ok
}

// isPlanOf reports whether a plan has exactly the members that a gang claims capacity for now.
func (m *Machine) isPlanOf(g *group, members []preemption.PlannedMember) bool {
	n := g.claim()
	r := m.request(g, n)
	wantOf := make(map[gang.PodID]string, len(n.members))
	for _, mem := range n.members {
		wantOf[mem.ID] = mem.want()
	}
	pods := 0
	for _, p := range members {
		if p.Want >= len(r.Wants) || p.Pod != "" && wantOf[p.Pod] != r.keys[p.Want] {
			return false
		}
		if r.Wants[p.Want].Count--; p.Pod != "" {
			pods++
		}
	}
	for i := range r.Wants {
		if r.Wants[i].Count != 0 {
			return false
		}
	}
	return pods == len(n.members)
}

// nextRound prepares the next check after a check that produced no usable plan. It returns false if there is nothing
// more to try.
func (m *Machine) nextRound(g *group, c *planCheck) bool {
	r := c.result.Rejection
	if g.rejection, m.reviewed[g.decl.ID] = (gang.Veto{}), true; r != nil {
		g.rejection = r.Veto
	}
	switch c.round++; {
	case c.round >= maxCheckRounds:
		return false
	case r == nil:
		return true
	case r.IsFinal():
		return false
	case c.kind == preemption.Consolidate:
		c.avoid[r.Node] = true
		return r.Node != ""
	case !c.alternatives:
		c.alternatives = true
		return true
	}
	return g.placeLast(c, r.Pod) || m.avoidPlannedDomains(g, c)
}

// placeLast makes the next check place a rejected member, and the members with the same role and shape, after all other
// members. It reports whether the new order can change the result.
func (g *group) placeLast(c *planCheck, rejected string) bool {
	members := g.claim().members
	i := indexWithAffinity(members, rejected)
	if i < 0 || slices.Contains(c.last, members[i].want()) {
		return false
	}
	final := g.members[c.members[len(c.members)-1].Pod]
	if final == nil || final.want() == members[i].want() {
		return false
	}
	c.last = append(c.last, members[i].want())
	return true
}

// avoidPlannedDomains excludes the nodes that the last check could choose from, if the gang's required topology limited
// that choice. It reports whether it excluded any node.
func (m *Machine) avoidPlannedDomains(g *group, c *planCheck) (limited bool) {
	if !m.isPlanOf(g, c.members) ||
		slices.ContainsFunc(c.members, func(p preemption.PlannedMember) bool { return m.book.Node(p.Node) == nil }) {
		return false
	}
	r := m.request(g, g.claim())
	inDomain := g.inPlannedDomains(&r, c.members)
	for w := range r.Wants {
		if len(g.topologyRules(r.Wants[w].Role)) == 0 {
			continue
		}
		limited = true
		for _, row := range m.book.View().Rows {
			c.avoid[row.Node.Name] = c.avoid[row.Node.Name] || inDomain(w, row.Node)
		}
	}
	return limited
}
