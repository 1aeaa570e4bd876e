package core_test

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/estimate"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

func estimates(w *coretest.World) map[gang.ID]estimate.Estimate {
	s := core.EstimateInput(w.Machine, w.Now)
	if s == nil {
		return nil
	}
	return new(estimate.Calibration).Apply(estimate.Simulate(s))
}

// The scheduler itself is the oracle: with exact runtimes and no arrivals, nothing is left to chance.
func TestEstimatesMatchTheStartsIfRuntimesAreExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSteady(t.Fatalf)
		nodes := rapid.IntRange(1, 4).Draw(t, "nodes")
		s.nodes(nodes, 1, 0)
		spec := queue.Spec{Name: "a", Weight: 1, Backfill: rapid.Bool().Draw(t, "backfill")}
		spec.MaxRunning = rapid.Int64Range(0, 1).Draw(t, "maxRunning")
		spec.UserTurns = new(rapid.Bool().Draw(t, "turns"))
		s.SetQueue(spec)
		user := rapid.SampledFrom([]string{"ann", "bob", "cy"})
		for i := range rapid.IntRange(0, 3).Draw(t, "earlier jobs") {
			s.submit(workload{name: fmt.Sprint("e", i), queue: "a", minimum: 1, replicas: 1, shape: one, runtime: time.Second, user: user.Draw(t, "user")})
		}
		s.Node("drained", 1, 16)
		s.SetWindows(window.Window{Name: "drain", Start: s.Now, Nodes: onNodes(gang.Shape{}, "drained").Affinity[0]})
		if rapid.Bool().Draw(t, "window") {
			s.addWindow(time.Minute, 40*time.Minute, nil, "n0")
			s.run(2 * time.Minute)
		}
		var jobs []*workload
		for i := range rapid.IntRange(2, 14).Draw(t, "jobs") {
			if node := rapid.SampledFrom([]string{"", "", "", "", "missing", "drained"}).Draw(t, "node of a stuck job"); node != "" {
				s.submit(workload{name: fmt.Sprint("stuck", i), queue: "a", minimum: 1, replicas: 1, shape: onNodes(one, node), user: user.Draw(t, "user")})
			}
			pods := rapid.IntRange(1, nodes).Draw(t, "pods")
			runtime := time.Hour << rapid.IntRange(0, 2).Draw(t, "hours")
			jobs = append(jobs, s.submit(workload{name: fmt.Sprint("j", i), queue: "a", minimum: pods, replicas: pods, shape: one, runtime: runtime,
				user: user.Draw(t, "user")}))
		}
		s.run(time.Minute)
		expected, now := estimates(s.World), s.Now
		s.run(60 * time.Hour)
		matches := 0
		for _, j := range jobs {
			e, isEstimated := expected[j.id()]
			if isEstimated != j.started.After(now) || e.Missing != "" {
				t.Fatalf("%s starts after %s, and has the estimate %+v", j.name, j.started.Sub(now), e)
			}
			if !isEstimated || e.At.Sub(j.started).Abs() < 5*time.Minute {
				matches++
			}
		}
		// Gangs that end in the same minute can end in either order, which can change the backfill. A strict order has no such choice.
		if isStrict := !spec.Backfill || nodes == 1; isStrict && matches < len(jobs) {
			t.Fatalf("%d of %d estimates match: %v", matches, len(jobs), expected)
		}
	})
}

func TestTheFirstThousandGangsGetAnEstimateFromLearnedRuntimes(t *testing.T) {
	w := coretest.Cluster(2, 4)
	began := w.Now
	var ids []gang.ID
	for i := range estimate.MaxWaiters + 12 {
		ids = append(ids, submitTimed(w, fmt.Sprint("g", i), "", 1, 4, 0))
	}
	for i := range booking.MinBasis {
		if e := estimates(w)[ids[2]]; e.Missing != estimate.NoRuntimes {
			t.Fatalf("after %d runs the estimate is %+v", i, e)
		}
		w.Send(core.PastRun{Took: time.Hour})
	}
	all := estimates(w)
	for i, id := range ids[2:] {
		e, isEstimated := all[id]
		if isEstimated != (i < estimate.MaxWaiters) {
			t.Fatalf("gang %d in line has the estimate %+v", i+1, e)
		}
		// Two gangs start in each hour.
		if start := began.Add(time.Duration(i/2+1) * time.Hour); isEstimated && e.Outcome(start) != estimate.Within {
			t.Fatalf("gang %d in line has the estimate %+v, and starts at %s", i+1, e, start)
		}
	}
}

