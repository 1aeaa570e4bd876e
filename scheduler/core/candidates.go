package core

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unique"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
)

// This file describes gangs in the terms of package admission.

func (g *group) rank() admission.Rank {
	return admission.Rank{
		Entry: g.queueEntry(), Asks: g.queues.Request(g.decl.ID), Repairs: g.phase == Started && !g.isGrowing(), Raises: g.isRaising(),
		WaitsSince: g.waitsSince, FirstSince: g.firstSince, Entitled: g.entitled && g.phase == Waiting,
	}
}

// classOf returns the nodes that a gang waits for. Without backfill, all gangs wait in one line.
func (m *Machine) classOf(g *group) admission.Class {
	if now := m.book.Changes().Nodes; m.opts.Backfill > 0 && (g.checks.classIn != now || g.phase != Waiting) {
		wants, keys := g.wants(g.need())
		g.checks.class, g.checks.classIn = m.classes.Of(m.book, wants, keys, g.decl.Topology), now
		if g.checks.reach = (reach{g.checks.class, strings.Join(g.decl.Flavors, ",")}); g.usesPools() {
			wants = slices.Clone(wants)
			for i := range wants {
				wants[i].Shape.Pool = nil
			}
			g.checks.reach.nodes = m.classes.Of(m.book, wants, keys, g.decl.Topology)
		}
	}
	return g.checks.class
}

// jobOf describes the start of the needed members.
func (m *Machine) jobOf(g *group, n need, r *request) *admission.Job {
	j := &admission.Job{Preempts: g.preempts != nil, Kept: keptSlots(m.book, g.preempts), Failed: m.failures.nodesToAvoid(g)}
	j.Avoided = g.avoidedForWindows()
	if j.Admitted = g.replacesAdmitted(); len(m.holds.All()) == 0 { // Only holds need the other fields, which are expensive.
		j.Gang, j.Queue, j.Request, j.Demand = g.decl.ID, g.queueName(), r.Request, g.demand(n)
		return j
	}
	run := g.run()
	j.Claim, j.End = *m.claimOf(g, n, r), m.history.Ending(&run, m.now)
	j.RunsForever, j.Evictable = run.RunsForever, !j.Preempts && g.mayPassOnForecast()
	if j.Preempts {
		j.Planned, j.AwaitsVictims = ordered.Keys(g.preempts.Takes), len(g.preempts.Departing) > 0
	} else if g.inherited != nil { // The gang has in effect preempted its predecessor.
		j.Preempts, j.Planned = true, g.inherited
	}
	j.KeepsRuntime = !j.Preempts && g.phase == Waiting && g.decl.Runtime > 0 && m.opts.ForecastGrace > 0
	return j
}

func (m *Machine) claimOf(g *group, n need, r *request) *admission.Claim {
	c := &admission.Claim{Rank: g.rank(), Request: r.Request, Demand: g.demand(n), Runtime: g.expectedRuntime()}
	if c.Asks = c.Demand.All; m.opts.Backfill > 0 {
		c.Class = m.classes.Of(m.book, r.Wants, r.keys, g.decl.Topology)
	}
	return c
}

// kind identifies waiting gangs for which a pass gets the same result.
type kind = unique.Handle[string]

// kinds holds the keys by which a pass groups a gang.
type kinds struct {
	// request is equal for gangs of a queue that need the same capacity and quota. run also requires the same expected runtime.
	request, run kind
	// until is the time at which another window closes to the gang, or zero.
	until time.Time
}

func (g *group) kinds() *kinds {
	if d, k := &g.decl, g.checks.kinds; k == nil || !k.until.IsZero() && !k.until.After(g.now) {
		e := g.queueEntry()
		key, until := g.windowKey()
		key = fmt.Appendln(key, e.Queue, e.Priority, g.neverPreempts(), d.Flavors, d.MinResources, d.NonPreemptible, d.Topology)
		wants, keys := g.wants(g.need())
		for i := range wants {
			role, _ := d.Role(wants[i].Role)
			key = fmt.Appendln(key, keys[i], wants[i].Count, role.Topology, role.Expected)
		}
		g.checks.kinds = &kinds{
			request: unique.Make(string(key)),
			run:     unique.Make(string(fmt.Appendln(key, d.Runtime, d.RunsForever, d.Owner.Namespace, d.Application))),
			until:   until,
		}
	}
	return g.checks.kinds
}

// isTypical reports whether all gangs of a kind fail if this gang does. A kind does not show volumes or pod affinity, so
// that is true only until these have been an obstacle.
func (g *group) isTypical() bool {
	return !g.isVetoed() && !g.isUnplaceable() && g.rejection == gang.Veto{} && g.futile.cooldown == 0
}

// peers identifies the gangs of a kind. If workload is set, it includes only the gangs of that workload.
type peers struct {
	kind     kind
	workload string
}

// peersIn returns the gangs of a kind whose search for victims fails if the search of g does.
func (g *group) peersIn(k kind) peers {
	if g.isTypical() || !g.needsFilters() {
		return peers{kind: k}
	}
	return peers{k, workloadOf(g)}
}

// waiterOf describes a real or hypothetical gang for an estimate.
func (m *Machine) waiterOf(g *group) *admission.Waiter {
	n, h, exists := g.need(), m.holds.Booking(g.decl.ID), g == m.groups[g.decl.ID]
	option := func() admission.Option {
		return admission.Option{Request: m.request(g, n).Request, Demand: g.demand(n)}
	}
	w := &admission.Waiter{Gang: g.decl.ID, Queue: g.queueName(), Runtime: g.expectedRuntime(), Awaited: option()}
	if exists && g.preempts != nil { // The victims end before their expected times.
		return w
	}
	g.inEachAssignment(func() {
		o := option()
		if exists && h != nil && h.Known && slices.EqualFunc(o.Request.Wants, w.Awaited.Request.Wants, samePool) {
			o.Booked = h.At
		}
		w.Options = append(w.Options, o)
	})
	return w
}

// preemptorOf describes the start of a gang after evictions, if its victims are as slow to end as they can be.
func (m *Machine) preemptorOf(g *group, q *preemption.Query) *admission.Job {
	var notice time.Duration
	for i := range q.Units {
		notice = max(notice, m.groups[q.Units[i].Gang].noticePeriod())
	}
	for _, id := range q.Leaving {
		if mem := m.members[id]; mem != nil {
			notice = max(notice, mem.notice.Until.Sub(m.now))
		}
	}
	n := g.claim()
	j := m.jobOf(g, n, new(m.request(g, n)))
	delay := notice + m.opts.limitsOf(q.Kind).Timeout
	q.Request = q.Request.At(m.now.Add(delay))
	j.Search, j.VictimsEnd, j.End.At, j.Grows = q, m.now.Add(delay), j.End.At.Add(delay), g.growth > 0
	if m.notices.keptUntil().After(m.now) && !g.isBeyondShare() {
		for _, id := range m.podsOnNotice() {
			if mem := m.members[id]; m.queues.ChargedTo(mem.Gang) != j.Queue && m.holds.Preemptions().CountsOn(id, nil) == nil {
				j.Noticed = append(j.Noticed, mem.node)
			}
		}
	}
	return j
}

// findVictims returns the victims of a job from preemptorOf, and records the obstacle if there are none.
func (g *group) findVictims(holds *admission.Table, j *admission.Job) (preemption.Found, bool) {
	if len(j.Search.Units) > 0 {
		holds.RenewQuota(&j.Rank)
	}
	d := holds.Decide(j)
	g.searchObstacle = d.Obstacle
	return d.Found, d.Obstacle == admission.None
}
