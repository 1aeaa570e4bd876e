package effects

import (
	"context"
	"encoding/json"
	"time"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/eventnote"
	"muster.sh/muster/scheduler/core"
)

// storeNotice writes or withdraws the notice of a pod. The condition is the scheduler's record. The annotation is a copy for
// the pod's programs, because the downward API cannot expose conditions. The status subresource accepts both in one write.
func (c *Config) storeNotice(ctx context.Context, p *v1.Pod, n *core.Notice) error {
	var deadline any // null removes the annotation
	var condition any = map[string]any{"type": v1alpha1.NoticePodCondition, "$patch": "delete"}
	event := objectEvent{
		about: v1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: p.Namespace, Name: p.Name, UID: p.UID},
		kind:  v1.EventTypeNormal, reason: "PreemptionNoticeWithdrawn", note: "The pod keeps running.", at: c.Clock.Now(),
	}
	if !n.IsZero() {
		at, reason := n.Until.UTC().Format(time.RFC3339), v1alpha1.NoticeForPod
		if n.Whole {
			reason = v1alpha1.NoticeForGang
		}
		deadline, condition = at, v1.PodCondition{
			Type: v1alpha1.NoticePodCondition, Status: v1.ConditionTrue, Reason: reason, Message: eventnote.Fit(n.Reason),
			LastTransitionTime: metav1.NewTime(n.Given), LastProbeTime: metav1.NewTime(n.Until),
		}
		event.reason, event.note = "PreemptionNotice", "The pod will be evicted at "+at+", or when it reports a checkpoint: "+n.Reason
		if !n.Until.After(n.Given) {
			event.note = "The pod is evicted now: " + n.Reason
		}
	}
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": p.UID, "annotations": map[string]any{v1alpha1.EvictAtAnnotation: deadline}},
		"status":   map[string]any{"conditions": []any{condition}},
	})
	if err != nil {
		return err
	}
	_, err = c.Client.CoreV1().Pods(p.Namespace).Patch(ctx, p.Name, types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
	if apierrors.IsNotFound(err) {
		return nil
	} else if err != nil {
		return err
	}
	return c.sendEvent(ctx, event)
}

// gracePeriod returns the termination grace period for an eviction in seconds, or nil for the pod's own period.
func gracePeriod(p *v1.Pod, e *core.Evict) *int64 {
	seconds := max(int64(e.Grace.Seconds()), 1)
	if own := p.Spec.TerminationGracePeriodSeconds; e.Grace == 0 || !e.Drain && own != nil && *own < seconds {
		return nil
	}
	return &seconds
}
