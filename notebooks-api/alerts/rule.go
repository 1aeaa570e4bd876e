package alerts

import (
	"time"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/metrics/alertspec"
)

// AlertRule is an AlertRule in a response.
type AlertRule struct {
	ID        string    `json:"id" example:"team.shop-memory" doc:"The rule's ID, in the form NAMESPACE.NAME."`
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	Created   time.Time `json:"created"`
	alertspec.Options
	Condition     string              `json:"condition" example:"average memory use above 50% for 5m" doc:"The condition as a phrase."`
	State         string              `json:"state,omitempty" enum:"OK,Pending,Firing,NoData,Unavailable,Invalid" doc:"Omitted until the controller has checked the rule."`
	Message       string              `json:"message,omitempty" doc:"Explains the state, and reports failed deliveries."`
	Value         string              `json:"value,omitempty" example:"62%" doc:"The current value with its unit. For several workloads, the most extreme value."`
	SilencedUntil time.Time           `json:"silencedUntil,omitzero" required:"false" doc:"The end of the rule's silence. Omitted if the rule is not silenced."`
	Alerts        []FiringAlert       `json:"alerts" doc:"The workloads for which the rule is firing."`
	Notifications []AlertNotification `json:"notifications" doc:"The latest notifications, newest first."`
	Warnings      []string            `json:"warnings,omitempty" doc:"Reasons why the rule may have no effect."`
}

// AlertRuleList is the rules of a namespace.
type AlertRuleList struct {
	Items []AlertRule `json:"items"`
}

// FiringAlert is a period during which a rule fires for one workload.
type FiringAlert struct {
	Workload string    `json:"workload" example:"service/shop"`
	UID      string    `json:"uid" doc:"The UID of the workload's object."`
	Since    time.Time `json:"since"`
	Value    string    `json:"value,omitempty" doc:"The workload's value with its unit, at the time of the notification."`
}

// AlertNotification is a message with the result of each delivery.
type AlertNotification struct {
	ID         string          `json:"id" doc:"The ID that the message shows. A repeated message has the same ID."`
	Type       string          `json:"type" enum:"Firing,Resolved,Test"`
	Time       time.Time       `json:"time"`
	Alerts     []FiringAlert   `json:"alerts"`
	Deliveries []AlertDelivery `json:"deliveries" doc:"One entry for each mail address, and for each other channel."`
}

// AlertDelivery is the delivery of a notification to one destination.
type AlertDelivery struct {
	Channel   string `json:"channel"`
	Recipient string `json:"recipient,omitempty" doc:"The mail address, if the channel sends mail."`
	Result    string `json:"result" enum:"Pending,Sent,Failed" doc:"A pending delivery is attempted again. A failed delivery is not."`
	Attempts  int32  `json:"attempts"`
	Message   string `json:"message,omitempty" doc:"The error of the last attempt."`
}

func ruleOf(rule *v1alpha1.AlertRule) AlertRule {
	spec, status := &rule.Spec, &rule.Status
	view := AlertRule{
		ID: rule.Namespace + "." + rule.Name, Namespace: rule.Namespace, Name: rule.Name, Created: rule.CreationTimestamp.UTC(),
		Options: alertspec.Options{
			Target: &spec.Target, Metric: &spec.Metric, Aggregation: ifSet(spec.Aggregation), Comparison: ifSet(string(spec.Comparison)),
			For: ifSet(spec.For), Description: ifSet(spec.Description), Recipients: spec.Recipients, Channels: spec.Channels,
		},
		Condition: alertspec.Condition(rule), State: string(status.State), Message: status.Message, Value: status.Value,
		SilencedUntil: alertspec.SilencedUntil(rule).UTC(), Alerts: alertsOf(status.Alerts), Notifications: []AlertNotification{},
	}
	if spec.Threshold != nil {
		view.Threshold = new(spec.Threshold.String())
	}
	if warning := alertspec.Warning(rule); warning != "" {
		view.Warnings = []string{warning}
	}
	for i := range status.Notifications {
		view.Notifications = append(view.Notifications, notificationOf(&status.Notifications[i]))
	}
	return view
}

func ifSet(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

func alertsOf(alerts []v1alpha1.Alert) []FiringAlert {
	views := make([]FiringAlert, len(alerts))
	for i, a := range alerts {
		views[i] = FiringAlert{a.Workload, string(a.UID), a.Since.UTC(), a.Value}
	}
	return views
}

func notificationOf(n *v1alpha1.AlertNotification) AlertNotification {
	view := AlertNotification{n.ID, string(n.Type), n.Time.UTC(), alertsOf(n.Alerts), make([]AlertDelivery, len(n.Deliveries))}
	for i, d := range n.Deliveries {
		view.Deliveries[i] = AlertDelivery{d.Channel, d.Recipient, string(d.Result), d.Attempts, d.Message}
	}
	return view
}
