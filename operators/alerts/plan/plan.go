// Package plan computes the status of an AlertRule. The status is the only stored state: it lists the alerts, and it is
// the outbox for their notifications.
//
// An alert starts when the evaluator reports it and the store's value confirms it. The alert ends only when the store
// shows that the condition no longer holds. A restart or an outage of a component therefore neither starts nor ends one.
package plan

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// Observation holds the values and the alerts that the store and Alertmanager report for one AlertRule.
type Observation struct {
	Time time.Time
	// Problem is the reason why the rule cannot be evaluated. If it is set, the other fields are ignored.
	Problem string
	// Settled reports whether the components have worked, and the rule is unchanged, for long enough that the store's
	// values are complete.
	Settled bool
	// TargetMissing reports whether the rule names a workload that does not exist.
	TargetMissing bool
	// Workloads has the selected workloads that can have a value, and the workloads that Alertmanager lists.
	Workloads map[types.UID]Workload
}

// Workload is the part of an Observation about one workload.
type Workload struct {
	// Name includes the kind. Name and Value are set only if HasValue is true.
	Name     string
	Value    float64
	HasValue bool
	// Idle reports whether a missing value is expected, because the workload has no pods or receives no requests.
	Idle bool
	// Limited reports whether the store might drop the series of its pods, because the namespace is at its limit.
	Limited bool
	// Outdated reports whether the store still has an earlier condition of the rule.
	Outdated bool
	// Firing reports whether Alertmanager has an alert, and Suppressed whether a silence or an inhibition mutes the alert.
	Firing, Suppressed bool
}

// Step changes the status of a valid AlertRule at one time.
type Step struct {
	Outbox
	Object *v1alpha1.AlertRule
	Rule   *workloadmetrics.Rule
}

// NewStep returns a Step that changes the status of ar.
func NewStep(ar *v1alpha1.AlertRule, rule *workloadmetrics.Rule, destinations []v1alpha1.AlertDelivery, now time.Time) *Step {
	return &Step{
		Outbox: Outbox{Status: &ar.Status, Subject: string(ar.UID) + rule.Describe(), Destinations: destinations, Now: now},
		Object: ar, Rule: rule,
	}
}

// Advance updates the alerts, the notifications and the state. The observation is nil while none is available. The
// argument delay is the reason why notifications wait, or empty.
func (s *Step) Advance(o *Observation, delay string) {
	s.Status.ObservedGeneration, s.Status.SilencedUntil = s.Object.Generation, nil
	if s.silenced() {
		s.Status.SilencedUntil = s.Object.Spec.SilencedUntil
	}
	s.withdraw(s.silenced())
	s.addTest(s.Object.Spec.Test)
	if o != nil && o.Problem == "" {
		s.resolve(o)
		s.fire(o)
		s.expire()
	}
	if !s.silenced() {
		s.addNewDestinations()
	}
	s.Trim()
	s.describe(o, delay)
}

// Receive records the alerts of a post from Alertmanager. The observation has the current values. The argument lastChange
// is the time at which an alert of the post last started or ended.
func (s *Step) Receive(o *Observation, lastChange time.Time) {
	if s.fire(o) {
		s.Status.State, s.Status.Value = v1alpha1.AlertFiring, s.value(o)
	} else if !s.silenced() && !s.Rule.Metric.IsMomentary() {
		s.repeat(o, lastChange)
	}
	s.Trim()
}

// Reject gives an AlertRule the state Invalid. The rule keeps its alerts and notifications, so that a corrected mistake
// causes no message.
func Reject(ar *v1alpha1.AlertRule, reason error) {
	status := &ar.Status
	status.ObservedGeneration, status.State, status.Message, status.Value = ar.Generation, v1alpha1.AlertInvalid, reason.Error(), ""
}

func (s *Step) silenced() bool {
	until := s.Object.Spec.SilencedUntil
	return until != nil && until.After(s.Now)
}

// stamp returns a time with the precision of the API.
func stamp(t time.Time) metav1.Time { return metav1.NewTime(t.Truncate(time.Second)) }
