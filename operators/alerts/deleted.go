package alerts

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/alerts/deliver"
	"muster.sh/muster/operators/alerts/plan"
)

// firingRule is the last known state of a rule that has alerts.
type firingRule struct {
	*entry
	last *v1alpha1.AlertRule
}

func (r *reconciler) rememberIfFiring(e *entry, ar *v1alpha1.AlertRule) {
	if key := client.ObjectKeyFromObject(ar); len(ar.Status.Alerts) > 0 {
		r.firing.Store(key, &firingRule{e, ar})
	} else {
		r.firing.Delete(key)
	}
}

// reconcileDeleted resolves the alerts of a deleted rule, so that receivers close their incidents. The state is only in memory, because
// a finalizer would block the deletion of namespaces while the operators are down.
func (r *reconciler) reconcileDeleted(ctx context.Context, key client.ObjectKey) ctrl.Result {
	r.targets.Delete(key)
	if stored, wasFiring := r.firing.Load(key); wasFiring {
		f := stored.(*firingRule)
		f.last = f.last.DeepCopy() // Running attempts read the previous copy.
		r.dispatcher.collect(f.last)
		plan.NewStep(f.last, f.Rule.Rule, f.destinations, r.now()).ResolveAll()
		if attempts, _ := r.allowedAttempts(ctx, f.last); len(attempts) > 0 {
			return r.startDeliveries(f.last, attempts, func(n *v1alpha1.AlertNotification) *deliver.Message {
				m := r.message(r.running, f.entry, n, 0)
				m.Condition += " (the rule was deleted)"
				return m
			})
		}
	}
	r.firing.Delete(key)
	r.dispatcher.collect(&v1alpha1.AlertRule{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}})
	return ctrl.Result{}
}
