package core

import (
	"slices"

	"muster.sh/muster/scheduler/gang"
)

// A limit of a queue must not hide that a gang fits no node. The published verdict follows the nodes, although such a gang may get no
// turn in which to notice a change.

func namesLimit(code gang.Code) bool {
	return code == gang.OverQuota || code == gang.AtLimit || code == gang.NeverInQueue
}

// withSizeOfCluster explains that a gang which waits for a limit would not fit the empty cluster either. The verdict keeps its code,
// so that no autoscaler adds nodes before the gang has quota.
func withSizeOfCluster(m *Machine, g *group, v gang.Verdict) gang.Verdict {
	isKnownToFit := g.checks.tooBigIn > 0 && g.checks.tooBigIn == m.book.Changes().Nodes && !g.checks.tooBig
	if !namesLimit(v.Code) || v.Unplaceable || isKnownToFit {
		return v
	}
	why, big := m.pools.exceedsEmptyCluster(m.request(g, g.need()).Request)
	switch {
	case !big || why.Unsure || why.Code != gang.TooBig:
		return v
	case g.describeUnknownFlavors() != nil || why.RuledOut[gang.SmallGPUs] > 0: // The amount of quota has no meaning.
	case v.Code == gang.NeverInQueue:
		return v
	case m.opts.AskAfter > 0 || why.Temporary || why.LacksLent():
		return v.Add("With the current nodes, it also " + why.Describe().Summary + ".")
	}
	return gang.Verdict{Code: v.Code, Queue: v.Queue, Veto: why.Veto, Words: why.Describe(), Unplaceable: true}
}

// reviewSizes reviews the gangs behind a limit that were too big before a change of the nodes, or are too big after it.
func reviewSizes(m *Machine) {
	ofKind := map[kind]bool{}
	isTooBig := func(g *group) bool {
		k := g.kinds().request
		big, isKnown := ofKind[k]
		hasVolumes := slices.ContainsFunc(g.order, func(mem *member) bool { return len(mem.Shape.Volumes) > 0 }) // A kind omits them.
		if !isKnown || hasVolumes {
			if _, big = m.pools.exceedsEmptyCluster(m.request(g, g.need()).Request); !hasVolumes {
				ofKind[k] = big
			}
		}
		return big
	}
	for e := range m.queues.All() {
		if g := m.groups[e.Gang]; g != nil && g.phase == Waiting && namesLimit(g.explained) && (g.shown.isUnplaceable || isTooBig(g)) {
			m.reviewed[e.Gang] = true
		}
	}
}
