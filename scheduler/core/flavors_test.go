package core_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// newFleet returns a cluster with one node of four GPUs for each entry, which is "flavor" or "flavor:model".
func newFleet(t *testing.T, nodes ...string) *steady {
	s := newSteady(t.Fatalf)
	for i, text := range nodes {
		n := coretest.NodeEvent(fmt.Sprintf("n%d", i), 16, 256).Node
		n.Allocatable, n.Labels = n.Allocatable.With(gpu, 4), map[string]string{"name": n.Name}
		n.Flavor, n.GPUModel, _ = strings.Cut(text, ":")
		s.SetNode(n)
	}
	return s
}

// train returns a gang whose members have one GPU each.
func train(name, queue string, members int, flavors ...string) workload {
	return workload{name: name, queue: queue, minimum: members, replicas: members, shape: withGPUs(1, 1), flavors: flavors}
}

type podsIn = map[string]int

func (s *steady) wantFlavors(w *workload, want podsIn) {
	got := podsIn{}
	for _, id := range s.pods(w, true) {
		got[s.Nodes[s.Bound[id]].Flavor]++
	}
	if !maps.Equal(got, want) {
		s.fail("%s runs in %v, want %v\n%s", w.name, got, want, s.describe())
	}
}

func gpusIn(flavor string, n int64) queue.Limits {
	return queue.Limits{{Name: gpu + "@" + flavor, Value: n}}
}

func TestAGangGetsTheFirstFlavorWithQuotaAndCapacity(t *testing.T) {
	s := newFleet(t, "a100", "h100", "h100", "t4")
	s.queues(queue.Spec{Name: "q", Capability: gpusIn("h100", 5)})
	first := s.submit(train("first", "q", 3, "h100", "a100"))
	s.wantFlavors(first, podsIn{"h100": 3})
	s.wantFlavors(s.submit(train("second", "q", 3, "h100", "a100")), podsIn{"a100": 3})
	third := s.submit(train("third", "q", 3, "h100", "a100"))
	s.wantFlavors(third, podsIn{})
	first.replicas = 0
	for _, id := range s.pods(first, true) {
		s.end(id, core.Succeeded)
	}
	s.wantFlavors(third, podsIn{"h100": 3})
}

func TestPodsWithoutAListAreChargedWhereTheyRun(t *testing.T) {
	s := newFleet(t, "a100", "h100")
	s.queues(queue.Spec{Name: "q", Backfill: true, Capability: gpusIn("h100", 2)})
	selecting := workload{name: "selecting", queue: "q", replicas: 4, shape: withGPUs(1, 1)}
	selecting.shape.Affinity = []gang.Term{{{Key: "name", Operator: gang.In, Values: []string{"n1"}}}}
	s.wantFlavors(s.submit(selecting), podsIn{"h100": 2})
	s.wantFlavors(s.submit(workload{name: "any", queue: "q", replicas: 6, shape: withGPUs(1, 1)}), podsIn{"a100": 4})
	s.submit(workload{name: "cpus", queue: "q", minimum: 26, replicas: 26, shape: one})
	s.want(2, 4, 26)
}

func TestASuspectedNodeIsUsedOnlyIfNoOtherFlavorIsFree(t *testing.T) {
	singlePods := train("retry", "", 4)
	singlePods.minimum = 0
	for _, retry := range []workload{train("retry", "", 4), train("retry", "", 4, "a", "b"), singlePods} {
		s := newFleet(t, "a", "b")
		n := s.Nodes["n0"]
		n.Suspected, n.Taints = true, []gang.Taint{{Key: "suspected", Effect: gang.PreferNoSchedule}}
		s.SetNode(n)
		s.wantFlavors(s.submit(retry), podsIn{"b": 4})
		s.wantFlavors(s.submit(train("next", "", 4, retry.flavors...)), podsIn{"a": 4})
	}
}

