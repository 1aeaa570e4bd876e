package core

import (
	"fmt"
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// lacksQuota reports whether a gang must wait because its queue has no quota for it.
func (m *Machine) lacksQuota(g *group, e queue.Entry) bool {
	if g.quota.current && !g.isUnplaceable() && g.isRefusedAsBefore(m.turn, e) {
		g.quota.version = m.queues.Version()
		return g.quota.lacks != nil
	}
	m.noteQuota(g, g.requestQuota(m.turn, e))
	return g.quota.lacks != nil
}

// requestQuota returns why a gang gets no quota in this pass over the waiting gangs, or nil if the gang gets quota. The
// missing quota is withheld from later gangs, unless the gang could not use that quota.
func (g *group) requestQuota(turn *queue.Turn, e queue.Entry) *queue.Refusal {
	more := g.demand(g.need())
	more.Flexible = g.usesPools() && g.poolChoices(g.need()) != nil
	if g.isUnplaceable() {
		if lacks := g.queues.CheckLimits(e.Queue, more); lacks != nil {
			return lacks
		}
	}
	return turn.RequestQuota(e, more)
}

// quotaResult is the result of a gang's most recent quota request.
type quotaResult struct {
	// lacks is the reason why quota was refused, or nil if it was granted.
	lacks *queue.Refusal
	// version is the version of the queues at the time of the request. current is true if the gang has not changed
	// since then.
	version uint64
	current bool
}

// noteQuota records the result of a gang's quota request.
func (m *Machine) noteQuota(g *group, lacks *queue.Refusal) {
	if !sameRefusal(g.quota.lacks, lacks) {
		m.reviewed[g.decl.ID] = true
	}
	g.quota = quotaResult{lacks, m.queues.Version(), true}
}

// recheckLimits updates the reason why a gang lacks quota, outside the gang's turn. It withholds no quota from other
// gangs. Only a pass over the waiting gangs can find out whether an earlier gang still waits for the same quota.
func (m *Machine) recheckLimits(g *group) {
	m.awaitBestPools(g)
	old, lacks := g.quota.lacks, m.queues.CheckLimits(g.queueName(), g.demand(g.need()))
	if sameRefusal(old, lacks) || old != nil && old.Behind && (lacks == nil || !lacks.Never) {
		return
	}
	g.quota = quotaResult{lacks: lacks}
	m.queues.Changed(g.decl.ID)
	m.reviewed[g.decl.ID] = true
}

// isRefusedAsBefore reports whether an unchanged gang would get the same result as for its last quota request.
func (g *group) isRefusedAsBefore(turn *queue.Turn, e queue.Entry) bool {
	if g.quota.lacks != nil {
		return turn.StillRefused(e, g.quota.lacks)
	}
	return g.quota.version == g.queues.Version() && turn.NoGangAwaitsQuota()
}

// sameRefusal reports whether two refusals have the same summary. The current usage of a queue is not part of the
// summary.
func sameRefusal(a, b *queue.Refusal) bool {
	if a == nil || b == nil {
		return a == b
	}
	if a.Never != b.Never || a.AwaitsWindow != b.AwaitsWindow || a.Never && a.Limit-a.Used != b.Limit-b.Used {
		return false
	}
	return a.Queue == b.Queue && a.Part == b.Part && a.Resource == b.Resource && a.Asked == b.Asked &&
		a.Behind == b.Behind && a.Reserved == b.Reserved
}

func quotaCode(r *queue.Refusal) gang.Code {
	switch {
	case r.AwaitsWindow:
		return gang.InWindow
	case r.Never:
		return gang.NeverInQueue
	case r.OfCap():
		return gang.AtLimit
	}
	return gang.OverQuota
}

// countWithinQuota returns how many of the identical members in w fit the quota of a started gang's queue. Optional
// members must also leave the quota that waiting gangs need.
func (m *Machine) countWithinQuota(g *group, w *planner.Want, elastic bool, holds admission.Holds) int {
	name := g.queueName()
	within := planner.Want{Shape: w.Shape}
	if elastic {
		within.Count = m.turn.CountWithinQuota(name, m.pools.quotaOf(&w.Shape), w.Count)
	} else {
		within.Count = m.pools.countWhile(w, func(sum resource.Vector) bool { return m.queues.CheckLimits(name, queue.Demand{All: sum}) == nil })
	}
	return m.pools.countWhile(&within, func(sum resource.Vector) bool {
		c := admission.Claim{Rank: admission.Rank{Entry: queue.Entry{Queue: name}}, Demand: queue.Demand{All: sum}}
		return g.checkCaps(sum) == nil && !slices.ContainsFunc(holds, func(h *admission.Hold) bool { return !m.holds.KeepsQuota(h, &c) })
	})
}

// demand returns the quota that a gang requests from its queue.
func (g *group) demand(n need) queue.Demand {
	d := g.demandOf(g.quotaFor(n))
	if g.phase == Started {
		return d
	}
	if d.Expected = (need{expected: n.expected}).sum(); g.wantsNonPreemptible() {
		d.NonPreemptible = d.All
	}
	if rest := g.minResources().Short(d.All); !rest.IsZero() {
		d.All, d.Expected = d.All.Add(g.reserveQuota(rest)), d.Expected.Add(rest)
	}
	return d
}

// quotaVerdict explains a lack of quota in a queue.
func quotaVerdict(m *Machine, lacks *queue.Refusal, name string) gang.Verdict {
	if lacks.AwaitsWindow {
		return gang.Verdict{Code: gang.InWindow, Queue: name, Words: describeMaintenance(m, lacks)}
	}
	return gang.Verdict{Code: quotaCode(lacks), Queue: name, Words: lacks.Words()}
}

// describeHeldQuota returns a note on how much of a gang's missing quota is held for pods that do not exist yet. The
// note names one gang from the same namespace that holds such quota, if there is one.
func (m *Machine) describeHeldQuota(g *group) []string {
	lacks := g.quota.lacks
	if lacks.Never || lacks.Behind {
		return nil
	}
	sum, holderName := int64(0), ""
	for id, held := range m.book.AllExpected() {
		n, holder := held.Get(lacks.Resource), m.groups[id]
		if n == 0 || holder == nil /* it is kept for a gang that waits */ || !m.queues.IsIn(m.queues.ChargedTo(id), lacks.Queue) {
			continue
		}
		sum += n
		if o := holder.decl.Owner; o.Namespace == g.decl.Owner.Namespace && (holderName == "" || o.Name < holderName) {
			holderName = o.Name
		}
	}
	switch {
	case sum == 0:
		return nil
	case holderName == "":
		return []string{fmt.Sprintf("Held for pods that are gone or not created yet: %s.", resource.Describe(lacks.Resource, sum))}
	}
	held := resource.Describe(lacks.Resource, sum)
	return []string{fmt.Sprintf("Held for pods that are gone or not created yet, such as the pods of %s: %s.", holderName, held)}
}
