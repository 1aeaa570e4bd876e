package effects

import (
	"context"
	"fmt"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"
	"k8s.io/utils/ptr"
)

// nodeGraceSeconds limits how long a pod keeps its resources after its node has asked for the eviction.
const nodeGraceSeconds = 30

// evictReportedPods evicts the pods that node daemons report.
func (e *Effects) evictReportedPods(ctx context.Context) {
	for id, reason := range e.cfg.NodeEvictions() {
		if p := e.cfg.Pod(id); p != nil {
			e.evictForNode(ctx, p, fmt.Sprintf("node %s reports that %s", p.Spec.NodeName, reason.Describe()))
		}
	}
}

// evictForNode evicts a pod regardless of disruption budgets, and records an event.
func (e *Effects) evictForNode(ctx context.Context, p *v1.Pod, reason string) {
	err := e.evictions.remove(ctx, p, reason, metav1.DeleteOptions{
		Preconditions:      metav1.NewUIDPreconditions(string(p.UID)),
		GracePeriodSeconds: ptr.To(min(ptr.Deref(p.Spec.TerminationGracePeriodSeconds, nodeGraceSeconds), nodeGraceSeconds)),
	})
	if err == nil {
		e.evictions.recordEviction(ctx, p, reason)
	} else if !apierrors.IsNotFound(err) && ctx.Err() == nil {
		klog.FromContext(ctx).Error(err, "Cannot evict a pod for its node", "pod", klog.KObj(p), "reason", reason)
	}
}
