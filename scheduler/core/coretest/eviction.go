package coretest

import (
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// eviction is an eviction that was ordered and not canceled. The record is kept until the member is gone, to detect
// duplicate orders.
type eviction struct{ refused, deletes bool }

func (w *World) evict(d core.Evict) {
	if old := w.evictions[d.Pod]; old != nil && (old.deletes || !d.Delete) {
		w.fault("%s is evicted twice", d.Pod)
	}
	e := &eviction{deletes: d.Delete}
	w.evictions[d.Pod] = e
	w.send("evict/"+string(d.Pod), func() { w.tryEviction(d.Pod, e) })
}

func (w *World) tryEviction(id gang.PodID, e *eviction) {
	if w.evictions[id] != e {
		return // the eviction was canceled, or the scheduler has restarted
	}
	why, again := "", false
	if w.Members[id] != nil && !w.Dying[id] && w.Budget != nil && !e.deletes {
		why, again = w.Budget(id)
	}
	alreadyRefused := e.refused
	switch e.refused = why != "" && again; {
	case why == "":
		w.evictLate(id)
	case !again:
		delete(w.evictions, id)
	case alreadyRefused:
		return
	}
	w.send("evict/"+string(id), func() { w.Step(core.Evicted{ID: id, Err: why, Again: again}) })
}

// evictLate starts the deletion of a member, regardless of which scheduler instance ordered it.
func (w *World) evictLate(id gang.PodID) {
	if w.Members[id] != nil && !w.Dying[id] {
		w.Terminate(string(id))
	}
}

func (w *World) setNotice(d core.SetNotice) {
	w.send("evict/"+string(d.Pod), func() {
		if mem := w.Members[d.Pod]; mem != nil {
			mem.Notice, mem.Checkpointed = d.Notice, mem.Checkpointed && !d.Notice.IsZero()
			mem.NoticeHidden = false
			w.SendPod(d.Pod)
		}
	})
}

// IsEvicting reports whether an eviction of a member is in progress.
func (w *World) IsEvicting(id gang.PodID) bool { return w.evictions[id] != nil }

// RetryEvictions retries the evictions that were refused.
func (w *World) RetryEvictions() {
	for _, id := range ordered.Keys(w.evictions) {
		if e := w.evictions[id]; e.refused {
			w.send("evict/"+string(id), func() { w.tryEviction(id, e) })
		}
	}
	if !w.Async {
		w.DeliverAll()
	}
}

// SetBudget sets how many more pods of a disruption budget may be evicted.
func (w *World) SetBudget(name string, allowed int) {
	w.Budgets[name] = allowed
	w.post("budget/"+name, core.BudgetSet{Name: name, Allowed: allowed})
}

// RemoveBudget removes a disruption budget.
func (w *World) RemoveBudget(name string) {
	delete(w.Budgets, name)
	w.post("budget/"+name, core.BudgetGone{Name: name})
}
