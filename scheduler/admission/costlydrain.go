package admission

import (
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/booking"
)

// Nodes that drain stay mostly idle until the slowest of their gangs has ended. If the queue's other gangs are tiny, many of them wait
// for that one start, however few gangs are on those nodes now. Such a drain is deferred once, for a bounded time. Meanwhile the gang
// might fit without a drain, or other large gangs arrive that can use the drained nodes after it.

const (
	// A drain is costly if the gang needs the capacity of manyGangs average gangs, and of gangsPerPod for each pod. Smaller pods can use
	// the capacity of whichever gangs end first.
	manyGangs, gangsPerPod = 12, 4
	// deferFactor, multiplied by the mean expected runtime of those gangs, is the wait after which the drain begins.
	deferFactor = 3
)

// reviewDrain decides after a forecast whether the nodes of a hold drain now.
func (t *Table) reviewDrain(h *Hold) {
	idlesNodes := !h.Known && len(h.On) > 1
	if h.DrainsFrom = (time.Time{}); idlesNodes && !h.Drains && !h.Repairs && t.cluster.Queues.Backfills(h.Queue) {
		o := t.cluster.Outlook(h.Gang, h.Queue)
		if from := h.WaitsSince.Add(deferFactor * meanRuntime(t.tinyNeighbors(h, o), o)); from.After(o.Now) {
			h.DrainsFrom, h.Until = from, from
			return
		}
	}
	h.Drains = h.Drains || idlesNodes && len(h.After) > 1
}

// tinyNeighbors returns the runs that compete with a booked gang for its kind of nodes, or nil unless their average size makes a drain
// costly.
func (t *Table) tinyNeighbors(h *Hold, o *booking.Outlook) (runs []booking.Run) {
	var needed, used resource.Vector
	pods := 0
	for _, s := range h.Layout.Shares {
		needed, pods = needed.Add(h.Layout.Wants[s.Want].Shape.Request.Scale(int64(s.Count))), pods+s.Count
	}
	for r := range o.Runs {
		if charge := t.cluster.Queues.ChargeOf(r.Gang); !r.RunsForever && charge.HasGPUs() == needed.HasGPUs() && h.suits(r.Node) {
			runs, used = append(runs, r), used.Add(charge)
		}
	}
	n, many := h.book.Node(h.On[0]), max(manyGangs, gangsPerPod*pods)
	if n == nil || needed.Share(n.Allocatable)*float64(len(runs)) < used.Share(n.Allocatable)*float64(many) {
		return nil
	}
	return runs
}

// meanRuntime returns the mean of the runtimes that are predicted from earlier runs, or zero if there are fewer than manyGangs. It cannot
// exceed the longest earlier run.
func meanRuntime(runs []booking.Run, o *booking.Outlook) time.Duration {
	var sum, count time.Duration
	for i := range runs {
		if e := o.History.Ending(&runs[i], o.Now); !e.Known && e.Runs > 0 && !runs[i].Launched.IsZero() {
			sum, count = sum+e.At.Sub(runs[i].Launched)-booking.Startup, count+1
		}
	}
	if count < manyGangs {
		return 0
	}
	return sum / count
}

// DefersTo reports whether a job may use the nodes of a hold because their drain has not begun.
func (t *Table) DefersTo(h *Hold, j *Job) bool {
	return !j.RunsForever && j.Queue == h.Queue && j.Priority >= h.Priority && h.DrainsFrom.After(t.cluster.Now())
}
