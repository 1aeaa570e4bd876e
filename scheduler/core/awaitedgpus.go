package core

import (
	"slices"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// HeldGPUs describes the GPUs of a gang, for the release of idle GPUs.
type HeldGPUs struct {
	Whole     int
	HasShares bool
	// AreAwaited is true if another gang lacks GPUs on the same nodes, or under a limit that they count toward.
	AreAwaited bool
	Idle       queue.IdleGPUs
}

// GPUsOf describes the GPUs that a gang holds.
func GPUsOf(m *Machine, id gang.ID) (held HeldGPUs) {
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
	for _, other := range m.groups {
		if held.AreAwaited = other != g && awaitsGPUsOf(m, other, g, nodes); held.AreAwaited {
			break
		}
	}
	return held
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
