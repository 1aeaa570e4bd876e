package servicespec

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/apistatus"
)

// VersionSummary describes a stored version to users.
type VersionSummary struct {
	Number  int64     `json:"number"`
	Image   string    `json:"image"`
	Created time.Time `json:"created"`
	Serving bool      `json:"serving" doc:"Whether this is the latest version that all pods have run. It is also true if the service has no ready pods now."`
	Outcome string    `json:"outcome,omitempty" doc:"RollingOut, Served, Failed, Aborted, Superseded or RolledBack. Absent for versions from before Muster recorded outcomes."`
	Changed []string  `json:"changed,omitempty" doc:"The fields of the spec that differ from the previous stored version, such as image or env. Only in the list of versions."`
	Message string    `json:"message,omitempty" doc:"Why the version failed, or that a step ended without a result of its check."`
	Warning string    `json:"warning,omitempty" doc:"An effect of the operation that the user might not expect."`
}

// Versions returns the stored versions of a Microservice, the newest first.
func (c Client) Versions(ctx context.Context, ms *v1alpha1.Microservice) ([]VersionSummary, error) {
	history, err := c.history(ctx, ms)
	summaries := make([]VersionSummary, 0, len(history))
	for i := range slices.Backward(history) {
		summary := summarize(ms, &history[i])
		if i > 0 {
			summary.Changed = changedFields(&history[i-1].Spec, &history[i].Spec)
		}
		summaries = append(summaries, summary)
	}
	return summaries, err
}

// changedFields returns the JSON names of the fields in which two versions differ.
func changedFields(before, after *v1alpha1.MicroserviceVersion) (names []string) {
	a, b := reflect.ValueOf(*before), reflect.ValueOf(*after)
	for i := range a.NumField() {
		if !equality.Semantic.DeepEqual(a.Field(i).Interface(), b.Field(i).Interface()) {
			name, _, _ := strings.Cut(a.Type().Field(i).Tag.Get("json"), ",")
			names = append(names, name)
		}
	}
	return names
}

func summarize(ms *v1alpha1.Microservice, v *Version) VersionSummary {
	record := recordOf(ms, v.Number)
	return VersionSummary{
		Number: v.Number, Image: v.Spec.Image, Created: v.Created.UTC(), Serving: v.Number == ms.Status.Version,
		Outcome: string(record.Outcome), Message: record.Message,
	}
}

func (c Client) history(ctx context.Context, ms *v1alpha1.Microservice) ([]Version, error) {
	list := &appsv1.ControllerRevisionList{}
	if err := c.Objects.List(ctx, list, client.InNamespace(ms.Namespace),
		client.MatchingLabels{v1alpha1.MicroserviceLabel: ms.Name}); err != nil {
		return nil, err
	}
	return History(slices.DeleteFunc(list.Items, func(r appsv1.ControllerRevision) bool { return !metav1.IsControlledBy(&r, ms) }))
}

// Superseded returns the version that serves although the spec asks for another one, or nil. The other version can be a canary,
// or can have failed.
func (c Client) Superseded(ctx context.Context, ms *v1alpha1.Microservice) (*Version, error) {
	if ms.Status.Version == 0 || ms.Spec.RolledBackFrom == ms.Status.Version {
		return nil, nil
	}
	history, err := c.history(ctx, ms)
	if v := Find(history, ms.Status.Version); v != nil && !v.has(&ms.Spec.MicroserviceVersion) {
		return v, nil
	}
	return nil, err
}

// Rollback writes a stored version to the spec, and returns that version. The number 0 selects the last
// version that served successfully.
func (c Client) Rollback(ctx context.Context, ms *v1alpha1.Microservice, number int64) (summary VersionSummary, err error) {
	err = c.update(ctx, ms, func() error {
		history, err := c.history(ctx, ms)
		if err != nil {
			return err
		}
		chosen, err := choose(ms, history, number)
		if err != nil {
			return apistatus.Conflict("service %s: %v", ms.Name, err)
		}
		summary, ms.Spec.MicroserviceVersion = summarize(ms, chosen), chosen.Spec
		if number == 0 && chosen.Number == ms.Spec.RolledBackFrom {
			summary.Warning = "the previous rollback had not finished, so this rollback undoes it. To go further back, name a version"
		}
		if ms.Spec.RolledBackFrom = 0; chosen.Number < ms.Status.Version {
			ms.Spec.RolledBackFrom = ms.Status.Version
		}
		if ms.Spec.Rollout == nil && FailureOf(ms, history, &chosen.Spec) != "" { // Only a promotion overrides the failure.
			ms.Spec.Rollout = &v1alpha1.MicroserviceRollout{}
		}
		if ms.Spec.Rollout != nil {
			ms.Spec.Rollout.Promote = withoutSteps(ms, history, chosen)
		}
		return nil
	})
	return summary, err
}

