package admission

import (
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// IsOvertaken reports whether a gang is larger than its queue's whole fair share, and another queue has passed it on its nodes.
// Other queues can do that forever, so a drain would only keep the share of the gang's own queue idle.
func (t *Table) IsOvertaken(h *Hold) bool {
	queues := t.cluster.Queues
	if h.Promised || h.Entitled || h.Repairs || h.Class.IsQuota() || h.FirstSince.IsZero() || !queues.Backfills(h.Queue) {
		return false
	}
	if !queues.IsShared() || h.Asks.Fits(queues.FairShare(h.Queue)) {
		return false
	}
	return t.cluster.Book.HasGangOn(h.On, func(id gang.ID) bool {
		launched, _ := t.cluster.Launched(id)
		return launched.After(h.FirstSince) && queues.ChargedTo(id) != h.Queue
	})
}

// passesAfterDrain reports whether a job of another queue would go before an overtaken gang once its nodes have drained, because
// the job would then be within its share. Keeping it waiting until then would only leave the nodes idle.
func (t *Table) passesAfterDrain(j *Job, h *Hold) bool {
	if j.Queue == h.Queue || j.RunsForever || j.Grows || !t.IsOvertaken(h) {
		return false
	}
	queues, drained := t.cluster.Queues, j.standing()
	for _, e := range h.After {
		if queues.ChargedTo(e.Gang) == j.Queue {
			drained.Ignored = drained.Ignored.Add(t.cluster.Book.Charge(e.Gang))
		}
	}
	return queues.Precedence(drained, h.standing()) >= queue.PrecedesByShare
}
