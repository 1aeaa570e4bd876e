package servicespec

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/apistatus"
)

// retryAnnotation names the version that Retry has restored, and the generation of the Microservice that restored it.
// The counter spec.rollout.retry is not enough after a rollback, because only status.rollout stores its previous value.
const retryAnnotation = "muster.sh/retried-version"

func retryMark(version, generation int64) string { return fmt.Sprintf("%d@%d", version, generation) }

// IsRestoredByRetry reports whether the latest change of the spec was a retry of the given version.
func IsRestoredByRetry(ms *v1alpha1.Microservice, version int64) bool {
	return ms.Annotations[retryAnnotation] == retryMark(version, ms.Generation)
}

// Promote replaces the old version with the canary, and skips the remaining steps.
func (c Client) Promote(ctx context.Context, ms *v1alpha1.Microservice) error {
	return c.steer(ctx, ms, Promote, func(trial *v1alpha1.MicroserviceTrial, _ []Version) error {
		ms.Spec.Rollout.Promote = trial.Version
		return nil
	})
}

// PromoteStep ends the current step of the canary.
func (c Client) PromoteStep(ctx context.Context, ms *v1alpha1.Microservice) error {
	return c.steer(ctx, ms, PromoteStep, func(*v1alpha1.MicroserviceTrial, []Version) error {
		ms.Spec.Rollout.Advance++
		return nil
	})
}

// Retry starts the rollout of the newest version again, if that version has failed or was aborted. It returns the
// version.
func (c Client) Retry(ctx context.Context, ms *v1alpha1.Microservice) (summary VersionSummary, err error) {
	err = c.steer(ctx, ms, Retry, func(trial *v1alpha1.MicroserviceTrial, history []Version) error {
		var newest *Version
		var outcome v1alpha1.MicroserviceOutcome
		if len(history) > 0 {
			newest = &history[len(history)-1]
			outcome = recordOf(ms, newest.Number).Outcome
		}
		if outcome != v1alpha1.OutcomeFailed && outcome != v1alpha1.OutcomeAborted {
			return refusal(ms, trial, Retry)
		}
		if trial == nil && !Find(history, ms.Status.Version).has(&ms.Spec.MicroserviceVersion) && !newest.has(&ms.Spec.MicroserviceVersion) {
			return apistatus.Conflict("service %s has a change that is not rolled out yet; wait for it, or roll it back", ms.Name)
		}
		summary, ms.Spec.MicroserviceVersion, ms.Spec.Rollout.Promote = summarize(ms, newest), newest.Spec, 0
		ms.Spec.Rollout.Retry++
		if trial == nil {
			metav1.SetMetaDataAnnotation(&ms.ObjectMeta, retryAnnotation, retryMark(newest.Number, ms.Generation+1))
		}
		return nil
	})
	return summary, err
}

// IsRetrying reports whether a retry of a failed canary was requested and has not started yet.
func IsRetrying(ms *v1alpha1.Microservice, trial *v1alpha1.MicroserviceTrial) bool {
	return HasFailed(trial) && ms.Spec.Rollout != nil && ms.Spec.Rollout.Retry > trial.Retry
}

// steer calls change and stores the result, if the phase allows the command. The trial is nil unless the status describes a canary
// with the current spec. While change runs, ms.Spec.Rollout is not nil.
func (c Client) steer(
	ctx context.Context, ms *v1alpha1.Microservice, command Trigger, change func(*v1alpha1.MicroserviceTrial, []Version) error,
) error {
	return c.update(ctx, ms, func() error {
		history, err := c.history(ctx, ms)
		if err != nil {
			return err
		}
		trial := ms.Status.Rollout
		if trial != nil && !Find(history, trial.Version).has(&ms.Spec.MicroserviceVersion) {
			trial = nil
		}
		if _, possible := Next(trial, command); !possible {
			return refusal(ms, trial, command)
		}
		if ms.Spec.Rollout == nil {
			if trial == nil {
				return apistatus.Conflict("service %s has no canary rollout in progress", ms.Name)
			}
			ms.Spec.Rollout = &v1alpha1.MicroserviceRollout{}
		}
		return change(trial, history)
	})
}

// Abort rolls back to the version that served before the canary, and returns that version.
func (c Client) Abort(ctx context.Context, ms *v1alpha1.Microservice) (VersionSummary, error) {
	if _, possible := Next(ms.Status.Rollout, Abort); !possible {
		return VersionSummary{}, refusal(ms, nil, Abort)
	}
	return c.Rollback(ctx, ms, ms.Status.Rollout.From)
}

// refusal explains why a command is not possible in the phase of a rollout.
func refusal(ms *v1alpha1.Microservice, trial *v1alpha1.MicroserviceTrial, command Trigger) error {
	switch {
	case command == Retry:
		return apistatus.Conflict("service %s has nothing to retry: its newest version has not failed and was not aborted", ms.Name)
	case trial != nil:
		return apistatus.Conflict("version %d of service %s was rolled back, so it has no next step; retry it, or promote it without steps",
			trial.Version, ms.Name)
	}
	fixes := map[Trigger]string{
		Promote: "; for an aborted version, use retry or rollback --to", Abort: "; to undo another change, use rollback",
	}
	return apistatus.Conflict("service %s has no canary rollout in progress%s", ms.Name, fixes[command])
}
