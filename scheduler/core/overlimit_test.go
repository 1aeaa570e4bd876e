package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// Tests of gangs that exceed the limit of their queue or the size of the cluster.

// bookedElsewhere returns a cluster in which one of eight cores is free, and a gang of the default queue is booked
// ahead of all gangs of the queue other.
func bookedElsewhere(t *testing.T, o core.Options, other queue.Spec) *coretest.World {
	t.Helper()
	w, first := full(o)
	w.SetQueue(queue.Spec{Name: queue.Default, Priority: 1, Backfill: true})
	w.SetQueue(other)
	w.Pass(2 * time.Second)
	if id, _, _ := w.Machine.FirstBooked(); id != first {
		t.Fatalf("%q is booked, want %s", id, first)
	}
	return w
}

// inOther returns an option that puts a gang into the queue other and declares its runtime.
func inOther(runtime time.Duration) func(*gang.Gang) {
	return func(g *gang.Gang) { g.Queue, g.Runtime = "other", runtime }
}

func wantCode(t *testing.T, w *coretest.World, id gang.ID, want gang.Code) {
	t.Helper()
	if got, published := code(w, id), w.Verdicts[id]; got != want || len(published) == 0 || published[len(published)-1] != want {
		t.Errorf("%s is %s and was published as %v, want %s", id, got, published, want)
	}
}

func wantLastSummary(t *testing.T, published []string, want string) {
	t.Helper()
	if len(published) == 0 || !strings.Contains(published[len(published)-1], want) {
		t.Errorf("published %q, want %q last", published, want)
	}
}

func TestBackfillPassesGangThatCanNeverStart(t *testing.T) {
	for name, limit := range map[string]queue.Limits{"above the limit of its queue": coresOf(2), "larger than the cluster": nil} {
		for _, backfills := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, backfill %t", name, backfills), func(t *testing.T) {
				w := bookedElsewhere(t, core.DefaultOptions(), queue.Spec{Name: "other", Capability: limit, Backfill: backfills})
				job(w, "never", 9, inOther(time.Minute))
				w.Node("n0", 4, 128) // the gang is checked again
				w.Pass(2 * time.Second)
				wantBound(t, w, job(w, "small", 1, inOther(time.Minute)), 1)
			})
		}
	}
}

func TestGangsThatCanNeverStartDoNotUseUpTheBackfillDepth(t *testing.T) {
	o := core.DefaultOptions()
	o.Backfill = 2
	w := bookedElsewhere(t, o, queue.Spec{Name: "other", Capability: coresOf(2), Backfill: true})
	for i := range 5 {
		job(w, fmt.Sprint("never", i), 3, inOther(time.Minute))
	}
	wantBound(t, w, job(w, "small", 1, inOther(30*time.Minute)), 1)
}

func TestBookedGangKeepsItsTurnBehindGangThatCanNeverStart(t *testing.T) {
	w := coretest.Cluster(2, 4)
	w.SetQueue(queue.Spec{Name: queue.Default, Weight: 100, Capability: coresOf(20)})
	w.SetQueue(queue.Spec{Name: "other"})
	job(w, "runs", 7, lasting(time.Hour))
	job(w, "never", 21, nil)
	first := job(w, "first", 8, nil)
	before := start(t, w, first)
	wantBound(t, w, job(w, "long", 1, inOther(2*time.Hour)), 0)
	if after := start(t, w, first); after != before {
		t.Errorf("the booking was %+v, and is %+v", before, after)
	}
}

// The gangs above the limit are cheaper than the gang that can start, and their refusals are cached.
func TestBackfillPassesCheaperGangsAboveTheLimit(t *testing.T) {
	w := bookedElsewhere(t, core.DefaultOptions(), queue.Spec{Name: "other", Capability: coresOf(3), Backfill: true})
	w.Node("n2", 1, 64)
	wantBound(t, w, job(w, "runs", 1, inOther(20*time.Minute)), 1)
	filler := job(w, "filler", 1, lasting(10*time.Minute))
	job(w, "before", 3, inOther(time.Minute))
	small := job(w, "small", 1, inOther(15*time.Minute))
	after := job(w, "after", 3, inOther(time.Minute))
	w.Remove(filler)
	w.End("filler-0", core.Succeeded)
	w.Pass(2 * time.Second)
	wantBound(t, w, small, 1)
	wantCode(t, w, after, gang.OverQuota)
}

func TestBackfillKeepsOrderOfStrictQueueThatWaitsForQuota(t *testing.T) {
	w := bookedElsewhere(t, core.DefaultOptions(), queue.Spec{Name: "other", Capability: coresOf(2)})
	w.Node("n2", 1, 64)
	wantBound(t, w, job(w, "runs", 1, inOther(time.Minute)), 1)
	job(w, "waits", 2, inOther(time.Minute))
	wantBound(t, w, job(w, "small", 1, inOther(time.Minute)), 0)
}

