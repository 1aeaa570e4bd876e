package plugin

import (
	"context"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/profile"
)

// guarded wraps a kube-scheduler profile so that the profile allocates no volumes or devices for a gang that might
// still fail to start. PreBind plugins bind and provision volumes and allocate resource claims, and these actions are
// not undone if the gang is rejected. guarded therefore delays the PreBind plugins until every required pod of the gang
// has a node.
//
// The delay is implemented in a wrapper because only PreBindPreFlight shows whether a pod has any PreBind work, and
// kube-scheduler calls PreBindPreFlight on all plugins at once. A separate PreBind or Permit plugin would delay every
// pod of the gang, including pods without volumes.
type guarded struct {
	framework.Framework
	latch *Latch
	board Board
}

// Guard wraps all profiles so that their PreBind plugins run only after all required pods of a gang have nodes. Guard
// must be called before the informers start.
func Guard(profiles profile.Map, latch *Latch, board Board) error {
	for name, p := range profiles {
		if err := indexClaims(p.SharedInformerFactory()); err != nil {
			return err
		}
		profiles[name] = guarded{p, latch, board}
	}
	return nil
}

// RunPostFilterPlugins skips all plugins if Muster's PreFilter rejected a member. The PreFilter of other plugins has
// not run in that case, and kube-scheduler would log errors about their missing state.
func (g guarded) RunPostFilterPlugins(
	ctx context.Context, state fwk.CycleState, pod *v1.Pod, nodes fwk.NodeToStatusReader,
) (*fwk.PostFilterResult, *fwk.Status) {
	if c, err := cycleOf(state); err == nil && c.refused {
		return nil, fwk.NewStatus(fwk.Unschedulable)
	}
	return g.Framework.RunPostFilterPlugins(ctx, state, pod, nodes)
}

// RunPreBindPlugins runs the PreBind plugins, and may first wait for the pod's gang. The wait does not block other
// pods, because each pod has its own binding cycle.
func (g guarded) RunPreBindPlugins(ctx context.Context, state fwk.CycleState, pod *v1.Pod, node string) *fwk.Status {
	c, err := cycleOf(state)
	if err != nil {
		return fwk.AsStatus(err)
	}
	if at := c.place; at != nil && !g.latch.isOpen(at.Gang, at.Epoch) {
		hasNone := g.RunPreBindPreFlights(ctx, state, pod, node).IsSkip() // neither volumes nor claims
		if !hasNone && !g.isWaitedFor(pod, at.Epoch) {
			err = g.latch.waitForNodes(ctx, idOf(pod), at.Gang, at.Epoch)
		}
	}
	if err != nil {
		return endedBy(err)
	}
	status := g.Framework.RunPreBindPlugins(ctx, state, pod, node)
	if c.place == nil || !apierrors.IsConflict(status.AsError()) {
		return status
	}
	// If several pods of a gang share an unbound claim, they all try to bind the claim, and all but one of the pods get
	// a conflict error.
	g.awaitSharedClaims(ctx, pod, c.place.Epoch)
	return endedBy(&Refusal{Stale: true, ClaimChanged: true, Reason: status.Message()})
}
