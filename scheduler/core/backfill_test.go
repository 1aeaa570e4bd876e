package core_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// job declares a gang of one-core pods that all belong to its minimum.
func job(w *coretest.World, name string, pods int, change func(*gang.Gang)) gang.ID {
	g := gangtest.Group(name, pods)
	g.Created = w.Now
	if change != nil {
		change(&g)
	}
	w.Declare(g)
	for i := range pods {
		w.Pod(g.ID, "", fmt.Sprintf("%s-%d", name, i), gangtest.Shape(1, 1))
	}
	w.Pass(2 * time.Second)
	return g.ID
}

// lasting returns an option that declares a gang's runtime.
func lasting(d time.Duration) func(*gang.Gang) { return func(g *gang.Gang) { g.Runtime = d } }

func start(t *testing.T, w *coretest.World, id gang.ID) core.Start {
	t.Helper()
	r, _ := w.Machine.Record(id)
	if r.Start == nil {
		t.Fatalf("no start information for %s, which is %s", id, r.Phase)
	}
	return *r.Start
}

// full returns a cluster of two four-core nodes and a gang that waits for four cores. Gangs with declared runtimes use
// all cores but one.
func full(o core.Options) (w *coretest.World, first gang.ID) {
	w = coretest.NewWith(o)
	w.Node("n0", 4, 64)
	w.Node("n1", 4, 64)
	w.Send(core.Synced{})
	job(w, "long", 4, lasting(2*time.Hour))
	job(w, "short", 3, lasting(time.Hour))
	return w, job(w, "first", 4, nil)
}

func TestFirstWaitingGangIsBookedForWhenCapacityIsFree(t *testing.T) {
	w, first := full(core.DefaultOptions())
	s := start(t, w, first)
	if got, want := s.At.Sub(gangtest.Epoch0), time.Hour+32*time.Second; got != want || s.Nodes != 1 {
		t.Errorf("it is booked after %s on %d nodes; want %s on one", got, s.Nodes, want)
	}
	second := job(w, "second", 4, nil)
	if s := start(t, w, second); !s.At.IsZero() || !strings.Contains(s.Unknown, "only the next job to start") {
		t.Errorf("start of the second gang = %+v", s)
	}
}

func TestGangThatEndsInTimeIsBackfilled(t *testing.T) {
	for name, c := range map[string]struct {
		runtime time.Duration
		want    int
	}{
		"ends in time":        {50 * time.Minute, 1},
		"ends too late":       {time.Hour, 0},
		"declares no runtime": {0, 0},
		"runs very long":      {100 * time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w, first := full(core.DefaultOptions())
			before := start(t, w, first)
			g := job(w, "g", 1, lasting(c.runtime))
			if n := w.BoundOf(g); n != c.want {
				t.Errorf("%d pods run, want %d", n, c.want)
			}
			w.Pass(time.Minute)
			if after := start(t, w, first); after != before {
				t.Errorf("the booking was %+v, and is %+v", before, after)
			}
		})
	}
}

func TestGangThatCannotBeBackfilledDoesNotBlockBackfillQueue(t *testing.T) {
	for name, lets := range map[string]bool{"queue with backfill": true, "queue without backfill": false} {
		t.Run(name, func(t *testing.T) {
			w, first := full(core.DefaultOptions())
			w.SetQueue(queue.Spec{Name: queue.Default, Weight: 100, Backfill: true}) // so that the booked gang does not have to yield
			w.SetQueue(queue.Spec{Name: "other", Weight: 1, Backfill: lets})
			toOther := func(g *gang.Gang) { g.Queue, g.Runtime = "other", time.Minute }
			before := start(t, w, first)
			second := job(w, "second", 4, toOther)
			third := job(w, "third", 1, toOther)
			if got := w.BoundOf(third) == 1; got != lets || w.BoundOf(second) != 0 {
				t.Errorf("backfilled behind a gang of the same queue that cannot be backfilled: %t", got)
			}
			if after := start(t, w, first); after != before {
				t.Errorf("the booking was %+v, and is %+v", before, after)
			}
		})
	}
}

