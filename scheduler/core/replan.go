package core

import (
	"cmp"
	"slices"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/preemption"
)

// A victim must still be necessary when its notice ends. A preemptor therefore repeats its search among its own victims. Each new
// plan withdraws a notice and gives none, so the plans cannot alternate.

// maxEagerWork is the product of victims and nodes up to which a search follows each release of capacity, before a later gang can
// take it.
const maxEagerWork = 4096

// spareVictims moves a preemption to a plan with fewer victims, if there is one. noticed is the result of noticedFor. For a pinned
// gang, it requests a check of that plan, unless the plan has just passed one. An expensive search runs only if it is due.
func (m *Machine) spareVictims(g *group, noticed []gang.PodID, due bool) {
	all, pre := m.holds.Preemptions(), g.preempts
	if pre.Exclusive || slices.ContainsFunc(pre.Victims, func(u preemption.Unit) bool { return u.Relocates }) ||
		slices.ContainsFunc(m.holds.Pins(), func(p admission.Pin) bool { return p.Gang == pre.For }) {
		return // The plan depends on the nodes of other pods.
	}
	if !due && cmp.Or(len(pre.Victims), len(noticed))*len(m.nodes) > maxEagerWork {
		return
	}
	later := all[slices.Index(all, pre)+1:]
	if slices.ContainsFunc(noticed, func(id gang.PodID) bool { return later.CountsOn(id, nil) != nil }) {
		return // The last of these preemptions can still spare its victims.
	}
	units := g.revocable(slices.DeleteFunc(noticed, func(id gang.PodID) bool { return all.CountsOn(id, pre) != nil }), m.members)
	units = slices.DeleteFunc(units, func(u preemption.Unit) bool { // A spared gang would keep the place of a pod that ends anyway.
		return u.Whole && slices.ContainsFunc(m.groups[u.Gang].order, func(mem *member) bool {
			alone, departs := pre.Departing[mem.ID]
			return departs && !alone && !mem.isOnNotice() || all.CountsOn(mem.ID, pre) != nil
		})
	})
	if len(units) == 0 {
		return
	}
	own, deadline := (&preemption.Found{Units: units}).Pods(), latest(m.victimsGoneBy(g), m.now)
	slices.Sort(own)
	q := &preemption.Query{
		Kind: pre.Kind, Request: m.request(g, g.claim()).Request, Units: units, MaxPods: len(own),
		Promised: all.Promised(m.book, pre), Kept: pre.Kept(m.book),
		Leaving: slices.DeleteFunc(all.Departing(nil), func(id gang.PodID) bool {
			_, isOwn := slices.BinarySearch(own, id)
			return isOwn || m.members[id] == nil || m.members[id].notice.Until.After(deadline)
		}),
	}
	restore := m.queues.SupposeWithdrawn(pre.For)
	claim := &preemption.Claim{Entry: g.queueEntry(), More: g.demand(g.claim()).All, HasQuota: g.replacesAdmitted()}
	rights, j := preemption.NewReclaimRights(m.book, m.queues, claim, q.Leaving), m.preemptorOf(g, q)
	rights.Weigh(q.Units)
	held, pinned := m.holds.Outlasted(j), m.holds.Pins().Nodes()
	q.Rights, q.Promised = preemption.OnlyQuota{Rights: rights}, append(q.Promised, held.Promised().Barriers()...)
	q.Request = q.Request.Excluding(func(node string) bool { return !pre.IsOn(node) && (held.Covers(node) || slices.Contains(pinned, node)) })
	d := m.holds.Decide(j)
	if restore(); d.Obstacle != admission.None || len(d.Units) == len(units) {
		return
	}
	if g.pinned != nil && !m.pinIfChecked(g, q, &d.Found) {
		return
	}
	m.holds.End(pre)
	pre.Narrow(m.book, q, &d.Found, !g.hasQuotaNow(m.holds))
	m.holds.Begin(pre, m.claimOf(g, g.claim(), &request{}))
	for _, node := range ordered.Keys(pre.Takes) {
		m.keepForPreemptions(node, nil, m.holds.Preemptions())
	}
	pre.Words, m.reviewed[pre.For] = describePreemption(m, g, pre, d.Units), true
}

// pinIfChecked pins a gang to the nodes of a smaller plan, if that plan has passed kube-scheduler's filters. Otherwise it requests
// a check and returns false.
func (m *Machine) pinIfChecked(g *group, q *preemption.Query, found *preemption.Found) bool {
	n := g.claim()
	r := m.request(g, n)
	check := preemption.Check{Members: plannedMembers(r.slots(g, n, found.Shares), found.Shares), Leaving: q.Leaving, Victims: found.Pods()}
	if c := g.check; c == nil || !slices.Equal(c.members, check.Members) || !slices.Equal(c.smaller.Victims, check.Victims) {
		m.sendCheck(g, &planCheck{members: check.Members, smaller: &check}, check)
		return false
	}
	g.pinned, m.nothingToOffer = check.Members, false
	return true
}

// revocable groups pods with a notice into the victims that a preemptor could spare. Those in its own queue stay while it also
// reclaims, because they might return the share for that.
func (g *group) revocable(pods []gang.PodID, members map[gang.PodID]*member) []preemption.Unit {
	costs, causes := map[preemption.Victim]float64{}, map[gang.PodID]cause{}
	for _, u := range g.preempts.Victims {
		costs[u.Victim()] = u.Cost
	}
	for _, id := range pods {
		causes[id] = cause{single: !members[id].notice.Whole}
	}
	units := g.departuresAt(0, pods, causes).victims
	for i := range units {
		units[i].Cost = cmp.Or(costs[units[i].Victim()], 1)
	}
	isOwn := func(u preemption.Unit) bool { return u.Loss.Queue == g.queueName() }
	if others := slices.DeleteFunc(slices.Clone(units), isOwn); len(others) > 0 {
		return others
	}
	return units
}
