package effects

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// explainWrite publishes a verdict as one event on the gang's owner, and as the PodScheduled condition of one waiting
// pod.
//
// Only one pod per gang gets the condition, so that a waiting gang causes no per-pod API server load. That pod is the
// driver, which also represents its executors, or the oldest pod of a PodGroup, whose own status carries the same
// verdict. Cluster autoscalers detect the lack of capacity from this condition, unless capacity requests are
// configured.
type explainWrite struct {
	core.Explain
	decided time.Time
	// These flags record that the event or the condition was already written, so that a retry does not write it again.
	evented, conditioned bool
	// evictions is an earlier verdict whose event is still sent, because that event lists the evicted pods.
	evictions *explainWrite
}

// after returns the write that replaces an earlier one. Both can be nil.
func (w *explainWrite) after(earlier *explainWrite) *explainWrite {
	switch {
	case w == nil:
		return earlier
	case earlier == nil || w.Verdict.Code == gang.MakingRoom:
	case earlier.Verdict.Code == gang.MakingRoom && !earlier.evented:
		w.evictions, earlier.evictions = earlier, nil
	case w.evictions == nil:
		w.evictions = earlier.evictions
	}
	return w
}

// due returns the time at which to publish the gang's verdict (the explanation of its state), unless a newer verdict
// arrives first.
func (w *explainWrite) due() time.Time {
	switch w.Verdict.Code {
	case gang.Collecting, gang.Behind:
		return w.decided.Add(transientDelay)
	case gang.Reserved:
		if !w.Verdict.AwaitsClaims() {
			return w.decided.Add(collectingDelay)
		}
	}
	return w.decided.Add(batchDelay)
}

// publishVerdict explains a gang's state in an event and in a pod condition.
func (e *Effects) publishVerdict(ctx context.Context, w *explainWrite) error {
	waiting := e.representative(w)
	if w.evictions != nil {
		if err := e.sendVerdict(ctx, w.evictions, waiting); err != nil {
			return fmt.Errorf("send event: %w", err)
		}
		w.evictions = nil
	}
	if !w.evented {
		if err := e.sendVerdict(ctx, w, waiting); err != nil {
			return fmt.Errorf("send event: %w", err)
		}
		w.evented = true
	}
	if waiting != nil && !w.conditioned {
		if err := e.setVerdict(ctx, w, waiting); err != nil {
			return err
		}
		w.conditioned = true
	}
	return e.capacity.unmark(ctx, w)
}

// setVerdict writes the conditions of the pod that represents a waiting gang.
func (e *Effects) setVerdict(ctx context.Context, w *explainWrite, p *v1.Pod) error {
	summary := w.Verdict.Describe().Summary
	// Autoscalers read the reason field of the PodScheduled condition, so Muster's more specific cause goes into a
	// separate condition.
	verdict := v1.PodCondition{
		Type: v1alpha1.VerdictPodCondition, Status: v1.ConditionTrue, Reason: string(w.Verdict.Cause()), Message: summary,
		LastTransitionTime: metav1.NewTime(w.decided),
	}
	switch {
	case waits(w.Verdict.Code):
		return e.cfg.setScheduled(ctx, p, e.reason(w.Verdict.Code), summary, w.decided, verdict)
	case w.Verdict.AwaitsClaims(): // PodScheduled is left alone, because the bind can come at any time.
		return e.cfg.setCondition(ctx, p, verdict)
	}
	return nil
}

// representative returns the one waiting pod of a gang that receives the PodScheduled condition on behalf of all its
// waiting pods, or nil.
func (e *Effects) representative(w *explainWrite) *v1.Pod {
	var first *v1.Pod
	for _, id := range w.Waiting {
		p := e.cfg.Pod(id)
		if p == nil || p.Spec.NodeName != "" {
			continue
		}
		if string(p.UID) == w.Owner.UID {
			return p
		}
		if first == nil {
			first = p
		}
	}
	return first
}

// waits reports whether a gang with this verdict has members that are blocked, rather than starting or running.
func waits(c gang.Code) bool {
	return c != gang.Reserved && c != gang.Running
}

// lacksCapacity reports whether a gang with this verdict code waits for capacity that an autoscaler could add.
func lacksCapacity(c gang.Code) bool {
	switch c {
	case gang.TooBig, gang.Behind, gang.NoRoom, gang.Vetoed, gang.Short:
		return true
	}
	return false
}

// sendVerdict creates one event on the gang's owner. If the owner, such as a PodGroup, does not exist yet, the event
// goes to the waiting pod.
func (e *Effects) sendVerdict(ctx context.Context, w *explainWrite, waiting *v1.Pod) error {
	about, err := e.cfg.eventTarget(ctx, w.Owner)
	if err != nil {
		return err
	}
	if about.Name == "" {
		if waiting == nil {
			return nil
		}
		about = v1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: waiting.Namespace, Name: waiting.Name, UID: waiting.UID}
	}
	kind := v1.EventTypeNormal
	switch w.Verdict.Code {
	case gang.Refused, gang.Barred, gang.BackedOff, gang.NeverInQueue, gang.TooBig, gang.Vetoed, gang.Short, gang.Leaving, gang.Kept:
		kind = v1.EventTypeWarning
	}
	if w.Verdict.Cause().NeedsAction() {
		kind = v1.EventTypeWarning
	}
	return e.cfg.sendEvent(ctx, objectEvent{
		about: about, kind: kind, reason: "Gang" + string(w.Verdict.Code), note: w.Verdict.String(), at: w.decided,
	})
}

// reason returns the reason for the PodScheduled condition. Autoscalers add nodes for pods with the reason
// Unschedulable, so a pod that a capacity request already covers gets a different reason. Otherwise an autoscaler would
// add capacity for that pod twice.
func (e *Effects) reason(c gang.Code) string {
	asked := e.cfg.Autoscaling.Request != "" && !e.cfg.Autoscaling.MarkPods && c != gang.Vetoed
	if lacksCapacity(c) && !asked {
		return v1.PodReasonUnschedulable
	}
	return "Gang" + string(c)
}

// setScheduled sets a pod's PodScheduled condition to False. The UID in the patch prevents updating a newer pod with
// the same name.
func (c *Config) setScheduled(ctx context.Context, p *v1.Pod, reason, message string, since time.Time, more ...v1.PodCondition) error {
	condition := v1.PodCondition{
		Type: v1.PodScheduled, Status: v1.ConditionFalse, Reason: reason, Message: message,
		LastTransitionTime: metav1.NewTime(since),
	}
	for _, old := range p.Status.Conditions {
		if old.Type == v1.PodScheduled && old.Status == condition.Status {
			condition.LastTransitionTime = old.LastTransitionTime
		}
	}
	return c.setCondition(ctx, p, condition, more...)
}

// setCondition sets conditions on a pod. It does nothing if the pod was deleted or replaced.
func (c *Config) setCondition(ctx context.Context, p *v1.Pod, condition v1.PodCondition, more ...v1.PodCondition) error {
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": p.UID},
		"status":   map[string]any{"conditions": append([]v1.PodCondition{condition}, more...)},
	})
	if err != nil {
		return err
	}
	_, err = c.Client.CoreV1().Pods(p.Namespace).Patch(ctx, p.Name, types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil // the pod was updated, or no longer exists
	}
	return fmt.Errorf("set condition %s of pod %s/%s: %w", condition.Type, p.Namespace, p.Name, err)
}
