package workloadmetrics

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/jobview"
)

// MaxFor is the longest duration of an AlertRule.
const MaxFor = 7 * 24 * time.Hour

// maxLatency is the highest bound of the gateway's histogram.
const maxLatency = 30 * time.Second

// Rule is a valid AlertRule.
type Rule struct {
	Condition
	// Threshold is compared with the values of the Measure. For a lasting event it is the rule's duration in seconds. For a
	// momentary event it is the rule's creation time, so that a new rule ignores earlier events.
	Threshold float64
	// Scope selects the rule's workloads, together with Selector.
	Scope    Scope
	Selector labels.Selector
}

// Parse validates the target and the condition of an AlertRule. An error is a *field.Error.
func Parse(ar *v1alpha1.AlertRule) (*Rule, error) {
	spec, path := &ar.Spec, field.NewPath("spec")
	r := &Rule{Condition: Condition{Measure: Measure{Metric: Named(spec.Metric)}, Below: spec.Comparison == v1alpha1.AlertBelow}}
	if r.Metric == nil {
		names := make([]string, len(All))
		for i, m := range All {
			names[i] = m.Name
		}
		return nil, field.NotSupported(path.Child("metric"), spec.Metric, names)
	}
	var err error
	r.For, err = timespan.ParseOrZero(cmp.Or(spec.For, "0"))
	// A number without a unit could be meant as seconds or as minutes.
	if err != nil || r.For > MaxFor || r.For > 0 && !strings.ContainsFunc(spec.For, unicode.IsLetter) {
		return nil, field.Invalid(path.Child("for"), spec.For, "use a duration of at most 7 days, such as 90s, 5m or 2h")
	}
	r.For = r.For.Truncate(time.Second)
	if err := r.parseTarget(ar.Namespace, &spec.Target, path.Child("target")); err != nil {
		return nil, err
	}
	if r.Metric.IsPerPod() {
		r.Aggregation = cmp.Or(spec.Aggregation, "avg")
		if known := []string{"avg", "max", "min", "sum"}; !slices.Contains(known, r.Aggregation) {
			return nil, field.NotSupported(path.Child("aggregation"), spec.Aggregation, known)
		}
	} else if spec.Aggregation != "" {
		return nil, field.Forbidden(path.Child("aggregation"), r.Metric.Name+" has one value for each workload")
	}
	if r.Metric.IsEvent() {
		return r, r.parseEvent(ar, path)
	}
	return r, r.parseThreshold(spec, path)
}

func (r *Rule) parseTarget(namespace string, t *v1alpha1.AlertTarget, path *field.Path) (err error) {
	r.Scope.Namespace = namespace
	if r.Selector, err = labels.Parse(t.Selector); err != nil {
		return field.Invalid(path.Child("selector"), t.Selector, "use a label selector, such as team=shop,tier!=test")
	}
	if t.Name != "" && len(validation.IsDNS1123Subdomain(t.Name)) > 0 {
		return field.Invalid(path.Child("name"), t.Name, "use the name of a workload, without its kind")
	}
	if t.Kind == "" && t.Name == "" {
		return nil
	}
	kind := jobview.Named(t.Kind)
	switch m := r.Metric; {
	case kind == nil:
		return field.Invalid(path.Child("kind"), t.Kind, "use one of "+jobview.Names(jobview.All))
	case (m.perService != nil || m == ServiceDown || m == RolloutAborted) && kind != jobview.Microservice:
		return field.Invalid(path.Child("kind"), t.Kind, m.Name+" applies only to services")
	case m == VMDown && kind != jobview.LightVM:
		return field.Invalid(path.Child("kind"), t.Kind, m.Name+" applies only to VMs")
	case (m == JobFailed || m == JobWaiting) && kind.Class == jobview.ServerClass:
		return field.Invalid(path.Child("kind"), t.Kind, m.Name+" applies only to jobs and schedules")
	case kind.IsSchedule() && t.Name == "":
		return field.Required(path.Child("name"), "name the schedule, or use the kind "+kind.Runs.Name)
	case kind.IsSchedule():
		r.Scope.Kind, r.Scope.Schedule = kind.Runs.Name, t.Name
	default:
		r.Scope.Kind, r.Scope.Name = kind.Name, t.Name
	}
	return nil
}

