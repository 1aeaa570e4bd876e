package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"
	"unique"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/estimate"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// EstimateInput returns the input for estimating starts, or nil if no gang waits for its turn.
func EstimateInput(m *Machine, now time.Time) *estimate.Snapshot {
	waiters := firstWaiters(m, estimate.MaxWaiters)
	if len(waiters) == 0 {
		return nil
	}
	return snapshotOf(m, waiters, now)
}

// EstimateInputWith is like EstimateInput, for the start of a gang that WhatIf has found to wait. It returns nil if the gang would not be
// among the first waiting gangs.
func EstimateInputWith(m *Machine, decl gang.Gang, priority int64, now time.Time) *estimate.Snapshot {
	defer m.pools.keepSelectors()()
	g := supposedGroup(m, decl, priority)
	waiters := firstWaiters(m, estimate.MaxWaiters-1)
	if n := len(waiters); n == estimate.MaxWaiters-1 && m.queues.Ahead(g.queueEntry()) >= m.queues.Position(waiters[n-1].decl.ID) {
		return nil // The last waiter shows how far the others reach into each queue.
	}
	s := snapshotOf(m, append(waiters, g), now)
	s.Only = decl.ID
	return s
}

// EstimateInputInstead is like EstimateInputWith, for a waiting gang with the queue, roles and flavors of decl. See WhatIfInstead.
func EstimateInputInstead(m *Machine, id gang.ID, decl gang.Gang, now time.Time) *estimate.Snapshot {
	defer m.pools.keepSelectors()()
	old, waiters := m.groups[id], firstWaiters(m, estimate.MaxWaiters)
	i := slices.Index(waiters, old)
	if i < 0 {
		if old == nil || old.phase != Waiting || len(waiters) == estimate.MaxWaiters {
			return nil
		}
		i, waiters = len(waiters), append(waiters, old)
	}
	waiters[i] = old.variant(decl.Queue, decl.Roles, decl.Flavors)
	waiters[i].waitsSince, waiters[i].firstSince = old.waitsSince, old.firstSince
	s := snapshotOf(m, waiters, now)
	if w := &s.Waiters[i]; w.Booking != nil { // The variant keeps the turn, but needs other nodes.
		w.Booking = &admission.Hold{Forecast: booking.NewForecast(s.Now)}
	}
	s.Only = id
	return s
}

// EstimateInputVersion returns a number that changes whenever the result of EstimateInput can change for another reason than the time.
// It also returns the number of changes to the queues, as a measure of the scheduler's load.
func EstimateInputVersion(m *Machine) (version, queueChanges uint64) {
	return m.revision, m.queues.Changes()
}

// AwaitsTurn reports whether a waiting gang with the given verdict starts by itself when other gangs or windows end.
func AwaitsTurn(code gang.Code) bool {
	return waitsForTurn(code) || code == gang.AtLimit || code == gang.InWindow || code == gang.BackedOff
}

// firstWaiters returns the gangs that have a hold, and then the same number of gangs from the head of each queue.
func firstWaiters(m *Machine, limit int) (first []*group) {
	add := func(g *group) {
		if g.phase == Waiting && AwaitsTurn(g.verdictCode()) && !g.isUnplaceable() && (!g.attempt.heldByServices || g.quota.lacks != nil) {
			first = append(first, g)
		}
	}
	for _, h := range m.holds.All() {
		add(m.groups[h.Gang])
	}
	for e := range m.queues.Interleaved() {
		if len(first) >= limit {
			return first[:limit]
		}
		if m.holds.Of(e.Gang) == nil {
			add(m.groups[e.Gang])
		}
	}
	return first[:min(len(first), limit)]
}