func TestGangThatFitsNoNodeIsReportedAndDoesNotBlockItsQueue(t *testing.T) {
	for name, early := range map[string]bool{"submitted before the first gang": true, "submitted after the first gang": false} {
		t.Run(name, func(t *testing.T) {
			w := coretest.NewWith(core.DefaultOptions())
			w.SetQueue(queue.Spec{Name: "other", Weight: 1, Backfill: true})
			w.SetQueue(queue.Spec{Name: queue.Default, Weight: 100, Backfill: true}) // so that the booked gang does not have to yield
			w.Node("n0", 4, 64)
			w.Send(core.Synced{})
			toOther := func(g *gang.Gang) { g.Queue, g.Runtime = "other", time.Minute }
			tooWide := gangtest.Group("too-wide", 1)
			toOther(&tooWide)
			submit := func() {
				w.Declare(tooWide)
				w.Pod(tooWide.ID, "", "too-wide-0", gangtest.Shape(5, 1))
			}
			if early {
				submit()
			}
			job(w, "runs", 3, lasting(time.Hour))
			first := job(w, "first", 4, nil)
			start(t, w, first)
			if !early {
				submit()
			}
			other := job(w, "other", 1, toOther)
			if w.BoundOf(other) != 1 || w.BoundOf(first) != 0 {
				t.Errorf("%d of 1 pods of the later gang run", w.BoundOf(other))
			}
			if r, _ := w.Machine.Record(tooWide.ID); r.Verdict.Code != gang.TooBig {
				t.Errorf("verdict = %s", r.Verdict)
			}
		})
	}
}

func TestABookedGangGoesBeforeQueuesWithALowerShare(t *testing.T) {
	w, first := full(core.DefaultOptions())
	w.SetQueue(queue.Spec{Name: "idle", Weight: 1, Backfill: true})
	w.SetQueue(queue.Spec{Name: queue.Default, Weight: 100, Backfill: true}) // so that the queue is below its fair share
	w.Pass(2 * time.Second)
	before := start(t, w, first)
	g := job(w, "g", 1, func(g *gang.Gang) { g.Queue = "idle" })
	if after := start(t, w, first); w.BoundOf(g) != 0 || after != before {
		t.Errorf("%d pods of a queue with a lower share run, and the booking changed from %+v to %+v", w.BoundOf(g), before, after)
	}
}

// When the booked start is due, other gangs are evicted and the start time becomes unknown. The booked gang still keeps
// its turn.
func TestABookedGangKeepsItsTurnWhileOthersAreEvictedForIt(t *testing.T) {
	o := core.DefaultOptions()
	o.Reclaim = preemption.Limits{MaxPods: 100, MaxTries: 100, After: 29 * time.Second, Cooldown: time.Minute, Timeout: 5 * time.Minute}
	w := coretest.NewWith(o)
	for _, name := range []string{"a", "c"} {
		w.SetQueue(queue.Spec{Name: name, Weight: 1, Backfill: true})
	}
	w.Node("n0", 4, 64)
	w.Send(core.Synced{})
	job(w, "lent", 4, lasting(time.Second))
	first := job(w, "first", 1, func(g *gang.Gang) { g.Queue = "a" })
	booked := start(t, w, first).At
	older := job(w, "older", 1, func(g *gang.Gang) { g.Queue, g.Created = "c", gangtest.Epoch0 })
	w.Pass(booked.Sub(w.Now))
	if r, _ := w.Machine.Record(first); r.Verdict.Code != gang.MakingRoom {
		t.Errorf("it is %s: %s", r.Phase, r.Verdict)
	}
	for _, pod := range slices.Sorted(maps.Keys(w.Dying)) {
		w.End(string(pod), core.Failed)
	}
	if w.BoundOf(first) != 1 || w.BoundOf(older) != 1 {
		t.Errorf("%d of the booked one and %d of the older one run", w.BoundOf(first), w.BoundOf(older))
	}
}

func TestGangOnUnbookedNodesIsBackfilled(t *testing.T) {
	w, first := full(core.DefaultOptions())
	w.Node("n2", 2, 64)
	w.Pass(2 * time.Second)
	g := job(w, "g", 2, nil)
	if w.BoundOf(g) != 2 || w.BoundOf(first) != 0 {
		t.Errorf("%d of 2 run", w.BoundOf(g))
	}
}

func TestGangThatFitsBesideBookedGangIsBackfilled(t *testing.T) {
	o := core.DefaultOptions()
	w := coretest.NewWith(o)
	w.Node("n0", 6, 64)
	w.Send(core.Synced{})
	job(w, "short", 5, lasting(time.Hour))
	first := job(w, "first", 5, nil)
	beside, tooMuch := job(w, "beside", 1, nil), job(w, "too-much", 1, nil)
	if w.BoundOf(beside) != 1 || w.BoundOf(tooMuch) != 0 || w.BoundOf(first) != 0 {
		t.Errorf("%d and %d run", w.BoundOf(beside), w.BoundOf(tooMuch))
	}
}

