package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/preemption"
)

// spareTime is how long a gang waits for other gangs to end on their own instead of evicting them. Evicted pods can
// take just as long to terminate.
const spareTime = 30 * time.Second

// startsAnyway reports whether a gang can start without evictions, because other gangs are expected to end within
// spareTime and free enough capacity. A gang waits for this reason only once, even if the other gangs keep running.
func (m *Machine) startsAnyway(g *group, q *preemption.Query) bool {
	if g.hasSpared || g.quota.lacks != nil || g.isVetoed() {
		return false
	}
	var endings []booking.Ending
	for other := range m.gangsIn(func(c cohort) bool { return c.ends }) {
		if at, known := m.expectedEnd(other); known && other.phase == Started && at.After(m.now) && !at.After(m.now.Add(spareTime)) {
			endings = append(endings, booking.Ending{Gang: other.decl.ID, At: at, Known: true})
		}
	}
	slices.SortFunc(endings, func(a, b booking.Ending) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Gang, b.Gang)) })
	future := booking.Future{Book: m.book, Leaving: q.Leaving, Promised: q.Promised, Endings: endings}
	soon, fits := future.Earliest(q.Request)
	if g.hasSpared = fits; fits {
		m.searchLater(g, preemption.Reclaim, soon.At.Sub(m.now)+planInterval)
	}
	return fits
}
