package core_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

// supposed returns a gang like the gangs of inQueue, with only expected members.
func supposed(w *coretest.World, q string, members int, cores int64) gang.Gang {
	g := gangtest.Group("supposed", 0)
	g.Queue, g.Created = q, w.Now
	g.Roles = []gang.Role{{Name: "worker", Min: members, Max: members, Expected: true, Shape: gangtest.Shape(cores, 1)}}
	return g
}

func TestWhatIfPredictsOutcome(t *testing.T) {
	w := coretest.Cluster(2, 4)
	w.SetQueue(queue.Spec{Name: "small", Capability: coresOf(3)})
	inQueue(w, "runs", "small", 2, 2)
	for _, c := range []struct {
		queue   string
		members int
		cores   int64
		want    gang.Code
	}{
		{"", 3, 2, gang.Reserved},
		{"small", 1, 1, gang.Reserved},
		{"small", 2, 1, gang.OverQuota},
		{"small", 4, 1, gang.NeverInQueue},
		{"nowhere", 1, 1, gang.Barred},
		{"", 2, 4, gang.NoRoom},
		{"", 1, 5, gang.TooBig},
	} {
		f := w.Machine.WhatIf(supposed(w, c.queue, c.members, c.cores), 0)
		if f.Verdict.Code != c.want {
			t.Errorf("%d of %d cores in %q: %+v, want %s", c.members, c.cores, c.queue, f, c.want)
		}
	}
	ofPods(w, "waits", "", 4, 2)
	w.Pass(time.Second)
	if f := w.Machine.WhatIf(supposed(w, "", 1, 1), 0); f.Verdict.Code != gang.Behind || f.Ahead != 1 || f.Verdict.Position != 2 {
		t.Errorf("behind a gang that waits for capacity: %+v", f)
	}
	w.Node("small", 1, 64)
	if f := w.Machine.WhatIf(supposed(w, "", 1, 1), 0); f.Verdict.Code != gang.Reserved || len(f.Placings) != 1 || f.Placings[0].Node != "small" {
		t.Errorf("beside the booked nodes: %+v", f)
	}
	if f := w.Machine.WhatIf(supposed(w, "", 1, 1), 5); f.Verdict.Code != gang.Reserved || f.Ahead != 0 || len(f.Placings) != 1 {
		t.Errorf("ahead of a gang that waits for capacity: %+v", f)
	}
}

// In any cluster state, the prediction for a gang matches its outcome once it is submitted, and the query changes
// nothing.
func TestWhatIfMatchesActualOutcome(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := coretest.Cluster(rapid.IntRange(1, 4).Draw(t, "nodes"), 4)
		w.SetQueue(queue.Spec{Name: "a", Capability: coresOf(int64(rapid.IntRange(1, 8).Draw(t, "capability")))})
		w.SetQueue(queue.Spec{Name: "b", Guarantee: gangtest.Shape(1, 1).Request})
		queues := rapid.SampledFrom([]string{"a", "b"})
		for i := range rapid.IntRange(0, 5).Draw(t, "gangs") {
			members := rapid.IntRange(1, 6).Draw(t, "members")
			inQueue(w, fmt.Sprint("g", i), queues.Draw(t, "queue"), members, members)
		}
		w.Pass(time.Second)
		g := supposed(w, queues.Draw(t, "queue of it"), rapid.IntRange(1, 8).Draw(t, "members of it"), int64(rapid.IntRange(1, 5).Draw(t, "cores")))
		before, queuesBefore := w.Machine.Records(), w.Machine.QueueRecords()
		f := w.Machine.WhatIf(g, 0)
		if !reflect.DeepEqual(before, w.Machine.Records()) || !reflect.DeepEqual(queuesBefore, w.Machine.QueueRecords()) {
			t.Fatal("the query changed the state")
		}
		w.Declare(g)
		for i := range g.Roles[0].Min {
			w.Pod(g.ID, "worker", fmt.Sprint("supposed-", i), g.Roles[0].Shape)
		}
		w.Pass(time.Second) // the interval of backfill rounds
		became, want := code(w, g.ID), f.Verdict.Code
		if want == gang.Reserved {
			want = gang.Running
		}
		// A queued gang can end up behind or ahead of other gangs, and lack something else by then.
		if f.Verdict.Code != gang.Behind && became != gang.Behind && became != want {
			t.Fatalf("the verdict is %s, but the prediction was %+v", became, f)
		}
		if want == gang.Running && became != gang.Running {
			t.Fatalf("the verdict is %s, but a start was predicted: %+v", became, f)
		}
	})
}

