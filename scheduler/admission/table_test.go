package admission_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/admission"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

var now = gangtest.Epoch0

// fixture has two nodes with four CPUs, and the queues a and b.
type fixture struct {
	*admission.Table
	book   *ledger.Book
	queues *queue.Tree
	runs   []booking.Run
	jobs   int
}

func newFixture() *fixture {
	f := &fixture{book: ledger.New(), queues: queue.NewTree()}
	for i, name := range []string{"a", "b"} {
		f.book.SetNode(cluster.Node{Name: fmt.Sprint("n", i), Ready: true, Allocatable: resource.Vector{MilliCPU: 4000, Memory: 1 << 40, Pods: 110}})
		f.queues.Set(queue.Spec{Name: name, Weight: 1, Backfill: true, Deserved: cpus(4)})
	}
	f.queues.SetTotal(f.book.ForGangs())
	f.Table = admission.NewTable(admission.Cluster{
		Book: f.book, Queues: f.queues, Now: func() time.Time { return now },
		Launched: func(gang.ID) (time.Time, bool) { return now.Add(-time.Second), true },
		Outlook: func(gang.ID, string) *booking.Outlook {
			exists := func(gang.ID) bool { return true }
			return &booking.Outlook{Now: now, Book: f.book, History: &booking.History{}, Runs: slices.Values(f.runs), Exists: exists}
		},
	})
	return f
}

func cpus(n int64) queue.Limits { return queue.Limits{{Name: resource.CPU, Value: n * 1000}} }

// job returns a new job with one pod for a node.
func (f *fixture) job(in, node string, cores int64, runtime time.Duration) *admission.Job {
	shape := gangtest.Shape(cores, 1)
	shape.Affinity = []gang.Term{{{Key: "metadata.name", Field: true, Operator: gang.In, Values: []string{node}}}}
	f.jobs++
	j := &admission.Job{End: booking.Ending{At: now.Add(runtime), Known: true}}
	j.Entry = queue.Entry{Gang: gang.ID(fmt.Sprint("job", f.jobs)), Queue: in, Created: now.Add(time.Duration(f.jobs))}
	j.WaitsSince, j.Asks, j.Demand.All, j.Request.Wants = j.Created, shape.Request, shape.Request, []planner.Want{{Shape: shape, Count: 1}}
	j.Class = new(admission.Classes).Of(f.book, j.Request.Wants, []string{""}, gang.Topology{})
	return j
}

func (f *fixture) run(in, node string, cores int64, runtime time.Duration) {
	j := f.job(in, node, cores, runtime)
	f.book.SetPod(cluster.Pod{ID: gang.PodID(j.Gang), Gang: j.Gang, Node: node, Request: j.Asks})
	f.queues.Charge(j.Gang, in, j.Demand)
	f.runs = append(f.runs, booking.Run{Gang: j.Gang, Launched: now, Runtime: runtime})
}

func (f *fixture) hold(j *admission.Job) *admission.Hold {
	h := f.Hold(&j.Claim)
	f.Renew(h, "")
	return h
}

func (f *fixture) want(t *testing.T, j *admission.Job, want admission.Obstacle) {
	t.Helper()
	if got := f.Decide(j); got.Obstacle != want || (got.Shares != nil) != (want == admission.None) {
		t.Errorf("got %+v, want the obstacle %d", got, want)
	}
}

func TestEachPoolHasItsOwnHold(t *testing.T) {
	f := newFixture()
	f.run("a", "n0", 2, 48*time.Hour)
	f.run("a", "n1", 2, time.Hour)
	f.hold(f.job("a", "n0", 4, time.Hour))
	same, other := f.job("a", "n0", 3, time.Hour), f.job("a", "n1", 3, time.Hour)
	if f.CanHold(&same.Rank, same.Class) || !f.CanHold(&other.Rank, other.Class) {
		t.Fatal("only the gang for the other node should get a hold")
	}
	f.hold(other)
	f.want(t, f.job("a", "n0", 2, 2*time.Hour), admission.None)
	f.want(t, f.job("a", "n1", 2, 2*time.Hour), admission.HeldNodes)
	f.want(t, f.job("a", "n1", 1, 2*time.Hour), admission.None)
	f.want(t, f.job("a", "n1", 3, time.Minute), admission.Capacity)
}

func TestAHoldOnALimitReservesOnlyQuota(t *testing.T) {
	f := newFixture()
	f.queues.Set(queue.Spec{Name: "a", Weight: 1, Backfill: true, Capability: cpus(4)})
	f.run("a", "n0", 2, time.Hour)
	large := f.job("a", "n1", 3, time.Hour)
	large.Class, large.Request = admission.Class{Queue: "a", Resource: resource.CPU}, planner.Request{}
	f.hold(large)
	f.want(t, f.job("a", "n1", 3, time.Minute), admission.Quota)
	f.want(t, f.job("a", "n0", 2, 2*time.Hour), admission.HeldQuota)
	f.want(t, f.job("a", "n0", 2, time.Minute), admission.None)
	f.want(t, f.job("a", "n0", 1, 2*time.Hour), admission.None)
	f.want(t, f.job("b", "n1", 4, 2*time.Hour), admission.None)
}

