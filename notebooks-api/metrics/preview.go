package metrics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
)

const (
	// previewStep is the time between two evaluations of a rule, unless the rule's duration is very long.
	previewStep      = 30 * time.Second
	maxPreviewPoints = 3000
	// maxPreviewed limits the workloads in one evaluation, and maxAlerts the alerts in a response.
	maxPreviewed, maxAlerts = 200, 100
)

// PreviewRequest is a request for the preview of a rule.
type PreviewRequest struct {
	Body metricsapi.AlertPreviewRequest
}

// PreviewResponse is a response that contains the preview of a rule.
type PreviewResponse struct{ Body *metricsapi.AlertPreview }

func (a *API) previewAlert(ctx context.Context, r *PreviewRequest) (*PreviewResponse, error) {
	r.Body.Namespace = cmp.Or(r.Body.Namespace, auth.From(ctx).Home())
	preview, err := a.Preview(ctx, r.Body.Rule())
	return &PreviewResponse{preview}, err
}

// Preview reports how often a rule would have fired in the last day, if the caller may read the metrics of the rule's
// namespace. An error is a problem.
func (a *API) Preview(ctx context.Context, ar *v1alpha1.AlertRule) (*metricsapi.AlertPreview, error) {
	if ar.Namespace == "" { // An empty namespace would select all namespaces.
		return nil, invalid("the rule has no namespace", "Set the field namespace.")
	}
	if err := a.authorize(ctx, ar.Namespace); err != nil {
		return nil, err
	}
	rule, err := wm.Parse(ar)
	if err != nil {
		return nil, invalidRule(err)
	}
	now := time.Now().UTC().Truncate(time.Second)
	p := &metricsapi.AlertPreview{Since: now.Add(-day), Until: now, Alerts: []metricsapi.PreviewedAlert{}}
	// The range starts earlier, because an alert at the start of the day needs the values of its whole duration.
	g := newGrid(p.Since.Add(-rule.For), now, ((day+rule.For)/maxPreviewPoints).Truncate(previewStep)+previewStep)
	found, err := a.workloadSeries(ctx, rule, g, p)
	if err != nil {
		return nil, err
	}
	exporter, err := a.exporter(ctx, ar.Namespace, g)
	if err != nil {
		return nil, err
	}
	outages := outagesOf(exporter, g)
	for _, s := range found {
		p.Alerts = append(p.Alerts, replay(rule, s, g, p.Since, outages)...)
	}
	if rule.Metric.IsEvent() { // The absence of an event is also data.
		found = exporter
	}
	slices.SortFunc(p.Alerts, func(a, b metricsapi.PreviewedAlert) int {
		return cmp.Or(b.Since.Compare(a.Since), strings.Compare(a.Workload, b.Workload))
	})
	p.Count, p.Alerts = len(p.Alerts), p.Alerts[:min(len(p.Alerts), maxAlerts)]
	p.Coverage = float64(len(countByTime(found, p.Since))) / float64(newGrid(p.Since, now, g.step).points)
	p.Summarize()
	return p, nil
}

// invalidRule returns the problem for a rule that cannot be parsed, with the location of the invalid field.
func invalidRule(err error) error {
	p := problem.New(http.StatusUnprocessableEntity, "invalid rule: "+strings.TrimPrefix(err.Error(), "spec."), "")
	if wrong := (*field.Error)(nil); errors.As(err, &wrong) {
		p.Wrong = []problem.FieldError{{Location: "body." + strings.TrimPrefix(wrong.Field, "spec."), Message: wrong.ErrorBody()}}
	}
	return p
}