func TestUnknownBookedStartAllowsBackfillOnOtherNodes(t *testing.T) {
	w := coretest.New()
	w.Node("n0", 4, 64)
	w.Node("small", 1, 64)
	w.Send(core.Synced{})
	job(w, "service", 3, nil)
	big := gangtest.Group("big", 1)
	big.Created = w.Now
	w.Declare(big)
	w.Pod(big.ID, "", "big-0", gangtest.Shape(4, 1))
	w.Pass(2 * time.Second)
	if s := start(t, w, big.ID); s.Unknown != "1 job on these nodes doesn't declare a runtime" || s.Nodes != 1 {
		t.Errorf("start = %+v", s)
	}
	onSmall, onBig := job(w, "on-small", 1, nil), job(w, "on-big", 1, nil)
	if w.BoundOf(onSmall) != 1 || w.BoundOf(onBig) != 0 {
		t.Errorf("%d and %d run", w.BoundOf(onSmall), w.BoundOf(onBig))
	}
	w.Pass(2 * time.Hour) // longer than the expected runtime of a gang without history
	if w.Pass(time.Second); w.BoundOf(onBig) != 1 {
		t.Error("a gang did not start although it will probably end before the long-running gang")
	}
}

func TestStrictQueueIsNotBackfilled(t *testing.T) {
	w, _ := full(core.DefaultOptions())
	w.SetQueue(queue.Spec{Name: "other", Weight: 1})
	w.SetQueue(queue.Spec{Name: queue.Default, Weight: 1})
	own := job(w, "own", 1, lasting(time.Minute))
	other := job(w, "other", 1, func(g *gang.Gang) { g.Queue, g.Runtime = "other", time.Minute })
	if w.BoundOf(own) != 0 || w.BoundOf(other) != 1 {
		t.Errorf("%d of the first's queue and %d of another run", w.BoundOf(own), w.BoundOf(other))
	}
}

// At its booked start, the first gang needs four cores beside the four of the long gang.
func TestBackfillDoesNotUseQuotaOfFirstGang(t *testing.T) {
	w, first := full(core.DefaultOptions())
	w.SetQueue(queue.Spec{Name: queue.Default, Backfill: true, Capability: coresOf(8)})
	w.Node("n2", 2, 64)
	w.Pass(2 * time.Second)
	before := start(t, w, first)
	late := job(w, "late", 1, nil)
	wantBound(t, w, late, 0)
	wantBound(t, w, job(w, "in-time", 1, lasting(time.Minute)), 1)
	w.SetQueue(queue.Spec{Name: queue.Default, Backfill: true, Capability: coresOf(9)})
	w.Pass(2 * time.Second)
	wantBound(t, w, late, 1)
	if after := start(t, w, first); after.At.IsZero() || after.At != before.At {
		t.Errorf("the booking was %+v, and is %+v", before, after)
	}
}

func TestQueueRuntimeLimitOverridesLongerOrMissingRuntime(t *testing.T) {
	o := core.DefaultOptions()
	o.Reclaim = reclaims
	w := coretest.NewWith(o)
	w.Node("n0", 4, 64)
	w.Send(core.Synced{})
	w.SetQueue(queue.Spec{Name: "default", MaxRuntime: time.Hour})
	job(w, "silent", 2, nil)
	job(w, "boaster", 2, lasting(9*time.Hour))
	first := job(w, "first", 4, nil)
	w.Pass(2 * time.Second)
	if s := start(t, w, first); s.At.Sub(gangtest.Epoch0).Round(time.Hour) != time.Hour {
		t.Errorf("the booking is %+v, want it in an hour", s)
	}
	var evicted []string
	onEvict(w, func(e core.Evict) { evicted = append(evicted, e.Reason) })
	w.Pass(time.Hour)
	w.Pass(time.Minute)
	w.Pass(4 * time.Second)
	if len(evicted) != 4 || !strings.HasPrefix(evicted[0], "it ran longer than the 1h that its queue allows, and first") {
		t.Errorf("evicted = %q", evicted)
	}
}

