// Package life has the part of the life cycle that Notebooks and LightVMs share. It does no I/O.
package life

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

// Phase is a phase that both kinds have.
type Phase string

// The phases that the shared transitions enter.
const (
	waiting  Phase = "Waiting"
	starting Phase = "Starting"
	stopping Phase = "Stopping"
	stopped  Phase = "Stopped"
	failed   Phase = "Failed"
)

// Status is the status of one kind.
type Status interface {
	Phase() Phase
	// SetPhase sets the phase, and clears the fields that belong to the previous phase.
	SetPhase(phase Phase, reason, message string)
}

// Event is a Kubernetes event to record.
type Event struct{ Type, Reason, Message string }

// Warning returns a warning event.
func Warning(reason, message string) *Event { return &Event{corev1.EventTypeWarning, reason, message} }

// Normal returns a normal event.
func Normal(reason, message string) *Event { return &Event{corev1.EventTypeNormal, reason, message} }

// Actions holds the next actions for an object. Its status must be stored first, so that information from the pod is not lost when
// the pod is deleted.
type Actions struct {
	// Cause is the detailed cause code of a failure. The status holds only a general reason.
	Cause cause.Code
	// Stop sets spec.stopped, so that the object stays stopped until a user starts it.
	Stop bool
	// Create and Delete request the creation or deletion of the pod.
	Create, Delete bool
	// Event is recorded only if the status changes, so a repeated step does not repeat its event.
	Event *Event
	// After is the delay until the next reconciliation. Zero means to wait for a change.
	After time.Duration
}

// Cycle changes the status and the actions of one object.
type Cycle struct {
	Status  Status
	Actions *Actions
	// StoppedEvent and FailedEvent are the kind's event reasons.
	StoppedEvent, FailedEvent string
}

// Stop handles an object with spec.stopped set. If the status already shows why the object ended, that status is kept.
func (c Cycle) Stop(pod *corev1.Pod) {
	c.Actions.Delete = pod != nil && pod.DeletionTimestamp == nil
	switch phase := c.Status.Phase(); {
	case phase == stopped, phase == failed:
	case pod != nil:
		c.Status.SetPhase(stopping, "", "")
	default:
		c.Status.SetPhase(stopped, "", "")
	}
}

// Create requests a pod.
func (c Cycle) Create() {
	if c.Status.Phase() != waiting { // The status of a waiting object already has the reason for the wait.
		c.wait("its pod is being created")
	}
	c.Actions.Create = true
}

// AwaitTermination handles a pod that is being deleted.
func (c Cycle) AwaitTermination() { c.wait("waiting for the previous pod to terminate") }

// Replace deletes the pod, so that the next step creates a new one.
func (c Cycle) Replace(message string) {
	c.wait(message)
	c.Actions.Delete = true
}

func (c Cycle) wait(message string) { c.Status.SetPhase(waiting, string(jobview.Starting), message) }

// Start handles a pod that waits for a node, its image or its program. progress describes a normal start, and overdue a start that
// has taken too long.
func (c Cycle) Start(s *jobview.Startup, progress, overdue string) {
	switch {
	case !s.IsScheduled:
		c.Status.SetPhase(waiting, s.Reason(), cmp.Or(s.Message, "waiting for the scheduler"))
	case s.Waited < s.Timeout:
		c.Actions.After = s.Timeout - s.Waited
		c.Status.SetPhase(starting, s.Reason(), cmp.Or(s.Message, progress))
	default:
		c.GiveUp(s.Failure(overdue))
	}
}

// End handles a program that has stopped itself.
func (c Cycle) End(reason, message string) {
	c.Status.SetPhase(stopped, reason, message)
	c.Actions.Event, c.Actions.Stop, c.Actions.Delete = Normal(c.StoppedEvent, message), true, true
}

// GiveUp marks the object as failed, and stops it to free its resources.
func (c Cycle) GiveUp(code cause.Code, why string) {
	c.Status.SetPhase(failed, string(code.FailedReason()), why)
	c.Actions.Cause, c.Actions.Event, c.Actions.Stop, c.Actions.Delete = code, Warning(c.FailedEvent, why), true, true
}
