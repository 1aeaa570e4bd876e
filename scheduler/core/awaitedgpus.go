package core

import (
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// HeldGPUs describes the GPUs of a gang, for the release of idle GPUs.
type HeldGPUs struct {
	Whole     int
	HasShares bool
	// AreAwaited is true if another gang lacks GPUs on the same nodes, or under a limit that they count toward.
	AreAwaited bool
	// WouldSuffice is true if such a gang could start on them, together with the other idle GPUs.
	WouldSuffice bool
	// WouldStartAtOnce is true if that gang would not also have to wait for gangs with a known end.
	WouldStartAtOnce bool
	Idle             queue.IdleGPUs
}

// GPUsOf describes the GPUs that a gang holds. alsoIdle lists the other gangs that can be suspended.
func GPUsOf(m *Machine, id gang.ID, alsoIdle ...gang.ID) (held HeldGPUs) {
	g := m.groups[id]
	if g == nil {
		return held
	}
	var nodes []string
	for _, s := range m.book.Holding(id).Slots {
		if s.Shape.Request.HasGPUs() || s.Shape.GPUs != nil {
			nodes = append(nodes, s.Node)
		}
	}
	charge := m.book.Charge(id)
	charge.Each(func(name string, amount int64) {
		if resource.IsGPU(name) {
			held.Whole += int(amount / resource.FromWhole(name, 1))
		}
	})
	held.HasShares, held.Idle = charge.Get(resource.GPUMemory) > 0, m.queues.IdleGPUs(g.queueName())
	leaving := terminatingGangs(m)
	idle, tried := slices.Concat(leaving, alsoIdle, []gang.ID{id}), map[[3]string]bool{}
	for _, waiter := range ordered.Keys(m.groups) {
		other := m.groups[waiter]
		if other == g || !awaitsGPUsOf(m, other, g, nodes) {
			continue
		}
		kind := [3]string{other.queueName(), other.user(), other.need().sum().String()}
		if tried[kind] {
			continue
		}
		tried[kind] = true
		if _, starts := startsWithout(m, other, leaving); !starts || len(leaving) == 0 {
			held.AreAwaited = true
			held.WouldSuffice, held.WouldStartAtOnce = startsOn(m, other, idle, nodes)
		}
		if held.WouldSuffice || len(tried) == maxWaitersTried {
			break
		}
	}
	return held
}

// maxWaitersTried limits the kinds of waiting gangs that one query plans.
const maxWaitersTried = 100

// terminatingGangs returns the gangs whose pods are all terminating, as after a suspension.
func terminatingGangs(m *Machine) (all []gang.ID) {
	for id, g := range m.groups {
		if len(g.order) > 0 && !slices.ContainsFunc(g.order, func(mem *member) bool { return !mem.terminating || mem.stuck }) {
			all = append(all, id)
		}
	}
	return all
}

// startsOn reports whether a gang could start once the idle gangs are gone, at the latest after the gangs with a known end. If it lacks
// capacity, it must use one of the given nodes.
func startsOn(m *Machine, g *group, idle []gang.ID, nodes []string) (starts, atOnce bool) {
	shares, atOnce := startsWithout(m, g, idle)
	if starts = atOnce; !starts {
		gone := slices.Clone(idle)
		for id, other := range m.groups {
			if other.phase == Started && !other.knownEnd().IsZero() {
				gone = append(gone, id)
			}
		}
		shares, starts = startsWithout(m, g, gone)
	}
	usesNodes := shares == nil || slices.ContainsFunc(shares, func(s planner.Share) bool { return slices.Contains(nodes, s.Node) })
	return starts && usesNodes, atOnce && usesNodes
}

// startsWithout reports whether the end of some gangs removes the obstacle of a waiting gang. If that is capacity, it returns a placement.
func startsWithout(m *Machine, g *group, ended []gang.ID) ([]planner.Share, bool) {
	gone := map[gang.ID]bool{}
	for _, id := range ended {
		gone[id] = true
	}
	if r := g.overCap(); r != nil {
		used := r.Used
		for id := range gone {
			if other := m.groups[id]; other != nil && other.user() == g.user() && m.queues.IsIn(other.queueName(), r.Queue) {
				used -= m.book.Charge(id).Get(r.Resource)
			}
		}
		return nil, used+r.Asked <= r.Limit
	}
	if lacks := g.quota.lacks; lacks != nil && !lacks.OfCluster() {
		return nil, m.queues.Future().HasQuota(g.queueName(), g.demand(g.need()), ordered.Keys(gone))
	}
	shares, v := planWithout(m.book, m.request(g, g.need()).Request, func(id gang.ID) bool { return gone[id] })
	return shares, v.Code == ""
}

// awaitsGPUsOf reports whether a gang would come closer to its start if a holder released its GPUs on the given nodes.
func awaitsGPUsOf(m *Machine, g, holder *group, nodes []string) bool {
	code := g.verdictCode()
	switch lacks := g.quota.lacks; code {
	case gang.AtLimit:
		r := g.overCap()
		return r != nil && resource.IsGPU(r.Resource) && g.user() == holder.user() && m.queues.IsIn(holder.queueName(), r.Queue)
	case gang.OverQuota:
		name, _ := resource.CutFlavor(lacks.Resource)
		if !resource.IsGPU(name) || m.book.Charge(holder.decl.ID).Get(lacks.Resource) == 0 {
			return false
		}
		if !lacks.OfCluster() {
			return m.queues.IsIn(holder.queueName(), lacks.Queue)
		}
	case gang.NoRoom:
		if !g.attempt.verdict.Missing.HasGPUs() && g.attempt.verdict.Together == "" {
			return false
		}
	case gang.Short:
	default:
		return false
	}
	r := m.request(g, g.need())
	return !g.isUnplaceable() && g.need().sum().HasGPUs() && slices.ContainsFunc(m.reachOf(g).Nodes(m.book), func(node string) bool {
		return slices.Contains(nodes, node) && (r.Closed == nil || !r.Closed(node))
	})
}

// describeIdlePolicy names a queue that would release idle GPUs on the nodes of a waiting gang, and under its limit unless that is nil.
// It prefers a release that is announced.
func describeIdlePolicy(m *Machine, g *group, limit *queue.Refusal) (sentences []string) {
	if !m.queues.HasIdleTimeouts() || !g.need().sum().HasGPUs() {
		return nil
	}
	for _, id := range ordered.Keys(m.book.GangsOn(m.reachOf(g).Nodes(m.book))) {
		holder := m.groups[id]
		if holder == nil || !m.book.Charge(id).HasGPUs() {
			continue
		}
		if limit != nil && (!m.queues.IsIn(holder.queueName(), limit.Queue) || limit.Part == queue.OfUser && holder.user() != g.user()) {
			continue
		}
		policy := m.queues.IdleGPUs(holder.queueName())
		if policy.Timeout == 0 || policy.OnlyReports {
			continue
		}
		for _, mem := range holder.order {
			// Tenants can edit the deadline, and the operators can stop before they withdraw it.
			if mem.IdleDeadline.Sub(m.now).Abs() <= policy.Timeout+time.Minute {
				return []string{fmt.Sprintf("It can start sooner: queue %s releases idle GPUs after %s, unless they are used again.",
					holder.queueName(), gang.ExactClock(mem.IdleDeadline))}
			}
		}
		if sentences == nil {
			sentences = []string{fmt.Sprintf("It can start sooner if metrics show GPUs of queue %s as idle for %s, because it then releases them.",
				holder.queueName(), gang.Duration(policy.Timeout))}
		}
	}
	return sentences
}
