package admission

import (
	"time"

	"muster.sh/muster/scheduler/booking"
)

// Nodes that drain stay mostly idle until the slowest of their gangs has ended, which takes long if there are many gangs with
// unknown ends. Such a drain is deferred once, for a bounded time. Meanwhile the gang might fit without a drain, or other large
// gangs arrive that can use the drained nodes after it.

const (
	// A drain is costly if it waits for manyBlockers gangs, and for blockersPerPod for each pod. Smaller pods can use the capacity of
	// whichever gangs end first.
	manyBlockers, blockersPerPod = 12, 2
	// deferFactor, multiplied by the mean expected runtime of those gangs, is the wait after which the drain begins.
	deferFactor = 3
)

// reviewDrain decides after a forecast whether the nodes of a hold drain now.
func (t *Table) reviewDrain(h *Hold) {
	needsDrain := !h.Known && len(h.On) > 1 && len(h.After) > 1
	pods := 0
	for _, s := range h.Layout.Shares {
		pods += s.Count
	}
	isCostly := needsDrain && len(h.After) >= max(manyBlockers, blockersPerPod*pods)
	mayDefer := isCostly && !h.Drains && !h.Repairs && t.cluster.Queues.Backfills(h.Queue)
	if h.DrainsFrom = (time.Time{}); mayDefer {
		if from := h.WaitsSince.Add(deferFactor * t.meanRuntime(h.After)); from.After(t.cluster.Now()) {
			h.DrainsFrom, h.Until = from, from
			return
		}
	}
	h.Drains = h.Drains || needsDrain
}

// meanRuntime returns the mean of the runtimes that are predicted from earlier runs, or zero. It cannot exceed the longest earlier run.
func (t *Table) meanRuntime(ends []booking.Ending) time.Duration {
	var sum, count time.Duration
	for _, e := range ends {
		if launched, _ := t.cluster.Launched(e.Gang); !e.Known && e.Runs > 0 && !launched.IsZero() {
			sum, count = sum+e.At.Sub(launched)-booking.Startup, count+1
		}
	}
	return sum / max(count, 1)
}

// DefersTo reports whether a job may use the nodes of a hold because their drain has not begun.
func (t *Table) DefersTo(h *Hold, j *Job) bool {
	return !j.RunsForever && j.Queue == h.Queue && j.Priority >= h.Priority && h.DrainsFrom.After(t.cluster.Now())
}
