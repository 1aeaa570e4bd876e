package plan

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
)

// outcomes returns status.history. isUpToDate is true if all stable pods run the version c.Serving, and that version
// is not being tested.
func outcomes(ms *v1alpha1.Microservice, latest int64, c *RolloutPlan, isUpToDate bool, now time.Time) []v1alpha1.MicroserviceRecord {
	records := servicespec.Records(ms)
	if !slices.ContainsFunc(records, func(r v1alpha1.MicroserviceRecord) bool { return r.Version == latest }) {
		records = append(records, v1alpha1.MicroserviceRecord{Version: latest})
		slices.SortFunc(records, func(a, b v1alpha1.MicroserviceRecord) int { return cmp.Compare(a.Version, b.Version) })
	}
	isComplete := isUpToDate && Replicas(ms) > 0
	for i := range records {
		r := &records[i]
		wasStopped := isStopped(r)
		switch {
		case r.Version == latest:
			updateLatest(r, c, c.Trial == nil && isComplete)
		case r.Version == c.Serving.Number && r.Outcome == v1alpha1.OutcomeRollingOut:
			// A canary has started before this version ran on all pods, and this version keeps replacing the stable pods.
			if isComplete {
				r.Outcome = v1alpha1.OutcomeServed
			}
		case r.Outcome == v1alpha1.OutcomeRollingOut && (r.Version > latest || r.Version == ms.Spec.RolledBackFrom):
			r.Outcome = v1alpha1.OutcomeAborted
		case r.Outcome == v1alpha1.OutcomeRollingOut:
			r.Outcome = v1alpha1.OutcomeSuperseded
		case isUpToDate && r.Outcome == v1alpha1.OutcomeServed && r.Version == ms.Spec.RolledBackFrom && r.Version == ms.Status.Version:
			r.Outcome = v1alpha1.OutcomeRolledBack
		}
		restoreFailure(r)
		if isStopped(r) && !wasStopped {
			r.StoppedAt = &metav1.Time{Time: now.Truncate(time.Second)}
		}
	}
	// Keep the records of the versions that pruning keeps.
	oldest := records[len(records)-1].Version - historyLimit
	return slices.DeleteFunc(records, func(r v1alpha1.MicroserviceRecord) bool {
		return r.Version <= oldest && r.Version != latest && r.Version != ms.Status.Version && r.Version != c.Serving.Number
	})
}

// isStopped reports whether a version's rollout has failed or was aborted.
func isStopped(r *v1alpha1.MicroserviceRecord) bool {
	return r.Outcome == v1alpha1.OutcomeFailed || r.Outcome == v1alpha1.OutcomeAborted
}

// restoreFailure marks a version as failed again if its promotion or retry was undone, or was replaced before it finished.
func restoreFailure(r *v1alpha1.MicroserviceRecord) {
	if r.EarlierFailure != "" && r.Outcome != v1alpha1.OutcomeServed && r.Outcome != v1alpha1.OutcomeRollingOut {
		r.Outcome, r.Message, r.EarlierFailure = v1alpha1.OutcomeFailed, r.EarlierFailure, ""
	}
}

// hasServed reports whether a version has the outcome Served.
func hasServed(ms *v1alpha1.Microservice, version int64) bool {
	return slices.ContainsFunc(servicespec.Records(ms), func(r v1alpha1.MicroserviceRecord) bool {
		return r.Version == version && r.Outcome == v1alpha1.OutcomeServed
	})
}

// updateLatest updates the record of the latest version. isComplete is true if that version runs on all pods, and there
// is at least one pod.
func updateLatest(r *v1alpha1.MicroserviceRecord, c *RolloutPlan, isComplete bool) {
	switch {
	case servicespec.HasFailed(c.Trial):
		r.Outcome, r.Message, r.EarlierFailure = v1alpha1.OutcomeFailed, c.Trial.Failed, ""
		return
	case c.Trial == nil && r.Outcome == v1alpha1.OutcomeFailed:
		r.EarlierFailure, r.Message = r.Message, "promoted after it failed: "+r.Message
	case r.Outcome == v1alpha1.OutcomeFailed:
		r.EarlierFailure, r.Message = r.Message, "retried after it failed: "+r.Message
	}
	if r.EarlierFailure == "" {
		r.Message = cmp.Or(c.Note, r.Message)
	}
	if isComplete {
		r.Outcome = v1alpha1.OutcomeServed
	} else if r.Outcome != v1alpha1.OutcomeServed {
		r.Outcome = v1alpha1.OutcomeRollingOut
	}
}

// Decision returns the status that must be stored before the objects are changed, or nil. That is the case when a
// canary starts, fails or passes. If the operator stopped after it changed the objects, it would otherwise take an
// untested version for the serving version, or send requests to a failed version again.
func Decision(ms *v1alpha1.Microservice, c *RolloutPlan, now time.Time) *v1alpha1.MicroserviceStatus {
	before := ms.Status.Rollout
	if c.Trial == nil {
		return nil
	}
	inSteps := func(t *v1alpha1.MicroserviceTrial) bool {
		return slices.Contains([]v1alpha1.RolloutPhase{v1alpha1.RolloutStarting, v1alpha1.RolloutTesting}, servicespec.PhaseOf(t))
	}
	isUndecided := inSteps(before) && inSteps(c.Trial)
	if (isUndecided || servicespec.PhaseOf(before) == c.Trial.Phase) && before.Version == c.Trial.Version {
		return nil
	}
	status := ms.Status.DeepCopy()
	status.Rollout, status.History = c.Trial.DeepCopy(), outcomes(ms, c.Trial.Version, c, false, now)
	return status
}
