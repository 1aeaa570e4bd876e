package core

import (
	"slices"
	"strings"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

// describeBorrower names the queue that has borrowed capacity to which the gang's queue is entitled, and explains why
// that capacity cannot be reclaimed. The result is empty if there is no such borrower. strict is the query that found
// no victims. If a disruption budget or a non-reclaimable queue protects a pod, describeBorrower repeats that query
// without those protections.
func (m *Machine) describeBorrower(g *group, strict *preemption.Query) gang.Words {
	if strict.Undone {
		return gang.Words{
			Summary:  "waiting for capacity that it has lost to another job",
			Evidence: []string{"Reclaiming it would start a cycle of evictions."},
			Fix:      "Wait for pods to end, or ask an administrator to raise the queue's deserved amounts.",
		}
	}
	if m.queues.AllReclaimable() && !strict.HasBudgets() && !strict.AfterPromise && !strict.NonPreemptible {
		return gang.Words{}
	}
	q := *strict
	q.Units, q.MaxTries = nil, 0
	m.addReclaimable(g, g.queueEntry(), &q, true)
	if guarded := q.LiftBudgets(); len(q.Units) == len(strict.Units) && !guarded {
		return gang.Words{} // neither a budget nor a queue is the obstacle
	}
	isFixed := func(u preemption.Unit) bool { return u.Whole && m.groups[u.Gang].isNonPreemptible() }
	found, ok := q.Find(m.book)
	if !ok {
		return gang.Words{}
	}
	if slices.ContainsFunc(found.Units, isFixed) { // Prefer an obstacle that someone can lift.
		q.Units = slices.DeleteFunc(q.Units, isFixed)
		if found, ok = q.Find(m.book); !ok {
			return gang.Words{Summary: "waiting for capacity that a non-preemptible job uses", Fix: "Wait, or ask for fewer or smaller pods."}
		}
	}
	switch kept, budget := strict.Rights.(*preemption.ReclaimRights).FirstKept(found.Units, m.budgets); {
	case kept == nil && strict.AfterPromise:
		return gang.Words{
			Summary:  "waiting for capacity that was promised to another job",
			Evidence: []string{"The jobs that were waiting at a promised start cannot reclaim from that job."},
			Fix:      "Wait for pods to end.",
		}
	case kept == nil:
		return gang.Words{}
	case budget == "":
		return gang.NotReclaimable(kept.Loss.Queue)
	default:
		w := gang.KeptByBudget(kept.Loss.Queue, g.budgetName(budget), m.budgets[budget], m.budgetsHoldUntil(g.blockedSince))
		if kept.Loss.Queue == g.queueName() {
			w.Summary = "waiting to preempt pods that a disruption budget protects"
		}
		return w
	}
}

// budgetName returns the name of a disruption budget as shown to a gang, or "" if the budget belongs to another tenant.
func (g *group) budgetName(budget string) string {
	if namespace, name, _ := strings.Cut(budget, "/"); namespace == g.decl.Owner.Namespace {
		return name
	}
	return ""
}
