package core_test

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// All gangs of one queue are submitted at once, and run for their declared runtimes. The oracle is the actual start.
func TestAGangStartsByItsReservedTime(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		s := newFleet(t, "a", "a", "b", "b")
		s.fail = r.Fatalf
		limits := queue.Limits{{Name: gpu, Value: rapid.Int64Range(8, 16).Draw(r, "limit")}}
		s.queues(queue.Spec{Name: "q", Backfill: true, Capability: append(limits, gpusIn("a", rapid.Int64Range(4, 8).Draw(r, "in a"))...)})
		for i := range rapid.IntRange(4, 8).Draw(r, "gangs") {
			flavors := rapid.SampledFrom([][]string{{"a"}, {"b"}, {"a", "b"}, {"b", "a"}}).Draw(r, "flavors")
			w := train(fmt.Sprint("g", i), "q", rapid.SampledFrom([]int{2, 4, 8}).Draw(r, "pods"), flavors...)
			g := s.Gangs[s.submit(w).id()]
			g.Runtime = time.Duration(rapid.IntRange(1, 5).Draw(r, "hours")) * time.Hour
			s.Declare(g)
		}
		s.run(time.Minute)
		promised := map[gang.ID]time.Time{}
		for _, record := range s.Machine.Records() {
			if record.Start != nil && !record.Start.At.IsZero() {
				promised[record.Gang] = record.Start.At
			}
		}
		for len(promised) > 0 && s.finishNext() {
			for id, at := range promised {
				if record, _ := s.Machine.Record(id); record.Phase == core.Started {
					delete(promised, id)
				} else if s.Now.After(at) {
					r.Fatalf("%s still waits at %s, after its reserved time %s", id, s.Now, at)
				}
			}
		}
		if len(promised) > 0 {
			r.Fatalf("these gangs never started: %v", promised)
		}
	})
}

// finishNext lets the next gang succeed just before its expected end. It reports whether any gang was running.
func (s *steady) finishNext() bool {
	var next *workload
	var at time.Time
	for _, w := range s.workloads {
		if record, _ := s.Machine.Record(w.id()); s.running(w) > 0 && (next == nil || record.Ends.Before(at)) {
			next, at = w, record.Ends
		}
	}
	if next == nil {
		return false
	}
	s.run(at.Sub(s.Now) - 5*time.Second)
	next.replicas = 0
	for _, id := range s.pods(next, true) {
		s.end(id, core.Succeeded)
	}
	s.run(time.Second)
	return true
}

func TestNoTimeIsPromisedIfAnotherQueueWillGoFirst(t *testing.T) {
	for _, limits := range []queue.Limits{nil, gpusIn("h100", 4)} {
		s := newFleet(t, "h100", "h100") // Four GPUs are the fair share of each queue, but more than its static share.
		s.queues(queue.Spec{Name: "v", Capability: limits}, queue.Spec{Name: "w"})
		for i, name := range []string{"v1", "w1", "w2", "v2"} {
			g := s.Gangs[s.submit(train(name, name[:1], 4, "h100")).id()]
			g.Runtime = time.Duration(1+2*i) * time.Hour
			s.Declare(g)
		}
		s.run(time.Minute)
		w2 := s.workloads[2].id()
		if record, _ := s.Machine.Record(w2); !record.Start.At.IsZero() {
			t.Errorf("w2 is promised a start at %s", record.Start.At)
		}
		s.finishNext()
		s.run(time.Minute)
		s.want(0, 4, 0, 4)
		s.wantEvictions(0)
	}
}

func TestABookingMovesAsSoonAsAnotherQueueTakesItsNodes(t *testing.T) {
	s := newFleet(t, "a", "a")
	s.queues(queue.Spec{Name: "q"}, queue.Spec{Name: "other"})
	s.submitFor(time.Hour, "running", "a")
	large := s.submit(train("large", "q", 8, "a"))
	g := s.Gangs[s.add(train("overtaker", "other", 2, "a")).id()]
	g.Runtime = 3 * time.Hour
	s.Declare(g)
	s.run(time.Minute)
	s.want(4, 0, 2)
	record, _ := s.Machine.Record(large.id())
	if wait := record.Start.Estimate.Sub(s.Now).Round(time.Hour); wait != 3*time.Hour || record.Start.Moved == "" {
		t.Errorf("got the start %+v at %s, want a start that has moved to three hours from now", record.Start, s.Now)
	}
}