func TestWhichGangsOutrankAHold(t *testing.T) {
	type change = func(*fixture, *admission.Job)
	for name, c := range map[string]struct {
		change           change
		booking, promise bool
	}{
		"equal rights":            {func(*fixture, *admission.Job) {}, false, false},
		"was first before":        {func(_ *fixture, j *admission.Job) { j.FirstSince = now }, true, false},
		"the hold borrows":        {func(f *fixture, _ *admission.Job) { f.run("a", "n1", 4, time.Hour) }, true, false},
		"both borrow":             {func(f *fixture, _ *admission.Job) { f.run("a", "n1", 4, time.Hour); f.run("b", "n0", 4, time.Hour) }, false, false},
		"a priority elsewhere":    {func(_ *fixture, j *admission.Job) { j.Priority = 1 }, false, false},
		"a priority in the queue": {func(_ *fixture, j *admission.Job) { j.Queue, j.Priority = "a", 1 }, true, true},
		"earlier in the queue":    {func(_ *fixture, j *admission.Job) { j.Queue, j.Created = "a", now }, true, false},
		"lost members":            {func(_ *fixture, j *admission.Job) { j.Repairs = true }, true, true},
		"a queue's priority":      {func(f *fixture, _ *admission.Job) { f.queues.Set(queue.Spec{Name: "b", Weight: 1, Priority: 1}) }, true, true},
		"a guarantee":             {func(f *fixture, j *admission.Job) { f.queues.Set(queue.Spec{Name: "b", Weight: 1, Guarantee: j.Asks}) }, true, true},
	} {
		f := newFixture()
		h, j := f.hold(f.job("a", "n0", 4, time.Hour)), f.job("b", "n0", 1, time.Hour)
		c.change(f, j)
		for promised, want := range map[bool]bool{false: c.booking, true: c.promise} {
			if h.Promised = promised; f.Outranks(&j.Rank, h) != want {
				t.Errorf("%s, promised %t: want %t", name, promised, want)
			}
		}
	}
}

func TestOnlyAGangWithinItsShareGetsAPromise(t *testing.T) {
	for blocker, want := range map[string]bool{"a": false, "b": true} {
		f := newFixture()
		f.queues.Set(queue.Spec{Name: "b", Weight: 1, Backfill: true})
		f.run(blocker, "n0", 2, time.Hour)
		if got := f.CanPromise(f.hold(f.job("a", "n0", 4, time.Hour))); got != want {
			t.Errorf("behind a job of queue %s: got %t", blocker, got)
		}
	}
}

func TestNoPromiseCanKeepAQueueFromItsDeservedAmount(t *testing.T) {
	for limit, want := range map[int64]bool{4: true, 5: false} {
		f := newFixture()
		f.queues.Set(queue.Spec{Name: "a", Weight: 1, Backfill: true, Deserved: cpus(4), Capability: cpus(limit)})
		f.run("b", "n0", 2, time.Hour)
		if got := f.CanPromise(f.hold(f.job("a", "n0", 4, time.Hour))); got != want {
			t.Errorf("with a capability of %d CPUs: got %t", limit, got)
		}
	}
}

func TestAGuessedRuntimeDoesNotPassAHigherPriority(t *testing.T) {
	f := newFixture()
	f.queues.SetPolicy(queue.Policy{Reclaims: true, Backfills: true})
	f.run("a", "n0", 2, 0)
	urgent := f.job("a", "n0", 4, time.Hour)
	urgent.Priority = 1
	f.hold(urgent)
	for runs, want := range []admission.Obstacle{admission.HeldNodes, admission.None} {
		low := f.job("a", "n0", 1, time.Second)
		low.End.Known, low.End.Runs = false, runs
		f.want(t, low, want)
	}
}

func TestVictimsDoNotDelayAnEarlierGangOfTheQueue(t *testing.T) {
	for victims, want := range map[string]admission.Obstacle{"a": admission.HeldNodes, "b": admission.None} {
		f := newFixture()
		f.run(victims, "n0", 4, time.Hour)
		f.hold(f.job("a", "n0", 4, time.Hour))
		j, id := f.job("a", "n0", 1, 2*time.Hour), f.runs[0].Gang
		unit := preemption.Unit{Gang: id, Whole: true, Cost: 1, Pods: []preemption.Pod{{ID: gang.PodID(id)}}, Loss: queue.Loss{Queue: victims}}
		j.Search = &preemption.Query{Request: j.Request, Units: []preemption.Unit{unit}, MaxPods: 1}
		f.want(t, j, want)
	}
}

func TestALineStartsEachGangWithItsEarliestOption(t *testing.T) {
	f := newFixture()
	f.run("a", "n0", 4, 4*time.Hour)
	f.run("a", "n1", 4, time.Hour)
	line := admission.NewLine(&booking.Outlook{Now: now, Book: f.book, History: &booking.History{}, Runs: slices.Values(f.runs)}, f.queues)
	for _, want := range []time.Duration{time.Hour, 3 * time.Hour, 4 * time.Hour} {
		w := admission.Waiter{Queue: "a", Runtime: 2 * time.Hour}
		for _, node := range []string{"n0", "n1"} {
			j := f.job("a", node, 4, w.Runtime)
			w.Gang, w.Options = j.Gang, append(w.Options, admission.Option{Request: j.Request, Demand: j.Demand})
		}
		if at, _ := line.Add(&w); at.Sub(now).Round(time.Hour) != want {
			t.Errorf("%s starts after %s, want %s", w.Gang, at.Sub(now), want)
		}
	}
}

func TestAPromiseGivesNoRightToOtherNodes(t *testing.T) {
	f := newFixture()
	f.run("a", "n0", 2, time.Hour)
	f.run("a", "n1", 4, time.Hour)
	f.hold(f.job("a", "n0", 4, time.Hour))
	later := f.job("a", "n1", 1, 2*time.Hour)
	f.hold(later).Promised = true
	later.Request = f.job("a", "n0", 1, 0).Request
	f.want(t, later, admission.HeldNodes)
}
