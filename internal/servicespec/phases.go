package servicespec

import "muster.sh/muster/api/v1alpha1"

// NoRollout is the phase of a service that has no canary.
const NoRollout v1alpha1.RolloutPhase = ""

// Trigger is a command of a user, or an observation of the operator, that can change the phase of a rollout.
type Trigger string

// The commands. Deploy is a change to a new version of a service that has canary steps.
const (
	Deploy      Trigger = "deploy"
	Promote     Trigger = "promote"
	PromoteStep Trigger = "promote --step"
	Abort       Trigger = "abort"
	Retry       Trigger = "retry"
	Rollback    Trigger = "rollback"
	ScaleToZero Trigger = "scale to zero"
)

// The observations.
const (
	PodsReady     Trigger = "the pods of a step are ready"
	StepEnded     Trigger = "a step has ended"
	LastStepEnded Trigger = "the last step has ended"
	CanaryFailed  Trigger = "the pods or the check have failed"
	SpecRefused   Trigger = "the spec is invalid"
)

const starting, inStep, passed, failed = v1alpha1.RolloutStarting, v1alpha1.RolloutTesting, v1alpha1.RolloutPassed, v1alpha1.RolloutFailed

// transitions holds the phase that follows each trigger. A command that is missing is refused, and an observation that is
// missing changes nothing. After a promotion, a canary that has all requests keeps them until the stable pods are replaced.
var transitions = map[v1alpha1.RolloutPhase]map[Trigger]v1alpha1.RolloutPhase{
	NoRollout: {Deploy: starting, Retry: starting, Rollback: NoRollout, ScaleToZero: NoRollout},
	starting: {
		Deploy: starting, Promote: NoRollout, PromoteStep: starting, Abort: NoRollout, Rollback: NoRollout, ScaleToZero: starting,
		PodsReady: inStep, CanaryFailed: failed,
	},
	inStep: {
		Deploy: starting, Promote: NoRollout, PromoteStep: starting, Abort: NoRollout, Rollback: NoRollout, ScaleToZero: starting,
		StepEnded: starting, LastStepEnded: passed, CanaryFailed: failed,
	},
	passed: {
		Deploy: starting, Promote: passed, PromoteStep: passed, Abort: NoRollout, Rollback: NoRollout, ScaleToZero: passed,
		CanaryFailed: failed, SpecRefused: starting,
	},
	failed: {Deploy: starting, Promote: NoRollout, Abort: NoRollout, Retry: starting, Rollback: NoRollout, ScaleToZero: failed},
}

// PhaseOf returns the phase of a rollout, which can be nil. It derives the phase of a status that an earlier release has stored.
func PhaseOf(t *v1alpha1.MicroserviceTrial) v1alpha1.RolloutPhase {
	switch {
	case t == nil:
		return NoRollout
	case t.Phase != "":
		return t.Phase
	case t.Failed != "":
		return failed
	case t.Since != nil:
		return inStep
	case t.Weight == FullWeight:
		return passed
	}
	return starting
}

// Next returns the phase of a rollout after a trigger, and whether the trigger is possible in the current phase.
func Next(t *v1alpha1.MicroserviceTrial, trigger Trigger) (next v1alpha1.RolloutPhase, possible bool) {
	if next, possible = transitions[PhaseOf(t)][trigger]; possible {
		return next, true
	}
	return PhaseOf(t), false
}

// HasFailed reports whether a rollout, which can be nil, is in the phase Failed.
func HasFailed(t *v1alpha1.MicroserviceTrial) bool { return PhaseOf(t) == failed }
