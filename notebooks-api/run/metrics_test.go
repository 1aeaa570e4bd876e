package run

import (
	"slices"
	"testing"

	"muster.sh/muster/internal/dev/metricsdoc"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/server"
)

func TestTheReferenceHasAllMetrics(t *testing.T) {
	s, recorder := server.New(server.Options{}), history.NewRecorder(&history.Store{}, 0, nil)
	metricsdoc.Require(t, "../../docs/reference/metrics.md", "metrics of muster-api", slices.Concat(s.Collectors(), recorder.Collectors())...)
}
