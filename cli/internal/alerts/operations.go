package alerts

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/metrics/alertspec"
)

// operations has the methods of [alertspec.Client]. With a kubeconfig, the CLI performs the operations directly on the
// cluster. After "muster login", Muster's server performs them.
type operations interface {
	Create(ctx context.Context, rule *v1alpha1.AlertRule, o *alertspec.Options) error
	Change(ctx context.Context, rule *v1alpha1.AlertRule, o *alertspec.Options) error
	Silence(ctx context.Context, rule *v1alpha1.AlertRule, duration time.Duration) error
	Test(ctx context.Context, rule *v1alpha1.AlertRule) (*v1alpha1.AlertNotification, error)
	Delete(ctx context.Context, rule *v1alpha1.AlertRule) error
}

func operationsFor(c *apiclient.Cluster) operations {
	if c.Server != nil {
		return remoteRules{c}
	}
	return alertspec.Client{Objects: c}
}

const alertsPath = "/v1/alerts"

// remoteRules calls /v1/alerts.
type remoteRules struct{ cluster *apiclient.Cluster }

// Create implements operations.
func (r remoteRules) Create(ctx context.Context, rule *v1alpha1.AlertRule, o *alertspec.Options) error {
	return r.store(ctx, rule, http.MethodPost, alertsPath, struct {
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
		*alertspec.Options
	}{rule.Namespace, rule.Name, o})
}

// Change implements operations.
func (r remoteRules) Change(ctx context.Context, rule *v1alpha1.AlertRule, o *alertspec.Options) error {
	return r.store(ctx, rule, http.MethodPatch, apiclient.ObjectPath(alertsPath, rule), o)
}

// Silence implements operations.
func (r remoteRules) Silence(ctx context.Context, rule *v1alpha1.AlertRule, duration time.Duration) error {
	if duration == 0 {
		return r.store(ctx, rule, http.MethodPost, apiclient.ObjectPath(alertsPath, rule)+":unsilence", nil)
	}
	return r.store(ctx, rule, http.MethodPost, apiclient.ObjectPath(alertsPath, rule)+":silence", map[string]string{"for": duration.String()})
}

// Test implements operations.
func (r remoteRules) Test(ctx context.Context, rule *v1alpha1.AlertRule) (*v1alpha1.AlertNotification, error) {
	test, path := &v1alpha1.AlertNotification{}, apiclient.ObjectPath(alertsPath, rule)+":test"
	return test, r.cluster.Server.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: path}, test)
}

// Delete implements operations.
func (r remoteRules) Delete(ctx context.Context, rule *v1alpha1.AlertRule) error {
	return r.cluster.Server.Do(ctx, apiclient.Request{Method: http.MethodDelete, Path: apiclient.ObjectPath(alertsPath, rule)}, nil)
}

// store sends a request that changes a rule, and reads the changed rule.
func (r remoteRules) store(ctx context.Context, rule *v1alpha1.AlertRule, method, path string, body any) error {
	err := r.cluster.Server.Do(ctx, apiclient.Request{Method: method, Path: path, Body: body}, nil)
	if apiErr := (*apiclient.Error)(nil); errors.As(err, &apiErr) && len(apiErr.Wrong) > 0 {
		return &alertspec.InvalidError{Field: strings.TrimPrefix(apiErr.Wrong[0].Location, "body."), Problem: apiErr.Wrong[0].Message}
	}
	if err != nil {
		return err
	}
	key := client.ObjectKeyFromObject(rule)
	*rule = v1alpha1.AlertRule{}
	return r.cluster.Get(ctx, key, rule)
}