// The booked gang of queue b goes first, although queue a has a lower share.
func TestWhatIfKeepsBookedGangFirst(t *testing.T) {
	for name, c := range map[string]struct {
		earlier int // members of an earlier gang in queue a
		cores   int64
	}{
		"both queues would borrow":                  {earlier: 1, cores: 3},
		"an earlier gang of the queue would borrow": {earlier: 5, cores: 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := coretest.Cluster(2, 4)
			w.SetQueue(queue.Spec{Name: "a"})
			w.SetQueue(queue.Spec{Name: "b"})
			inQueue(w, "runs", "b", 4, 4)
			inQueue(w, "booked", "b", 5, 5)
			inQueue(w, "earlier", "a", c.earlier, c.earlier)
			w.Pass(time.Second)
			g := supposed(w, "a", 1, c.cores)
			predicted := w.Machine.WhatIf(g, 0).Verdict.Code
			w.Declare(g)
			w.Pod(g.ID, "worker", "supposed-0", g.Roles[0].Shape)
			w.Pass(time.Second)
			if became := code(w, g.ID); predicted != gang.Behind || became != gang.Behind {
				t.Errorf("the prediction was %s and the verdict is %s, want Behind for both", predicted, became)
			}
		})
	}
}

func TestWhatIfNamesVictims(t *testing.T) {
	s := newShared(reclaims)
	for i := range 4 {
		inQueue(s.World, fmt.Sprintf("lent%d", i), "theirs", 3, 3)
	}
	for _, c := range []struct {
		queue   string
		members int
		want    string
	}{
		{"ours", 6, "3 pods of lent"},
		{"ours", 7, ""}, // more than it deserves
		{"theirs", 1, ""},
	} {
		f := s.Machine.WhatIf(supposed(s.World, c.queue, c.members, 1), 0)
		if f.Verdict.Code != gang.NoRoom || !strings.HasPrefix(f.Evicted, c.want) || (f.Evicted == "") != (c.want == "") {
			t.Errorf("%d for queue %s: %+v, want %q", c.members, c.queue, f, c.want)
		}
	}
	if s.Pass(time.Minute); len(s.evicted) > 0 {
		t.Errorf("%v are evicted", s.evicted)
	}
}

// A query about a waiting gang uses that gang's position and its booked nodes.
func TestWhatIfInsteadUsesPositionOfWaitingGang(t *testing.T) {
	w := coretest.Cluster(3, 4)
	ofPods(w, "runs", "", 3, 3)
	w.Pass(time.Second)
	waits := ofPods(w, "waits", "", 2, 2)
	w.Pass(time.Second)
	behind := ofPods(w, "behind", "", 1, 3)
	w.Pass(time.Second)
	roles := func(count int, cores int64) []gang.Role { return supposed(w, "", count, cores).Roles }
	before := w.Machine.Records()
	for _, c := range []struct {
		id    gang.ID
		count int
		cores int64
		want  gang.Code
		ahead int
	}{
		{waits, 3, 1, gang.Reserved, 0},
		{waits, 4, 1, gang.NoRoom, 0},
		{waits, 2, 5, gang.TooBig, 0},
		{behind, 1, 3, gang.NoRoom, 1},
	} {
		f, ok := w.Machine.WhatIfInstead(c.id, "", roles(c.count, c.cores))
		if !ok || f.Verdict.Code != c.want || f.Ahead != c.ahead || (len(f.Placings) > 0) != (c.want == gang.Reserved) {
			t.Errorf("%s with %d of %d cores: %+v, want %s behind %d", c.id, c.count, c.cores, f, c.want, c.ahead)
		}
	}
	if f := w.Machine.WhatIf(supposed(w, "", 3, 1), 0); f.Verdict.Code != gang.Behind {
		t.Errorf("one more would be %+v", f)
	}
	if _, ok := w.Machine.WhatIfInstead("podgroup/default/runs", "", roles(1, 1)); ok {
		t.Error("a running gang got a prediction")
	}
	if !reflect.DeepEqual(before, w.Machine.Records()) {
		t.Error("the query changed the state")
	}
}

