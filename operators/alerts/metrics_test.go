package alerts

import (
	"testing"

	"muster.sh/muster/internal/dev/metricsdoc"
)

func TestTheReferenceHasAllMetricsOfAlertRules(t *testing.T) {
	metricsdoc.Require(t, "../../docs/reference/metrics.md", "metrics of AlertRules", deliveriesTotal, rulesByState)
}
