package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// maxLine limits the number of consecutive starts that an estimate simulates, and maxAhead the gangs that it examines.
const maxLine, maxAhead = 8, 256

// Estimate is the expected start of a waiting gang. No scheduling decision depends on it.
type Estimate struct {
	// At is zero if no estimate is possible.
	At time.Time
	// Partial is true if the gang also waits for gangs with an unknown runtime. The estimate assumes that those gangs
	// keep running, so the start can be earlier.
	Partial bool
	// Flavor is the flavor in which the gang starts, if it uses only one.
	Flavor string
}

// Later estimates the start of a waiting gang that has no promised start time, or that can start before that time in another
// flavor. It assumes that each earlier gang starts as soon as it has quota and fits, that only gangs with a known runtime end,
// and that no gang of another queue goes first unless it has a hold.
func (m *Machine) Later(id gang.ID) Estimate {
	g := m.groups[id]
	if g == nil || g.phase != Waiting {
		return Estimate{}
	}
	start, estimate := m.startOf(g), Estimate{}
	if start.At.IsZero() && start.Estimate.IsZero() || g.usesPools() { // A booking does not foresee gangs that change their flavor.
		estimate = m.estimate(g, g.queueEntry(), g.verdictCode(), maxLine)
	}
	if estimate.At.IsZero() || !start.At.IsZero() && !estimate.At.Before(start.At) {
		return Estimate{At: start.Estimate}
	}
	return estimate
}

// DescribeOutlook names the policies that can change the start of a waiting gang, given the result of Later. It is too slow for lists.
func DescribeOutlook(m *Machine, id gang.ID, e Estimate) []string {
	g := m.groups[id]
	if g == nil || g.phase != Waiting {
		return nil
	}
	return describeOutlook(m, g, g.verdictCode(), cmp.Or(e.At, m.startOf(g).At))
}

func describeOutlook(m *Machine, g *group, code gang.Code, start time.Time) []string {
	if !waitsForTurn(code) && code != gang.AtLimit {
		return nil
	}
	var limit *queue.Refusal
	if code == gang.AtLimit {
		limit = g.checkCaps(g.quotaWithReserve(g.need()))
	}
	windows := describeLaterWindows(m, g, code, start)
	return slices.Concat(windows, describeIdlePolicy(m, g, limit), describeDeferredDrain(m.holds, g.decl.ID))
}

func describeDeferredDrain(holds *admission.Table, id gang.ID) []string {
	h := holds.Of(id)
	if h != nil && holds.IsOvertaken(h) {
		return []string{"It is larger than its queue's fair share, and other queues keep using theirs. Until they stop, later jobs " +
			"can use its nodes."}
	}
	if h == nil || h.DrainsFrom.IsZero() {
		return nil
	}
	return []string{"It needs the capacity of many jobs that declare no runtime. Draining nodes leaves them idle for long, so later jobs " +
		"of its queue can use them until " + window.FormatTime(h.DrainsFrom) + "."}
}

// estimate simulates the starts of the gangs ahead of g, and then the start of g, whose verdict has the given code. It
// gives up if the simulation would include more than limit gangs.
func (m *Machine) estimate(g *group, e queue.Entry, code gang.Code, limit int) Estimate {
	if !waitsForTurn(code) || g.isUnplaceable() {
		return Estimate{}
	}
	line := m.lineTo(g, e)
	if len(line) == 0 || len(line) > limit {
		return Estimate{}
	}
	starts := admission.NewLine(m.outlook(line[0].decl.ID, queue.Root), m.queues)
	var at time.Time
	var flavor string
	for _, next := range line {
		at, flavor = starts.Add(m.waiterOf(next))
	}
	if at.IsZero() {
		return Estimate{}
	}
	return Estimate{At: at, Flavor: flavor, Partial: m.awaitsUnknownRuntimes(line)}
}

// waitsForTurn reports whether a gang with the given verdict starts by itself when other gangs end.
func waitsForTurn(code gang.Code) bool {
	return code == gang.Behind || code == gang.NoRoom || code == gang.OverQuota
}

