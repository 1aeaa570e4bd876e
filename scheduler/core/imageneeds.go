package core

import (
	"slices"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// ImageNeed describes the nodes on which a gang is planned to run pods that are not bound yet, so that these nodes can
// pull the gang's images in advance.
type ImageNeed struct {
	Gang  gang.ID
	Owner gang.Object
	Queue string
	// Expected is the number of required pods that do not exist yet.
	Expected int
	// Roles holds the planned nodes by role.
	Roles map[string]*RoleNeed
}

// RoleNeed is the part of an ImageNeed for one role.
type RoleNeed struct {
	// Pods lists the role's pods that wait for a node. It is empty if the pods do not exist yet.
	Pods []gang.PodID
	// FreePods holds, for each planned node, the number of additional pods that the node can run.
	FreePods map[string]int64
}

// ImageNeeds returns the needs of the booked gang, of the gangs that wait for their victims to exit, and of the gangs that
// hold slots for expected members, in no particular order. Pre-pull is a query and not a decision, so it costs nothing
// while it is disabled, and does not change journals.
func (m *Machine) ImageNeeds() []ImageNeed {
	var needs []ImageNeed
	for _, g := range m.groups {
		if need := m.imageNeed(g); need.Roles != nil {
			need.Gang, need.Owner, need.Queue = g.decl.ID, g.decl.Owner, g.queueName()
			needs = append(needs, need)
		}
	}
	return needs
}

func (m *Machine) imageNeed(g *group) ImageNeed {
	var need ImageNeed
	add := func(role, node string, count int) {
		if need.Roles == nil {
			need.Roles = map[string]*RoleNeed{}
		}
		if need.Roles[role] == nil {
			need.Roles[role] = &RoleNeed{FreePods: map[string]int64{}}
		}
		free, _ := m.book.Free(node)
		need.Roles[role].FreePods[node] = free.Pods
		if r, _ := g.decl.Role(role); r.Expected {
			need.Expected += count
		}
	}
	var planned planner.Layout
	switch h := m.holds.Of(g.decl.ID); {
	case g.preempts != nil:
		planned = g.preempts.Layout
	case h != nil:
		planned = h.Layout
	}
	for _, share := range planned.Shares {
		add(planned.Wants[share.Want].Role, share.Node, share.Count)
	}
	if g.decl.Expects() {
		for _, s := range m.book.Holding(g.decl.ID).Slots {
			if r, _ := g.decl.Role(s.Role); r.Expected && s.Claimant == "" {
				add(s.Role, s.Node, 1)
			}
		}
	}
	if need.Roles == nil {
		return need
	}
	for _, mem := range g.order {
		if role := need.Roles[mem.Role]; role != nil && mem.state == held && !mem.terminating {
			role.Pods = append(role.Pods, mem.ID)
		}
	}
	for _, role := range need.Roles {
		slices.Sort(role.Pods)
	}
	return need
}