func TestQuotaIsTheReasonWhileAnotherQueueHasTheBooking(t *testing.T) {
	for name, depth := range map[string]int{"within the backfill depth": 100, "beyond the backfill depth": 1, "without backfill": 0} {
		t.Run(name, func(t *testing.T) {
			o := core.DefaultOptions()
			o.Backfill = depth
			w := coretest.NewWith(o)
			w.Node("n0", 4, 64)
			w.SetQueue(queue.Spec{Name: queue.Default, Priority: 1, Backfill: true})
			w.SetQueue(queue.Spec{Name: "other", Capability: coresOf(2), Backfill: true})
			w.Send(core.Synced{})
			job(w, "runs", 2, inOther(time.Hour))
			job(w, "first", 4, nil)
			job(w, "second", 4, nil)
			waits := job(w, "waits", 1, inOther(2*time.Hour))
			wantCode(t, w, waits, gang.OverQuota)
			if use := w.Machine.QuotaUse(waits); use == nil || use.Queue != "other" || len(use.Holders) != 1 {
				t.Errorf("use of the quota = %+v", use)
			}
			if later := job(w, "later", 1, inOther(2*time.Hour)); depth == 100 {
				wantCode(t, w, later, gang.OverQuota)
			}
			w.SetQueue(queue.Spec{Name: "other", Capability: coresOf(3), Backfill: true})
			w.Pass(2 * time.Second)
			wantCode(t, w, waits, gang.Behind)
		})
	}
}

func TestQuotaReplacesCapacityAsTheReasonBehindABooking(t *testing.T) {
	w := coretest.Cluster(1, 4)
	w.SetQueue(queue.Spec{Name: queue.Default, Priority: 1})
	w.SetQueue(queue.Spec{Name: "other"})
	job(w, "runs", 3, inOther(time.Hour))
	waits := job(w, "waits", 2, inOther(time.Hour))
	job(w, "first", 4, nil)
	wantCode(t, w, waits, gang.NoRoom)
	w.SetQueue(queue.Spec{Name: "other", Capability: coresOf(4)})
	w.Pass(2 * time.Second)
	wantCode(t, w, waits, gang.OverQuota)
}

func TestChangedLimitIsRepublishedBehindABooking(t *testing.T) {
	w := bookedElsewhere(t, core.DefaultOptions(), queue.Spec{Name: "other", Capability: coresOf(2)})
	published, _ := publishedVerdicts(w, "podgroup/default/big")
	job(w, "big", 4, inOther(time.Hour))
	for _, c := range []struct {
		limit int64
		want  string
	}{{3, "at most 3"}, {4, "waiting for its turn"}, {3, "at most 3"}, {1, "at most 1"}} {
		w.Node("n0", 4, 64+int64(len(*published))) // a backfill round runs, so the next round is delayed
		w.SetQueue(queue.Spec{Name: "other", Capability: coresOf(c.limit)})
		w.Pass(time.Hour)
		wantLastSummary(t, *published, c.want)
	}
}

// No pass over the waiting gangs reaches the second gang of a strict queue while the first gang waits for capacity.
func TestChangedLimitIsRepublishedForGangThatHasNoTurn(t *testing.T) {
	w := coretest.Cluster(2, 4)
	w.SetQueue(queue.Spec{Name: "other", Capability: coresOf(2)})
	job(w, "runs", 8, nil)
	published, _ := publishedVerdicts(w, "podgroup/default/big")
	job(w, "first", 3, inOther(time.Hour))
	big := job(w, "big", 5, inOther(time.Hour))
	wantLastSummary(t, *published, "at most 2")
	w.SetQueue(queue.Spec{Name: "other", Capability: coresOf(4)})
	wantLastSummary(t, *published, "at most 4")
	w.SetQueue(queue.Spec{Name: "other", Capability: coresOf(5)})
	wantCode(t, w, big, gang.Behind)
}

func TestChangedUnguaranteedCapacityIsRepublished(t *testing.T) {
	w := coretest.Cluster(1, 4)
	w.SetQueue(queue.Spec{Name: "other", Guarantee: one.Request})
	published, _ := publishedVerdicts(w, "podgroup/default/big")
	job(w, "big", 6, nil)
	wantLastSummary(t, *published, "only 3")
	w.Node("n1", 1, 64)
	wantLastSummary(t, *published, "only 4")
}

func TestChangedReasonOfTooBigGangIsRepublished(t *testing.T) {
	w := coretest.Cluster(1, 4)
	published, _ := publishedVerdicts(w, "podgroup/default/big")
	job(w, "big", 5, nil)
	for _, want := range []string{"all are cordoned", "even on empty nodes"} {
		n := w.Nodes["n0"]
		n.Unschedulable = !n.Unschedulable
		w.SetNode(n)
		w.Pass(time.Hour)
		wantLastSummary(t, *published, want)
	}
}