func TestARoleKeepsItsGPUModel(t *testing.T) {
	s := newFleet(t, "on-demand:h", "spot:a", "spot:h")
	s.wantFlavors(s.submit(train("mixed", "", 5, "spot")), podsIn{})
	w := train("elastic", "", 2, "on-demand")
	w.elasticFlavors, w.replicas = []string{"spot"}, 5
	elastic := s.submit(w)
	s.Restart()
	elastic.replicas = 12
	s.run(time.Minute)
	s.wantFlavors(elastic, podsIn{"on-demand": 2, "spot": 4})
}

func TestAGangPreemptsInTheFlavorThatHasVictims(t *testing.T) {
	for _, cordoned := range []bool{true, false} {
		s := newFleet(t, "a", "b")
		low, other, urgent := train("low", "", 4, "a"), train("other", "", 4, "b"), train("urgent", "", 4, "b", "a")
		other.priority, urgent.priority = 9, 9
		s.submit(low)
		n := s.Nodes["n1"]
		if n.Unschedulable = cordoned; cordoned {
			s.SetNode(n)
		} else {
			s.submit(other)
		}
		s.wantFlavors(s.submit(urgent), podsIn{"a": 4})
		s.wantEvictions(4)
	}
}

func TestTheOrderOfEvictionsHoldsAcrossFlavors(t *testing.T) {
	for name, c := range map[string]struct {
		minimum   int
		priority  int64
		flavor    string
		evictions int
	}{
		"an elastic pod":   {minimum: 2, priority: 5, flavor: "b", evictions: 1},
		"a lower priority": {minimum: 4, priority: 1, flavor: "b", evictions: 4},
		"equal victims":    {minimum: 4, priority: 5, flavor: "a", evictions: 4},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFleet(t, "a", "b")
			first, second, urgent := train("first", "", 4, "a"), train("second", "", 4, "b"), train("urgent", "", 1, "a", "b")
			first.priority, second.minimum, second.priority, urgent.priority = 5, c.minimum, c.priority, 9
			s.submit(first)
			s.submit(second)
			decl := gang.Gang{ID: "new", Created: s.Now, Flavors: urgent.flavors}
			decl.Roles = []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: urgent.shape}}
			if got := s.Machine.WhatIf(decl, 9).Evicted; !strings.HasPrefix(got, fmt.Sprint(c.evictions, " pod")) {
				t.Errorf("what-if evicts %q, want %d pods", got, c.evictions)
			}
			s.wantFlavors(s.submit(urgent), podsIn{c.flavor: 1})
			s.wantEvictions(c.evictions)
		})
	}
}

func TestAGangEvictsNothingIfAnotherFlavorIsAboutToBecomeFree(t *testing.T) {
	s := newFleet(t, "a", "b")
	s.queues(queue.Spec{Name: "q"})
	s.submitFor(10*time.Hour, "long", "a")
	record, _ := s.Machine.Record(s.submitFor(time.Hour, "ending", "b"))
	s.run(record.Ends.Sub(s.Now) - 25*time.Second)
	urgent := train("urgent", "q", 4, "a", "b")
	urgent.priority = 9
	s.add(urgent)
	s.run(10 * time.Second)
	s.finishNext()
	s.run(time.Minute)
	s.want(4, 0, 4)
	s.wantEvictions(0)
}

func TestAQueueReclaimsItsShareOfAFlavorOnce(t *testing.T) {
	s := newFleet(t, "h100", "a100", "a100", "a100")
	s.queues(queue.Spec{Name: "owner", Deserved: append(gpusIn("a100", 12), gpusIn("h100", 4)...)}, queue.Spec{Name: "guest", Backfill: true})
	s.submit(train("old", "owner", 12, "a100"))
	s.submit(workload{name: "guest", queue: "guest", replicas: 16, shape: withGPUs(1, 1)})
	s.want(12, 4)
	s.submit(train("new", "owner", 4, "h100"))
	s.want(12, 0, 4)
	s.wantEvictions(4)
}

func TestAGangLeavesAFlavorThatLacksItsVolume(t *testing.T) {
	for _, minimum := range []int{0, 2} {
		s := newFleet(t, "a", "b", "c")
		s.Veto = func(_ *core.Member, node string) string {
			return map[string]string{"n0": "no volume", "n1": "no volume"}[node]
		}
		w := train("w", "", 2)
		w.minimum, w.shape.NeedsFullCycle = minimum, true
		s.wantFlavors(s.submit(w), podsIn{"c": 2})
	}
}

