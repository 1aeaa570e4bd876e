package apiclient

import (
	"context"
	"net/http"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/metrics/alertspec"
	"muster.sh/muster/internal/metrics/metricsapi"
)

const alertsPath = "/v1/alerts"

// AlertRules has the methods of [alertspec.Client], which the server runs. They update their argument from Objects.
type AlertRules struct {
	*Server
	Objects client.Reader
}

// Create creates a rule.
func (s AlertRules) Create(ctx context.Context, rule *v1alpha1.AlertRule, o *alertspec.Options) error {
	return s.reread(ctx, rule, s.do(ctx, call{Method: http.MethodPost, Path: alertsPath, Body: struct {
		objectName
		*alertspec.Options
	}{nameOf(rule), o}}, nil))
}

// Change applies options to a rule.
func (s AlertRules) Change(ctx context.Context, rule *v1alpha1.AlertRule, o *alertspec.Options) error {
	return s.reread(ctx, rule, s.do(ctx, call{Method: http.MethodPatch, Path: objectPath(alertsPath, rule), Body: o}, nil))
}

// Silence suppresses a rule's notifications. The duration 0 ends a silence.
func (s AlertRules) Silence(ctx context.Context, rule *v1alpha1.AlertRule, duration time.Duration) error {
	if duration == 0 {
		return s.reread(ctx, rule, s.act(ctx, objectPath(alertsPath, rule), "unsilence", nil, nil))
	}
	return s.reread(ctx, rule, s.act(ctx, objectPath(alertsPath, rule), "silence", map[string]string{"for": duration.String()}, nil))
}

// Test sends a test notification.
func (s AlertRules) Test(ctx context.Context, rule *v1alpha1.AlertRule) (*v1alpha1.AlertNotification, error) {
	test := &v1alpha1.AlertNotification{}
	return test, s.act(ctx, objectPath(alertsPath, rule), "test", nil, test)
}

// Delete deletes a rule.
func (s AlertRules) Delete(ctx context.Context, rule *v1alpha1.AlertRule) error {
	return s.do(ctx, call{Method: http.MethodDelete, Path: objectPath(alertsPath, rule)}, nil)
}

// reread reads a changed rule, or converts the error of the change.
func (s AlertRules) reread(ctx context.Context, rule *v1alpha1.AlertRule, err error) error {
	if err != nil {
		return withField(err)
	}
	key := client.ObjectKeyFromObject(rule)
	*rule = v1alpha1.AlertRule{}
	return s.Objects.Get(ctx, key, rule)
}

// PreviewAlerts returns when a rule would have fired in the last day.
func (s *Server) PreviewAlerts(ctx context.Context, rule *v1alpha1.AlertRule) (*metricsapi.AlertPreview, error) {
	preview := &metricsapi.AlertPreview{}
	return preview, s.do(ctx, call{Method: http.MethodPost, Path: metricsapi.PreviewPath, Body: metricsapi.NewPreviewRequest(rule)}, preview)
}