func snapshotOf(m *Machine, waiters []*group, now time.Time) *estimate.Snapshot {
	s := &estimate.Snapshot{
		Now: latest(now, m.now), Pods: m.book.Occupants(), Windows: slices.Clone(m.windows.All), Queues: m.queues.Copy(),
		Running: slices.Collect(m.outlook("", queue.Root).Runs), Depth: m.opts.Backfill, ForecastGrace: m.opts.ForecastGrace,
	}
	for _, row := range m.book.Empty().Rows {
		s.Nodes = append(s.Nodes, row.Node)
	}
	supposePreemptionsDone(m, s)
	slices.SortFunc(s.Running, func(a, b booking.Run) int { return cmp.Compare(a.Gang, b.Gang) })
	runs := slices.Clone(s.Running)
	for _, g := range waiters {
		s.Waiters = append(s.Waiters, snapshotWaiter(m, g))
		runs = append(runs, s.Waiters[len(s.Waiters)-1].Run)
	}
	s.History = m.history.Excerpt(runs)
	return s
}

// supposePreemptionsDone removes the departing pods from a snapshot, and adds the waiting gangs that have preempted pods.
func supposePreemptionsDone(m *Machine, s *estimate.Snapshot) {
	departs := map[gang.PodID]bool{}
	for _, id := range m.departingPods() {
		departs[id] = true
	}
	for _, pre := range m.holds.Preemptions() {
		g := m.groups[pre.For]
		if g == nil || g.phase != Waiting {
			continue
		}
		for _, node := range ordered.Keys(pre.Takes) {
			id := gang.PodID(string(pre.For) + " " + node)
			s.Pods = append(s.Pods, cluster.Pod{ID: id, Gang: pre.For, Node: node, Request: pre.Takes[node].Request})
		}
		run := g.run()
		run.Launched = latest(s.Now, m.victimsGoneBy(g))
		s.Running = append(s.Running, run)
		s.Queues.Charge(pre.For, g.queueName(), g.demand(g.need()))
	}
	s.Pods = slices.DeleteFunc(s.Pods, func(p cluster.Pod) bool {
		if departs[p.ID] {
			s.Queues.Discharge(p.Gang, m.book.Node(p.Node).PodQuota(p.Request, p.GPUs))
		}
		return departs[p.ID]
	})
}

func snapshotWaiter(m *Machine, g *group) estimate.Waiter {
	w := estimate.Waiter{Run: g.run(), Rank: g.rank(), NotBefore: g.backedOffUntil(), Evictable: g.mayPassOnForecast(), Stay: *g.stay()}
	w.Run.Start, w.Stay.IsIn, w.IsInadmissible = uint64(m.epoch), nil, m.inadmissible[g.decl.ID] == g
	w.AwaitsWindow = g.quota.lacks != nil && g.quota.lacks.AwaitsWindow || needsClosedNodes(m, g)
	if w.Request, w.Kind = unique.Make(string(g.decl.ID)), unique.Make(string(g.decl.ID)+" "); len(g.order) > 0 {
		w.Request, w.Kind = g.kinds().request, g.kinds().run
	}
	n := g.need()
	addOption := func() {
		r := m.request(g, n)
		c := m.claimOf(g, n, &r)
		isKnown := func(o estimate.Option) bool { return slices.EqualFunc(o.Request.Wants, r.Wants, samePool) }
		if !slices.ContainsFunc(w.Options, isKnown) {
			o := estimate.Option{Request: r.Detached(), Demand: c.Demand, Class: c.Class}
			key := fmt.Appendln(nil, r.keys, r.MinFree, o.Request.Near, o.Request.NearByRole)
			for i := range r.Wants {
				key = fmt.Appendln(key, r.Wants[i].Count, r.Wants[i].Shape.Pool)
			}
			o.Pods = unique.Make(string(key))
			w.Options = append(w.Options, o)
		}
	}
	if addOption(); g.usesPools() {
		g.inEachAssignment(addOption)
	}
	if h := m.holds.Booking(g.decl.ID); h != nil {
		w.Booking = &admission.Hold{Forecast: h.Forecast, Promised: h.Promised, Drains: h.Drains, DrainsFrom: h.DrainsFrom}
		w.Booking.Layout.Wants = planner.Request{Wants: h.Layout.Wants}.Detached().Wants
	}
	return w
}
