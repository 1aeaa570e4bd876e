package metrics

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"muster.sh/muster/internal/dev/metricsdoc"
)

// collected is a registry that records its collectors.
type collected struct {
	prometheus.Registerer
	all []prometheus.Collector
}

// Register records a collector.
func (c *collected) Register(m prometheus.Collector) error {
	c.all = append(c.all, m)
	return nil
}

func TestTheReferenceHasAllMetricsOfSparkApplications(t *testing.T) {
	registry := &collected{}
	if _, err := New(registry, nil); err != nil {
		t.Fatal(err)
	}
	metricsdoc.Require(t, "../../../docs/reference/metrics.md", "metrics of SparkApplications", registry.all...)
}