func TestAlternativesThatStartSooner(t *testing.T) {
	w := coretest.Cluster(4, 4)
	ofPods(w, "runs", "", 4, 3)
	w.Pass(time.Second)
	waits := ofPods(w, "waits", "", 2, 2)
	w.Pass(time.Second)
	var got []string
	for _, a := range w.Machine.Alternatives(waits) {
		got = append(got, fmt.Sprintf("%d of %dm: %s", a.Count, a.Each.MilliCPU, a.Foretold.Verdict.Code))
	}
	if want := []string{"4 of 1000m: Reserved", "8 of 500m: Reserved", "1 of 4000m: NoRoom", "2 of 1000m: Reserved"}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if more := w.Machine.Alternatives("podgroup/default/runs"); more != nil {
		t.Errorf("a running gang has alternatives %v", more)
	}
}

// Along the timeline to a booked start, the number of members that fit grows until all fit.
func TestTimelineToBookedStart(t *testing.T) {
	w := coretest.Cluster(3, 4)
	for i, runtime := range []time.Duration{10 * time.Minute, 20 * time.Minute, time.Hour} {
		g := gangtest.Group(fmt.Sprint("runs", i), 1)
		g.Created, g.Runtime = w.Now, runtime
		w.Declare(g)
		w.Pod(g.ID, "", fmt.Sprint("runs", i), gangtest.Shape(3, 1))
		w.Pass(time.Second)
	}
	waits := ofPods(w, "waits", "", 2, 4)
	w.Pass(time.Second)
	way := w.Machine.Way(waits)
	steps, then := way.Steps, way.Placings
	if len(steps) != 2 || steps[0].Ended[0].Owner.Name != "runs0" || steps[0].Placed != 1 || steps[0].At.IsZero() || steps[1].Ended[0].Owner.Name != "runs1" {
		t.Errorf("steps = %+v", steps)
	}
	if start := w.Machine.Records(); len(then) != 2 || !steps[1].At.After(steps[0].At) {
		t.Errorf("it goes to %+v: %+v", then, start)
	}
	if way := w.Machine.Way("podgroup/default/runs0"); way.Steps != nil || way.Placings != nil {
		t.Error("a running gang has a timeline")
	}
}

func TestATimelineOmitsGangsThatOnlyShareTheNode(t *testing.T) {
	w := coretest.Cluster(1, 4)
	for i, shape := range []gang.Shape{gangtest.Shape(0, 1), gangtest.Shape(3, 1)} {
		g := gangtest.Group(fmt.Sprint("runs", i), 1)
		g.Created, g.Runtime = w.Now, time.Duration(i+1)*time.Hour
		w.Declare(g)
		w.Pod(g.ID, "", fmt.Sprint("runs", i), shape)
		w.Pass(time.Second)
	}
	waits := ofPods(w, "waits", "", 1, 4)
	w.Pass(time.Second)
	if steps := w.Machine.Way(waits).Steps; len(steps) != 1 || len(steps[0].Ended) != 1 || steps[0].Ended[0].Owner.Name != "runs1" {
		t.Errorf("steps = %+v, want only the gang that uses the missing CPUs", steps)
	}
}

// Gangs behind the booked gang start after it, each as soon as the earlier gangs leave enough capacity.
func TestStartEstimatesBehindBookedGang(t *testing.T) {
	w := coretest.Cluster(2, 4)
	declare := func(name string, count int, cores int64, runtime time.Duration) gang.ID {
		g := gangtest.Group(name, count)
		g.Created, g.Runtime = w.Now, runtime
		w.Declare(g)
		for i := range count {
			w.Pod(g.ID, "", fmt.Sprint(name, i), gangtest.Shape(cores, 1))
		}
		w.Pass(time.Second)
		return g.ID
	}
	began := w.Now
	runs := declare("runs", 2, 4, 10*time.Minute)
	first, second := declare("first", 2, 4, 20*time.Minute), declare("second", 1, 4, time.Hour)
	third, fourth, last := declare("third", 1, 4, time.Hour), declare("fourth", 1, 4, 0), declare("last", 2, 4, time.Minute)
	for id, want := range map[gang.ID]time.Duration{second: 30 * time.Minute, third: 30 * time.Minute, fourth: 90 * time.Minute} {
		wantEstimate(t, w.Machine.Later(id), began.Add(want), false)
	}
	for _, id := range []gang.ID{runs, first, last, "podgroup/default/none"} { // The last gang waits for a gang that never ends.
		if at := w.Machine.Later(id).At; !at.IsZero() {
			t.Errorf("%s is predicted to start at %s", id, at)
		}
	}
}

