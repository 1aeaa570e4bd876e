package alerts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/alerts/deliver"
	"muster.sh/muster/operators/alerts/plan"
)

// reconciler updates the status of AlertRules, and delivers the notifications in the status.
type reconciler struct {
	config *config.OperatorsConfiguration
	// client bypasses the cache.
	client client.Client
	events events.EventRecorder
	now    func() time.Time

	catalog    *catalog
	monitor    *monitor
	dispatcher *dispatcher
	budget     *budget
	// administrators are the destinations for outages.
	administrators []v1alpha1.AlertDelivery
	// targets holds a targetLookup for each rule that has needed one.
	targets sync.Map
	// firing holds a *firingRule for each rule that has alerts.
	firing sync.Map

	// running ends with the controller, and enqueue requests a reconciliation. Both are set before the first one.
	running context.Context
	enqueue func(client.ObjectKey)
}

func (r *reconciler) watches(namespace string) bool {
	return namespace != "" && (len(r.config.Namespaces) == 0 || slices.Contains(r.config.Namespaces, namespace))
}

// poll takes a new snapshot, and enqueues all rules.
func (r *reconciler) poll(ctx context.Context) {
	rules, err := r.catalog.accepted(ctx)
	if err != nil {
		return // The controller is stopping.
	}
	r.monitor.poll(ctx, rules, r.now())
	list := &v1alpha1.AlertRuleList{}
	if r.catalog.cache.List(ctx, list, client.UnsafeDisableDeepCopy) != nil {
		return
	}
	if len(r.administrators) > 0 && r.monitor.enabled() {
		r.enqueue(outageRule)
	}
	for i := range list.Items {
		r.enqueue(client.ObjectKeyFromObject(&list.Items[i]))
	}
	countStates(list.Items)
}

// Reconcile either updates the status, or starts the deliveries of a status that is up to date. A message is therefore
// stored before it is sent.
func (r *reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	if request.NamespacedName == outageRule {
		return r.reconcileOutage(ctx)
	}
	ar := &v1alpha1.AlertRule{}
	if err := r.catalog.cache.Get(ctx, request.NamespacedName, ar); apierrors.IsNotFound(err) {
		return r.reconcileDeleted(ctx, request.NamespacedName), nil
	} else if err != nil {
		return ctrl.Result{}, err
	}
	e, err := r.catalog.lookup(ctx, ar)
	if errors.Is(err, errCacheBehind) {
		return ctrl.Result{}, nil // The change causes another reconciliation.
	} else if err != nil {
		return ctrl.Result{}, err
	}
	stored := ar.Status.DeepCopy()
	r.dispatcher.collect(ar)
	if e.err != nil {
		plan.Reject(ar, e.err)
		_, err := r.update(ctx, ar, stored, true)
		return ctrl.Result{}, err
	}

	last := r.monitor.latest.Load()
	o := last.observation(e)
	if o != nil && o.Problem == "" && len(o.Workloads) == 0 {
		o.TargetMissing = r.targetMissing(ctx, e, last)
	}
	_, delay := r.allowedAttempts(ctx, ar)
	step := plan.NewStep(ar, e.Rule.Rule, e.destinations, r.now())
	step.Advance(o, delay)
	r.rememberIfFiring(e, ar)
	if changed, err := r.update(ctx, ar, stored, last.refreshes(e)); changed {
		return ctrl.Result{}, err
	}
	untracked := 0
	if o != nil && len(ar.Status.Alerts) >= plan.MaxAlerts {
		untracked = len(step.Untracked(o))
	}
	attempts, _ := r.allowedAttempts(ctx, ar)
	return r.startDeliveries(ar, attempts, func(n *v1alpha1.AlertNotification) *deliver.Message {
		return r.message(r.running, e, n, untracked)
	}), nil
}

