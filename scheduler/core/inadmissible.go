package core

import (
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// exceedsCluster reports whether a gang was found to be too big for the cluster and no node has changed since then.
// Such a gang requests no quota: there can be thousands of these gangs, and they must not withhold quota that they will
// never use.
func (g *group) exceedsCluster() bool {
	return g.attempt.failed && g.quota.lacks == nil && g.isTooBig() && g.book.Changes().Nodes == g.attempt.changes.Nodes
}

// exceedsLimit reports whether a gang was found to need more than its queue can ever provide.
func (g *group) exceedsLimit() bool {
	return g.quota.lacks != nil && g.quota.lacks.Never || g.exceedsCapAlone()
}

// skipIfInadmissible excludes a gang from the passes over the waiting gangs if the gang is too big for the cluster or
// for its queue, and reports whether it did. Such a gang must not affect the rank of its queue or block later gangs.
func (m *Machine) skipIfInadmissible(g *group) bool {
	if g.phase != Waiting || g.preempts != nil || !g.exceedsCluster() && !g.exceedsLimit() {
		return false
	}
	m.inadmissible[g.decl.ID] = g
	m.queues.MarkInadmissible(g.decl.ID)
	return true
}

// checkFitsCluster checks whether a gang would fit the empty cluster, before the gang reaches the front of its queue.
// It returns true if the gang is too big. The gang is then reported as too big immediately, and does not block its
// queue. A lack of quota comes first, unless it only means that the cluster is full, but such a gang adds no demand either.
func (m *Machine) checkFitsCluster(g *group) bool {
	nodes, isLimited := m.book.Changes().Nodes, g.quota.lacks != nil && !g.quota.lacks.OfCluster()
	checked := g.attempt.failed && !g.isTooBig() && g.attempt.changes.Nodes == nodes && !g.checks.tooBig ||
		g.checks.tooBigIn == nodes && nodes > 0 && (!g.checks.tooBig || isLimited)
	if checked || g.awaitsReturns() || !g.retryAt.IsZero() {
		return false
	}
	r := m.request(g, g.need()).Request
	v, big := m.pools.exceedsEmptyCluster(r)
	if big = big && !v.Unsure; big != g.checks.tooBig {
		m.reviewed[g.decl.ID] = true
	}
	if g.checks.tooBig, g.checks.tooBigIn = big, nodes; !big || isLimited {
		return false
	}
	g.attempt.fail(m.book.Changes(), v)
	withheld := g.quota.lacks != nil
	g.quota, m.reviewed[g.decl.ID] = quotaResult{}, true
	skipped := m.skipIfInadmissible(g)
	if skipped && withheld { // This pass still keeps the gang's missing quota from other gangs.
		m.nothingToOffer = false
	}
	return skipped
}

// clusterVersion identifies the nodes and the most that queues can get from them.
type clusterVersion struct {
	nodes  uint64
	limits queue.LimitsVersion
}

// requeueAdmissible checks the inadmissible gangs again if the cluster has changed, and requeues the gangs that might
// fit now. enqueue handles the changes of gangs and queues.
func (m *Machine) requeueAdmissible() {
	now := clusterVersion{m.book.Changes().Nodes, m.queues.LimitsVersion()}
	if now == m.inadmissibleIn {
		return
	}
	if now.nodes != m.inadmissibleIn.nodes {
		reviewSizes(m)
	}
	m.inadmissibleIn = now
	for _, id := range ordered.Keys(m.inadmissible) {
		if g := m.inadmissible[id]; !m.recheckInadmissible(g) {
			g.notePending() // Without its demand, the gang would count as a borrower in this pass.
			m.queues.Requeue(id)
		}
	}
}

// recheckInadmissible updates the reason why a gang is too big for the cluster or for its queue, and reports whether
// the gang is inadmissible. The update cannot wait for the gang's turn, because a pass might never reach the gang.
func (m *Machine) recheckInadmissible(g *group) bool {
	delete(m.inadmissible, g.decl.ID)
	if g.phase != Waiting {
		return false
	}
	if g.quota.lacks != nil {
		m.recheckLimits(g)
	} else if g.attempt.failed && g.isTooBig() {
		m.awaitBestPools(g)
	}
	if g.attempt.failed && g.isTooBig() && m.book.Changes().Nodes != g.attempt.changes.Nodes {
		m.recheckTooBig(g)
	}
	return m.skipIfInadmissible(g)
}

// isTooBig reports whether a gang was found to be too big for the nodes that are open to it, and the planner is certain of that.
func (g *group) isTooBig() bool {
	v := &g.attempt.verdict
	return (v.Code == gang.TooBig || v.Code == gang.InWindow) && !v.Unsure
}

// recheckTooBig updates the verdict of a gang that was too big for earlier nodes. If the gang might fit the current
// nodes, it is planned again on its next turn.
func (m *Machine) recheckTooBig(g *group) {
	if v, still := m.pools.exceedsEmptyCluster(m.request(g, g.need()).Request); still && !v.Unsure {
		g.attempt.fail(m.book.Changes(), v)
	} else {
		g.attempt.invalidate()
	}
	m.reviewed[g.decl.ID] = true
}

// exceedsEmptyCluster reports whether a request would not fit even the empty cluster, and returns the verdict for that
// case.
func (x *poolIndex) exceedsEmptyCluster(r planner.Request) (gang.Verdict, bool) {
	empty, r := x.book.Empty(), r.Eventually()
	if sample := sampleRows(empty, &r); sample != nil {
		if _, v := planner.Plan(cluster.View{Rows: sample}, r); v.Code == "" {
			return v, false
		}
	}
	_, v := planner.Plan(empty, r.Unvetoed())
	if v.Code != "" && r.Closed != nil {
		r.Closed = nil
		if without, big := x.exceedsEmptyCluster(r); big {
			return without, true
		}
		v.Code = gang.InWindow
		return v, true
	}
	big := v.Code != ""
	if big {
		if v = v.OrBetter(whyNotLent(empty, r)); v.Placed > 0 || v.RuledOut[gang.SmallGPUs] == 0 {
			v = v.OrBetter(x.whyNoPool(r))
		}
		v = v.OrBetter(whyUnhealthy(empty, r)).OrBetter(whyQuarantined(empty, r, v.RuledOut))
		if why := whyUnderPressure(empty, r, v.RuledOut); why.Summary != "" {
			v = v.OrBetter(why)
			v.Temporary = true
		}
	}
	if v.RuledOut[gang.NoVolume] > 0 && fitsWithoutVolumes(empty, r) {
		v.Veto.Check = "VolumeBinding"
		v = v.OrBetter(gang.Words{
			Summary: "can't start: the nodes of its volumes are unavailable or unsuitable",
			Fix:     "Compare the node affinity of its PersistentVolumes with the nodes, or use new volumes.",
		})
	}
	if v.Code = gang.TooBig; v.RuledOut[gang.NodeAffinity] == 0 {
		return v, big
	}
	for _, w := range r.Wants {
		if !slices.ContainsFunc(empty.Rows, func(row cluster.Row) bool { return w.Shape.Admits(row.Node.Name, row.Node.Labels) }) {
			return v.Add(w.Shape.DescribeAffinity()), big
		}
	}
	return v, big
}

func fitsWithoutVolumes(empty cluster.View, r planner.Request) bool {
	r.Wants = slices.Clone(r.Wants)
	for i := range r.Wants {
		r.Wants[i].Shape.Volumes = nil
	}
	_, v := planner.Plan(empty, r.Unvetoed())
	return v.Code == ""
}