// workloadSeries returns the values of each workload that a rule selects. It sets p.Partial if some may be missing.
func (a *API) workloadSeries(ctx context.Context, rule *wm.Rule, g grid, p *metricsapi.AlertPreview) (model.Matrix, error) {
	namespace, worst := rule.Scope.Namespace, "topk"
	if rule.Below {
		worst = "bottomk"
	}
	if rule.Scope.Name == "" {
		if err := budget.From(ctx).Take(int64(g.points * maxPreviewed * pointCost / 2)); err != nil { // The values are not encoded again.
			return nil, err
		}
	}
	found, err := a.store.series(ctx, namespace, fmt.Sprintf("%s(%d, %s)", worst, maxPreviewed, rule.Query(&rule.Scope)), g)
	if err != nil {
		return nil, err
	}
	for _, count := range countByTime(found, g.start) {
		p.Partial = p.Partial || count >= maxPreviewed
	}
	var selected model.Matrix
	servers := map[*jobview.Kind]sets.Set[string]{}
	for _, s := range found {
		matches, err := a.selects(ctx, rule, s.Metric, servers)
		if err != nil {
			return nil, err
		}
		if matches {
			selected = append(selected, s)
		}
	}
	return selected, nil
}

// selects reports whether the caller may list a workload, and the workload matches a rule's selector. The map servers
// caches the UIDs of matching servers.
func (a *API) selects(ctx context.Context, rule *wm.Rule, of model.Metric, servers map[*jobview.Kind]sets.Set[string]) (bool, error) {
	kind, uid := jobview.Named(string(of["kind"])), string(of["uid"])
	if kind == nil {
		return false, nil
	}
	allowed, err := a.access.May(ctx, "list", kind.Resource().GroupResource(), rule.Scope.Namespace)
	switch {
	case !allowed || rule.Selector.Empty():
		return allowed, err
	case kind.Class != jobview.ServerClass:
		return a.jobs.Matches(ctx, uid, rule.Selector)
	case servers[kind] == nil:
		list, err := a.objects.Resource(kind.Resource()).Namespace(rule.Scope.Namespace).
			List(ctx, metav1.ListOptions{LabelSelector: rule.Selector.String()})
		if err != nil {
			return false, problem.Of(err)
		}
		servers[kind] = sets.New[string]()
		for i := range list.Items {
			servers[kind].Insert(string(list.Items[i].GetUID()))
		}
	}
	return servers[kind].Has(uid), nil
}

// countByTime returns the number of series with a value at each time since a given time.
func countByTime(all model.Matrix, since time.Time) map[model.Time]int {
	counts := map[model.Time]int{}
	for _, s := range all {
		for _, v := range s.Values {
			if !v.Timestamp.Time().Before(since) {
				counts[v.Timestamp]++
			}
		}
	}
	return counts
}

// replay returns the alerts that a rule would have raised for one workload. A gap in the values ends an alert and restarts
// the rule's duration, unless an outage has caused the gap.
func replay(rule *wm.Rule, s *model.SampleStream, g grid, since time.Time, outages []bool) []metricsapi.PreviewedAlert {
	var alerts []metricsapi.PreviewedAlert
	name := string(s.Metric["kind"] + "/" + s.Metric["workload"])
	if rule.Metric.IsMomentary() {
		for i, v := range s.Values {
			if at := time.Unix(int64(v.Value), 0).UTC(); !at.Before(since) && (i == 0 || v.Value != s.Values[i-1].Value) {
				alerts = append(alerts, metricsapi.PreviewedAlert{Workload: name, Since: at})
			}
		}
		return alerts
	}
	var holdsSince, lastHeld time.Time
	firing := false
	for i, value := range g.values(s.Values) {
		// During an outage, a value can belong to a deleted pod. An event has one series, so its value is never partial.
		if outages[i] || (value == nil || !rule.Metric.IsEvent()) && nearOutage(outages, g, i) {
			continue
		}
		now := g.time(i).UTC()
		if value == nil || !rule.Holds(*value, rule.Threshold) {
			if firing {
				if value == nil { // The workload ended after its last value, even if an outage came in between.
					now = lastHeld.Add(g.step)
				}
				alerts[len(alerts)-1].Until = now
			}
			holdsSince, firing = time.Time{}, false
			continue
		}
		lastHeld = now
		if holdsSince = cmp.Or(holdsSince, now); !firing && now.Sub(holdsSince) >= rule.For {
			alerts, firing = append(alerts, metricsapi.PreviewedAlert{Workload: name, Since: now}), true
		}
	}
	return alerts
}
