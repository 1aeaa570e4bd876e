package admission

import (
	"slices"
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/gang"
)

// Quota is of no use to a gang until it also has nodes. This file lets other gangs use it in the meantime.

// LacksNodesAt reports whether a gang that waits for quota cannot have its nodes until after a time.
func (t *Table) LacksNodesAt(h *Hold, at time.Time) bool { return t.nodesFrom(h, at).After(at) }

// nodesFrom returns the first time, beginning with at, when a gang that waits for quota might have its nodes. It counts only on
// blockers that are older than the hold, and that the gang cannot reclaim from.
func (t *Table) nodesFrom(h *Hold, at time.Time) time.Time {
	if h.onNodes == nil {
		return at
	}
	for _, e := range h.onNodes.After {
		if !e.Known || !e.At.After(at) || !t.predates(e.Gang, h) {
			continue
		}
		queues, used := t.cluster.Queues, t.cluster.Book.Charge(e.Gang)
		if name := queues.ChargedTo(e.Gang); name == h.Queue || queues.IsEntitled(name, used, used) || t.exceedsFairShare(h) {
			at = e.At
		}
	}
	return at
}

// LendsQuota reports whether a booking waits for a gang of another queue that has no known end. Its quota
// could then stay unused for any length of time. Only gangs older than the booking count, so the lending ends.
func (t *Table) LendsQuota(h *Hold) bool {
	queues := t.cluster.Queues
	limit := queues.CommonLimit(h.Queue, &h.Demand, h.Queue, &h.Demand)
	return limit != "" && !h.Class.IsQuota() && slices.ContainsFunc(h.After, func(e booking.Ending) bool {
		return !e.Known && t.predates(e.Gang, h) && queues.ChargedTo(e.Gang) != h.Queue
	})
}

// lendsQuotaTo reports whether a job for other nodes may use the quota of a booking. Its runtime bounds the delay.
func (t *Table) lendsQuotaTo(h *Hold, j *Job) bool {
	return j.End.Known && j.Queue == h.Queue && j.Priority == h.Priority && !j.Class.Overlaps(h.Class) && t.LendsQuota(h)
}

// predates reports whether a gang has run since a hold was created.
func (t *Table) predates(id gang.ID, h *Hold) bool {
	launched, exists := t.cluster.Launched(id)
	return exists && !launched.After(h.Since)
}