func TestAPromiseSurvivesAShortPreemptor(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(6, 8, 4)
	s.queues(queue.Spec{Name: "a", Backfill: true, Notice: new(5 * time.Minute)}, queue.Spec{Name: "b"})
	job := func(name, in string, gpus int64, runtime time.Duration) *workload {
		return s.submit(workload{name: name, queue: in, minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, gpus), "n0"), runtime: runtime})
	}
	s.submit(workload{name: "elastic", queue: "a", minimum: 1, replicas: 4, shape: onNodes(withGPUs(1, 1), "n0"), runtime: time.Hour})
	large := job("large", "a", 4, time.Hour)
	promised := start(t, s.World, large.id()).At
	job("short", "b", 1, time.Minute)
	s.submit(workload{name: "unrelated", queue: "a", minimum: 1, replicas: 1, shape: onNodes(one, "n1"), runtime: time.Second})
	if got := start(t, s.World, large.id()); s.noticed() == 0 || promised.IsZero() || !got.At.Equal(promised) {
		t.Errorf("got the start %+v during %d notices, want %s", got, s.noticed(), promised)
	}
}

func TestPromisesTogetherStayWithinTheShare(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "a", Backfill: true, Weight: 1000}, queue.Spec{Name: "b", Backfill: true, Weight: 1000})
	job := func(in string, gpus int64, runtime time.Duration, nodes ...string) {
		s.submit(onePod(fmt.Sprint("job", len(s.workloads)), in, gpus, runtime, nodes...))
	}
	job("b", 1, time.Hour, "n0")
	job("b", 1, 20*time.Hour, "n1")
	job("a", 4, 48*time.Hour, "n0")
	job("a", 4, 48*time.Hour, "n1")
	s.run(time.Hour)
	job("b", 2, 24*time.Hour)
	s.want(0, 1, 1, 0, 1)
}

func TestABookingYieldsIfItsQueueUsesItsShareElsewhere(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "a", Backfill: true, Deserved: gpusOf(4)}, queue.Spec{Name: "b", Backfill: true, Deserved: gpusOf(4)})
	s.submit(onePod("running", "b", 1, 20*time.Hour, "n1"))
	s.submit(onePod("booked", "a", 4, 48*time.Hour, "n1"))
	s.submit(onePod("elsewhere", "a", 4, 48*time.Hour, "n0"))
	s.submit(onePod("deserved", "b", 2, 24*time.Hour))
	s.want(1, 0, 1, 1)
	s.wantEvictions(0)
}

func onePod(name, in string, gpus int64, runtime time.Duration, nodes ...string) workload {
	return workload{name: name, queue: in, minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, gpus), nodes...), runtime: runtime}
}

// The neighbor declares no runtime, so the scheduler guesses that it ends sooner the younger it is.
func TestAGangDoesNotRelyOnTheEndOfANeighborThatItFitsBeside(t *testing.T) {
	for _, age := range []time.Duration{0, time.Minute, time.Hour, 24 * time.Hour} {
		s := newSteady(t.Fatalf)
		s.nodes(2, 16, 8)
		s.submit(onePod("neighbor", "", 4, 0))
		s.run(age)
		s.submit(onePod("blocker", "", 8, 3*time.Hour))
		s.submit(workload{name: "wide", minimum: 6, replicas: 6, shape: withGPUs(1, 2)})
		s.submit(onePod("later", "", 1, 100*time.Hour))
		s.run(3 * time.Hour)
		s.want(1, 0, 6, 0)
	}
}

// A VM grows as soon as a prediction allows it.
func TestANewLeaderBooksBeforeItsFirstPrediction(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 8)
	s.submit(onePod("blocker", "", 4, 0))
	s.submit(onePod("booked", "", 8, 0))
	s.Restart()
	wantPrediction := func(gpus int64, want gang.Code) {
		job := onePod("", "", gpus, 1000*time.Hour)
		if got := s.predict(&job).Verdict; got.Code != want {
			t.Errorf("for %d GPUs: got %s, want %s", gpus, got, want)
		}
	}
	wantPrediction(1, gang.Behind)
	wantPrediction(0, gang.Reserved)
}

// The owner has a promise when it begins to reclaim. That promise needs the other node only if the victim would outlast it.
func TestAPreemptorWithAPromiseHoldsOnlyTheNodesThatItNeeds(t *testing.T) {
	for runtime, notices := range map[time.Duration]int{time.Hour: 2, 9 * time.Hour: 1} {
		s := newSteady(t.Fatalf)
		s.nodes(2, 32, 4)
		s.queues(queue.Spec{Name: "x", Backfill: true, Notice: new(5 * time.Minute)}, queue.Spec{Name: "z", Backfill: true, Deserved: gpusOf(4)})
		s.add(onePod("large", "x", 4, time.Hour, "n0"))
		s.submit(onePod("small", "x", 1, runtime, "n1"))
		s.submit(onePod("owner", "z", 4, 0))
		urgent := onePod("urgent", "x", 4, 0)
		urgent.priority = 1
		if s.submit(urgent); s.notices != notices {
			t.Errorf("with %s: got %d notices, want %d\n%s", runtime, s.notices, notices, s.describe())
		}
		if s.run(4*time.Minute + 10*time.Second); s.notices != 2 {
			t.Errorf("with %s: the urgent job does not preempt after the owner has started\n%s", runtime, s.describe())
		}
	}
}
