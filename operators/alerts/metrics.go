package alerts

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"muster.sh/muster/api/v1alpha1"
)

var (
	deliveriesTotal = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "muster_alert_deliveries_total", Help: "Attempts to deliver a notification of an alert. The result is sent or failed.",
	}, []string{"channel", "result"})
	rulesByState = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "muster_alert_rules", Help: "AlertRules in each state. Only the leader reports this metric.",
	}, []string{"state"})
)

func init() { metrics.Registry.MustRegister(deliveriesTotal, rulesByState) }

func countStates(rules []v1alpha1.AlertRule) {
	counts := map[v1alpha1.AlertState]float64{}
	for i := range rules {
		counts[rules[i].Status.State]++
	}
	for _, state := range []v1alpha1.AlertState{
		v1alpha1.AlertOK, v1alpha1.AlertPending, v1alpha1.AlertFiring, v1alpha1.AlertNoData, v1alpha1.AlertUnavailable, v1alpha1.AlertInvalid,
	} {
		rulesByState.WithLabelValues(string(state)).Set(counts[state])
	}
}
