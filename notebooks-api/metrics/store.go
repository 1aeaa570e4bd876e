package metrics

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	prometheus "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"golang.org/x/sync/semaphore"

	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/problem"
)

const (
	// maxQueries limits the concurrent queries of a server, and maxNamespaceQueries the queries about one namespace.
	maxQueries, maxNamespaceQueries = 16, 4
	// maxWait limits how long a query waits for its turn.
	maxWait = 15 * time.Second
	// pointCost is the memory that one value of a series needs while it is decoded and encoded, in bytes.
	pointCost = 96
)

// store sends queries within the concurrency limits, and returns errors that tenants may see.
type store struct {
	source *wm.Store
	all    *semaphore.Weighted

	mu sync.Mutex
	// namespaces has an entry for each namespace with running or waiting queries.
	namespaces map[string]*share
}

type share struct {
	*semaphore.Weighted
	users int
}

func newStore(source *wm.Store) *store {
	return &store{source: source, all: semaphore.NewWeighted(maxQueries), namespaces: map[string]*share{}}
}

func (s *store) instant(ctx context.Context, namespace, query string, at time.Time) (result model.Vector, err error) {
	err = s.run(ctx, namespace, func() (err error) {
		result, err = s.source.Instant(ctx, query, at)
		return err
	})
	return result, err
}

func (s *store) series(ctx context.Context, namespace, query string, g grid) (result model.Matrix, err error) {
	err = s.run(ctx, namespace, func() (err error) {
		result, err = s.source.Range(ctx, query, g.start, g.time(g.points-1), g.step)
		return err
	})
	return result, err
}

// check returns an error if no store is configured.
func (s *store) check() error {
	if s.source != nil {
		return nil
	}
	return problem.New(http.StatusConflict, "this installation has no metrics store",
		"Ask an administrator to set metrics.store.enabled or metrics.url in Muster's chart.").WithCode(metricsapi.CodeNotConfigured)
}

func (s *store) run(ctx context.Context, namespace string, query func() error) error {
	if err := s.check(); err != nil {
		return err
	}
	own := s.join(namespace, 1)
	defer s.join(namespace, -1)
	waiting, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	for _, limit := range []*semaphore.Weighted{own, s.all} {
		if limit.Acquire(waiting, 1) != nil {
			return problem.Later(http.StatusTooManyRequests, time.Second, "too many requests for metrics are in progress",
				"Try again, and send fewer requests at once.").WithCode(metricsapi.CodeBusy)
		}
		defer limit.Release(1)
	}
	return hide(query())
}

// join changes the number of users of a namespace's semaphore, and returns the semaphore.
func (s *store) join(namespace string, users int) *semaphore.Weighted {
	s.mu.Lock()
	defer s.mu.Unlock()
	own := s.namespaces[namespace]
	if own == nil {
		own = &share{Weighted: semaphore.NewWeighted(maxNamespaceQueries)}
		s.namespaces[namespace] = own
	}
	if own.users += users; own.users == 0 {
		delete(s.namespaces, namespace)
	}
	return own.Weighted
}

// hide replaces an error of the store, which can contain addresses and the labels of other namespaces. The server logs
// the original.
func hide(err error) error {
	const fix = "Try again later. If the error persists, ask an administrator to check the store, and its URL in Muster's chart."
	var refusal *prometheus.Error
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.DeadlineExceeded): // The status 503 would invite clients to wait again at once.
		return problem.New(http.StatusBadGateway, "the metrics store did not respond in time", fix).
			WithCode(metricsapi.CodeUnavailable).Because(err)
	case errors.As(err, &refusal) && refusal.Type != prometheus.ErrServer && refusal.Type != prometheus.ErrClient &&
		refusal.Type != prometheus.ErrBadResponse:
		return problem.New(http.StatusBadGateway, "the metrics store could not complete the query",
			"Request a shorter time range, or ask an administrator to look up the request in the log of muster-api.").
			WithCode(metricsapi.CodeQueryFailed).Because(err)
	}
	return problem.Later(http.StatusServiceUnavailable, time.Second, "the metrics store is unavailable", fix).
		WithCode(metricsapi.CodeUnavailable).Because(err)
}