func TestTooBigFollowsTheNodesBehindABooking(t *testing.T) {
	w := bookedElsewhere(t, core.DefaultOptions(), queue.Spec{Name: "other"})
	big := job(w, "big", 9, inOther(time.Hour))
	w.Node("n2", 1, 64)
	w.Pass(2 * time.Second)
	w.RemoveNode("n2")
	w.Pass(2 * time.Second)
	if got, want := w.Verdicts[big], []gang.Code{gang.TooBig, gang.Behind, gang.TooBig}; !slices.Equal(got[max(len(got)-3, 0):], want) {
		t.Errorf("published %v, want %v last", got, want)
	}
}

func TestTooBigReplacesCapacityAsTheReasonBehindABooking(t *testing.T) {
	w := coretest.Cluster(1, 4)
	w.SetQueue(queue.Spec{Name: queue.Default, Priority: 1})
	w.SetQueue(queue.Spec{Name: "other"})
	job(w, "runs", 4, nil)
	w.Node("spare", 1, 64)
	big := job(w, "big", 5, inOther(time.Hour))
	job(w, "first", 4, nil)
	wantCode(t, w, big, gang.NoRoom)
	w.RemoveNode("spare")
	w.Pass(2 * time.Second)
	wantCode(t, w, big, gang.TooBig)
}

func TestEachChangeOfTheLimitOnRunningJobsIsRepublishedAtOnce(t *testing.T) {
	w := coretest.Cluster(2, 4)
	for i := range 3 {
		job(w, fmt.Sprint("runs", i), 1, inOther(time.Hour))
		w.SetQueue(queue.Spec{Name: "other", MaxRunning: 3})
	}
	published, _ := publishedVerdicts(w, "podgroup/default/waits")
	job(w, "waits", 1, inOther(time.Hour))
	for _, limit := range []int64{2, 3, 2} {
		w.SetQueue(queue.Spec{Name: "other", MaxRunning: limit})
		wantLastSummary(t, *published, fmt.Sprintf("at most %d jobs", limit))
	}
}

func TestALimitDoesNotHideThatAGangFitsNoNode(t *testing.T) {
	for name, spec := range map[string]queue.Spec{"capability": {Capability: gpusOf(24)}, "running jobs": {MaxRunning: 1}} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(4, 8, 8)
			spec.Name, spec.Weight, spec.Backfill = "vision", 1, true
			s.queues(spec)
			s.submit(workload{name: "first", queue: "vision", minimum: 2, replicas: 2, shape: withGPUs(1, 8)})
			for _, w := range []workload{
				{name: "fits", queue: "vision", minimum: 2, replicas: 2, shape: withGPUs(1, 8)},
				{name: "large", queue: "vision", minimum: 1, replicas: 1, shape: withGPUs(1, 16)},
				{name: "typo", queue: "vision", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 8), "none")},
			} {
				predicted := s.predict(&w).Verdict
				r, _ := s.Machine.Record(s.submit(w).id())
				for _, v := range []gang.Verdict{predicted, r.Verdict} {
					if never := w.name != "fits"; v.Unplaceable != never || strings.HasPrefix(v.Describe().Summary, "can't start") != never {
						t.Errorf("%s: got %s", w.name, v)
					}
				}
			}
		})
	}
}

func TestThePublishedVerdictBehindALimitFollowsTheNodes(t *testing.T) {
	limits := []queue.Spec{{Capability: coresOf(6)}, {Capability: coresOf(4)}, {MaxRunning: 1}, {MaxPerUser: coresOf(7)}}
	rapid.Check(t, func(rt *rapid.T) {
		w, spec := coretest.Cluster(1, 4), rapid.SampledFrom(limits).Draw(rt, "limit")
		spec.Name, spec.Backfill = "other", rapid.Bool().Draw(rt, "backfill")
		w.SetQueue(spec)
		job(w, "runs", 3, inOther(0))
		published, _ := publishedVerdicts(w, "podgroup/default/waits")
		exists, id := map[string]bool{}, gang.ID("")
		for i := range rapid.IntRange(1, 6).Draw(rt, "steps") {
			name := rapid.SampledFrom([]string{"a", "b", ""}).Draw(rt, "node")
			if exists[name] = !exists[name]; name != "" && exists[name] {
				w.Node(name, 2, 64)
			} else if name != "" {
				w.RemoveNode(name)
			}
			if i == 0 {
				job(w, "earlier", 5, inOther(0))
				id = job(w, "waits", rapid.IntRange(5, 7).Draw(rt, "pods"), inOther(0))
			}
			w.Pass(20 * time.Minute)
			r, _ := w.Machine.Record(id)
			if want := r.Verdict.Describe().Summary; !strings.Contains((*published)[len(*published)-1], want) {
				rt.Fatalf("published %q, want %q last", *published, want)
			}
		}
	})
}
