package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// A gang that declares no runtime is expected to run as long as similar gangs did. If the gang was backfilled because
// of that forecast and runs longer, it can delay the booked gang. The late gang is then evicted for the booked gang,
// under the rules and limits for reclaiming capacity. The same applies to a backfilled gang that raises its declared
// runtime.

// backfilled records that a gang started on the nodes of the booked gang, because it was expected to end in time. The field
// before names the booked gang.
type backfilled struct {
	before gang.ID
	// since is the time at which the booked gang began to wait. The record does not apply to a later wait of that gang.
	since time.Time
	// until is the predicted end of the backfilled gang, and runs is the number of earlier runs that the prediction is
	// based on.
	until time.Time
	runs  int
	// declared is the runtime that the gang had declared, or zero.
	declared time.Duration
}

// backfilled returns the record of a gang's start on booked nodes, unless its declared runtime still enforces the end.
func (g *group) backfilled() backfilled {
	if g.decl.Runtime > 0 && g.decl.Runtime <= g.startedAhead.declared {
		return backfilled{}
	}
	return g.startedAhead
}

// mayPassOnForecast reports whether a gang can be backfilled based on its predicted runtime. The gang must be
// evictable, in case the prediction is wrong.
func (g *group) mayPassOnForecast() bool {
	return g.opts.ForecastGrace > 0 && g.opts.Reclaim.MaxPods > 0 && g.maxRuntime() == 0 && !g.decl.RunsForever &&
		!g.wantsNonPreemptible() && g.phase == Waiting
}

// noteBackfilled records that a gang started ahead of the booked gang because of its predicted or declared runtime.
func (m *Machine) noteBackfilled(g, first *group) {
	run := g.run()
	end := m.history.Ending(&run, m.now)
	g.startedAhead = backfilled{before: first.decl.ID, since: first.waitsSince, until: end.At, runs: end.Runs, declared: g.decl.Runtime}
	m.cohorts.note(g)
	m.unsaved++
}

// runBefore returns the run of a gang as the booking of first sees it. If the gang was backfilled before a known start time,
// that start relies on the gang's predicted end.
func (m *Machine) runBefore(g, first *group) booking.Run {
	run := g.run()
	if slots := m.book.Holding(run.Gang).Slots; len(slots) > 0 {
		run.Node = slots[0].Node
	}
	if g.backfilled().before != "" && g.hasPassed(first) {
		if h := m.holds.Of(first.decl.ID); h != nil && h.Known {
			run.Runtime = g.backfilled().until.Sub(g.launched) - booking.Startup
		}
	}
	return run
}

// backfilledGangs returns the gangs that started ahead of a still waiting gang because of their expected end.
// The list is persisted for the next leader.
func (m *Machine) backfilledGangs() []Backfilled {
	var out []Backfilled
	for _, id := range ordered.Keys(m.groups) {
		g := m.groups[id]
		b := &g.startedAhead
		if first := m.groups[b.before]; first != nil && g.phase == Started && first.phase == Waiting && b.since.Equal(first.waitsSince) {
			out = append(out, Backfilled{Gang: id, Before: b.before, Until: b.until, Runs: b.runs, Declared: b.declared})
		}
	}
	return out[:min(len(out), maxLearned)]
}

// restoreBackfilled restores a gang's backfill record from a previous leader. The record is dropped if the backfilled
// gang or the overtaken gang has pods that are newer than the record, because that gang might have restarted.
func (m *Machine) restoreBackfilled(g *group) {
	b, noted := m.earlierBackfilled[g.decl.ID]
	first := m.groups[b.Before]
	if !noted || !m.resuming || first == nil || g.hasMembersAfter(m.learnedBy) || first.hasMembersAfter(m.learnedBy) {
		return
	}
	g.startedAhead = backfilled{before: b.Before, since: m.now, until: b.Until, runs: b.Runs, declared: b.Declared}
}

// hasMembersAfter reports whether a gang has members that were created after a time.
func (g *group) hasMembersAfter(t time.Time) bool {
	return slices.ContainsFunc(g.order, func(mem *member) bool { return mem.Created.After(t) })
}

// preemptibleFrom returns the time from which a gang can be evicted, if the gang was backfilled because of its
// predicted runtime. It returns the zero time for other gangs.
func (g *group) preemptibleFrom() time.Time {
	if g.backfilled().before == "" {
		return time.Time{}
	}
	return g.backfilled().until.Add(g.opts.ForecastGrace)
}

// hasPassed reports whether g overtook the gang first during that gang's current wait, because of a predicted runtime.
func (g *group) hasPassed(first *group) bool {
	return g.backfilled().before == first.decl.ID && g.backfilled().since.Equal(first.waitsSince)
}

// holdsUp reports whether g can be evicted for a gang that has a hold, because it runs longer than its declared or predicted runtime.
func (m *Machine) holdsUp(g, first *group) bool {
	isLate := g.overruns && !m.trail.HasExceeded(trailKey(first)) || g.hasPassed(first) && !g.preemptibleFrom().After(m.now)
	return isLate && (m.holds.Of(first.decl.ID) != nil || first.preempts != nil && first.growth == 0 || first.wouldHold)
}

// nextLate returns the next time at which a gang that was backfilled ahead of first becomes preemptible, or the zero
// time if there is none.
func (m *Machine) nextLate(first *group) time.Time {
	var next time.Time
	for g := range m.gangsIn(func(c cohort) bool { return c.backfilled }) {
		if from := g.preemptibleFrom(); g.hasPassed(first) && g.phase == Started && from.After(m.now) && (next.IsZero() || from.Before(next)) {
			next = from
		}
	}
	return next
}

// describeBackfilled returns a note that states how long a gang is safe from eviction, if the gang was backfilled
// because of its predicted runtime.
func (m *Machine) describeBackfilled(g *group) []string {
	from := g.preemptibleFrom()
	if from.IsZero() {
		return nil
	}
	_, namespace, _ := g.backfilled().before.Split()
	name := ""
	if first := m.groups[g.backfilled().before]; first != nil && namespace == g.decl.Owner.Namespace {
		name = first.decl.Owner.Name
	}
	return gang.Backfilled(name, g.launched, g.backfilled().until, from, g.backfilled().runs)
}

// Forecast is the expected end of a gang that declares no runtime.
type Forecast struct {
	At time.Time `json:"at"`
	// Runs is the number of earlier runs of similar gangs that the forecast is based on. It is zero if there are too
	// few runs.
	Runs int `json:"runs,omitempty"`
	// PreemptibleFrom is the time from which the gang can be evicted in favor of the waiting gang that it overtook.
	PreemptibleFrom time.Time `json:"preemptibleFrom,omitzero"`
}

// forecast predicts the end of a gang. It returns nil if the gang declares a runtime, is not running, or has too
// little history.
func (g *group) forecast() *Forecast {
	if g.phase != Started || g.decl.RunsForever || g.maxRuntime() > 0 {
		return nil
	}
	run := g.run()
	end := g.history.Ending(&run, g.now)
	if end.Runs == 0 && g.backfilled().before == "" {
		return nil
	}
	return &Forecast{At: end.At, Runs: end.Runs, PreemptibleFrom: g.preemptibleFrom()}
}
