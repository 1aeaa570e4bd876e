package effects

import (
	"context"
	"fmt"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/scheduler/core"
)

// withinBudget is the condition of a Queue that has a budget. Its reason is also the reason of the event about a change.
const withinBudget = "WithinBudget"

// budgetCondition returns the condition of a queue, or the zero value if it has no budget. The message has no figures that
// change, so that the status is rarely written.
func budgetCondition(r *core.QueueRecord) metav1.Condition {
	const nearly = 0.8
	c := metav1.Condition{Type: withinBudget, Status: metav1.ConditionTrue, Reason: withinBudget}
	hours := fmt.Sprintf("its %g GPU hours for this month", r.Budget)
	switch {
	case r.Budget == 0:
		return metav1.Condition{}
	case r.Spent >= r.Budget:
		c.Status, c.Reason = metav1.ConditionFalse, "BudgetUsedUp"
		c.Message = "the queue has used " + hours + ", so other queues go first when it borrows; running jobs continue"
	case r.Spent >= nearly*r.Budget:
		c.Reason, c.Message = "BudgetNearlyUsed", "the queue has used at least 80% of "+hours
	default:
		c.Message = "the queue has used less than 80% of " + hours
	}
	return c
}

func setBudgetCondition(conditions *[]metav1.Condition, c metav1.Condition, now time.Time) {
	if c.LastTransitionTime = metav1.NewTime(now); c.Type == "" {
		meta.RemoveStatusCondition(conditions, withinBudget)
	} else {
		meta.SetStatusCondition(conditions, c)
	}
}

// reportBudget sends a warning if a queue reaches a threshold that its status does not show yet.
func (q *queueStatuses) reportBudget(ctx context.Context, found *unstructured.Unstructured, old queueStatus, c metav1.Condition) error {
	before := meta.FindStatusCondition(old.Conditions, withinBudget)
	isKnown := q.written[found.GetName()].budget.Reason == c.Reason || before != nil && before.Reason == c.Reason
	if isKnown || c.Type == "" || c.Reason == withinBudget {
		return nil
	}
	e := objectEvent{about: referenceTo(found), kind: v1.EventTypeWarning, reason: c.Reason, note: c.Message, at: q.Clock.Now()}
	return q.sendEvent(ctx, e)
}

func referenceTo(u *unstructured.Unstructured) v1.ObjectReference {
	return v1.ObjectReference{APIVersion: u.GetAPIVersion(), Kind: u.GetKind(), Name: u.GetName(), UID: u.GetUID()}
}
