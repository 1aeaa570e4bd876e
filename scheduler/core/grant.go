package core

import (
	"cmp"
	"fmt"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
)

// A gang can ask to be non-preemptible. The gang's required members are then never evicted for other queues, for higher
// priorities, for gangs that they delay, or for consolidation. If the gang's queue supports such requests, the gang
// starts only when the queue grants the request, and keeps the grant until the gang ends. The grant covers the gang's
// size at the start, so a gang that grows needs another grant. If no queue supports grants, the gang starts and is
// preemptible like any other gang.

// grant is the capacity that a queue has granted to a gang as non-preemptible.
type grant struct {
	queue  string
	amount resource.Vector
}

// exists reports whether the grant is set.
func (gr *grant) exists() bool { return gr.queue != "" }

func (g *group) isNonPreemptible() bool { return g.grant.exists() }

// wantsNonPreemptible reports whether a gang asks to be non-preemptible in a queue that supports grants.
func (g *group) wantsNonPreemptible() bool {
	return g.decl.NonPreemptible && g.queues.Grants(g.queueName())
}

// grantAtStart returns the full non-preemptible capacity that a starting gang has asked for.
func (g *group) grantAtStart() grant {
	if !g.wantsNonPreemptible() {
		return grant{}
	}
	return grant{g.queueName(), g.capacityOfMinimum()}
}

// setGrant stores a gang's grant, and charges it to the queue. The ledger does not know grants, so no change of the ledger does that.
func setGrant(m *Machine, g *group, granted grant) {
	if granted.exists() || g.isNonPreemptible() {
		g.grant = granted
		m.charge(g.decl.ID)
		m.reviewed[g.decl.ID] = true
	}
}

// capacityOfMinimum returns the total requests of a gang's required members, including members that are missing.
func (g *group) capacityOfMinimum() resource.Vector {
	sum := g.quotaFor(g.need())
	for _, s := range g.book.Holding(g.decl.ID).Slots {
		if s.Elastic {
			continue
		}
		if p, known := g.book.Pod(s.Claimant); known {
			sum = sum.Add(g.book.PodQuota(&p))
		} else {
			sum = sum.Add(g.book.SlotQuota(s))
		}
	}
	return sum
}

// reviewGrants reviews the grants of started gangs that have changed. The longest-running gangs go first, which matters
// after a restart.
func (m *Machine) reviewGrants() {
	if len(m.grantsToReview) == 0 {
		return
	}
	var list []*group
	for _, id := range ordered.Keys(m.grantsToReview) {
		if g := m.groups[id]; g != nil && g.phase == Started {
			list = append(list, g)
		}
	}
	m.grantsToReview = map[gang.ID]bool{}
	slices.SortStableFunc(list, func(a, b *group) int { return a.launched.Compare(b.launched) })
	for _, g := range list {
		m.reviewGrant(g)
		leaveWindows(m, g)
	}
}

// reviewGrant extends the non-preemptible grant of a started gang that has outgrown it, or revokes the grant if the
// queue refuses. Otherwise a gang could start within the queue's limit and then grow past that limit.
func (m *Machine) reviewGrant(g *group) {
	granted, more := grant{}, g.capacityOfMinimum().Short(g.grant.amount)
	switch {
	case !g.decl.NonPreemptible:
	case more.IsZero():
		return
	case g.whyNotGranted(more) == "":
		granted = grant{g.queueName(), g.grant.amount.Add(more)}
	}
	setGrant(m, g, granted)
}

// whyNotGranted returns why a started gang cannot get the additional non-preemptible capacity in more, or "" if the
// gang can get it.
func (g *group) whyNotGranted(more resource.Vector) string {
	name := g.queueName()
	if !g.queues.Grants(name) {
		return fmt.Sprintf("neither queue %s nor one above it lets jobs be non-preemptible", name)
	}
	if r := g.queues.CheckLimits(name, queue.Demand{NonPreemptible: more}); r != nil {
		return r.WhyPreemptible()
	}
	return ""
}

// describeGrant returns a note on whether a started gang is non-preemptible. It returns nil if the gang did not ask to
// be non-preemptible.
func (g *group) describeGrant() []string {
	switch {
	case g.isNonPreemptible():
		return []string{"Can't be preempted."}
	case g.decl.NonPreemptible:
		return []string{"Preemptible: " + cmp.Or(g.whyNotGranted(g.capacityOfMinimum()), "its current size was not granted") + "."}
	}
	return nil
}
