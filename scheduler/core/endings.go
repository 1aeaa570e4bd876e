package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
)

// expectedRuntime returns how long a gang is expected to run once its members are running, or zero if that is unknown.
// If earlier runs of the same application took longer than the declared runtime, it returns the longest run.
func (g *group) expectedRuntime() time.Duration {
	class, named := g.application()
	if !named || g.decl.RunsForever {
		return g.maxRuntime()
	}
	return max(g.maxRuntime(), g.history.Longest(class))
}

// maxRuntime returns the runtime limit from the gang's declaration and its queue, or zero if neither sets one.
func (g *group) maxRuntime() time.Duration {
	if g.decl.RunsForever {
		return 0
	}
	return g.queues.Runtime(g.queueName(), g.decl.Runtime)
}

// describeMaxRuntime describes a gang's runtime limit and its source.
func (g *group) describeMaxRuntime() string {
	limit, source := g.maxRuntime(), " that it declared"
	if limit != g.decl.Runtime {
		source = " that its queue allows"
	}
	return gang.Duration(limit) + source
}

// run returns the runtime information of a gang. A waiting gang is assumed to start now.
func (g *group) run() booking.Run {
	r := booking.Run{
		Gang: g.decl.ID, Launched: g.launched, Start: uint64(g.epoch), Runtime: g.expectedRuntime(),
		Classes: g.runtimeClasses(), RunsForever: !g.endsByItself(), Declared: g.decl.Runtime, TimeLimit: g.decl.TimeLimit,
	}
	if class, named := g.application(); named && r.Runtime > g.maxRuntime() {
		r.Samples = g.history.Runs(class)
	}
	if g.phase == Waiting {
		r.Launched = g.now
	}
	return r
}

// expectedEnd returns the expected end of a started gang, and whether that time is known.
func (g *group) expectedEnd() (time.Time, bool) {
	r := g.run()
	return r.End()
}

// overrunsFrom returns the time from which a running gang has exceeded both its runtime limit and its application's earlier runs.
// It returns the zero time if there is no limit.
func (g *group) overrunsFrom() time.Time {
	if g.phase != Started && g.phase != Leaving || g.maxRuntime() == 0 {
		return time.Time{}
	}
	return g.launched.Add(booking.Startup + g.expectedRuntime())
}

// noteOverrun records whether a gang has exceeded its runtime, which lets the gangs that have a hold evict it.
func (m *Machine) noteOverrun(g *group) {
	from, before := g.overrunsFrom(), g.overruns
	if g.overruns = !from.IsZero() && !from.After(m.now); from.After(m.now) {
		m.alarmAt(g, from)
	}
	if g.overruns && !before {
		m.nothingToOffer = false
		m.hastenSearches(func(*admission.Hold) bool { return true })
	}
}

// endsByItself reports whether a gang is expected to end without intervention. The remaining pods of a deleted gang are
// expected to end.
func (m *Machine) endsByItself(id gang.ID) bool {
	g := m.groups[id]
	return g == nil || g.endsByItself()
}

func (g *group) endsByItself() bool { return !g.decl.RunsForever || g.phase == Leaving }

// noteRun records the runtime of a gang that ended normally, to predict later runtimes.
func (g *group) noteRun() {
	if g.phase == Started && !g.launched.IsZero() && !g.decl.RunsForever {
		g.history.Add(g.now.Sub(g.launched), g.runtimeClasses()...)
		g.history.AddDeclared(g.decl.ID, g.now.Sub(g.launched), g.decl.Runtime)
	}
}

// pastRun records the runtime of a gang that finished earlier and whose pods still exist.
func (m *Machine) pastRun(e PastRun) {
	switch {
	case !e.Ended.IsZero() && !e.Ended.After(m.learnedBy): // already in the history
	case e.Application == "":
		m.history.Add(e.Took)
	default:
		m.history.Add(e.Took, booking.Class{Namespace: e.Namespace, Application: e.Application})
	}
}

// maxLearned is the maximum number of gang classes whose runtimes are persisted for the next leader.
const maxLearned = 5000

// Learned returns the runtime history, the holds, and the gangs that were backfilled because of a predicted runtime. count is the
// number of changes to them so far. The event e is filled in only if count exceeds lastCount.
func (m *Machine) Learned(lastCount uint64) (e RunsLearned, count uint64) {
	if count = m.history.Count() + m.holds.Version() + m.queues.PastChanges() + m.unsaved; count > lastCount {
		e = RunsLearned{At: m.now, Runs: m.history.Learned(maxLearned), Backfilled: m.backfilledGangs(), Past: m.queues.Past()}
		e.Holds = storedHolds(m.holds, m.groups)
		for id, g := range m.groups {
			if g.hasRaised() {
				e.Raising = append(e.Raising, id)
			}
		}
		slices.Sort(e.Raising)
	}
	return e, count
}

// relearn restores the state that a previous leader got from Learned.
func (m *Machine) relearn(e RunsLearned) {
	m.history.Relearn(e.Runs)
	m.learnedBy, m.earlierHolds, m.earlierRaising, m.earlierPast = e.At, e.Holds, e.Raising, e.Past
	for _, b := range e.Backfilled {
		m.earlierBackfilled[b.Gang] = b
	}
}
