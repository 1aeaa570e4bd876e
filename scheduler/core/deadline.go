package core

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/ledger"
)

func (g *group) overdue(now time.Time) []ledger.SlotID {
	var out []ledger.SlotID
	for id, t := range g.deadlines {
		if !t.After(now) {
			out = append(out, id)
		}
	}
	slices.Sort(out)
	return out
}

// setDeadline sets how long a reserved slot waits for its pod to be created.
func (m *Machine) setDeadline(g *group, id ledger.SlotID, within time.Duration) {
	g.deadlines[id] = m.now.Add(within)
	m.alarmAt(g, g.deadlines[id])
}

// startPatience is the factor by which the timeout for creating a gang's pods is extended while the driver that creates
// them is not running yet. Pulling a large image takes time, but an image that cannot be pulled must not hold capacity
// forever.
const startPatience = 6

// memberTimeout returns the time within which the pods of expected members must be created.
func (g *group) memberTimeout() time.Duration {
	if driver := g.owner(); driver != nil && driver.Starting {
		return startPatience * g.opts.ExpectedTimeout
	}
	return g.opts.ExpectedTimeout
}

// restartDeadlines restarts the timeouts of expected members when their driver begins to run.
func (m *Machine) restartDeadlines(g *group) {
	for id := range g.deadlines {
		m.setDeadline(g, id, m.opts.ExpectedTimeout)
	}
	if !g.restoreBy.IsZero() {
		m.restoreWithin(g, m.opts.ExpectedTimeout)
	}
}

// freeSlots releases slots of a gang and removes their deadlines.
func (g *group) freeSlots(ids ...ledger.SlotID) {
	for _, id := range ids {
		delete(g.deadlines, id)
	}
	g.book.Release(ids...)
}

func (m *Machine) freeAllSlots(g *group) {
	m.closeReserve(g)
	for _, s := range m.book.OfGang(g.decl.ID) {
		g.freeSlots(s.ID)
	}
}