func TestEachFlavorHasAStartTime(t *testing.T) {
	s := newFleet(t, "a", "b")
	for i, flavor := range []string{"a", "b"} {
		g := s.Gangs[s.submit(train(flavor, "", 4, flavor)).id()]
		g.Runtime = time.Duration(2-i) * time.Hour
		s.Declare(g)
	}
	var got []string
	for _, f := range s.Machine.FlavorStarts(s.submit(train("w", "", 4, "a", "b", "typo")).id()) {
		got = append(got, fmt.Sprintf("%s %s %s", f.Flavor, f.Verdict.Code, max(f.Start.At.Sub(s.Now), 0).Round(time.Hour)))
	}
	if got, want := strings.Join(got, ", "), "a NoRoom 2h0m0s, b NoRoom 1h0m0s, typo TooBig 0s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnotherFlavorNeverDelaysThePredictedStart(t *testing.T) {
	s := newFleet(t, "a", "a", "b")
	s.queues(queue.Spec{Name: "q", Capability: gpusIn("a", 4)})
	for i, flavor := range []string{"a", "b"} { // Flavor a has quota after one hour, and flavor b has capacity after two.
		g := s.Gangs[s.submit(train(flavor, "q", 4, flavor)).id()]
		g.Runtime = time.Duration(1+i) * time.Hour
		s.Declare(g)
	}
	roles := []gang.Role{{Name: "worker", Min: 4, Max: 4, Expected: true, Shape: withGPUs(1, 1)}}
	check := func(name string, f core.Prediction) {
		if wait := f.Start.At.Sub(s.Now).Round(time.Hour); wait != time.Hour {
			t.Errorf("%s: got a wait of %s, want 1h", name, wait)
		}
	}
	for _, flavors := range [][]string{{"a"}, {"a", "b"}, {"b", "a"}, nil} {
		check(fmt.Sprint(flavors), s.Machine.WhatIf(gang.Gang{ID: "new", Queue: "q", Created: s.Now, Flavors: flavors, Roles: roles}, 0))
	}
	f, _ := s.Machine.WhatIfInstead(s.submit(train("w", "q", 4, "a", "b")).id(), "", roles)
	check("in place of a waiting gang", f)
}

// submitFor submits a gang of four GPUs that declares its runtime.
func (s *steady) submitFor(runtime time.Duration, name string, flavors ...string) gang.ID {
	g := s.Gangs[s.submit(train(name, "q", 4, flavors...)).id()]
	g.Runtime = runtime
	s.Declare(g)
	s.run(time.Second)
	return g.ID
}

func TestEstimatesStartEachGangInItsEarliestFlavor(t *testing.T) {
	s := newFleet(t, "spot", "h100", "a100")
	s.queues(queue.Spec{Name: "q", Backfill: true})
	s.submitFor(10*time.Hour, "on-spot", "spot")
	s.submitFor(2*time.Hour, "on-h100", "h100")
	s.submitFor(time.Hour, "on-a100", "a100")
	for _, c := range []struct {
		id   gang.ID
		want time.Duration
	}{
		{s.submitFor(time.Hour, "booked-on-spot", "spot", "h100"), 2 * time.Hour},
		{s.submitFor(time.Hour, "behind", "h100"), 3 * time.Hour},
		{s.submitFor(time.Hour, "late", "spot"), 10 * time.Hour},
		{s.submitFor(time.Hour, "passes", "a100"), time.Hour},
	} {
		if got := cmp.Or(s.Machine.Later(c.id).At, start(t, s.World, c.id).At).Sub(s.Now).Round(time.Hour); got != c.want {
			t.Errorf("%s: got a wait of %s, want %s", c.id, got, c.want)
		}
	}
}

