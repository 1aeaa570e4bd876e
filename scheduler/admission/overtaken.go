package admission

import "muster.sh/muster/scheduler/gang"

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
