package run

import (
	"context"
	"slices"
	"time"

	v1 "k8s.io/api/core/v1"
	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/utils/ptr"

	"muster.sh/muster/scheduler/gang"
)

// The planner reuses the devices of a pod as soon as the pod ends, but Kubernetes deallocates its resource claims later.
// kube-scheduler also rejects a pod while it allocates a shared claim for another pod. In both cases the member keeps its capacity
// and tries again. Otherwise a later gang would get the devices, or the aborted start would cancel the allocation.

const (
	allocationInterval = 50 * time.Millisecond
	allocationTimeout  = 30 * time.Second
)

// awaitAllocation waits until no allocation is pending for the claims that a pod names. It returns false if none was pending,
// or if the wait timed out.
func awaitAllocation(ctx context.Context, tracker fwk.ResourceClaimTracker, pod *v1.Pod) bool {
	isPending := func(c v1.PodResourceClaim) bool {
		claim, err := tracker.Get(pod.Namespace, ptr.Deref(c.ResourceClaimName, ""))
		return err == nil && tracker.GetPendingAllocation(claim.UID) != nil
	}
	return slices.ContainsFunc(pod.Spec.ResourceClaims, isPending) &&
		wait.PollUntilContextTimeout(ctx, allocationInterval, allocationTimeout, false, func(context.Context) (bool, error) {
			return !slices.ContainsFunc(pod.Spec.ResourceClaims, isPending), nil
		}) == nil
}

// awaitDeallocation waits until the claims of ended pods on a node are deallocated. It returns false if there were no such
// claims, or if the wait timed out.
func (f *failures) awaitDeallocation(ctx context.Context, tracker fwk.ResourceClaimTracker, node string) bool {
	claims, err := tracker.List()
	claims = slices.DeleteFunc(claims, func(c *resourceapi.ResourceClaim) bool { return !f.isAbandoned(c, node) })
	if err != nil || len(claims) == 0 {
		return false
	}
	return wait.PollUntilContextTimeout(ctx, allocationInterval, allocationTimeout, false, func(context.Context) (bool, error) {
		claims = slices.DeleteFunc(claims, func(c *resourceapi.ResourceClaim) bool {
			now, err := tracker.Get(c.Namespace, c.Name)
			return err != nil || !f.isAbandoned(now, node)
		})
		return len(claims) == 0, nil
	}) == nil
}

// isAbandoned reports whether a claim might hold devices of a node, although all of its pods have ended.
func (f *failures) isAbandoned(c *resourceapi.ResourceClaim, node string) bool {
	if c.Status.Allocation == nil || len(c.Status.ReservedFor) == 0 || namesOtherNode(c.Status.Allocation.NodeSelector, node) {
		return false
	}
	return !slices.ContainsFunc(c.Status.ReservedFor, func(user resourceapi.ResourceClaimConsumerReference) bool {
		p := f.pod(gang.PodID(user.UID))
		return user.Resource != "pods" || p != nil && p.Status.Phase != v1.PodSucceeded && p.Status.Phase != v1.PodFailed
	})
}

// namesOtherNode recognizes the selector that the allocator writes for node-local devices.
func namesOtherNode(s *v1.NodeSelector, node string) bool {
	return s != nil && len(s.NodeSelectorTerms) == 1 &&
		slices.ContainsFunc(s.NodeSelectorTerms[0].MatchFields, func(r v1.NodeSelectorRequirement) bool {
			return r.Operator == v1.NodeSelectorOpIn && !slices.Contains(r.Values, node)
		})
}
