package alerts

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/yamltext"
)

const (
	// ruleAlert is the name of the alerts of all AlertRules.
	ruleAlert = "MusterAlertRule"
	// watchdogAlert always fires. Alertmanager lists it only while the evaluator works.
	watchdogAlert = "MusterAlertEvaluator"
)

// compile returns the content of a Prometheus rule file. Each condition has its own group, which depends on nothing else,
// so the evaluator keeps the state of a condition while other conditions change. The settings are added to each group.
func compile(rules []*entry, settings map[string]any) map[string]any {
	group := func(name string, rule map[string]any) any {
		fields := map[string]any{"name": name, "interval": "10s", "rules": []any{rule}}
		maps.Copy(fields, settings)
		return fields
	}
	groups := []any{group("muster-evaluator", map[string]any{
		"alert": watchdogAlert, "expr": "vector(1)", "labels": map[string]any{"severity": "none"},
	})}
	conditions := conditionsOf(rules)
	for _, key := range slices.Sorted(maps.Keys(conditions)) {
		groups = append(groups, group("muster:"+key, map[string]any{
			"alert": ruleAlert, "expr": conditions[key].AlertQuery(), "for": fmt.Sprintf("%.0fs", conditions[key].For.Seconds()),
			"labels": map[string]any{"condition": key},
		}))
	}
	return map[string]any{"groups": groups}
}

// serveRules serves the compiled rules. It fails until the cache has synced, so that vmalert keeps its previous rules.
func (c *catalog) serveRules(w http.ResponseWriter, request *http.Request) {
	ctx, cancel := context.WithTimeout(request.Context(), 5*time.Second)
	defer cancel()
	rules, err := c.accepted(ctx)
	var text []byte
	if err == nil {
		// vmalert would otherwise round the time of each evaluation down, which delays an alert by up to one interval.
		text, err = yamltext.Marshal(compile(rules, map[string]any{"eval_alignment": false}))
	}
	if err != nil {
		http.Error(w, "the AlertRules are not loaded yet", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/yaml")
	_, _ = w.Write(text) // The client fetches the rules again.
}

// applyPrometheusRule writes the compiled rules to a PrometheusRule.
func applyPrometheusRule(ctx context.Context, c client.Client, target *config.AlertPrometheusRule, rules []*entry) error {
	object := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "monitoring.coreos.com/v1", "kind": "PrometheusRule", "spec": compile(rules, nil),
	}}
	object.SetNamespace(target.Namespace)
	object.SetName(target.Name)
	object.SetLabels(target.Labels)
	return c.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), client.FieldOwner(jobview.Operator), client.ForceOwnership)
}
