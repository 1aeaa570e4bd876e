package workloadmetrics

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

// ExemptAge is the age from which a pod's series are stored although its namespace has reached its daily limit.
const ExemptAge = time.Hour

// SeriesLimitMessage explains that limit to a team.
const SeriesLimitMessage = "the namespace has reached its daily limit of metric series, so until 00:00 UTC new pods are measured only " +
	"after an hour; use fewer, longer pods, or ask an administrator to raise metrics.store.dailySeriesLimit"

// SeriesToday returns the number of series with samples since 00:00 UTC, for the 1,000 namespaces with the most series. It
// needs VictoriaMetrics.
func (s *Store) SeriesToday(ctx context.Context) (map[string]int64, error) {
	var status struct {
		Data struct {
			Counts []struct {
				Name  string `json:"name"`
				Value int64  `json:"value"`
			} `json:"seriesCountByFocusLabelValue"`
		} `json:"data"`
	}
	body, err := s.get(ctx, "/api/v1/status/tsdb", "focusLabel=namespace&topN=1000")
	if err == nil {
		err = json.Unmarshal(body, &status)
	}
	counts := map[string]int64{}
	for _, c := range status.Data.Counts {
		counts[c.Name] = c.Value
	}
	return counts, err
}

// Reload makes VictoriaMetrics read its configuration files again.
func (s *Store) Reload(ctx context.Context) error {
	_, err := s.get(ctx, "/-/reload", "")
	return err
}

func (s *Store) get(ctx context.Context, path, query string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	address := s.client.URL(path, nil)
	address.RawQuery = query
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), http.NoBody)
	if err != nil {
		return nil, withoutURL(err)
	}
	response, body, err := s.client.Do(ctx, request) //nolint:bodyclose // Do closes the body.
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s responds with %s", path, response.Status)
	}
	return body, withoutURL(err)
}
