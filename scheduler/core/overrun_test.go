package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// An overrun is evicted once, whenever it begins, whatever else waits, and even if the scheduler restarts.
func TestHistoriesOfOverruns(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s, notice := newSteady(rt.Fatalf), 2*time.Minute
		minutes := func(name string) time.Duration {
			return time.Duration(rapid.IntRange(1, 20).Draw(rt, name)) * time.Minute
		}
		s.nodes(4, 8, 4)
		limits := queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(4), Notice: &notice}
		late, large := onePod("late", "y", 2, minutes("declared"), "n0"), onePod("large", "x", 4, 48*time.Hour, "n0")
		if late.hangs = true; rapid.Bool().Draw(rt, "waits for quota") {
			limits.Capability, late.queue, large.shape = gpusOf(4), "x", onNodes(withGPUs(1, 4), "n1")
		}
		s.queues(limits, queue.Spec{Name: "y", Deserved: gpusOf(4), Notice: &notice}, queue.Spec{Name: "full", Capability: gpusOf(1)})
		s.submit(workload{name: "backlog", queue: "full", replicas: rapid.IntRange(1, 2).Draw(rt, "backlog"), shape: onNodes(withGPUs(1, 1), "n3")})
		punctual := onePod("punctual", late.queue, 2, minutes("punctual"), "n0")
		s.submit(punctual)
		s.submit(late)
		arrival := minutes("arrival")
		due := s.Now.Add(max(arrival, late.runtime, punctual.runtime) + notice + 90*time.Second)
		s.run(arrival)
		w := s.add(large)
		s.run(min(minutes("restart"), due.Sub(s.Now)))
		s.Restart()
		if s.run(due.Sub(s.Now)); w.started.IsZero() {
			s.fail("the overrun still delays the large gang\n%s", s.describe())
		}
		s.wantEvictions(1)
	})
}

func TestWhatIfPredictsTheEvictionOfAnOverrun(t *testing.T) {
	s, late := newSteady(t.Fatalf), onePod("late", "", 4, time.Minute)
	late.hangs = true
	s.nodes(1, 8, 4)
	s.submit(late)
	for _, want := range []bool{false, true} {
		if f := s.whatIf("", 4); f.Evicted != "" != want {
			t.Errorf("got %s, want an eviction: %v", f.Verdict, want)
		}
		s.run(5 * time.Minute)
	}
}

func TestOnlyABackfilledGangIsHeldToItsFirstRuntime(t *testing.T) {
	for edited, want := range [][]int{{1, 0, 0}, {0, 2, 0}, {0, 2, 0}} {
		s := newSteady(t.Fatalf, func(o *core.Options) { o.ForecastGrace = time.Minute })
		s.nodes(2, 16, 4)
		s.submit(onePod("earlier", "", 4, time.Hour))
		s.submit(workload{name: "booked", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
		s.submit(onePod("backfilled", "", 4, 10*time.Minute))
		s.want(1, 0, 1)
		w := s.workloads[min(2*edited, 2)]
		decl := s.Gangs[w.id()]
		decl.Runtime, w.hangs = 48*time.Hour, true
		if s.run(2 * time.Minute); edited == 2 { // Only a new leader reads the annotation of a Job's pods again.
			s.Gangs[w.id()] = decl
			s.Restart()
		} else {
			s.Declare(decl)
		}
		s.run(time.Hour)
		s.want(want...)
	}
}

func TestARaisedRuntimeStandsWithoutForecasts(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.ForecastGrace = 0 })
	s.nodes(2, 16, 4)
	s.submit(onePod("earlier", "", 4, time.Hour))
	s.submit(workload{name: "booked", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
	w := s.submit(onePod("backfilled", "", 4, 10*time.Minute))
	decl := s.Gangs[w.id()]
	decl.Runtime, w.hangs = 48*time.Hour, true
	s.Declare(decl)
	s.wantEvictions(0)
	s.want(0, 0, 1)
}

func TestAnOverrunDoesNotReclaimItsNodesAgain(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(6, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true}, queue.Spec{Name: "y", Backfill: true})
	s.submit(onePod("earlier", "x", 4, 10*time.Minute, "n0", "n1"))
	s.submit(workload{name: "booked", queue: "x", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n1"), runtime: 48 * time.Hour})
	s.submit(onePod("overruns", "y", 4, time.Minute, "n0", "n1")).hangs = true
	s.run(20 * time.Minute)
	s.wantEvictions(1)
	s.want(0, 2, 0)
}

func TestTheRuntimeOfAQueueIsNoForecast(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 4)
	s.queues(queue.Spec{Name: "long", Backfill: true, Deserved: gpusOf(4)}, queue.Spec{Name: "short", Backfill: true, MaxRuntime: time.Hour})
	s.submit(onePod("runs", "long", 3, 2*time.Hour))
	s.submit(onePod("booked", "long", 4, time.Hour))
	w := s.submit(onePod("passes", "short", 1, 0))
	s.wantMessage(w, "has a static share of 0 GPUs") // That must be the only note.
	if r, _ := s.Machine.Record(w.id()); r.Verdict.Code != gang.Running || len(r.Verdict.Describe().Evidence) > 1 {
		t.Errorf("got %s", r.Verdict)
	}
}

func TestARaisedRuntimeMovesAPromiseAtOnce(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 4)
	running := s.submit(onePod("running", "", 4, time.Hour))
	booked := s.submit(onePod("booked", "", 4, time.Hour))
	decl := s.Gangs[running.id()]
	decl.Runtime = 3 * time.Hour
	s.Declare(decl)
	s.run(2 * time.Second)
	if start := s.Machine.Booked()[booked.id()]; start.At.Before(s.Now.Add(2*time.Hour)) || !strings.Contains(start.Moved, "raised its runtime") {
		t.Errorf("got %+v at %s", start, s.Now)
	}
}

func TestOverrunsDoNotEvictEachOtherForever(t *testing.T) {
	for _, queues := range [][]string{{"x", "x"}, {"x", "y"}, {"owed", "owed"}, {"owed", "y"}, {"x", "x", "y"}} {
		s := newSteady(t.Fatalf)
		s.nodes(1, 16, 4)
		s.queues(queue.Spec{Name: "x"}, queue.Spec{Name: "y"}, queue.Spec{Name: "owed", Deserved: gpusOf(4)})
		for i, name := range queues {
			s.submit(onePod(fmt.Sprint("late-", i), name, 4, time.Minute)).hangs = true
		}
		s.run(3 * time.Hour)
		before := len(s.evictions)
		if s.run(3 * time.Hour); len(s.evictions) > before {
			t.Errorf("queues %s: the evictions continue after the first %d", queues, before)
		}
	}
}
