package run

import (
	"context"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/effects"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/source"
)

// colocation returns the inputs for workload classes and lent capacity, or nil if both are disabled.
func (e *engine) colocation(c config.Colocation, in *source.Source) *effects.Colocation {
	if !c.Enabled && !c.Lending {
		return nil
	}
	return &effects.Colocation{Bound: in.BoundMembers, Evictions: in.LentEvictions}
}

func (e *engine) classGrants(ctx context.Context, pods []gang.PodID) ([]core.ClassGrant, error) {
	return queryRecovered(ctx, e, func(m *core.Machine) []core.ClassGrant { return m.ClassGrants(pods) })
}
