package workloadmetrics

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/prometheus/client_golang/api"
	prometheus "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// queryTimeout limits each query.
const queryTimeout = 20 * time.Second

// Store is a client for a server with Prometheus's query API.
type Store struct {
	client api.Client
	api    prometheus.API
}

// NewStore returns a client for a server that needs no credentials.
func NewStore(address string) (*Store, error) { return Access{URL: address}.Store() }

// Store returns a client for the server.
func (a Access) Store() (*Store, error) {
	client, err := a.connect()
	if err != nil {
		return nil, err
	}
	return &Store{client, prometheus.NewAPI(client)}, nil
}

// Instant evaluates a query at one time.
func (s *Store) Instant(ctx context.Context, query string, at time.Time) (model.Vector, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	value, _, _, err := s.api.Query(ctx, query, at)
	vector, _ := value.(model.Vector) // The queries of this package return vectors.
	return vector, withoutURL(err)
}

// Range evaluates a query at each step of a time range.
func (s *Store) Range(ctx context.Context, query string, start, end time.Time, step time.Duration) (model.Matrix, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	value, _, _, err := s.api.QueryRange(ctx, query, prometheus.Range{Start: start, End: end, Step: step})
	matrix, _ := value.(model.Matrix) // A range query always returns a matrix.
	return matrix, withoutURL(err)
}

// withoutURL removes the URL, which may contain credentials, from an error. The remaining text can still contain the
// labels of other namespaces, so tenants must not see it.
func withoutURL(err error) error {
	if urlErr := (*url.Error)(nil); errors.As(err, &urlErr) {
		err = urlErr.Err
	}
	if err != nil {
		return fmt.Errorf("query the metrics store: %w", err)
	}
	return nil
}
