package trial

import (
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/dev/slowtest"
)

// replayed returns a gang whose pods were created, bound and ended at the given seconds of a run. Pods beyond the
// length of bound or ended were never bound or never ended.
func replayed(began time.Time, name string, created, bound, ended []float64) audit.Gang {
	g := audit.Gang{Namespace: scenario.Namespace, Name: name, Min: len(created)}
	for i := range created {
		p := &audit.Pod{Namespace: scenario.Namespace, Name: fmt.Sprint(name, i), Created: at(began, created[i])}
		if i < len(bound) {
			p.Bound, p.Node = at(began, bound[i]), "n"
		}
		if i < len(ended) {
			p.Ended, p.Phase = at(began, ended[i]), corev1.PodSucceeded
		}
		g.Members = append(g.Members, p)
	}
	return g
}

func TestWaitsAreFromTheLastPodsCreationToTheLastBind(t *testing.T) {
	began := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	gangs := audit.Times([]audit.Gang{
		replayed(began, "at-once", []float64{1, 2}, []float64{1.5, 2}, nil),
		replayed(began, "later", []float64{1, 3}, []float64{4, 7}, nil),
		replayed(began, "half", []float64{2, 2}, []float64{5}, nil), // waits until the end
		replayed(began, "never", []float64{6}, nil, nil),
	})
	w := waits(gangs, began.Add(12*time.Second))
	if w.Gangs != 4 || w.Started != 2 || w.Mean != (0+4+10+6)/4. || w.P50 != 6 || w.Max != 10 {
		t.Errorf("got %+v", w)
	}
	if none := waits(nil, began); none != (Waits{}) {
		t.Errorf("for no gangs, got %+v", none)
	}
}

func TestReplayReportsLargeGangsAndMakespan(t *testing.T) {
	began := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	s := scenario.Scenario{Name: "trace/2869ce", Mode: scenario.Trace, Nodes: 11, Seconds: 120}
	arrivals := s.Arrivals()
	large := arrivals[slices.IndexFunc(arrivals, scenario.Arrival.Large)]
	small := arrivals[slices.IndexFunc(arrivals, func(a scenario.Arrival) bool { return !a.Large() })]
	tl := &audit.Timeline{End: began.Add(200 * time.Second)}
	var r Result
	m := &measured{Trial: Trial{Scenario: s}, result: &r, began: began}
	m.judgeReplay(tl, []audit.Gang{
		replayed(began, large.Name, []float64{10, 10}, []float64{14, 15}, []float64{16, 17}),
		replayed(began, small.Name, []float64{20, 20}, []float64{21, 21}, []float64{30}), // one pod never ends
	})
	got := r.Replay
	if got.All.Gangs != 2 || got.All.Started != 2 || got.All.Mean != 3 || got.Large.Gangs != 1 || got.Large.Mean != 5 || got.Large.Max != 5 {
		t.Errorf("waits: %+v and %+v", got.All, got.Large)
	}
	if got.Finished != 1 || got.Makespan != 17 {
		t.Errorf("%d have finished, the last after %g s", got.Finished, got.Makespan)
	}
}

// TestASmallReplay replays the first gangs of a trace on a node that fits one gang at a time.
func TestASmallReplay(t *testing.T) {
	slowtest.Skip(t)
	s := scenario.Scenario{Name: "trace-declared/2869ce", Mode: scenario.Trace, Nodes: 1, Seconds: 3, Declared: true}
	r, n := run(t, s).Replay, len(s.Arrivals())
	if r == nil || n < 2 || r.All.Gangs != n || r.All.Started != n || r.Finished != n {
		t.Fatalf("for %d gangs, got %+v", n, r)
	}
	// The last gang may arrive before any gang has started.
	if r.Utilisation < 0 || r.Utilisation > 1 || r.All.Max <= 0 || r.All.Max >= r.Makespan || r.All.Mean > r.All.Max {
		t.Errorf("got %+v", r)
	}
}

func TestAnAwaitedGangThatNeverStartsWaitsUntilTheEnd(t *testing.T) {
	began := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	all := scenario.All()
	m := &measured{began: began, result: &Result{}}
	m.Scenario = all[slices.IndexFunc(all, func(s scenario.Scenario) bool { return s.Name == "contention/large" })]
	arrivals := m.Scenario.Arrivals()
	awaited := arrivals[slices.IndexFunc(arrivals, func(a scenario.Arrival) bool { return a.Awaited })]
	m.judgeContest(&audit.Timeline{End: began.Add(time.Minute)}, []audit.Gang{replayed(began, awaited.Name, []float64{10}, nil, nil)})
	if c := m.result.Contest; c.Awaited != 1 || c.Started != 0 || c.Waited.P50 != 50 || c.Waited.Max != 50 {
		t.Errorf("got %+v", c)
	}
}
