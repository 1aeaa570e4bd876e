package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// QuotaUse describes the limit that keeps a gang waiting, and the gangs that count toward that limit.
type QuotaUse struct {
	// Queue is the gang's queue or one of its ancestors.
	Queue, Resource    string
	Limit, Used, Asked int64
	// Holders lists the gangs with a known end in the order in which they end, and then the other gangs, largest first.
	Holders []QuotaHolder
}

// QuotaHolder is a gang that uses quota.
type QuotaHolder struct {
	Gang   gang.ID
	Owner  gang.Object
	Amount int64
	// Ends is zero if the gang's end is unknown.
	Ends time.Time
}

// QuotaUse returns the use of the quota that a gang waits for, either itself or behind the gang that goes before it. It
// returns nil for any other gang.
func (m *Machine) QuotaUse(id gang.ID) *QuotaUse {
	g := m.groups[id]
	if g == nil {
		return nil
	}
	first := g
	if g.verdictCode() == gang.Behind {
		first = m.goesBefore(g)
	}
	if first == nil || first.verdictCode() != gang.OverQuota || first.quota.lacks == nil ||
		!m.queues.IsIn(g.queueName(), first.quota.lacks.Queue) {
		return nil
	}
	limit := exceededLimit(m.groups, first.quota.lacks)
	if limit == nil || first != g && limit.OfCluster() && m.queues.CheckLimits(g.queueName(), g.demand(g.need())) == nil {
		return nil
	}
	asked := g.demand(g.need()).All.Get(limit.Resource)
	use := &QuotaUse{Queue: limit.Queue, Resource: limit.Resource, Limit: limit.Limit, Used: limit.Used, Asked: asked}
	for id, amount := range m.queues.Holders(limit) {
		holder := QuotaHolder{Gang: id, Amount: amount}
		if other := m.groups[id]; other != nil {
			holder.Owner, holder.Ends = other.decl.Owner, other.knownEnd()
		}
		use.Holders = append(use.Holders, holder)
	}
	slices.SortFunc(use.Holders, byEnd)
	return use
}

// exceededLimit returns a refusal that has the amounts of the limit. A refusal that is caused by an earlier gang has no
// amounts, so the result is then the earlier gang's refusal.
func exceededLimit(groups map[gang.ID]*group, r *queue.Refusal) *queue.Refusal {
	if !r.Behind {
		return r
	}
	for _, g := range groups {
		first := g.quota.lacks
		if g.phase == Waiting && first != nil && !first.Behind && !first.Never &&
			first.Queue == r.Queue && first.Resource == r.Resource && first.Part == r.Part {
			return first
		}
	}
	return nil
}

func byEnd(a, b QuotaHolder) int {
	switch {
	case a.Ends.IsZero() && !b.Ends.IsZero():
		return 1
	case !a.Ends.IsZero() && b.Ends.IsZero():
		return -1
	}
	return cmp.Or(a.Ends.Compare(b.Ends), cmp.Compare(b.Amount, a.Amount), cmp.Compare(a.Gang, b.Gang))
}
