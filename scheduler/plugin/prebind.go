package plugin

import (
	"context"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/profile"
)

// guarded is a profile of kube-scheduler that takes nothing for a gang that may yet not start.
// Its PreBind plugins bind volumes, have them provisioned, and allocate resource claims, and
// nobody undoes that when the gang is turned back. So they do nothing for a member before
// every member of its gang's minimum has a node.
//
// The wait is here because only PreBindPreFlight tells whether there is anything to do, and
// kube-scheduler asks all PreBind plugins at once. A PreBind plugin of ours ahead of the
// others, or a Permit plugin, would have every member wait, with volumes or without.
type guarded struct {
	framework.Framework
	latch *Latch
}

// Guard has the PreBind plugins of all profiles wait for gangs. It is called before the
// informers start.
func Guard(profiles profile.Map, latch *Latch) error {
	for name, p := range profiles {
		if err := indexClaims(p.SharedInformerFactory()); err != nil {
			return err
		}
		profiles[name] = guarded{p, latch}
	}
	return nil
}

// RunPostFilterPlugins runs none where our PreFilter has refused a member: that of others has not
// run then, and kube-scheduler would log as an error that they miss what it leaves them.
func (g guarded) RunPostFilterPlugins(ctx context.Context, state fwk.CycleState, pod *v1.Pod, nodes fwk.NodeToStatusReader) (*fwk.PostFilterResult, *fwk.Status) {
	if c, err := cycleOf(state); err == nil && c.refused {
		return nil, fwk.NewStatus(fwk.Unschedulable)
	}
	return g.Framework.RunPostFilterPlugins(ctx, state, pod, nodes)
}

// RunPreBindPlugins runs in the binding cycle of one pod, where it keeps no other waiting.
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
	// Members that share an unbound claim all try to bind it, and all but one get a conflict.
	g.awaitSharedClaims(ctx, pod, c.place.Epoch)
	return endedBy(&Refusal{Stale: true, ClaimChanged: true, Reason: status.Message()})
}