// lineTo returns g, after the gangs that are booked or ahead of g in its queue and that can delay g, directly or through each
// other. It returns nil if there are too many such gangs, or if they wait for something other than capacity or quota.
func (m *Machine) lineTo(g *group, e queue.Entry) []*group {
	rank, ahead := g.rank(), m.queues.Ahead(e)
	if rank.Asks = g.demand(g.need()).All; ahead > maxAhead {
		return nil
	}
	var earlier []*group
	for _, h := range m.holds.Against(&rank) {
		earlier = append(earlier, m.groups[h.Gang])
	}
	booked := len(earlier)
	if ahead > 0 {
		for _, before := range m.queues.Before(e, maxAhead) {
			if other := m.groups[before.Gang]; before.Gang != g.decl.ID && !slices.Contains(earlier[:booked], other) {
				earlier = append(earlier, other)
			}
		}
	}
	line, reach := []*group{g}, m.reachOf(g)
	for i, other := range slices.Backward(earlier) {
		code, nodes := other.verdictCode(), m.reachOf(other)
		switch {
		case cannotStart(other, code), code == gang.BackedOff, code == gang.AtLimit, code == gang.InWindow:
		case !reach.Overlaps(nodes) && !slices.ContainsFunc(line, other.sharesTurnWith):
		case other.phase != Waiting, i >= booked && !waitsForTurn(code), len(line) == maxLine:
			return nil
		default:
			line, reach = slices.Insert(line, 0, other), reach.Union(nodes)
		}
	}
	return line
}

// sharesTurnWith reports whether two gangs wait for each other even if they use different nodes.
func (g *group) sharesTurnWith(other *group) bool {
	name := g.queueName()
	return g.opts.Backfill == 0 || name == other.queueName() && !g.queues.Backfills(name) ||
		g.queues.CommonLimit(name, new(g.demand(g.need())), other.queueName(), new(other.demand(other.need()))) != ""
}

// cannotStart reports whether a waiting gang with the given verdict starts only after a person changes something.
func cannotStart(g *group, code gang.Code) bool {
	return code == gang.TooBig || code == gang.Barred || code == gang.NeverInQueue || g.isUnplaceable()
}

// awaitsUnknownRuntimes reports whether a job with an unknown runtime uses nodes or quota that a gang in the line can use.
func (m *Machine) awaitsUnknownRuntimes(line []*group) bool {
	for _, g := range line {
		if h := m.holds.Booking(g.decl.ID); h != nil && h.Known && !g.usesPools() && g == m.groups[h.Gang] {
			continue
		}
		class, lacks := m.reachOf(g), m.queues.CheckLimits(g.queueName(), g.demand(g.need()))
		if _, v := m.plan(g, m.request(g, g.need()).Request); v.Code == "" && lacks == nil {
			continue // The gang waits only for the gangs ahead of it.
		}
		onNodes := m.book.GangsOn(class.Nodes(m.book))
		for id, other := range m.groups {
			blocks := onNodes[id]
			if lacks != nil && !lacks.OfCluster() {
				blocks = m.queues.IsIn(m.queues.ChargedTo(id), lacks.Queue)
			}
			if blocks && other.phase == Started && !other.decl.RunsForever && other.knownEnd().IsZero() {
				return true
			}
		}
	}
	return false
}

// reachOf returns the nodes that a waiting gang can use in any of its pools.
func (m *Machine) reachOf(g *group) (reach admission.Class) {
	g.inEachAssignment(func() {
		wants, keys := g.wants(g.need())
		reach = reach.Union(m.classes.Of(m.book, wants, keys, gang.Topology{}))
	})
	return reach
}

// knownEnd returns the expected end of a gang that has capacity. It returns the zero time if the gang's runtime is
// unknown or exceeded.
func (g *group) knownEnd() time.Time {
	if at, known := g.expectedEnd(); known && at.After(g.now) {
		return at
	}
	return time.Time{}
}
