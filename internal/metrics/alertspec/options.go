// Package alertspec implements the operations on AlertRules that the CLI and the HTTP API share.
package alertspec

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// Options are the settings of an AlertRule. A nil field keeps its setting, and an empty value restores the default.
type Options struct {
	Target      *v1alpha1.AlertTarget `json:"target,omitempty" doc:"The workloads: a kind with an optional name, or a label selector. Defaults to all workloads in the namespace."`
	Metric      *string               `json:"metric,omitempty" maxLength:"32" example:"memory" doc:"The metric or the event. Changing it resets the threshold, the comparison and the aggregation."`
	Aggregation *string               `json:"aggregation,omitempty" maxLength:"32" example:"avg" doc:"Combines the values of a workload's pods: avg, max, min or sum. Defaults to avg."`
	Comparison  *string               `json:"comparison,omitempty" maxLength:"32" example:"Above" doc:"Above or Below. Defaults to Above."`
	Threshold   *string               `json:"threshold,omitempty" maxLength:"32" example:"50%" doc:"A value in the metric's unit, such as 2Gi, or a percentage. An event has no threshold."`
	For         *string               `json:"for,omitempty" maxLength:"32" example:"5m" doc:"How long the condition must hold before the alert fires."`
	Description *string               `json:"description,omitempty" maxLength:"2000" doc:"Plain text for each notification."`
	Recipients  []string              `json:"recipients,omitzero" required:"false" maxItems:"20" doc:"Mail addresses, and the user IDs to mention in WeCom."`
	Channels    []string              `json:"channels,omitzero" required:"false" maxItems:"8" doc:"Channels that the administrator has defined. Defaults to the default channels."`
}

// invalid returns the error for a field of the AlertRule, such as spec.threshold or spec.recipients[1].
func invalid(path, problem string) *fault.Error {
	path, _, _ = strings.Cut(path, "[")
	return fault.Invalid(strings.TrimPrefix(path, "spec."), problem)
}

// Apply changes a rule, and validates the result. Only the controller can validate the recipients and the channels. An
// error is a *fault.Error, whose field is name or a path in Options, such as target.kind.
func (o *Options) Apply(rule *v1alpha1.AlertRule) error {
	if len(rule.Name) > validation.DNS1123LabelMaxLength || len(validation.IsDNS1123Subdomain(rule.Name)) > 0 {
		return fault.Invalid("name", "use at most 63 lowercase letters, digits, dashes and dots, such as shop-memory")
	}
	s := &rule.Spec
	o.set(s)
	if !slices.Contains([]v1alpha1.AlertComparison{"", v1alpha1.AlertAbove, v1alpha1.AlertBelow}, s.Comparison) {
		return fault.Invalid("comparison", "use Above or Below")
	}
	if s.Target.Name != "" && s.Target.Selector != "" {
		return fault.Invalid("target.selector", "select the workloads either by name or by labels")
	}
	if _, err := timespan.Parse(s.For); o.For != nil && err == nil {
		if err := timespan.CheckNew(s.For); err != nil {
			return fault.Invalid("for", err.Error())
		}
	}
	_, err := workloadmetrics.Parse(rule)
	if fieldErr := (*field.Error)(nil); errors.As(err, &fieldErr) {
		return invalid(fieldErr.Field, fieldErr.ErrorBody())
	}
	return err
}

func (o *Options) set(s *v1alpha1.AlertRuleSpec) {
	if o.Metric != nil && *o.Metric != s.Metric { // The earlier settings refer to another unit.
		s.Metric, s.Aggregation, s.Comparison, s.Threshold = *o.Metric, "", "", nil
		if m := workloadmetrics.Named(s.Metric); m != nil && m.IsMomentary() {
			s.For = ""
		}
	}
	s.Target, s.Aggregation = *cmp.Or(o.Target, &s.Target), *cmp.Or(o.Aggregation, &s.Aggregation)
	s.For, s.Description = *cmp.Or(o.For, &s.For), *cmp.Or(o.Description, &s.Description)
	if kind := jobview.Named(s.Target.Kind); kind != nil {
		s.Target.Kind = kind.Name
	}
	if o.Comparison != nil {
		s.Comparison = v1alpha1.AlertComparison(*o.Comparison)
	}
	if o.Threshold != nil {
		if s.Threshold = nil; *o.Threshold != "" {
			s.Threshold = new(intstr.FromString(*o.Threshold))
		}
	}
	if o.Recipients != nil {
		s.Recipients = distinct(o.Recipients)
	}
	if o.Channels != nil {
		s.Channels = distinct(o.Channels)
	}
}

// distinct returns the names without surrounding spaces, duplicates and empty names.
func distinct(names []string) (kept []string) {
	for _, name := range names {
		if name = strings.TrimSpace(name); name != "" && !slices.Contains(kept, name) {
			kept = append(kept, name)
		}
	}
	return kept
}