func TestOverrunningGangDelaysBookedStartAndIsPreempted(t *testing.T) {
	o := core.DefaultOptions()
	o.Reclaim = reclaims
	w, first := full(o)
	var evicted []string
	onEvict(w, func(e core.Evict) { evicted = append(evicted, e.Reason) })
	w.Pass(time.Hour)
	w.Pass(time.Minute)
	s := start(t, w, first)
	if want := "1 job runs longer than expected: short"; s.Moved != want || s.At.Before(w.Now) {
		t.Errorf("the booking is %+v, want it moved because %s", s, want)
	}
	if !slices.ContainsFunc(w.Machine.Records(), func(r core.Record) bool { return strings.Contains(r.Verdict.String(), "runtime has passed") }) {
		t.Error("the late gang has no warning")
	}
	w.Pass(2 * time.Second)
	w.Pass(2 * time.Second)
	if len(evicted) != 3 || !strings.HasPrefix(evicted[0], "it ran longer than the 1h that it declared, and first is due to start") {
		t.Errorf("evicted = %q", evicted)
	}
}

func TestEarlyEndMovesBookingForward(t *testing.T) {
	w := coretest.Cluster(1, 4)
	job(w, "long", 2, lasting(2*time.Hour))
	job(w, "short", 2, lasting(time.Hour))
	first := job(w, "first", 4, nil)
	before := start(t, w, first)
	w.Remove("podgroup/default/long")
	w.End("long-0", core.Succeeded)
	w.End("long-1", core.Succeeded)
	w.Pass(10 * time.Second)
	if after := start(t, w, first); !after.At.Before(before.At) {
		t.Errorf("it was booked for %s, and is for %s", before.At, after.At)
	}
}

func TestEarlierRunsPredictRuntime(t *testing.T) {
	w := coretest.Cluster(1, 2)
	run := func(n int, declared, takes time.Duration) core.Record {
		id := job(w, fmt.Sprintf("run%d", n), 1, func(g *gang.Gang) { g.Application, g.Runtime = "nightly", declared })
		r, _ := w.Machine.Record(id)
		w.Pass(takes)
		w.Remove(id)
		w.End(fmt.Sprintf("run%d-0", n), core.Succeeded)
		return r
	}
	for i, c := range []struct{ declared, takes, want time.Duration }{
		{0, 20 * time.Minute, 0},
		{0, 30 * time.Minute, 0},
		{0, 15 * time.Minute, 30*time.Minute + 2*time.Second},
		{20 * time.Minute, 16 * time.Minute, 30*time.Minute + 2*time.Second}, // others took longer
		{time.Hour, time.Minute, time.Hour},
	} {
		r := run(i, c.declared, c.takes)
		got := time.Duration(0)
		if !r.Ends.IsZero() {
			got = r.Ends.Sub(r.Created) - 30*time.Second
		}
		if got != c.want {
			t.Errorf("run %d is expected to take %s, want %s", i, got, c.want)
		}
	}
}

func TestRunsBeforeARestartCountToo(t *testing.T) {
	w := coretest.Cluster(1, 2)
	for _, took := range []time.Duration{20 * time.Minute, 30 * time.Minute} {
		w.Ran = append(w.Ran, core.PastRun{Namespace: "default", Application: "nightly", Took: took})
	}
	w.Restart()
	id := job(w, "next", 1, func(g *gang.Gang) { g.Application = "nightly" })
	r, _ := w.Machine.Record(id)
	if got := r.Ends.Sub(r.Created).Round(time.Minute); got != 31*time.Minute {
		t.Errorf("it is expected to have ended after %s", got)
	}
}

func TestRuntimeHistorySurvivesRestart(t *testing.T) {
	w := coretest.Cluster(1, 2)
	nightly := func(g *gang.Gang) { g.Application = "nightly" }
	for i, took := range []time.Duration{20 * time.Minute, 30 * time.Minute} {
		id := job(w, fmt.Sprintf("run%d", i), 1, nightly)
		w.Pass(took)
		w.End(fmt.Sprintf("run%d-0", i), core.Succeeded)
		w.Remove(id)
		if i == 0 { // the pods of one run still exist, so that run is reported again
			w.Ran = append(w.Ran, core.PastRun{Namespace: "default", Application: "nightly", Took: 9 * time.Hour, Ended: w.Now})
		}
	}
	w.Restart()
	id := job(w, "next", 1, nightly)
	r, _ := w.Machine.Record(id)
	if got := r.Ends.Sub(r.Created).Round(time.Minute); got != 31*time.Minute {
		t.Errorf("it is expected to have ended after %s", got)
	}
	if e, runs := w.Machine.Learned(2); len(e.Runs) == 0 || runs <= 2 {
		t.Errorf("after %d runs, the reported history is %+v", runs, e)
	} else if again, same := w.Machine.Learned(runs); len(again.Runs) > 0 || same != runs {
		t.Error("the history was reported again without a change")
	}
}