func TestAnEstimateWaitsForTheEndOfAWindow(t *testing.T) {
	w := coretest.Cluster(2, 4)
	end := w.Now.Add(3 * time.Hour)
	w.SetWindows(window.Window{Name: "repair", State: window.Active, Start: w.Now, End: end})
	first, second := submitTimed(w, "first", "", 2, 4, time.Hour), submitTimed(w, "second", "", 1, 4, time.Hour)
	all := estimates(w)
	if all[first].At.Sub(end).Abs() > time.Minute || all[second].At.Sub(end.Add(time.Hour)).Abs() > time.Minute {
		t.Errorf("the estimates are %+v for a window until %s", all, end)
	}
	if all[first].Earliest.Before(end.Add(-time.Second)) {
		t.Errorf("the range begins at %s, in the window", all[first].Earliest)
	}
}

func TestAHypotheticalGangIsEstimatedLikeARealOne(t *testing.T) {
	w := coretest.Cluster(2, 4)
	for i := range 20 {
		submitTimed(w, fmt.Sprint("g", i), "", 2, 4, time.Hour)
	}
	decl := supposed(w, "", 2, 4)
	decl.Runtime = time.Hour
	got := new(estimate.Calibration).Apply(estimate.Simulate(core.EstimateInputWith(w.Machine, decl, 0, w.Now)))[decl.ID]
	id := submitTimed(w, "real", "", 2, 4, time.Hour)
	if want := estimates(w)[id]; want.At.IsZero() || got.At.Sub(want.At).Abs() > time.Minute {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestAVariantIsEstimatedInThePlaceOfItsGang(t *testing.T) {
	w := coretest.Cluster(2, 4)
	var ids []gang.ID
	for i := range 20 {
		ids = append(ids, submitTimed(w, fmt.Sprint("g", i), "", 2, 4, time.Hour))
	}
	all := estimates(w)
	for _, id := range ids[1:] {
		got := new(estimate.Calibration).Apply(estimate.Simulate(core.EstimateInputInstead(w.Machine, id, supposed(w, "", 2, 4), w.Now)))[id]
		if want := all[id]; want.At.IsZero() || got.At.Sub(want.At).Abs() > time.Minute {
			t.Errorf("%s: got %+v, want %+v", id, got, want)
		}
	}
}

// With the race detector, this also shows that a snapshot shares nothing with the Machine.
func TestASnapshotIsIndependentOfLaterSteps(t *testing.T) {
	w := coretest.Cluster(3, 4)
	w.SetQueue(queue.Spec{Name: "a", Weight: 1, Backfill: true, Capability: coresOf(8), UsageHalfLife: time.Hour})
	w.SetQueue(queue.Spec{Name: "b", Weight: 1, Backfill: true, Guarantee: gangtest.Shape(1, 1).Request})
	submit := func(from int) {
		for i := from; i < from+20; i++ {
			w.Send(core.PastRun{Took: time.Duration(i) * time.Minute})
			submitTimed(w, fmt.Sprint("g", i), []string{"a", "b"}[i%2], i%2+1, int64(i%3+1), time.Duration(i%3)*time.Hour)
		}
	}
	submit(1)
	s := core.EstimateInput(w.Machine, w.Now)
	want, got := estimate.Simulate(s), make(chan *estimate.Simulation)
	go func() { got <- estimate.Simulate(s) }()
	submit(100)
	if !reflect.DeepEqual(<-got, want) {
		t.Error("two simulations of one snapshot differ")
	}
}

func TestAnEstimateLeavesAUsersRoomToTheirFirstGang(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.SetQueue(queue.Spec{Name: "a", Weight: 1, Backfill: true, MaxPerUser: coresOf(4)})
	job := func(name string, pods int) *workload {
		return s.submit(workload{name: name, queue: "a", user: "ann", minimum: pods, replicas: pods, shape: one, runtime: time.Hour})
	}
	job("running", 3)
	s.run(time.Minute)
	job("first", 4)
	s.run(time.Minute)
	small := job("small", 1)
	s.run(time.Minute)
	e := estimates(s.World)[small.id()]
	if s.run(4 * time.Hour); e.At.Sub(small.started).Abs() > 5*time.Minute {
		t.Errorf("got the estimate %+v for a start at %s", e, small.started)
	}
}

func TestAnEstimateCountsTerminatingPodsAsGone(t *testing.T) {
	w := coretest.Cluster(1, 4)
	cancelled := submitTimed(w, "cancelled", "", 1, 4, 9*time.Hour)
	submitTimed(w, "first", "", 1, 4, time.Hour)
	second := submitTimed(w, "second", "", 1, 4, time.Hour)
	w.Terminate("cancelled-0")
	w.Remove(cancelled)
	if e := estimates(w)[second]; e.At.Sub(w.Now.Add(time.Hour)).Abs() > time.Minute {
		t.Errorf("got %+v at %s", e, w.Now)
	}
}

func TestAHypotheticalGangAtTheLimitOfItsQueueHasAnEstimate(t *testing.T) {
	w := coretest.Cluster(2, 4)
	w.SetQueue(queue.Spec{Name: "a", Weight: 1, Backfill: true, MaxRunning: 1, UserTurns: new(true)})
	submitTimed(w, "runs", "a", 1, 1, time.Hour)
	submitTimed(w, "waits", "a", 1, 1, time.Hour)
	decl := supposed(w, "a", 1, 1)
	got := new(estimate.Calibration).Apply(estimate.Simulate(core.EstimateInputWith(w.Machine, decl, 0, w.Now)))[decl.ID]
	if got.At.Sub(w.Now.Add(2*time.Hour)).Abs() > time.Minute {
		t.Errorf("got %+v at %s", got, w.Now)
	}
}

func TestAGangThatWaitsForServicesIsEstimatedOnceItAlsoLacksQuota(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.queues(queue.Spec{Name: "services"}, queue.Spec{Name: "batch", Backfill: true, Capability: coresOf(4)})
	service := s.Gangs[s.submit(timed("service", "services", 1, 0, "n0")).id()]
	service.RunsForever = true
	s.Declare(service)
	waits := s.submit(timed("waits", "batch", 4, time.Hour, "n0"))
	s.submit(timed("runs", "batch", 1, time.Hour, "n1"))
	s.run(time.Minute)
	r, _ := s.Machine.Record(waits.id())
	if e := estimates(s.World)[waits.id()]; r.Verdict.Code != gang.OverQuota || e.Missing != estimate.NoEnd {
		t.Errorf("got %s, with the estimate %+v", r.Verdict, e)
	}
}

func TestABacklogLeavesTheHypotheticalGangsOfOtherQueuesAnEstimate(t *testing.T) {
	w := coretest.Cluster(1, 4)
	for name, jobs := range map[string]int{"long": estimate.MaxWaiters + 10, "short": 5} {
		w.SetQueue(queue.Spec{Name: name, Weight: 1})
		for i := range jobs {
			submitTimed(w, fmt.Sprint(name, i), name, 1, 4, time.Hour)
		}
	}
	for name, want := range map[string]bool{"long": false, "short": true} {
		decl := supposed(w, name, 1, 4)
		decl.Created = w.Now.Add(time.Hour)
		if got := core.EstimateInputWith(w.Machine, decl, 0, w.Now) != nil; got != want {
			t.Errorf("in queue %s, got an input: %t", name, got)
		}
	}
}

func TestEstimatesKeepABookingForTheEndOfAWindow(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.queues(queue.Spec{Name: "a", Weight: 1, Backfill: true, UserTurns: new(true)})
	s.submit(timed("earlier", "a", 1, time.Second, "n1"))
	s.addWindow(time.Minute, 30*time.Minute, nil, "n0")
	s.run(2 * time.Minute)
	wide, long := timed("wide", "a", 8, time.Hour, "n0", "n1"), timed("long", "a", 2, 5*time.Hour, "n0", "n1")
	wide.user, long.user = "ann", "bob"
	jobs := []*workload{s.submit(wide), s.submit(long)}
	s.want(0, 0, 0)
	s.wantMessage(jobs[0], "after the window")
	all := estimates(s.World)
	s.run(3 * time.Hour)
	for _, j := range jobs {
		if e := all[j.id()]; e.At.Sub(j.started).Abs() > 5*time.Minute {
			t.Errorf("%s started at %s, and had the estimate %+v", j.name, j.started, e)
		}
	}
}

func TestASimulationStopsAtItsLimitOnWork(t *testing.T) {
	w := coretest.Cluster(1000, 4)
	submitTimed(w, "runs", "", 501, 4, time.Hour)
	submitTimed(w, "waits", "", 501, 4, time.Hour)
	s := core.EstimateInputWith(w.Machine, supposed(w, "", 501, 4), 0, w.Now)
	for i := range 500 { // Copies are quicker than gangs.
		ahead := s.Waiters[0]
		ahead.Rank.Gang += gang.ID(fmt.Sprint(i))
		ahead.Run.Gang, ahead.Booking = ahead.Rank.Gang, nil
		s.Waiters = append(s.Waiters, ahead)
	}
	if got := new(estimate.Calibration).Apply(estimate.Simulate(s))[s.Only]; got.Missing != estimate.OutOfWork {
		t.Errorf("got %+v", got)
	}
}
