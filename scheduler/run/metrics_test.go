package run

import (
	"testing"

	"muster.sh/muster/internal/dev/metricsdoc"
)

func TestTheReferenceHasAllMetricsOfTheScheduler(t *testing.T) {
	metricsdoc.Require(t, "../../docs/reference/metrics.md", "metrics of muster-scheduler", collectors()...)
}