// update stores the status, and reports whether it has changed. A new value alone counts only if refresh is true.
func (r *reconciler) update(ctx context.Context, ar *v1alpha1.AlertRule, stored *v1alpha1.AlertRuleStatus, refresh bool) (bool, error) {
	if !refresh {
		stored.Value = ar.Status.Value
	}
	if equality.Semantic.DeepEqual(stored, &ar.Status) {
		return false, nil
	}
	err := r.client.Status().Update(ctx, ar)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return true, nil // The other change causes another reconciliation.
	}
	return true, err
}

// allowedAttempts returns the attempts within the namespace's limit, and the reason why others wait.
func (r *reconciler) allowedAttempts(ctx context.Context, ar *v1alpha1.AlertRule) (allowed []plan.Attempt, delay string) {
	for _, a := range plan.Attempts(&ar.Status) {
		if r.budget.allow(ctx, ar.Namespace, a.Notification, r.now()) {
			allowed = append(allowed, a)
		} else {
			delay = fmt.Sprintf("notifications are delayed, because the namespace has reached its limit of %d per hour", r.budget.perHour)
		}
	}
	return allowed, delay
}

// startDeliveries starts the attempts that are due, and requests a reconciliation for the next one.
func (r *reconciler) startDeliveries(
	ar *v1alpha1.AlertRule, attempts []plan.Attempt, compose func(*v1alpha1.AlertNotification) *deliver.Message,
) ctrl.Result {
	var result ctrl.Result
	messages := map[*v1alpha1.AlertNotification]func() *deliver.Message{}
	for _, a := range attempts {
		if wait := a.Due.Sub(r.now()); wait > 0 {
			if result.RequeueAfter == 0 || wait < result.RequeueAfter {
				result.RequeueAfter = wait
			}
			continue
		}
		if messages[a.Notification] == nil {
			messages[a.Notification] = sync.OnceValue(func() *deliver.Message { return compose(a.Notification) })
		}
		r.dispatcher.start(r.running, ar, a, messages[a.Notification])
	}
	return result
}

// finished reports the result of an attempt, and requests the reconciliation that stores it.
func (r *reconciler) finished(ar *v1alpha1.AlertRule, to *v1alpha1.AlertDelivery, err error) {
	result := "sent"
	if err != nil {
		result = "failed"
		ctrl.Log.WithName("alerts").Info("cannot deliver a notification",
			"namespace", ar.Namespace, "rule", ar.Name, "channel", to.Channel, "error", err)
		if ar.Namespace != "" && (to.Attempts == 0 || deliver.IsPermanent(err)) {
			// The recorder merges events with the same action, and would drop the note about a second destination.
			action := fmt.Sprintf("Notify %.100s", plan.Destination(to))
			r.events.Eventf(ar, nil, corev1.EventTypeWarning, "DeliveryFailed", action, "Cannot notify %s: %.150s", plan.Destination(to), err)
		}
	}
	deliveriesTotal.WithLabelValues(to.Channel, result).Inc()
	r.enqueue(client.ObjectKeyFromObject(ar))
}

// targetLookup records whether the workload that a rule names was missing in a round of polls.
type targetLookup struct {
	target  v1alpha1.AlertTarget
	round   int
	missing bool
}

// targetMissing reports whether a rule names a workload that does not exist. It asks the API server only as often as
// the rule's value is refreshed.
func (r *reconciler) targetMissing(ctx context.Context, e *entry, last *snapshot) bool {
	key, target := client.ObjectKeyFromObject(e.Object), e.Object.Spec.Target
	if target.Name == "" {
		return false
	}
	cached, _ := r.targets.Load(key)
	if known, _ := cached.(targetLookup); known.target == target && (known.round == last.round || !last.refreshes(e)) {
		return known.missing
	}
	kind, object := jobview.Named(target.Kind), &metav1.PartialObjectMetadata{}
	object.SetGroupVersionKind(kind.Version.WithKind(kind.API))
	err := r.client.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: target.Name}, object)
	missing := apierrors.IsNotFound(err) || meta.IsNoMatchError(err)
	r.targets.Store(key, targetLookup{target, last.round, missing})
	return missing
}
