package core

import (
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// raise is an increase in the number of members that a gang requires, per role and in total.
type raise struct {
	inAll  int
	byRole map[string]int
}

// hasLost reports whether a started gang has lost required members. Members that became required when the minimum size
// was raised have not run yet and do not count as lost, so raising the minimum size never evicts running members.
func (g *group) hasLost() bool { return !g.meetsMinimumBut(g.raised) }

// hasRaised reports whether a running gang lacks members only because it has raised its minimum size. Their pods need not exist.
func (g *group) hasRaised() bool {
	return g.phase == Started && (g.needsQuota || !g.interrupted) && !g.meetsMinimum() && !g.hasLost()
}

// isRaising reports whether a gang waits for the capacity of a raised minimum.
func (g *group) isRaising() bool { return !g.isGrowing() && g.hasRaised() }

// raisingGangs returns the listed gangs for which isRaising is true.
func raisingGangs(list *queue.FIFO, groups map[gang.ID]*group) (ids []gang.ID) {
	for e := range list.All() {
		if groups[e.Gang].isRaising() {
			ids = append(ids, e.Gang)
		}
	}
	return ids
}

// noteRaise records how much a started gang has raised its minimum size.
func (g *group) noteRaise(before raise) {
	more := g.minimums()
	more.inAll = max(g.raised.inAll+more.inAll-before.inAll, 0)
	for role, n := range more.byRole {
		more.byRole[role] = max(g.raised.byRole[role]+n-before.byRole[role], 0)
	}
	g.raised = more
}

// minimums returns the current minimum size of the gang and of each role.
func (g *group) minimums() raise {
	all := raise{inAll: g.minimumInAll(), byRole: make(map[string]int, len(g.decl.Roles))}
	for _, r := range g.decl.Roles {
		all.byRole[r.Name] = g.minimum(r)
	}
	return all
}

// resumeMinimum restores the record of required members for a gang that a previous leader started, given the stored
// number of lost members. Other members might be missing only because the minimum size was raised, and some of the
// added members might already be running. Which members the gang really depends on is unknown until the gang is
// complete again, so the gang is not evicted because of a guess.
func (g *group) resumeMinimum(lost int) {
	has := g.all[bound] + lost
	if g.wasComplete = true; lost == 0 && !g.meetsMinimum() {
		has = 0
	}
	g.raised = raise{inAll: max(g.minimumInAll()-has, 0), byRole: map[string]int{}}
	for _, r := range g.decl.Roles {
		g.raised.byRole[r.Name] = g.minimum(r)
	}
}

// lostNow returns the number of lost members that the gang must replace to avoid eviction.
func (g *group) lostNow() int {
	if !g.wasComplete || g.decl.BelowMinimum.Policy == gang.Continue {
		return 0
	}
	ofRoles := 0
	for _, r := range g.decl.Roles {
		ofRoles += max(g.minimum(r)-g.raised.byRole[r.Name]-g.running[r.Name], 0)
	}
	return max(ofRoles, g.minimumInAll()-g.raised.inAll-g.all[bound])
}

// giveUpMember lowers the gang's minimum size by one, for a member whose pod was never created. If the gang has lost no
// running member, that member is assumed to be one that was added by raising the minimum size.
func (g *group) giveUpMember(role string) {
	if !g.hasLost() {
		g.raised.inAll = max(g.raised.inAll-1, 0)
		if g.raised.byRole[role] > 0 {
			g.raised.byRole[role]--
		}
	}
	g.lost[role]++
}