func TestTheStartOfAPreemptorIsTheEndOfTheNotice(t *testing.T) {
	s, period := newFleet(t, "a", "b"), 10*time.Minute
	s.queues(queue.Spec{Name: "q", Notice: &period, Capability: gpusIn("a", 4)})
	s.submitFor(10*time.Hour, "victim", "a")
	urgent := train("urgent", "q", 4, "a")
	urgent.priority = 9
	id := s.submit(urgent).id()
	record, _ := s.Machine.Record(id)
	instead, _ := s.Machine.WhatIfInstead(id, "", []gang.Role{{Name: "worker", Min: 4, Max: 4, Expected: true, Shape: withGPUs(1, 1)}})
	flavor := s.Machine.FlavorStarts(id)[0]
	for name, at := range map[string]time.Time{"record": record.Start.Estimate, "what-if": instead.Start.At, "flavor": flavor.Start.At} {
		if got := at.Sub(s.Now).Round(period); got != period {
			t.Errorf("%s: got a wait of %s, want %s", name, got, period)
		}
	}
	if flavor.Verdict.Code != record.Verdict.Code {
		t.Errorf("the flavor has the verdict %s, want %s", flavor.Verdict.Code, record.Verdict.Code)
	}
}

func TestNoTimeIsPromisedIfAnEarlierGangGetsQuotaFirst(t *testing.T) {
	s := newFleet(t, "h100", "h100", "a100", "a100")
	s.queues(queue.Spec{Name: "q", Backfill: true, Capability: append(gpusIn("h100", 4), queue.Limits{{Name: gpu, Value: 12}}...)})
	s.submitFor(6*time.Hour, "long", "h100")
	s.submitFor(time.Hour, "short", "a100")
	var ids []gang.ID
	for _, w := range []workload{train("other", "", 4, "a100"), train("big", "q", 8, "h100", "a100"), train("small", "q", 4, "h100", "a100")} {
		g := s.Gangs[s.submit(w).id()]
		g.Runtime, ids = 2*time.Hour, append(ids, g.ID)
		s.Declare(g)
		s.run(time.Second)
	}
	if booked, start, _ := s.Machine.FirstBooked(); booked != ids[1] || start.Estimate.IsZero() {
		t.Fatalf("%s is booked with %+v, want a time for the earlier gang", booked, start)
	}
	if r, _ := s.Machine.Record(ids[2]); !r.Start.At.IsZero() {
		t.Errorf("the small gang is promised a start at %s", r.Start.At)
	}
	for id, want := range map[gang.ID]time.Duration{ids[1]: 2 * time.Hour, ids[2]: 4 * time.Hour} {
		if got := s.Machine.Later(id).At.Sub(s.Now).Round(time.Hour); got != want {
			t.Errorf("%s: got a wait of %s, want %s", id, got, want)
		}
	}
}

func TestARestartKeepsANoticeInAnyFlavor(t *testing.T) {
	for _, flavors := range [][]string{{"a", "b"}, {"b", "a"}} {
		s, period := newFleet(t, "a", "b"), 10*time.Minute
		s.queues(queue.Spec{Name: "q", Notice: &period})
		victim, kept, urgent := train("victim", "q", 4, "b"), train("kept", "q", 4, "a"), train("urgent", "q", 4, flavors...)
		kept.priority, urgent.priority = 9, 9
		for _, w := range []workload{victim, kept, urgent} {
			s.submit(w)
		}
		s.run(5 * time.Minute)
		s.Restart()
		s.run(5*time.Minute + 10*time.Second)
		s.want(0, 4, 4)
	}
}

