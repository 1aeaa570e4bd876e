package alerts

import (
	"context"
	"time"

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
		return apiclient.AlertRules{Server: c.Server, Objects: c}
	}
	return alertspec.Client{Objects: c}
}
