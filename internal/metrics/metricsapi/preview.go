package metricsapi

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/intstr"

	"muster.sh/muster/api/v1alpha1"
)

// PreviewPath is the path to which an AlertPreviewRequest is posted.
const PreviewPath = "/v1/alerts:preview"

// AlertPreviewRequest is the target and the condition of an AlertRule that does not have to exist.
type AlertPreviewRequest struct {
	Namespace   string             `json:"namespace,omitempty" maxLength:"63" doc:"Defaults to your default namespace."`
	Target      AlertPreviewTarget `json:"target,omitzero" required:"false" doc:"Defaults to all workloads in the namespace."`
	Metric      string             `json:"metric" maxLength:"32" example:"memory" doc:"The metric or the event."`
	Aggregation string             `json:"aggregation,omitempty" enum:"avg,max,min,sum" doc:"Combines the values of a workload's pods. Defaults to avg."`
	Comparison  string             `json:"comparison,omitempty" enum:"Above,Below" doc:"Defaults to Above."`
	Threshold   string             `json:"threshold,omitempty" maxLength:"32" example:"50%" doc:"A value in the metric's unit, or a percentage."`
	For         string             `json:"for,omitempty" maxLength:"32" example:"5m" doc:"How long the condition must hold."`
}

// AlertPreviewTarget selects workloads, like the target of an AlertRule.
type AlertPreviewTarget struct {
	Kind     string `json:"kind,omitempty" maxLength:"63" example:"service"`
	Name     string `json:"name,omitempty" maxLength:"253" example:"shop"`
	Selector string `json:"selector,omitempty" maxLength:"1000" doc:"A label selector for the workloads' objects, instead of a name."`
}

// NewPreviewRequest returns the request for the preview of a rule.
func NewPreviewRequest(rule *v1alpha1.AlertRule) *AlertPreviewRequest {
	s := &rule.Spec
	r := &AlertPreviewRequest{
		Namespace: rule.Namespace, Target: AlertPreviewTarget(s.Target), Metric: s.Metric, Aggregation: s.Aggregation,
		Comparison: string(s.Comparison), For: s.For,
	}
	if s.Threshold != nil {
		r.Threshold = s.Threshold.String()
	}
	return r
}

// Rule returns the rule that the request describes.
func (r *AlertPreviewRequest) Rule() *v1alpha1.AlertRule {
	rule := &v1alpha1.AlertRule{Spec: v1alpha1.AlertRuleSpec{
		Target: v1alpha1.AlertTarget(r.Target), Metric: r.Metric, Aggregation: r.Aggregation,
		Comparison: v1alpha1.AlertComparison(r.Comparison), For: r.For,
	}}
	if rule.Namespace = r.Namespace; r.Threshold != "" {
		rule.Spec.Threshold = new(intstr.FromString(r.Threshold))
	}
	return rule
}

// AlertPreview reports how often a rule would have fired in the last day.
type AlertPreview struct {
	Since    time.Time        `json:"since"`
	Until    time.Time        `json:"until"`
	Count    int              `json:"count" doc:"How often the rule would have started to fire. Each workload counts separately."`
	Coverage float64          `json:"coverage" doc:"The fraction of the day for which the rule's target has data, from 0 to 1."`
	Alerts   []PreviewedAlert `json:"alerts" doc:"The latest 100 alerts, newest first."`
	Summary  string           `json:"summary" doc:"The result as a sentence."`
	Partial  bool             `json:"partial,omitempty" doc:"True if the target has too many workloads to check, so that count can be too low."`
}

// PreviewedAlert is a period during which a rule would have fired for one workload.
type PreviewedAlert struct {
	Workload string    `json:"workload" example:"service/shop"`
	Since    time.Time `json:"since"`
	Until    time.Time `json:"until,omitzero" doc:"Omitted if the alert would still fire, and for events that do not end."`
}

// Summarize sets the field Summary from the other fields.
func (p *AlertPreview) Summarize() {
	times := fmt.Sprintf("%d times", p.Count)
	if p.Count == 1 {
		times = "once"
	}
	switch {
	case p.Count > 0 && p.Partial:
		p.Summary = "the rule would have fired at least " + times + " in the last day"
	case p.Count > 0:
		p.Summary = "the rule would have fired " + times + " in the last day"
	case p.Partial:
		p.Summary = "the rule would not have fired in the last day for the workloads that were checked"
	case p.Coverage == 0:
		p.Summary = "the rule's target has no data for the last day, so the rule cannot be previewed"
	default:
		p.Summary = "the rule would not have fired in the last day"
	}
	switch percent := int(100 * p.Coverage); {
	case percent == 0 && p.Coverage > 0:
		p.Summary += "; less than 1% of the day has data"
	case percent > 0 && percent < 99:
		p.Summary += fmt.Sprintf("; %d%% of the day has data", percent)
	}
}