func TestVerdictsNameTheFlavorAsTheCause(t *testing.T) {
	s := newFleet(t, "a:x", "b:y")
	elastic := train("elastic", "", 1, "a")
	elastic.elasticFlavors, elastic.replicas = []string{"b"}, 2
	for want, w := range map[string]workload{
		"can't start: no node has the flavor typo":                                                        train("typo", "", 1, "typo"),
		"can't start: too few suitable nodes in one flavor":                                               train("wide", "", 5),
		"running, but its next pod can't start: no accepted flavor has the GPU model of the running pods": elastic,
	} {
		r, _ := s.Machine.Record(s.submit(w).id())
		if r.Extra != nil {
			r.Verdict = r.Extra.Verdict
		}
		if got := r.Verdict.Describe().Summary; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAPassingRejectionInAFreeFlavorEvictsNothing(t *testing.T) {
	for _, everywhere := range []bool{false, true} {
		s := newFleet(t, "free", "full")
		s.submit(train("running", "", 4, "full"))
		until := s.Now.Add(5 * time.Second)
		reject := func(*core.Member) string { return map[bool]string{true: "unbound volume"}[s.Now.Before(until)] }
		if everywhere {
			s.Missing, until = reject, s.Now.Add(100*time.Second)
		} else {
			s.Veto = func(mem *core.Member, node string) string { return map[string]string{"n0": reject(mem)}[node] }
		}
		w := train("new", "", 1)
		w.priority, w.shape.NeedsFullCycle = 9, true
		submitted := s.submit(w)
		s.run(10 * time.Minute)
		s.wantFlavors(submitted, podsIn{"free": 1})
		s.wantEvictions(0)
	}
}

func TestTheMinimumReturnsToItsFlavorAfterADrain(t *testing.T) {
	s := newFleet(t, "stable", "spot")
	job := train("job", "", 1, "stable")
	job.replicas, job.elasticFlavors = 3, []string{"spot", "stable"}
	w := s.submit(job)
	s.end(s.pods(w, true)[0], core.Deleted)
	for range 2 {
		s.run(time.Minute)
		s.want(3)
		r, _ := s.Machine.Record(w.id())
		if slices.ContainsFunc(r.Slots, func(slot core.SlotRecord) bool { return slot.Elastic != (slot.Flavor == "spot") }) {
			t.Fatalf("got the slots %+v, want only optional pods on the spot node", r.Slots)
		}
		s.Restart()
	}
}

func TestTheStartInAFlavorAgreesWithThePromise(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	for _, name := range []string{"n0", "n1"} {
		n := s.Nodes[name]
		n.Flavor = "a"
		s.SetNode(n)
	}
	job := func(name string, pods int, runtime time.Duration) workload {
		return workload{name: name, minimum: pods, replicas: pods, shape: withGPUs(1, 4), runtime: runtime, flavors: []string{"a"}}
	}
	older := job("older", 1, 20*time.Hour)
	older.replicas = 0
	suspended := s.submit(older)
	s.submit(job("running", 1, time.Hour))
	promised := s.submit(job("promised", 2, time.Hour))
	suspended.replicas = 1
	s.run(time.Minute)
	r, _ := s.Machine.Record(promised.id())
	if inA := s.Machine.FlavorStarts(promised.id())[0].Start.At; r.Start.At.IsZero() || !inA.Equal(r.Start.At) {
		t.Errorf("the promise is %s, and the start in the only flavor is %s", r.Start.At, inA)
	}
}

// A backlog keeps its queue's fair share, which exceeds its static share, with or without flavors that have no quotas.
func TestAGangBeyondItsShareNeitherIdlesNodesNorIsEvictedAtOnce(t *testing.T) {
	for _, flavors := range [][]string{{"h100", "h100", "a100", "a100"}, {"", "", "", ""}} {
		s := newFleet(t, flavors...)
		s.queues(queue.Spec{Name: "many", Weight: 3, Backfill: true}, queue.Spec{Name: "few", Weight: 1, Backfill: true})
		submit := func(name string, runtime time.Duration) *workload {
			w := onePod(name, "many", 2, runtime)
			w.undeclared = true
			return s.submit(w)
		}
		var small []*workload
		for i := range 60 {
			small = append(small, submit(fmt.Sprint("job", i), time.Duration(10+i%4*4)*time.Minute))
		}
		large := s.submit(workload{name: "large", queue: "few", minimum: 2, replicas: 2, shape: withGPUs(1, 4), runtime: time.Hour, undeclared: true})
		s.run(time.Hour)
		if running := len(slices.DeleteFunc(small, func(w *workload) bool { return s.running(w) == 0 })); running != 8 {
			t.Errorf("flavors %q: %d jobs run, want 8", flavors, running)
		}
		s.run(2 * time.Hour)
		if s.wantEvictions(0); large.started.IsZero() {
			t.Errorf("flavors %q: the gang has not started after the backlog\n%s", flavors, s.describe())
		}
	}
}
