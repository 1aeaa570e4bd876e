package v1alpha1

import (
	"strings"
	"testing"
)

func TestAlertsErrorsNameTheField(t *testing.T) {
	const hook = "{name: a, webhook: {urlFile: /url}}"
	for text, want := range map[string]string{
		"metrics: {url: 'user:secret@store'}":                                          "metrics.url: Invalid value: must be a URL",
		"alerts: {alertmanagerURL: 'alertmanager:9093'}":                               "alerts.alertmanagerURL",
		"alerts: {rulesPort: 10265}":                                                   "alerts.rulesPort",
		"alerts: {prometheusRule: {name: rules}}":                                      "alerts.prometheusRule.namespace",
		"alerts: {mailDomains: ['@example.com']}":                                      "alerts.mailDomains[0]",
		"alerts: {maxRules: -1}":                                                       "alerts.maxRules",
		"alerts: {channels: [{name: a}]}":                                              "alerts.channels[0]: Invalid value: \"a\": must have exactly one",
		"alerts: {channels: [" + hook + "," + hook + "]}":                              "alerts.channels[1].name: Duplicate",
		"alerts: {channels: [{name: a, slack: {}}]}":                                   "alerts.channels[0].slack.urlFile",
		"alerts: {channels: [{name: a, smtp: {server: mail, from: a@b.c}}]}":           "alerts.channels[0].smtp.server",
		"alerts: {channels: [{name: a, smtp: {server: 'm:25', from: a}}]}":             "alerts.channels[0].smtp.from",
		"alerts: {channels: [{name: a, smtp: {server: 'm:25', from: a@b, tls: ssl}}]}": "alerts.channels[0].smtp.tls",
		"alerts: {channels: [" + hook + "], administrators: {channels: [b]}}":          "alerts.administrators.channels[0]",
	} {
		if _, err := ParseOperators([]byte(operatorsHeader + text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", text, err, want)
		}
	}
	c, err := ParseOperators([]byte(operatorsHeader + "alerts: {channels: [" + hook + "], administrators: {channels: [a]}}"))
	if err != nil || c.Alerts.MaxRules != 100 || c.Alerts.MaxNotificationsPerHour != 120 {
		t.Errorf("got %+v, error %v", c, err)
	}
}
