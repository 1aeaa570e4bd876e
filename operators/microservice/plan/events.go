package plan

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
)

// Event is a Kubernetes event to record.
type Event struct{ Type, Reason, Message string }

// Events returns the events for the change between two statuses of a Microservice.
func Events(before, now *v1alpha1.MicroserviceStatus) []Event {
	var events []Event
	if c := newlyFalse(before, now, v1alpha1.MicroserviceAccepted); c != nil && c.Reason != ReasonWaiting {
		events = append(events, Event{corev1.EventTypeWarning, "MicroserviceRefused", c.Message})
	}
	if t := now.Rollout; servicespec.HasFailed(t) && (!servicespec.HasFailed(before.Rollout) || before.Rollout.Version != t.Version) {
		events = append(events, Event{
			corev1.EventTypeWarning, "MicroserviceTakenBack", fmt.Sprintf("version %d was rolled back: %s", t.Version, describeFailure(t)),
		})
	} else if c := newlyFalse(before, now, v1alpha1.MicroserviceUpToDate); c != nil && (t == nil || t.Held != "") &&
		c.Reason != startingReason {
		events = append(events, Event{corev1.EventTypeWarning, "MicroserviceHindered", c.Message})
	}
	if c := newlyFalse(before, now, v1alpha1.MicroserviceReachable); c != nil && c.Reason == overdueReason {
		events = append(events, Event{corev1.EventTypeWarning, "MicroserviceHindered", c.Message})
	}
	if now.Version != before.Version {
		state := "is serving"
		if c := meta.FindStatusCondition(now.Conditions, v1alpha1.MicroserviceAvailable); c != nil && c.Reason == servicespec.ReasonScaledToZero {
			state = "starts when you scale the service up"
		}
		events = append(events, Event{corev1.EventTypeNormal, "MicroserviceUpdated", fmt.Sprintf("version %d %s", now.Version, state)})
	}
	return events
}

// newlyFalse returns a condition if it is false and its status, reason or generation has changed, and nil otherwise. It
// ignores the message, which can change on every reconciliation.
func newlyFalse(before, now *v1alpha1.MicroserviceStatus, kind string) *metav1.Condition {
	c, old := meta.FindStatusCondition(now.Conditions, kind), meta.FindStatusCondition(before.Conditions, kind)
	if c == nil || c.Status != metav1.ConditionFalse ||
		old != nil && old.Status == c.Status && old.Reason == c.Reason && old.ObservedGeneration == c.ObservedGeneration {
		return nil
	}
	return c
}
