package run

import (
	"context"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// imageNeeds returns the image needs of the gangs. It first waits until the state that existed at startup is loaded.
func (e *engine) imageNeeds(ctx context.Context) ([]core.ImageNeed, error) {
	return queryRecovered(ctx, e, (*core.Machine).ImageNeeds)
}

// prePull returns the progress of a gang's image pre-pull, or nil if the operators have reported none.
func (e *engine) prePull(id gang.ID) *explainv1.PrePull {
	if e.imagePullStatus == nil {
		return nil
	}
	s := e.imagePullStatus(id)
	if s == nil || s.Nodes == 0 {
		return nil
	}
	return &explainv1.PrePull{Nodes: int(s.Nodes), Pulled: int(s.Pulled), Pulling: int(s.Pulling), Problem: s.Problem}
}
