package effects

import (
	"context"
	"fmt"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/kube/nodeeviction"
)

// nodeGraceSeconds limits how long a pod keeps its resources after its node has asked for the eviction.
const nodeGraceSeconds = 30

// shareGraceSeconds is the grace period of a pod that exceeds its share. It is short, because the memory belongs to other pods.
const shareGraceSeconds = 2

// evictReportedPods evicts the pods that node daemons report.
func (e *Effects) evictReportedPods(ctx context.Context) {
	for id, reason := range e.cfg.NodeEvictions() {
		switch p := e.cfg.Pod(id); {
		case p == nil:
		case reason.IsShareExceeded():
			e.evictForShare(ctx, p, reason.Describe())
		default:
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
	e.reportNodeEviction(ctx, p, reason, err)
}

// evictForShare evicts a pod that exceeds its share of GPU memory. The pod counts as failed, not as disrupted.
func (e *Effects) evictForShare(ctx context.Context, p *v1.Pod, reason string) {
	if p.Status.Phase == v1.PodSucceeded || p.Status.Phase == v1.PodFailed {
		return
	}
	err := e.cfg.setCondition(ctx, p, v1.PodCondition{
		Type: nodeeviction.ShareExceededCondition, Status: v1.ConditionTrue, Message: reason,
		LastTransitionTime: metav1.NewTime(e.cfg.Clock.Now()),
	})
	if err == nil {
		err = e.cfg.Client.CoreV1().Pods(p.Namespace).Delete(ctx, p.Name, metav1.DeleteOptions{
			Preconditions: metav1.NewUIDPreconditions(string(p.UID)), GracePeriodSeconds: ptr.To[int64](shareGraceSeconds),
		})
	}
	e.reportNodeEviction(ctx, p, reason, err)
}

// reportNodeEviction records an event if an eviction succeeded, and otherwise logs the error.
func (e *Effects) reportNodeEviction(ctx context.Context, p *v1.Pod, reason string, err error) {
	if err == nil {
		e.evictions.recordEviction(ctx, p, reason)
	} else if !apierrors.IsNotFound(err) && ctx.Err() == nil {
		klog.FromContext(ctx).Error(err, "Cannot evict a pod for its node", "pod", klog.KObj(p), "reason", reason)
	}
}