// The free capacity and the capacity of gangs and other pods add up to a node's total.
func TestNodeRecordsAddUp(t *testing.T) {
	w := coretest.Cluster(3, 4)
	ofPods(w, "a", "", 3, 2)
	w.App("app", 2, gangtest.Shape(1, 1))
	w.Other("daemon", "n1", gangtest.Shape(1, 1).Request)
	w.Pass(time.Second)
	var names []string
	for after := ""; ; {
		page := w.Machine.Nodes(after, 2)
		for _, n := range page {
			names = append(names, n.Name)
			sum := n.Available.MilliCPU
			for _, h := range n.Holders {
				sum += h.Request.MilliCPU
			}
			if n.Name == "n1" {
				sum += 1000
			}
			if one, found := w.Machine.Node(n.Name); sum != n.Allocatable.MilliCPU || !found || !reflect.DeepEqual(one, n) {
				t.Errorf("%+v has %d in sum; alone it is %+v", n, sum, one)
			}
		}
		if len(page) < 2 {
			break
		}
		after = page[len(page)-1].Name
	}
	if len(names) != 3 {
		t.Errorf("the pages have %q", names)
	}
	if _, found := w.Machine.Node("none"); found {
		t.Error("found a node named none")
	}
}

func TestWhatIfPredictsReclaimAlthoughTheBorrowerHasAWaitingGang(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 4, 0)
	s.queues(queue.Spec{Name: "research", Deserved: coresOf(4)}, queue.Spec{Name: "reports", Deserved: coresOf(4)})
	s.submit(workload{name: "train", queue: "research", minimum: 6, replicas: 6, shape: one})
	s.submit(workload{name: "tune", queue: "research", minimum: 4, replicas: 4, shape: one})
	g := gangtest.Group("report", 4)
	g.Queue, g.Created, g.Roles = "reports", s.Now, []gang.Role{{Name: "worker", Min: 4, Max: 4, Expected: true, Shape: one}}
	if got := s.Machine.WhatIf(g, 0).Evicted; got != "6 pods of train" {
		t.Errorf("predicted the eviction of %q, want the pods of train", got)
	}
	s.submit(workload{name: "report", queue: "reports", minimum: 4, replicas: 4, shape: one})
	s.wantEvictions(6)
}

func TestWhatIfPredictsBackfill(t *testing.T) {
	for _, c := range []struct {
		name    string
		pods    int
		runtime time.Duration
		starts  bool
	}{{"leaves enough for the booked gang", 1, 0, true}, {"ends in time", 2, time.Minute, true}, {"delays the booked gang", 2, 0, false}} {
		w := coretest.Cluster(1, 8)
		job(w, "runs", 5, lasting(time.Hour))
		job(w, "booked", 7, nil)
		decl := gangtest.Group("hypothetical", 0)
		decl.Created, decl.Runtime = w.Now, c.runtime
		decl.Roles = []gang.Role{{Min: c.pods, Max: c.pods, Expected: true, Shape: gangtest.Shape(1, 1)}}
		predicted := w.Machine.WhatIf(decl, 0).Verdict.Code == gang.Reserved
		record, _ := w.Machine.Record(job(w, "real", c.pods, lasting(c.runtime)))
		if started := record.Phase != core.Waiting; predicted != c.starts || started != c.starts {
			t.Errorf("%s: predicted to start: %t, started: %t, want %t", c.name, predicted, started, c.starts)
		}
	}
}

func TestWhatIfPredictsPreemptionByPriority(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.queues(queue.Spec{Name: "small", Capability: coresOf(2)})
	s.submit(workload{name: "low", queue: "small", minimum: 2, replicas: 2, shape: one})
	s.submit(workload{name: "waits", queue: "small", minimum: 2, replicas: 2, shape: one})
	g := gangtest.Group("high", 1)
	g.Queue, g.Created, g.Roles = "small", s.Now, []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: one}}
	for priority, want := range map[int64]string{0: "", 1000: "2 pods of low"} {
		if got := s.Machine.WhatIf(g, priority).Evicted; got != want {
			t.Errorf("with priority %d, predicted the eviction of %q, want %q", priority, got, want)
		}
	}
	if g.NeverPreempts = true; s.Machine.WhatIf(g, 1000).Evicted != "" {
		t.Error("predicted an eviction for the preemptionPolicy Never")
	}
}

