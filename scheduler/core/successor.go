package core

import "muster.sh/muster/scheduler/gang"

// replaceGang ends a gang, and starts its successor in the freed capacity before any other gang is considered. The successor
// waits like any gang if it needs more, or if other gangs have counted on the end of its predecessor.
func replaceGang(m *Machine, id gang.ID, successor gang.Gang) {
	old, held := m.groups[id], m.book.Charge(id)
	var nodes []string
	if old != nil && old.phase == Started && old.maxRuntime() == 0 && old.decl.Queue == successor.Queue {
		for _, s := range m.book.OfGang(id) {
			nodes = append(nodes, s.Node)
		}
	}
	endGang(m, id) // An interrupted run must not predict the runtimes of other jobs.
	m.gangSet(successor)
	if old == nil || !m.synced {
		return
	}
	m.refreshPools()
	m.settle()
	g := m.groups[successor.ID]
	for other := range m.gangsIn(func(c cohort) bool { return c.backfilled }) {
		if old.phase == Waiting && old.decl.Queue == successor.Queue && other.hasPassed(old) { // It must still yield if it runs late.
			other.startedAhead.before, other.startedAhead.since = successor.ID, g.waitsSince
		}
	}
	if len(nodes) == 0 || g.phase != Waiting || g.mayNotStart() {
		return
	}
	g.inherited = nodes
	start := func() bool { return g.demand(g.need()).All.Fits(held) && m.startsNow(g) }
	if g.firstFreeAssignment(start) || start() {
		g.wasBooked = true // kube-scheduler's cache can still contain the predecessor's pods.
	}
	g.inherited = nil
}
