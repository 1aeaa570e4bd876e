package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// closedWindows returns the windows that keep a gang off nodes which suit it by a time, earliest first.
func closedWindows(m *Machine, g *group, at time.Time) (closed []*window.Window) {
	if len(m.windows.Current) == 0 {
		return nil
	}
	s := g.stay()
	for _, node := range m.reachOf(g).Nodes(m.book) {
		for _, w := range m.windows.On(node) {
			if s.IsClosed(w, at) && !slices.Contains(closed, w) {
				closed = append(closed, w)
			}
		}
	}
	slices.SortStableFunc(closed, byStart)
	return closed
}

// withWindows names the windows that have ruled out nodes in a verdict.
func withWindows(m *Machine, g *group, v gang.Verdict) gang.Verdict {
	isNamed := v.Code == gang.InWindow || v.RuledOut[gang.NodeInWindow] > 0
	isLimited := (v.Code == gang.AtLimit || v.Code == gang.OverQuota) && !v.Unplaceable
	if !isNamed && !isLimited || g.hasClaimProblem() {
		return v
	}
	closed := closedWindows(m, g, m.now)
	isAlsoLimited := len(closed) > 0 && isLimited && needsClosedNodes(m, g)
	if len(closed) == 0 || !isNamed && !isAlsoLimited {
		return v
	}
	list := listWindows(closed)
	worst := closed[len(closed)-1]
	if i := slices.IndexFunc(closed, g.stay().ExceedsGaps); i >= 0 {
		worst = closed[i]
	}
	evidence, fix := g.describeStayUntil(worst)
	switch last := closed[len(closed)-1].Name; {
	case isAlsoLimited: // The outlook has the times.
		v.Words.Summary = v.Describe().Summary + "; also waiting for the window " + last
		return v.Add(evidence...)
	case v.Code == gang.NoRoom && needsClosedNodes(m, g): // It is booked for the end of the windows.
		v.Words.Summary = v.Describe().Summary + ", after the window " + last
	case v.Code == gang.NoRoom:
		v.Words.Summary = v.Describe().Summary + ", outside the window " + last
	}
	if v.Code != gang.InWindow {
		return v.Add(append([]string{describeClosed(closed)}, evidence...)...)
	}
	if fix == "" && slices.ContainsFunc(closed, func(w *window.Window) bool { return w.End.IsZero() }) {
		fix = "Ask an administrator when the window will end. The job keeps its position in the queue."
	}
	v.Words.Summary, v.Words.Fix = "waiting for nodes that are reserved by the window "+list, fix
	if v.Unplaceable = g.phase == Waiting && exceedsAllGaps(g, closed); v.Unplaceable {
		v.Words.Summary = "can't start: it does not fit between the occurrences of the window " + list
		v.Words.Fix = "Waiting does not help. Declare a shorter runtime, use other nodes, or use a queue with a preemption notice."
	}
	return v.Add(evidence...)
}

// describeMaintenance explains that the guarantees of other queues rule out a gang until the nodes in maintenance return.
func describeMaintenance(m *Machine, r *queue.Refusal) gang.Words {
	nodes, summary := nodesByWindow(m), "waiting for the end of a maintenance window"
	active := slices.DeleteFunc(slices.Clone(m.windows.Current), func(w *window.Window) bool {
		return w.State != window.Active || len(w.Queues) > 0 || nodes[w] == nil
	})
	if len(active) > 0 { // The refusal can be older than the windows.
		summary = "waiting for the end of the window " + listWindows(active)
	}
	left, fix := "no "+r.Resource, "Wait, or ask an administrator to lower those guarantees."
	if r.Limit > r.Used {
		left, fix = "only "+resource.Describe(r.Resource, r.Limit-r.Used), "Wait, or request less."
	}
	return gang.Words{Summary: summary, Evidence: []string{"Until then, the guarantees of other queues leave " + left + "."}, Fix: fix}
}

// unknownWait is the time within which windows are named to a gang whose start is unknown.
const unknownWait = 7 * 24 * time.Hour

