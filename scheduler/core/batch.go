package core

import (
	"time"

	"muster.sh/muster/scheduler/booking"
)

// Nodes are idle while they drain for a large gang. If smaller gangs took the nodes after each large gang, the nodes would
// drain again for the next. Short gangs of the same shape therefore follow as a batch. A batch has only gangs that were
// already waiting, and its length is limited, so no other gang starves (gated service in a polling system).

// batchFactor limits the length of a batch, as a multiple of the time that the nodes took to drain.
const batchFactor = 8

// batched is a gang's position in a batch.
type batched struct {
	// created replaces the gang's creation time in the queue order.
	created time.Time
	// until is the time after which the batch ends with the next start.
	until time.Time
}

// updateBatch forms or ends a batch when a gang starts.
func (m *Machine) updateBatch(g *group) {
	switch h := m.holds.Booking(g.decl.ID); {
	case g.batched == nil && h != nil && h.Drains:
		m.formBatch(g, m.now.Sub(h.Since))
	case g.batched != nil && m.now.After(g.batched.until):
		for _, e := range m.queues.Equals(g.queueEntry(), m.opts.Backfill) {
			if other := m.groups[e.Gang]; other != g && other.batched != nil {
				other.batched = nil
				m.touch(other)
			}
		}
	}
	g.batched = nil
}

// formBatch moves waiting gangs to the position of the booked gang, which is starting.
func (m *Machine) formBatch(leader *group, drained time.Duration) {
	first := leader.queueEntry()
	if m.quotaAwaited || !m.queues.Backfills(first.Queue) {
		return
	}
	next, until := m.now, m.now.Add(batchFactor*drained)
	entries, shape := m.queues.Equals(first, m.opts.Backfill), leader.shape()
	for i, e := range entries {
		g := m.groups[e.Gang]
		if g.shape() != shape {
			continue
		}
		run := g.run()
		end := m.history.Ending(&run, m.now)
		if next = next.Add(end.At.Sub(m.now) - booking.Startup); next.After(until) || run.RunsForever || !end.Known && end.Runs == 0 {
			return
		}
		if g != leader { // An offset of nanoseconds keeps the order within the batch.
			g.batched = &batched{created: first.Created.Add(time.Duration(i - len(entries))), until: until}
			m.touch(g)
		}
	}
}
