package alertspec

import (
	"fmt"
	"strings"
	"time"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

const notReviewed = "the alerts controller has not checked the rule's latest change; " +
	"if this persists, an administrator must check that muster-operators runs with the alerts controller"

// IsReviewed reports whether a rule's status describes its current spec.
func IsReviewed(rule *v1alpha1.AlertRule) bool {
	return rule.Status.ObservedGeneration >= rule.Generation
}

// Warning returns the reason why a rule may have no effect, or "".
func Warning(rule *v1alpha1.AlertRule) string {
	switch state := rule.Status.State; {
	case !IsReviewed(rule):
		return notReviewed
	case state == v1alpha1.AlertUnavailable || state == v1alpha1.AlertInvalid:
		return fmt.Sprintf("the rule is %s: %s", state, rule.Status.Message)
	}
	switch r, err := workloadmetrics.Parse(rule); {
	case err != nil:
	case r.Unit() == workloadmetrics.Cores && r.Aggregation != "sum" && r.Threshold >= 20 && r.Threshold <= 100: // Few pods use 20 CPUs.
		return fmt.Sprintf("the threshold is %[1]g CPUs for each pod; for a percentage of the limit, write %[1]g%%", r.Threshold)
	case r.Unit() == workloadmetrics.Bytes && r.Threshold > 0 && strings.Trim(rule.Spec.Threshold.String(), "0123456789") == "" &&
		r.Threshold < 1<<20:
		return fmt.Sprintf("the threshold is %[1]g bytes; for mebibytes, write %[1]gMi", r.Threshold)
	}
	return ""
}

// Condition returns a phrase such as "average memory use above 50% for 5m". For an invalid rule, it returns the metric.
func Condition(rule *v1alpha1.AlertRule) string {
	parsed, err := workloadmetrics.Parse(rule)
	if err != nil {
		return rule.Spec.Metric
	}
	return parsed.Describe()
}

// SilencedUntil returns the end of a rule's silence, or the zero time if the rule is not silenced.
func SilencedUntil(rule *v1alpha1.AlertRule) time.Time {
	if until := rule.Spec.SilencedUntil; until != nil && until.After(time.Now()) {
		// With a time zone, the year 9999 can end in the year 10000, which JSON cannot express.
		if last := time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC); until.After(last) {
			return last
		}
		return until.Time
	}
	return time.Time{}
}

// AppliesTo reports whether a rule watches a workload, or the runs of a schedule. It is also true for an invalid rule
// that names the workload.
func AppliesTo(rule *v1alpha1.AlertRule, j *jobview.Job) bool {
	if t := rule.Spec.Target; jobview.Named(t.Kind) == j.Kind && t.Name == j.Object.GetName() {
		return true
	}
	// A rule for all workloads can have a metric that this kind lacks, such as vmDown for a service.
	narrowed := &v1alpha1.AlertRule{Spec: rule.Spec}
	narrowed.Spec.Target = v1alpha1.AlertTarget{Kind: j.Kind.Name, Name: j.Object.GetName()}
	if _, err := workloadmetrics.Parse(narrowed); err != nil {
		return false
	}
	parsed, err := workloadmetrics.Parse(rule)
	if err == nil && j.Kind.IsSchedule() { // The labels of future runs are unknown.
		return parsed.Selector.Empty() && parsed.Selects(&jobview.Job{Kind: j.Kind.Runs, Object: j.Object}) && parsed.Scope.Name == ""
	}
	return err == nil && parsed.Selects(j)
}