// withoutSteps returns the value of rollout.promote for a rollback. A rollback skips the canary steps, because the
// earlier version has already served traffic.
func withoutSteps(ms *v1alpha1.Microservice, history []Version, to *Version) int64 {
	last, trial := &history[len(history)-1], ms.Status.Rollout
	switch {
	case Find(history, ms.Status.Version).has(&to.Spec), trial != nil && Find(history, trial.From).has(&to.Spec):
		return 0 // The operator returns to these versions without steps, and they keep their numbers.
	case last.has(&to.Spec):
		return last.Number
	}
	return last.Number + 1
}

// choose returns the version with the given number, or lastServed for the number 0.
func choose(ms *v1alpha1.Microservice, history []Version, to int64) (*Version, error) {
	if to == 0 {
		return lastServed(ms, history)
	}
	if v := Find(history, to); v != nil {
		return v, nil
	}
	var numbers []string
	for i := range history {
		numbers = append(numbers, fmt.Sprint(history[i].Number))
	}
	return nil, fmt.Errorf("version %d is not stored; the stored versions are %s", to, strings.Join(numbers, ", "))
}

// ReasonRollingBack is the reason of the UpToDate condition while pods of a failed or aborted version are replaced.
const ReasonRollingBack = "RollingBack"

// ReasonRolledBack is the reason of that condition after a failed canary was removed.
const ReasonRolledBack = "TakenBack"

// ReasonScaledToZero is the reason of the conditions of a service that should have no pods.
const ReasonScaledToZero = "ScaledToZero"

// isReturning reports whether a service is still returning to its serving version from a later version.
func isReturning(ms *v1alpha1.Microservice) bool {
	c := meta.FindStatusCondition(ms.Status.Conditions, v1alpha1.MicroserviceUpToDate)
	return c != nil && c.Reason == ReasonRollingBack || slices.ContainsFunc(Records(ms), func(r v1alpha1.MicroserviceRecord) bool {
		return r.Version > ms.Status.Version && r.Outcome == v1alpha1.OutcomeRollingOut
	})
}

// lastServed returns the newest version that served successfully and differs from the spec. It skips a version if an
// identical newer version has failed or was rolled back. During an unfinished change, which may be a
// rollback, it returns the version that served before the change.
func lastServed(ms *v1alpha1.Microservice, history []Version) (*Version, error) {
	if v := Find(history, ms.Status.Version); v != nil && (!v.has(&ms.Spec.MicroserviceVersion) || isReturning(ms)) {
		// An earlier release of Muster recorded RolledBack when the rollback began.
		if outcome := recordOf(ms, v.Number).Outcome; outcome == v1alpha1.OutcomeServed || outcome == v1alpha1.OutcomeRolledBack {
			return v, nil
		}
	}
	rejected := []*Version{{Spec: ms.Spec.MicroserviceVersion}}
	for i := range slices.Backward(history) {
		v, outcome := &history[i], recordOf(ms, history[i].Number).Outcome
		switch {
		case slices.ContainsFunc(rejected, func(r *Version) bool { return r.has(&v.Spec) }):
		case outcome == v1alpha1.OutcomeFailed, outcome == v1alpha1.OutcomeRolledBack, v.Number == ms.Spec.RolledBackFrom:
			rejected = append(rejected, v)
		case outcome == v1alpha1.OutcomeServed:
			return v, nil
		case outcome != "", v.Number > ms.Status.Version: // The version never ran on all pods.
		case ms.Spec.Rollout != nil: // The version may have been a failed canary.
			return nil, fmt.Errorf("an earlier release of Muster did not record whether version %d served successfully; "+
				"name the version to return to, such as --to %d", v.Number, v.Number)
		default:
			return v, nil
		}
	}
	return nil, errors.New(`no earlier version has served successfully; to use another version, name it with --to. ` +
		`"muster service status" lists the versions`)
}
