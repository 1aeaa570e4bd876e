package metrics

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/problem"
)

func TestOneNamespaceCannotStarveOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, release := newStore(&wm.Store{}), make(chan struct{})
		var running atomic.Int32
		for range 2 * maxQueries {
			go func() {
				_ = s.run(t.Context(), "busy", func() error {
					running.Add(1)
					<-release
					return nil
				})
			}()
		}
		if synctest.Wait(); running.Load() != maxNamespaceQueries {
			t.Errorf("%d queries run, want %d", running.Load(), maxNamespaceQueries)
		}
		if err := s.run(t.Context(), "other", func() error { return nil }); err != nil {
			t.Errorf("another namespace: %v", err)
		}
		var p *problem.Problem
		if err := s.run(t.Context(), "busy", func() error { return nil }); !errors.As(err, &p) || p.Code != metricsapi.CodeBusy {
			t.Errorf("the busy namespace: got %v, want %s", err, metricsapi.CodeBusy)
		}
		close(release)
		if synctest.Wait(); len(s.namespaces) > 0 {
			t.Errorf("%d namespaces remain", len(s.namespaces))
		}
	})
}
