package core

import (
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// These messages never name gangs of other namespaces, because a tenant must not see other tenants' workloads.

// describeVictims describes the victims of a preemption, for the status message of the preempting gang.
func (m *Machine) describeVictims(g *group, units []preemption.Unit) string {
	if len(units) == 0 {
		return "the pods that are already terminating or have a notice"
	}
	return gang.SayVictims(m.victimsOf(g, units))
}

// describePreemption explains that a gang waits for its victims, and why it has any on nodes that it will not use.
func describePreemption(m *Machine, g *group, pre *preemption.Preemption, units []preemption.Unit) gang.Words {
	words := gang.WaitingForVictims(m.victimsOf(g, units), pre.Kind == preemption.Consolidate)
	isElsewhere := func(u preemption.Unit) bool {
		return u.Whole && !slices.ContainsFunc(m.book.Holding(u.Gang).Slots, func(s *ledger.Slot) bool { return pre.IsOn(s.Node) })
	}
	if pre.Kind != preemption.Consolidate && slices.ContainsFunc(units, isElsewhere) {
		words.Evidence = append(words.Evidence,
			"Pods on other nodes are evicted because the job needs their quota, or because an unused guarantee must stay free.")
	}
	return words
}

// describeNoticePeriod returns a clause with the longest notice period of the victims, or "".
func (m *Machine) describeNoticePeriod(units []preemption.Unit) string {
	var longest time.Duration
	for i := range units {
		longest = max(longest, m.groups[units[i].Gang].noticePeriod())
	}
	if longest == 0 {
		return ""
	}
	return ", with a notice of up to " + gang.Duration(longest)
}

func (m *Machine) victimsOf(g *group, units []preemption.Unit) []gang.Victims {
	var out []gang.Victims
	for _, u := range units {
		name := ""
		if owner := m.groups[u.Gang].decl.Owner; owner.Namespace == g.decl.Owner.Namespace {
			name = owner.Name
		}
		i := slices.IndexFunc(out, func(v gang.Victims) bool { return v.Owner == name })
		if i < 0 {
			i, out = len(out), append(out, gang.Victims{Owner: name})
		}
		out[i].Pods += len(u.Pods)
	}
	return out
}

// evictionReason returns the message for a victim gang. The message names the preemptor and any runtime that the
// victim exceeded.
func (m *Machine) evictionReason(preemptor *group, u *preemption.Unit) string {
	victim, late := u.Gang, u.Loss.Late
	name, g := "a job in another namespace", m.groups[victim]
	if owner := preemptor.decl.Owner; owner.Namespace == g.decl.Owner.Namespace {
		name = owner.Name
	}
	own, other := preemptor.queueName(), m.queues.ChargedTo(victim)
	switch {
	case late && g.hasPassed(preemptor):
		return fmt.Sprintf("it was backfilled before %s and has run longer than expected", name)
	case late:
		return fmt.Sprintf("it ran longer than the %s, and %s is due to start", g.describeMaxRuntime(), name)
	case preemptor.preempts.Kind == preemption.Consolidate:
		return "moved to other nodes to free capacity for " + name
	case own == other && preemptor.queueEntry().Priority > g.queueEntry().Priority:
		return fmt.Sprintf("preempted by %s, which has a higher priority in queue %s", name, own)
	case own == other:
		return fmt.Sprintf("preempted by %s, which is ahead in queue %s", name, own)
	}
	switch borrowed := m.queues.UnusedShare(other, resource.Vector{}).Scale(-1).Positive(); {
	case u.Loss.Confined && borrowed.IsZero():
		return fmt.Sprintf("queue %s is reclaiming capacity for %s, by its share of these nodes", own, name)
	case g.withGPUs > 0 && !borrowed.HasGPUs() && !borrowed.IsZero(): // Users of GPUs expect that only GPUs count.
		return fmt.Sprintf("queue %s is reclaiming capacity for %s, because queue %s borrows %s", own, name, other, borrowed.Describe())
	default:
		return fmt.Sprintf("queue %s is reclaiming capacity for %s", own, name)
	}
}

// inheritedReason returns the reason for evicting a victim with a notice, which another preemption might have given.
func (m *Machine) inheritedReason(pre *preemption.Preemption, victim *group, given string) string {
	if !m.stillWaits(pre) || slices.ContainsFunc(pre.Victims, func(u preemption.Unit) bool { return u.Gang == victim.decl.ID }) {
		return given
	}
	heir := m.groups[pre.For]
	return m.evictionReason(heir, &preemption.Unit{Gang: victim.decl.ID, Loss: queue.Loss{Late: m.holdsUp(victim, heir)}})
}