func TestRuntimeExcludesWaitAfterRestart(t *testing.T) {
	w := coretest.Cluster(1, 2)
	before := job(w, "before", 2, nil)
	id := job(w, "next", 2, func(g *gang.Gang) { g.Runtime = time.Hour })
	w.Pass(3 * time.Hour)
	for i := range 2 {
		w.End(fmt.Sprintf("before-%d", i), core.Succeeded)
	}
	w.Remove(before)
	was, _ := w.Machine.Record(id)
	w.Restart()
	if now, _ := w.Machine.Record(id); !now.Ends.Equal(was.Ends) || !now.Ends.After(w.Now) {
		t.Errorf("it was expected to end at %s, and is at %s", was.Ends, now.Ends)
	}
}

func TestABookingOutlivesARestart(t *testing.T) {
	w, first := full(core.DefaultOptions())
	before := start(t, w, first)
	w.Restart()
	w.Pass(2 * time.Second)
	if after := start(t, w, first); after.At.Sub(before.At).Abs() > 5*time.Second || after.Nodes != before.Nodes {
		t.Errorf("it was %+v, and is %+v", before, after)
	}
}

// TestHistoriesOfBookings fills a small cluster with gangs that declare their runtime. Other gangs wait, and some of
// them are backfilled.
func TestHistoriesOfBookings(t *testing.T) {
	passed, booked, late := 0, 0, 0
	staged{
		limits: func(h *history) {
			h.tenants = h.chance("tenants", 2)
			h.Options.Backfill = rapid.SampledFrom([]int{100, 2}).Draw(h.t, "depth")
			h.Options.Reclaim = preemption.Limits{MaxPods: 8, MaxTries: 100, After: 2 * time.Second, Cooldown: 20 * time.Second, Timeout: time.Minute}
			if h.chance("no evictions", 1) {
				h.Options.Reclaim.MaxPods = 0
			}
		},
		scene: (*history).crowd, soonest: 1, latest: 400, steps: 100,
	}.run(t, func(h *history) { passed, booked, late = passed+h.passed, booked+h.booked, late+h.late })
	text := fmt.Sprintf("%d gangs were backfilled, %d steps had a booking, and %d steps had a delayed booking", passed, booked, late)
	if t.Log(text); enough() && min(passed, booked, late) == 0 {
		t.Errorf("not all kinds have occurred: %s", text)
	}
}

// crowd fills the cluster with gangs whose runtime is mostly known. It then submits a large gang, followed by small
// gangs.
func (h *history) crowd() {
	if h.chance("a limit", 1) {
		h.SetQueue(queue.Spec{Name: queue.Default, Weight: 1, Backfill: !h.chance("strict", 2), Capability: coresOf(int64(h.number("cores", 6, 11)))})
		h.arrive()
	}
	declare := func(kind string, least, most int) {
		g := gangtest.Group(h.name(kind), h.number(kind, least, most))
		g.Created = h.Now
		g.Runtime = time.Duration(h.number("minutes", 0, 5)) * time.Minute
		h.Declare(g)
		for range g.MinMember {
			h.create(g, "")
		}
		h.arrive()
		h.Now = h.Now.Add(2 * time.Second)
		h.Step(core.Tick{})
	}
	for range h.number("that run", 2, 5) {
		declare("running", 1, 3)
	}
	declare("great", 3, 6)
	for range h.number("behind it", 1, 4) {
		declare("small", 1, 2)
	}
}

// Two gangs can be backfilled, but there is capacity for only one.
func TestCheapestGangIsBackfilledFirst(t *testing.T) {
	for name, c := range map[string]struct {
		priority int64 // priority of the cheapest gang
		want     [2]int
	}{
		"though it came later":         {0, [2]int{0, 1}},
		"unless its priority is lower": {-1, [2]int{1, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := full(core.DefaultOptions())
			filler := job(w, "filler", 1, lasting(10*time.Minute))
			slow := job(w, "slow", 1, lasting(40*time.Minute))
			quick := job(w, "quick", 1, func(g *gang.Gang) { g.Runtime, g.Priority = time.Minute, &c.priority })
			w.Remove(filler)
			w.End("filler-0", core.Succeeded)
			w.Pass(2 * time.Second)
			if got := [2]int{w.BoundOf(slow), w.BoundOf(quick)}; got != c.want {
				t.Errorf("running pods of the slow and the quick gang = %v, want %v", got, c.want)
			}
		})
	}
}