// describeLaterWindows names every window that can delay the expected start of a waiting gang, unless the verdict with the given code
// names it. It also names the reservations that could let the gang start sooner.
func describeLaterWindows(m *Machine, g *group, code gang.Code, start time.Time) (sentences []string) {
	if len(m.windows.Current) == 0 {
		return nil
	}
	s, until, demand := g.stay(), cmp.Or(start, m.now.Add(unknownWait)), g.demand(g.need())
	closed, now := closedWindows(m, g, until), closedWindows(m, g, m.now)
	lacks := m.queues.CheckLimits(g.queueName(), demand)
	if isNamed := code == gang.NoRoom || code == gang.OverQuota && lacks != nil && lacks.OfCluster(); len(now) > 0 && !isNamed {
		if sentences = []string{describeClosed(now)}; needsClosedNodes(m, g) {
			sentences = []string{"In any case, it must wait for the end of the window " + listWindows(now) + "."}
		}
	}
	if later := without(closed, now); len(later) > 0 {
		sentences = append(sentences, "Unless it starts by "+window.FormatTime(s.ClosesAt(later[0]).Truncate(time.Second))+
			", it must find other nodes or wait for the end of the window "+listWindows(later)+".")
	}
	if m.queues.CommonLimit(g.queueName(), &demand, g.queueName(), &demand) == queue.Root {
		nodes := nodesByWindow(m)
		elsewhere := slices.DeleteFunc(without(m.windows.Current, closed), func(w *window.Window) bool {
			return nodes[w] == nil || w.Start.After(until) || s.Owns(w)
		})
		if slices.SortStableFunc(elsewhere, byStart); len(elsewhere) > 0 {
			sentences = append(sentences, "During the window "+listWindows(elsewhere)+", other queues' guarantees can leave too little for it.")
		}
	}
	if code == gang.AtLimit { // A reservation lifts no limit.
		return sentences
	}
	own := slices.DeleteFunc(slices.Clone(m.windows.Current), func(w *window.Window) bool {
		isTooLate := !start.IsZero() && w.Start.After(start)
		return w.State != window.Upcoming || !s.Owns(w) || isTooLate
	})
	if slices.SortStableFunc(own, byStart); len(own) > 0 {
		sentences = append(sentences, "It can start sooner in its queue's reservation "+listWindows(own)+", which estimates ignore.")
	}
	return sentences
}

func describeClosed(all []*window.Window) string {
	return "Some of its nodes are reserved by the window " + listWindows(all) + "."
}

func without(all, omitted []*window.Window) []*window.Window {
	return slices.DeleteFunc(slices.Clone(all), func(w *window.Window) bool { return slices.Contains(omitted, w) })
}

func byStart(a, b *window.Window) int { return a.Start.Compare(b.Start) }

func listWindows(all []*window.Window) string {
	if more := len(all) - 1; more > 0 {
		return fmt.Sprintf("%s and %d more", all[0], more)
	}
	return all[0].String()
}

// exceedsAllGaps reports whether none of the windows ever opens its nodes to a gang.
func exceedsAllGaps(g *group, closed []*window.Window) bool {
	s := g.stay()
	return len(closed) > 0 && !slices.ContainsFunc(closed, func(w *window.Window) bool { return !s.ExceedsGaps(w) })
}

// describeStayUntil explains why a waiting gang cannot use the time before a window, and how it could.
func (g *group) describeStayUntil(w *window.Window) (evidence []string, fix string) {
	s := g.stay()
	if s.LeavesAt(w).Sub(g.now) > 2*booking.Startup {
		fix = "If the job ends before the window, declare its runtime in muster.sh/runtime. Otherwise it starts after the window."
	}
	switch {
	case g.phase == Waiting && s.ExceedsGaps(w):
		return []string{"The window " + w.Name + " recurs after " + gang.Duration(w.LongestGap()) + ", which is too short for the job."}, ""
	case g.phase != Waiting || w.State != window.Upcoming:
		return nil, ""
	case g.decl.RunsForever, g.decl.IsVM:
		return []string{"It does not end by itself, so it would still run when the window begins."}, ""
	case s.Runtime > 0:
		runtime, margin := gang.Duration(s.Runtime.Round(time.Second)), gang.Duration(booking.Startup+window.Grace+s.Notice)
		return []string{"Its runtime of " + runtime + ", plus " + margin + " to start and stop, does not end before the window."}, ""
	}
	return []string{"Its runtime is unknown, so it could still run when the window begins."}, fix
}

// startAfterWindows describes the start of a gang that waits for windows to end. The gang has no booking until then.
func startAfterWindows(m *Machine, g *group) *Start {
	switch closed := closedWindows(m, g, m.now); {
	case exceedsAllGaps(g, closed):
		return &Start{Unknown: "it does not fit between two occurrences of a window"}
	case len(closed) == 1 && !closed[0].End.IsZero():
		return &Start{Unknown: "it cannot start before " + window.FormatTime(closed[0].End)}
	}
	return &Start{Unknown: "it waits for the end of a maintenance window or a reservation"}
}
