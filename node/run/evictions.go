package run

import (
	"context"
	"fmt"
	"maps"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	corev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/kubelet"
	"muster.sh/muster/internal/kube/nodeeviction"
)

// podsToEvict returns the pods that cannot continue on this node.
func podsToEvict(gpus []devices.GPU, held kubelet.Holdings) map[types.NamespacedName]nodeeviction.Reason {
	reasons := map[types.NamespacedName]nodeeviction.Reason{}
	for _, g := range gpus {
		if g.Health.Lost {
			for _, pod := range podsOf(held, deviceIDs(g)) {
				reasons[pod] = nodeeviction.GPULost
			}
		}
	}
	return reasons
}

// RequestEvictions asks the scheduler to evict the pods that are given by name or by UID, and withdraws all other requests
// of this node.
func (n *ownNode) RequestEvictions(
	ctx context.Context, api corev1.PodsGetter, pods map[types.NamespacedName]nodeeviction.Reason, byUID nodeeviction.Requests,
) error {
	requests := nodeeviction.Requests{}
	maps.Copy(requests, byUID)
	for name, reason := range pods {
		switch pod, err := api.Pods(name.Namespace).Get(ctx, name.Name, metav1.GetOptions{}); {
		case apierrors.IsNotFound(err):
		case err != nil:
			return fmt.Errorf("get the pod for an eviction request: %w", err)
		case pod.Spec.NodeName == n.name && pod.Status.StartTime != nil: // Otherwise it is a replacement with the same name.
			requests[pod.UID] = reason
		}
	}
	var stored nodeeviction.Requests
	if last := n.known.Load(); last != nil {
		stored = last.evictions
	}
	if maps.Equal(stored, requests) {
		return nil
	}
	patch, err := requests.Patch()
	if err != nil {
		return err
	}
	node, err := n.nodes.Patch(ctx, n.name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		return fmt.Errorf("request evictions: %w", err)
	}
	n.remember(&node.ObjectMeta)
	return nil
}
