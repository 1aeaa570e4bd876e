package source

import (
	"cmp"
	"slices"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/ordered"
)

// start emits the existing state, and enables events for all later changes.
func (c *collector) start(found []reservation, learned core.RunsLearned) {
	var ranked [ranks][]*v1.Pod
	for _, p := range c.replay {
		r := rank(p)
		ranked[r] = append(ranked[r], p)
	}
	for _, pods := range ranked {
		slices.SortFunc(pods, func(a, b *v1.Pod) int {
			return cmp.Or(a.CreationTimestamp.Time.Compare(b.CreationTimestamp.Time), cmp.Compare(a.UID, b.UID))
		})
	}
	pods := slices.Concat(ranked[:]...)
	c.replay, c.reservations = nil, found
	c.mapNetwork()
	c.countDevices(c.devices.Nodes())
	c.emitting = true
	c.tasks, c.early = append(c.tasks, c.early...), nil
	c.emitAll()
	if !learned.IsEmpty() {
		c.emit(learned)
	}
	c.emitRuns(pods)
	c.starting = true
	for i, p := range pods {
		c.setPod(p)
		if c.pass != nil && i%passEvery == 0 {
			c.pass()
		}
	}
	c.starting = false
	for _, id := range ordered.Keys(c.clients) {
		c.settleClient(c.clients[id])
	}
	c.syncIfReady()
}

// emitAll emits all objects except pods.
func (c *collector) emitAll() {
	for _, name := range ordered.Keys(c.queues) {
		c.emitQueue(name)
	}
	for _, name := range ordered.Keys(c.homes) {
		c.emit(core.NamespaceSet{Name: name, Queue: c.homes[name]})
	}
	if len(c.hours) > 0 {
		c.emit(core.HoursSpent{ByQueue: c.hours})
	}
	c.emitWindows()
	c.emitBudgets()
	for _, name := range ordered.Keys(c.nodes) {
		c.emitNode(c.nodes[name])
		if z := c.zonesOf(name); z != nil {
			c.emit(core.ZonesReported{Node: name, Report: z.report})
		}
	}
	for _, id := range ordered.Keys(c.groups) {
		c.declareGroup(id, c.groups[id])
	}
}

// passEvery is the number of existing pods to process at startup before the accumulated events are flushed, so that the
// decision loop can handle those events in parallel.
const passEvery = 500

const ranks = 3

// rank returns the sort key for a pod that exists at startup. Ended pods come first, and Spark executors come after
// their owners.
func rank(p *v1.Pod) int {
	switch {
	case HasEnded(p):
		return 0
	case classify(p).role == RoleExecutor:
		return 2
	}
	return 1
}

// syncIfReady emits Synced once, when the whole existing state has been emitted.
func (c *collector) syncIfReady() {
	if c.synced || c.replay != nil || c.starting || len(c.awaited) > 0 {
		return
	}
	c.synced = true
	c.claimReservations()
	c.emit(core.Synced{})
}
