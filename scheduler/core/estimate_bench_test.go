package core_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/estimate"
	"muster.sh/muster/scheduler/explain"
)

func newCrowdWithHistory(queues int) *crowd {
	c := newCrowd(10_000, flatQueues(queues), 4000/queues, false)
	for i := range 100 {
		c.send(core.PastRun{Took: time.Duration(1+i*i) * time.Minute})
	}
	return c
}

// BenchmarkSimulation measures one estimate of the starts, while 10,000 gangs wait for 500 nodes.
func BenchmarkSimulation(tb *testing.B) {
	for name, queues := range map[string]int{"queues=1": 1, "queues=200": 200} {
		tb.Run(name, func(tb *testing.B) {
			c := newCrowdWithHistory(queues)
			var inLoop time.Duration
			estimated := 0
			for tb.Loop() {
				began := time.Now()
				s := core.EstimateInput(c.Machine, c.now)
				inLoop, estimated = time.Since(began), 0
				for _, e := range new(estimate.Calibration).Apply(estimate.Simulate(s)) {
					if e.Missing == "" {
						estimated++
					}
				}
			}
			tb.ReportMetric(inLoop.Seconds()*1000, "ms/snapshot")
			tb.ReportMetric(float64(estimated), "estimates")
		})
	}
}

// sharedLoop lets queries and steps take turns, as core.Loop does.
type sharedLoop struct {
	sync.Mutex
	m       *core.Machine
	queried time.Duration
}

func (l *sharedLoop) Query(_ context.Context, f func(*core.Machine)) error {
	l.Lock()
	defer l.Unlock()
	began := time.Now()
	f(l.m)
	l.queried += time.Since(began)
	return nil
}

// BenchmarkPolling starts gangs as fast as possible, while readers ask for ten gangs and one list in each second. It reports the
// share of the decision loop's time that the readers take, with and without estimates.
func BenchmarkPolling(tb *testing.B) {
	for _, name := range []string{"without", "with"} {
		tb.Run(name, func(tb *testing.B) {
			c := newCrowdWithHistory(200)
			loop := &sharedLoop{m: c.Machine}
			a := &explain.API{Querier: loop, Now: time.Now, MayList: func(*http.Request, string) (bool, error) { return true, nil }}
			if name == "with" {
				a.Estimates = &explain.Estimates{Querier: loop, Now: time.Now, Patience: time.Millisecond, Failed: func(err error) { panic(err) }}
			}
			ctx, stop := context.WithCancel(tb.Context())
			var readers sync.WaitGroup
			readers.Go(func() { poll(ctx, a) })
			for tb.Loop() {
				loop.Lock()
				id := c.anyRunning()
				queue := c.gangs[id].queue
				c.end(id)
				c.add(queue)
				loop.Unlock()
			}
			stop()
			readers.Wait()
			loop.Lock()
			defer loop.Unlock()
			tb.ReportMetric(100*loop.queried.Seconds()/tb.Elapsed().Seconds(), "%queries")
		})
	}
}

func poll(ctx context.Context, a *explain.API) {
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for i := 0; ctx.Err() == nil; i++ {
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
		r.SetPathValue("namespace", "default")
		r.SetPathValue("name", "g9000")
		if _, _ = a.Gang(r); i%10 == 0 {
			_, _ = a.Gangs(r)
		}
		<-ticker.C
	}
}
