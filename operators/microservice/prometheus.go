package microservice

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/operators/microservice/plan"
)

// queryTimeout limits a Prometheus query, which blocks a worker.
const queryTimeout = 10 * time.Second

// newPrometheusQuerier returns a function that queries the Prometheus server at a URL. It sends the credentials of the metrics
// store only if that is the same server.
func newPrometheusQuerier(url string, store config.Metrics) (func(context.Context, string) plan.Answer, error) {
	if strings.TrimSuffix(url, "/") != strings.TrimSuffix(store.URL, "/") {
		store = config.Metrics{URL: url}
	}
	queryAPI, err := workloadmetrics.Access(store).Client()
	if err != nil {
		return nil, fmt.Errorf("microservices.prometheus.url: %w", err)
	}
	return func(ctx context.Context, query string) plan.Answer {
		ctx, cancel := context.WithTimeout(ctx, queryTimeout)
		defer cancel()
		value, _, _, err := queryAPI.Query(ctx, query, time.Now())
		if err != nil {
			return plan.Answer{Missing: fmt.Sprintf("no response: %.200s", err)}
		}
		return parseResult(value)
	}, nil
}

// parseResult converts a query result with a single value. An empty result and NaN mean no data.
func parseResult(value model.Value) plan.Answer {
	var found []float64
	switch value := value.(type) {
	case *model.Scalar:
		found = append(found, float64(value.Value))
	case model.Vector:
		for _, sample := range value {
			found = append(found, float64(sample.Value))
		}
	}
	switch {
	case len(found) > 1:
		return plan.Answer{Missing: fmt.Sprintf("%d values instead of one; aggregate them, for example with sum()", len(found))}
	case len(found) == 0 || math.IsNaN(found[0]):
		return plan.Answer{}
	}
	return plan.Answer{Known: true, Value: found[0]}
}
