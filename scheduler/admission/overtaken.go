package admission

import (
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// IsOvertaken reports whether a gang exceeds its queue's whole fair share, and another queue has passed it on its nodes.
// Other queues can do that forever, so a drain would only keep the share of the gang's own queue idle.
func (t *Table) IsOvertaken(h *Hold) bool {
	queues := t.cluster.Queues
	if h.Promised || h.Entitled || h.Repairs || h.Class.IsQuota() || h.FirstSince.IsZero() || !queues.Backfills(h.Queue) {
		return false
	}
	if !queues.IsShared() || !t.exceedsFairShare(h) {
		return false
	}
	return t.cluster.Book.HasGangOn(h.On, func(id gang.ID) bool {
		launched, _ := t.cluster.Launched(id)
		return launched.After(h.FirstSince) && queues.ChargedTo(id) != h.Queue
	})
}

func (t *Table) exceedsFairShare(h *Hold) bool {
	return !h.Asks.Fits(t.cluster.Queues.FairShare(h.Queue, h.Asks))
}

// skipsFutileDrain reports whether a job may use the nodes of an overtaken gang. A job of the gang's queue must be within the share.
// A job of another queue must be so once the nodes have drained: it would then go first, so its wait would only leave them idle.
func (t *Table) skipsFutileDrain(j *Job, h *Hold) bool {
	queues := t.cluster.Queues
	switch {
	case j.RunsForever || !t.IsOvertaken(h):
		return false
	case j.Queue == h.Queue:
		return queues.IsWithinShare(j.Queue, j.Asks)
	case j.Grows:
		return false
	}
	drained := j.standing()
	for _, e := range h.After {
		if queues.ChargedTo(e.Gang) == j.Queue {
			drained.Ignored = drained.Ignored.Add(t.cluster.Book.Charge(e.Gang))
		}
	}
	return queues.Precedence(drained, h.standing()) >= queue.PrecedesByShare
}
