package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
)

var alertRules = v1alpha1.GroupVersion.WithResource("alertrules")

// alertChecks use the metrics of the chart's vmalert and Alertmanager.
var alertChecks = []storeCheck{
	{`max_over_time(vmalert_config_last_reload_successful{job="muster-vmalert"}[30s]) == 0`, "", Finding{
		Level: Fault, Problem: "vmalert cannot fetch the rules from the operators, so new AlertRules may not fire.",
		Fix: "Check that the operators are running, and that NetworkPolicies let vmalert reach their port 10266.",
	}},
	{`increase(alertmanager_notification_requests_failed_total{job="muster-alertmanager",integration="webhook"}[1m]) > 0`, "", Finding{
		Level: Warning, Problem: "Alertmanager could not post alerts in the last minute.",
		Fix: "Read the log of Alertmanager. Check that the operators are running, and that NetworkPolicies let it reach their port 10264.",
	}},
}

// alerts checks that AlertRules are evaluated, and that their notifications are delivered.
func (e *examination) alerts(ctx context.Context) ([]Finding, error) {
	found, err := e.checkAlertRules(ctx)
	if err != nil {
		return found, err
	}
	all, err := e.installations()
	for _, in := range all {
		address := in.Alerts.AlertmanagerURL
		if address == "" {
			continue
		}
		if _, err := e.get(ctx, in.namespace, strings.TrimSuffix(address, "/")+"/-/ready", ""); err != nil {
			found = append(found, requestFailed("Alertmanager", address, err,
				"Start Alertmanager, or correct the chart value alerts.alertmanagerURL."))
		}
		if len(in.Alerts.Channels) == 0 {
			found = append(found, Finding{
				Level: Warning, Problem: "Alerts are enabled, but there is no channel for their notifications.",
				Fix: "Set the chart value alerts.channels. In a local cluster without --platform, use --alerts-config.",
			})
		}
		failed, _ := e.runStoreChecks(ctx, in, alertChecks) // The check Metrics reports an unreachable store.
		found = append(found, failed...)
	}
	return found, err
}

func (e *examination) checkAlertRules(ctx context.Context) ([]Finding, error) {
	objects, err := e.Objects.Resource(alertRules).List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var unavailable, undelivered []string
	for i := range objects.Items {
		rule := &v1alpha1.AlertRule{}
		lenient.Decode(&objects.Items[i], rule)
		if rule.Status.State == v1alpha1.AlertUnavailable {
			unavailable = append(unavailable, klog.KObj(rule).String())
		}
		all := slices.DeleteFunc(rule.Status.Notifications, func(n v1alpha1.AlertNotification) bool {
			return n.Type == v1alpha1.NotificationTest // The sender of a test sees its result.
		})
		if len(all) > 0 && slices.ContainsFunc(all[0].Deliveries, hasFailed) {
			undelivered = append(undelivered, klog.KObj(rule).String())
		}
	}
	const fix = "The status of each rule has the cause: kubectl -n NAMESPACE describe alertrule NAME"
	var found []Finding
	if len(unavailable) > 0 {
		problem := fmt.Sprintf("These AlertRules are not evaluated: %s.", list(unavailable))
		found = append(found, Finding{Level: Fault, Problem: problem, Fix: fix})
	}
	if len(undelivered) > 0 {
		problem := fmt.Sprintf("The last notification of these AlertRules has not reached every receiver: %s.", list(undelivered))
		found = append(found, Finding{Level: Warning, Problem: problem, Fix: fix})
	}
	return found, nil
}

func hasFailed(d v1alpha1.AlertDelivery) bool {
	return d.Result != v1alpha1.DeliverySent && d.Message != ""
}
