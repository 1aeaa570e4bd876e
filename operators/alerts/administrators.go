package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/alerts/deliver"
	"muster.sh/muster/operators/alerts/plan"
)

// outageRule names the built-in rule that notifies the administrators. It has no namespace and no object.
var outageRule = client.ObjectKey{Name: "alerting-outage"}

// The ConfigMap in the operators' namespace, and its key, that hold the status of outageRule.
const outageConfigMap, outageKey = "muster-operators-alerts", "status"

// reconcileOutage notifies the administrators once when an outage starts, and once when it ends.
func (r *reconciler) reconcileOutage(ctx context.Context) (ctrl.Result, error) {
	stored := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: r.config.LeaderElection.ResourceNamespace, Name: outageConfigMap}}
	if err := r.client.Get(ctx, client.ObjectKeyFromObject(stored), stored); client.IgnoreNotFound(err) != nil {
		return ctrl.Result{}, fmt.Errorf("read the notifications for administrators: %w", err)
	}
	ar := &v1alpha1.AlertRule{ObjectMeta: metav1.ObjectMeta{Name: outageRule.Name}}
	_ = json.Unmarshal([]byte(stored.Data[outageKey]), &ar.Status) // A missing or damaged status starts empty.
	before := ar.Status.DeepCopy()
	r.dispatcher.collect(ar)

	last := r.monitor.latest.Load()
	outbox := plan.Outbox{Status: &ar.Status, Subject: outageRule.Name, Destinations: r.administrators, Now: r.now()}
	if h := last.components; h.problem != "" && len(ar.Status.Alerts) == 0 {
		ar.Status.Alerts = []v1alpha1.Alert{{Workload: h.problem, Since: metav1.NewTime(h.since.Truncate(time.Second))}}
		outbox.Add(v1alpha1.NotificationFiring, ar.Status.Alerts)
	} else if last.survey != nil && h.settled(last.survey.time) {
		outbox.Add(v1alpha1.NotificationResolved, ar.Status.Alerts)
		ar.Status.Alerts = nil
	}
	outbox.Trim()

	if equality.Semantic.DeepEqual(before, &ar.Status) {
		return r.startDeliveries(ar, plan.Attempts(&ar.Status), func(n *v1alpha1.AlertNotification) *deliver.Message {
			return newMessage(n, ar.Name, "AlertRules cannot be evaluated", r.config.Alerts.Administrators.Recipients)
		}), nil
	}
	text, err := json.Marshal(ar.Status)
	if err != nil {
		return ctrl.Result{}, err
	}
	if stored.Data = map[string]string{outageKey: string(text)}; stored.ResourceVersion == "" {
		err = r.client.Create(ctx, stored)
	} else {
		err = r.client.Update(ctx, stored)
	}
	if err != nil {
		return ctrl.Result{}, fmt.Errorf("store the notifications for administrators: %w", err)
	}
	return ctrl.Result{RequeueAfter: time.Millisecond}, nil
}