// The oracle submits the gang, and counts the evictions. No other gang waits, because it could evict pods too.
func TestWhatIfPredictsWhetherAGangEvicts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSteady(t.Fatalf)
		s.nodes(rapid.IntRange(1, 2).Draw(t, "nodes"), 8, 0)
		s.queues(queue.Spec{Name: "a"}, queue.Spec{Name: "b"}, queue.Spec{Name: "small", Capability: coresOf(3)})
		for i := range rapid.IntRange(1, 4).Draw(t, "gangs") {
			pods, shape := rapid.IntRange(1, 3).Draw(t, "pods"), cores(rapid.Int64Range(1, 3).Draw(t, "cores"))
			s.submit(workload{name: fmt.Sprint("g", i), queue: rapid.SampledFrom([]string{"a", "b"}).Draw(t, "queue"), minimum: pods, replicas: pods, shape: shape})
		}
		if s.run(10 * time.Minute); slices.ContainsFunc(s.Machine.Records(), func(r core.Record) bool { return r.Phase == core.Waiting }) {
			return
		}
		shape := cores(rapid.Int64Range(1, 3).Draw(t, "request"))
		g := gangtest.Group("report", 1)
		g.Queue, g.Created, g.Roles = "small", s.Now, []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: shape}}
		predicted, before := s.Machine.WhatIf(g, 0), len(s.evictions)
		s.submit(workload{name: "report", queue: "small", minimum: 1, replicas: 1, shape: shape})
		s.run(time.Minute)
		if evicts := len(s.evictions) > before; evicts != (predicted.Evicted != "") {
			t.Fatalf("the gang evicts: %t; the prediction was %+v", evicts, predicted)
		}
	})
}

func TestWhatIfPredictsReclaimBeyondTheStaticShareWhileAnotherQueueWaits(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.queues(queue.Spec{Name: "a"}, queue.Spec{Name: "b"}, queue.Spec{Name: "small"})
	for i, pods := range []int{1, 2, 2} {
		s.submit(workload{name: fmt.Sprint("g", i), queue: "a", minimum: pods, replicas: pods, shape: cores(2)})
	}
	g := gangtest.Group("report", 1)
	g.Queue, g.Created, g.Roles = "small", s.Now, []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: cores(3)}}
	predicted := s.Machine.WhatIf(g, 0)
	s.submit(workload{name: "report", queue: "small", minimum: 1, replicas: 1, shape: cores(3)})
	if s.run(time.Minute); len(s.evictions) == 0 || predicted.Evicted == "" {
		t.Errorf("%d pods were evicted, and the prediction was %+v", len(s.evictions), predicted)
	}
}

func TestBlockersAreInThePoolOfTheWaitingGang(t *testing.T) {
	s := newFleet(t, "a", "a", "b", "b")
	s.queues(queue.Spec{Name: "ml", Backfill: true, NotReclaimable: true}, queue.Spec{Name: "cv", Backfill: true, NotReclaimable: true},
		queue.Spec{Name: "idle", Guarantee: resource.Vector{}.With(gpu+"@a", 1)})
	submit := func(name, in, flavor string, gpus int, hours time.Duration) gang.ID {
		s.submit(workload{name: name, queue: in, minimum: gpus, replicas: gpus, shape: withGPUs(1, 1), flavors: []string{flavor}, runtime: hours * time.Hour})
		return gangtest.Group(name, gpus).ID
	}
	submit("four", "ml", "a", 4, 1)
	submit("one", "ml", "a", 1, 2)
	submit("full", "cv", "b", 8, 3)
	submit("big", "cv", "b", 8, 9)
	inA, inB := submit("in-a", "ml", "a", 7, 9), submit("in-b", "ml", "b", 8, 9)
	s.run(time.Minute)
	if text := fmt.Sprint(s.Machine.Way(inA).Steps); !strings.Contains(text, "four") || !strings.Contains(text, "one") {
		t.Errorf("the timeline lacks a gang whose quota is needed: %s", text)
	}
	s.wantMessage(s.workloads[5], "That job is in queue cv")
	if use := s.Machine.QuotaUse(inB); use != nil || s.Machine.QuotaUse(inA) == nil {
		t.Errorf("got the quota %+v for flavor b, but only flavor a lacks quota", use)
	}
}
