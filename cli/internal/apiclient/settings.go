package apiclient

import (
	"cmp"
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	config "muster.sh/muster/api/config/v1alpha1"
)

// SchedulerSettings are the settings of the scheduler that the chart publishes.
type SchedulerSettings struct {
	Name            string
	BindsNamespaces bool
	// Image is Muster's own image, or "" if it is unknown.
	Image string
}

// SchedulerSettings returns the published settings, or the defaults. It reads them once.
func (c *Cluster) SchedulerSettings(ctx context.Context) (SchedulerSettings, error) {
	if known := c.settings.Load(); known != nil {
		return *known, nil
	}
	var published corev1.ConfigMap
	err := c.Get(ctx, types.NamespacedName{Namespace: metav1.NamespacePublic, Name: "muster-scheduler"}, &published)
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
		return SchedulerSettings{}, err
	}
	s := SchedulerSettings{
		Name:            cmp.Or(published.Data["schedulerName"], config.NewSchedulerConfiguration().SchedulerName),
		BindsNamespaces: published.Data["bindNamespaces"] == "true", Image: published.Data["image"],
	}
	c.settings.Store(&s)
	return s, nil
}
