package deliver

import (
	"time"

	"muster.sh/muster/api/v1alpha1"
)

// webhookMessage is the body of a request to a webhook. docs/admin/alerts.md describes it.
type webhookMessage struct {
	ID          string                         `json:"id"`
	Type        v1alpha1.AlertNotificationType `json:"type"`
	Time        time.Time                      `json:"time"`
	Namespace   string                         `json:"namespace"`
	Rule        string                         `json:"rule"`
	Condition   string                         `json:"condition"`
	Description string                         `json:"description"`
	Recipients  []string                       `json:"recipients"`
	Alerts      []webhookAlert                 `json:"alerts"`
	Text        string                         `json:"text"`
}

type webhookAlert struct {
	v1alpha1.Alert
	Cause string `json:"cause,omitempty"`
	URL   string `json:"url,omitempty"`
	Pods  []Pod  `json:"pods,omitempty"`
}

func webhookBody(m *linkedMessage) any {
	body := webhookMessage{
		ID: m.ID, Type: m.Type, Time: m.Time.UTC().Truncate(time.Second), Namespace: m.Namespace, Rule: m.Rule, Condition: m.Condition,
		Description: m.Description, Recipients: append([]string{}, m.Recipients...), Alerts: []webhookAlert{},
		Text: m.text(mailLimit, unescaped),
	}
	for _, a := range m.Alerts {
		body.Alerts = append(body.Alerts, webhookAlert{a.Alert, a.Cause, m.link(&a), a.Pods[:min(len(a.Pods), maxPods)]})
	}
	return body
}