func (r *Rule) parseEvent(ar *v1alpha1.AlertRule, path *field.Path) error {
	switch {
	case ar.Spec.Threshold != nil:
		return field.Forbidden(path.Child("threshold"), "an event has no threshold; to limit a waiting time, set a duration (--for, or spec.for)")
	case r.Below:
		return field.Forbidden(path.Child("comparison"), "an event has no comparison")
	case r.Metric.IsMomentary() && r.For > 0:
		return field.Forbidden(path.Child("for"), r.Metric.Name+" is reported at once")
	case r.Metric == JobWaiting && r.For == 0:
		return field.Required(path.Child("for"), "every job waits for a moment, so set the longest acceptable wait, such as 30m")
	case r.Metric.IsMomentary():
		r.Threshold = float64(max(0, ar.CreationTimestamp.Unix()-1))
	default:
		r.Threshold, r.For = r.For.Seconds(), 0
	}
	return nil
}

func (r *Rule) parseThreshold(spec *v1alpha1.AlertRuleSpec, path *field.Path) (err error) {
	hint := "use a value such as " + r.Metric.Unit.example()
	if r.Metric.hasCapacity() {
		hint += ", or a percentage such as 80%"
	}
	if spec.Threshold == nil {
		return field.Required(path.Child("threshold"), hint)
	}
	text := strings.TrimSpace(spec.Threshold.String())
	r.Relative = r.Metric.hasCapacity() && strings.HasSuffix(text, "%")
	if r.Threshold, err = r.Unit().parse(text); err != nil {
		return field.Invalid(path.Child("threshold"), text, hint)
	}
	switch {
	case r.Unit() == Percent && r.Threshold > 0 && r.Threshold < 1 && !strings.HasSuffix(text, "%"):
		return field.Invalid(path.Child("threshold"), text,
			fmt.Sprintf("a fraction is ambiguous; write %s or %s%%", Percent.Format(100*r.Threshold), text))
	case r.Unit() == Percent && r.Aggregation == "sum":
		return field.Invalid(path.Child("aggregation"), spec.Aggregation, "percentages cannot be summed; use avg, max or min")
	case r.Below && r.Threshold == 0:
		return field.Invalid(path.Child("threshold"), text, "no value is below zero; use a small positive threshold")
	case r.Metric == Latency && r.Threshold >= maxLatency.Seconds():
		return field.Invalid(path.Child("threshold"), text, fmt.Sprintf("the gateway measures at most %s; use a lower threshold", maxLatency))
	case !r.Below && r.Metric.Unit == Percent && r.Threshold >= 100:
		return field.Invalid(path.Child("threshold"), text, "no value is above 100%; use a lower threshold")
	}
	return nil
}

// Selects reports whether the rule applies to a workload.
func (r *Rule) Selects(j *jobview.Job) bool {
	s, o := &r.Scope, j.Object
	return o.GetNamespace() == s.Namespace && (s.Kind == "" || s.Kind == j.Kind.Name) && (s.Name == "" || s.Name == o.GetName()) &&
		(s.Schedule == "" || j.RunOf != nil && j.RunOf.Name == s.Schedule) && r.Selector.Matches(labels.Set(o.GetLabels()))
}

// Describe returns the condition as a phrase, such as "average memory use above 50% for 5m".
func (r *Rule) Describe() string {
	text, lasts := r.Metric.Title, r.For
	if r.Metric.event == lasting {
		lasts = time.Duration(r.Threshold) * time.Second
	}
	if !r.Metric.IsEvent() {
		prefix := map[string]string{"avg": "average ", "max": "highest ", "min": "lowest ", "sum": "total "}[r.Aggregation]
		text = fmt.Sprintf("%s%s %s %s", prefix, text, map[bool]string{false: "above", true: "below"}[r.Below], r.Unit().Format(r.Threshold))
	}
	if lasts > 0 {
		text = cmp.Or(r.Metric.lasted, text) + " for " + timespan.Format(lasts)
	}
	return text
}
