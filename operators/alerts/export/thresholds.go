package export

import (
	"cmp"
	"slices"
	"strings"

	ctrl "sigs.k8s.io/controller-runtime"

	"muster.sh/muster/internal/metrics/workloadmetrics"
)

var thresholdDesc = describe(workloadmetrics.ThresholdSeries, "Threshold of an AlertRule for a workload that it selects.",
	"namespace", "uid", "rule", "recipients", "channels", "condition")

const (
	// maxThresholds limits the pairs of a rule and a workload in one namespace, so that a tenant cannot make the scrape
	// fail for everyone.
	maxThresholds = 20_000
	// maxLabel limits the list of recipients, because stores drop series with long labels. Notifications take their
	// recipients from the AlertRule.
	maxLabel = 500
)

// thresholds sends the threshold of each rule for each workload that it selects and that can have a value.
func (s sink) thresholds(rules []Rule, measured []*workload, current []*event) {
	type source struct {
		namespace string
		event     *workloadmetrics.Metric
	}
	candidates := map[source][]*workload{}
	for _, w := range measured {
		key := source{namespace: w.Namespace}
		candidates[key] = append(candidates[key], w)
	}
	for _, e := range current {
		key := source{e.of.Namespace, e.metric}
		candidates[key] = append(candidates[key], e.of)
	}
	// If a namespace exceeds the limit, its oldest rules keep working.
	rules = slices.SortedFunc(slices.Values(rules), func(a, b Rule) int {
		return cmp.Or(a.Object.CreationTimestamp.Compare(b.Object.CreationTimestamp.Time), strings.Compare(a.Object.Name, b.Object.Name))
	})
	sent := map[string]int{}
	for _, r := range rules {
		namespace, condition := r.Object.Namespace, r.Key()
		recipients, channels := join(r.Object.Spec.Recipients), join(r.Object.Spec.Channels)
		key := source{namespace: namespace}
		if r.Metric.IsEvent() {
			key.event = r.Metric
		}
		for _, w := range candidates[key] {
			if !r.Selects(&w.Job) {
				continue
			}
			if sent[namespace]++; sent[namespace] <= maxThresholds {
				s.gauge(thresholdDesc, r.Threshold, namespace, string(w.UID), r.Object.Name, recipients, channels, condition)
			}
		}
	}
	for namespace, count := range sent {
		if count > maxThresholds {
			ctrl.Log.WithName("export").Info("the newest AlertRules of a namespace are not evaluated, because the rules select too many workloads",
				"namespace", namespace, "pairs", count, "limit", maxThresholds)
		}
	}
}

func join(names []string) string {
	text := strings.Join(names, ",")
	return strings.ToValidUTF8(text[:min(len(text), maxLabel)], "")
}
