// Package alerts is the controller for AlertRules.
package alerts

import (
	ctrl "sigs.k8s.io/controller-runtime"

	config "muster.sh/muster/api/config/v1alpha1"
)

// AddToManager adds the AlertRule controller.
func AddToManager(ctrl.Manager, *config.OperatorsConfiguration) error { return nil }
