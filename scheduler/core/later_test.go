package core_test

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

// submitTimed submits a gang that declares a runtime, unless runtime is zero.
func submitTimed(w *coretest.World, name, q string, pods int, cores int64, runtime time.Duration) gang.ID {
	g := gangtest.Group(name, pods)
	g.Queue, g.Created, g.Runtime = q, w.Now, runtime
	w.Declare(g)
	for i := range pods {
		w.Pod(g.ID, "", fmt.Sprintf("%s-%d", name, i), gangtest.Shape(cores, 1))
	}
	w.Pass(time.Second)
	return g.ID
}

// wantEstimate allows for the startup time that the scheduler adds to each runtime.
func wantEstimate(t *testing.T, got core.Estimate, want time.Time, partial bool) {
	t.Helper()
	if late := got.At.Sub(want); late < 0 || late > 3*time.Minute || got.Partial != partial {
		t.Errorf("the estimate is %+v, want %s with Partial=%t", got, want, partial)
	}
}

func describeAlternatives(all []core.Alternative) (out []string) {
	for _, a := range all {
		out = append(out, fmt.Sprintf("%d %s of %dm: %s, sooner %t", a.Count, a.Role, a.Each.MilliCPU, a.Foretold.Verdict.Code, a.Sooner))
	}
	return out
}

func TestStartIsEstimatedFromTheRuntimesThatAreKnown(t *testing.T) {
	w := coretest.Cluster(4, 4)
	began := w.Now
	submitTimed(w, "unknown", "", 1, 4, 0)
	submitTimed(w, "short", "", 1, 4, 2*time.Hour)
	submitTimed(w, "long", "", 1, 4, 3*time.Hour)
	waits := submitTimed(w, "waits", "", 3, 4, time.Hour)
	behind := submitTimed(w, "behind", "", 2, 4, 0)
	if _, start, _ := w.Machine.FirstBooked(); !start.At.IsZero() {
		t.Fatalf("the booked start is %+v, want a booking that waits for the gang without a runtime", start)
	}
	wantEstimate(t, w.Machine.Later(waits), began.Add(3*time.Hour), true)
	wantEstimate(t, w.Machine.Later(behind), began.Add(4*time.Hour), true)
	if f := w.Machine.WhatIf(supposed(w, "", 4, 4), 0); !f.Start.At.IsZero() {
		t.Errorf("a gang that needs every node is estimated to start at %s", f.Start.At)
	}

	way := w.Machine.Way(waits)
	if len(way.Steps) != 2 || way.Steps[0].Ended[0].Owner.Name != "short" || way.Steps[1].Ended[0].Owner.Name != "long" {
		t.Errorf("the steps are %+v, want the ends of short and long", way.Steps)
	}
	nodes := map[string]bool{}
	for i, member := range way.Members {
		if nodes[member.Node] = true; member.Step != i || member.Pod == "" {
			t.Errorf("member %d is %+v, want a pod that fits after %d steps", i, member, i)
		}
	}
	if len(nodes) != 3 {
		t.Errorf("the members are %+v, want 3 members on 3 nodes", way.Members)
	}
}

func TestWaitForQuotaHasHoldersAndATime(t *testing.T) {
	w := coretest.Cluster(4, 8)
	w.SetQueue(queue.Spec{Name: "team", Capability: coresOf(12)})
	w.SetQueue(queue.Spec{Name: "a", Parent: "team"})
	w.SetQueue(queue.Spec{Name: "b", Parent: "team"})
	began := w.Now
	submitTimed(w, "long", "a", 1, 4, 3*time.Hour)
	submitTimed(w, "short", "b", 1, 4, time.Hour)
	submitTimed(w, "elsewhere", "", 1, 4, time.Minute)
	waits := submitTimed(w, "waits", "a", 4, 2, 30*time.Minute)
	behind := submitTimed(w, "behind", "a", 1, 2, time.Hour)

	for id, asked := range map[gang.ID]int64{waits: 8000, behind: 2000} {
		use := w.Machine.QuotaUse(id)
		if use == nil || use.Queue != "team" || use.Limit != 12000 || use.Used != 8000 || use.Asked != asked || len(use.Holders) != 2 {
			t.Fatalf("%s waits for %+v", id, use)
		}
		if first := use.Holders[0]; first.Owner.Name != "short" || first.Amount != 4000 || !first.Ends.Before(use.Holders[1].Ends) {
			t.Errorf("the holders are %+v, want short first", use.Holders)
		}
	}
	wantEstimate(t, w.Machine.Later(waits), began.Add(time.Hour), false)
	wantEstimate(t, w.Machine.Later(behind), began.Add(90*time.Minute), false)
	wantEstimate(t, w.Machine.WhatIf(supposed(w, "a", 3, 4), 0).Start, began.Add(3*time.Hour), false)

	alternatives := w.Machine.Alternatives(waits)
	want := []string{"4  of 1000m: Reserved, sooner true", "2  of 2000m: Reserved, sooner true"}
	if got := describeAlternatives(alternatives); !reflect.DeepEqual(got, want) || alternatives[0].Behind != 1 {
		t.Errorf("the alternatives are %q, want %q with one gang behind", got, want)
	}
}

func TestGangAboveItsQueuesLimitIsOfferedTheLimit(t *testing.T) {
	w := coretest.Cluster(4, 8)
	w.SetQueue(queue.Spec{Name: "a", Capability: coresOf(4)})
	submitTimed(w, "runs", "a", 1, 4, time.Hour)
	never := submitTimed(w, "never", "a", 8, 1, 0)
	submitTimed(w, "waits", "a", 1, 1, 0)
	want := []string{"4  of 1000m: OverQuota, sooner true"}
	if got := describeAlternatives(w.Machine.Alternatives(never)); !reflect.DeepEqual(got, want) {
		t.Errorf("the alternatives are %q, want %q", got, want)
	}
	if pending, blocked := w.Machine.Pending()["a"].MilliCPU, w.Machine.Blocked()["a"].MilliCPU; pending != 9000 || blocked != 8000 {
		t.Errorf("%dm are pending and %dm are blocked, want 9000m and 8000m", pending, blocked)
	}
}

// All pods of a training job have the same role in the gang, even if the chief has the size of a worker.
func TestAlternativesResizeTheWorkersOfATrainingJob(t *testing.T) {
	for _, chiefCores := range []int64{1, 2} {
		w := coretest.Cluster(2, 8)
		w.SetQueue(queue.Spec{Name: "a", Capability: coresOf(12)})
		submitTimed(w, "runs", "a", 1, 6, 0)
		g := gangtest.Group("train", 5)
		g.Queue, g.Created = "a", w.Now
		w.Declare(g)
		for i, replicaType := range []string{"chief", "worker", "worker", "worker", "worker"} {
			name, cores := fmt.Sprint("train-", i), int64(2)
			if i == 0 {
				cores = chiefCores
			}
			w.Members[gang.PodID(name)] = &core.Member{
				ID: gang.PodID(name), Namespace: "default", Name: name, Gang: g.ID, ReplicaType: replicaType,
				Shape: gangtest.Shape(cores, 1), Created: w.Now,
			}
			w.SendPod(gang.PodID(name))
		}
		w.Pass(time.Second)
		want := []string{"4 worker of 1000m: Reserved, sooner true", "2 worker of 2000m: Reserved, sooner true"}
		if got := describeAlternatives(w.Machine.Alternatives(g.ID)); !reflect.DeepEqual(got, want) {
			t.Errorf("with a chief of %d CPUs, the alternatives are %q, want %q", chiefCores, got, want)
		}
	}
}

// Two schedulers get the same gangs. One of them is asked for every explanation after each step.
func TestExplanationsDoNotChangeDecisions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes, limit := rapid.IntRange(1, 4).Draw(t, "nodes"), rapid.Int64Range(2, 12).Draw(t, "limit")
		asked, other := coretest.Cluster(nodes, 4), coretest.Cluster(nodes, 4)
		worlds := []*coretest.World{asked, other}
		for _, w := range worlds {
			w.SetQueue(queue.Spec{Name: "a", Capability: coresOf(limit)})
			w.SetQueue(queue.Spec{Name: "b", Guarantee: gangtest.Shape(1, 1).Request})
		}
		for i := range rapid.IntRange(1, 8).Draw(t, "gangs") {
			q, runtime := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "queue"), time.Duration(rapid.IntRange(0, 3).Draw(t, "hours"))*time.Hour
			pods, cores := rapid.IntRange(1, 4).Draw(t, "pods"), rapid.Int64Range(1, 4).Draw(t, "cores")
			for _, w := range worlds {
				submitTimed(w, fmt.Sprint("g", i), q, pods, cores, runtime)
			}
			for _, r := range asked.Machine.Records() {
				asked.Machine.Way(r.Gang)
				asked.Machine.Later(r.Gang)
				asked.Machine.QuotaUse(r.Gang)
				asked.Machine.Alternatives(r.Gang)
			}
			estimates(asked)
			if got, want := asked.Machine.Records(), other.Machine.Records(); !reflect.DeepEqual(got, want) {
				t.Fatalf("after the queries the gangs are %+v, want %+v", got, want)
			}
			if got, want := asked.Machine.QueueRecords(), other.Machine.QueueRecords(); !reflect.DeepEqual(got, want) {
				t.Fatalf("after the queries the queues are %+v, want %+v", got, want)
			}
		}
	})
}

func TestAnEstimateMatchesTheStartInOverlappingPools(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 1, 0)
	job := func(name string, runtime time.Duration, nodes ...string) *workload {
		return s.submit(workload{name: name, minimum: len(nodes), replicas: len(nodes), shape: onNodes(one, nodes...), runtime: runtime})
	}
	job("unrelated", 0, "n3")
	job("long", 2*time.Hour, "n0")
	job("short", time.Hour, "n2")
	job("first", time.Hour, "n0", "n1")
	job("second", 3*time.Hour, "n1", "n2")
	last := job("last", 9*time.Hour, "n2")
	estimate := s.Machine.Later(last.id())
	if s.run(10 * time.Hour); estimate.Partial || estimate.At.Sub(last.started).Abs() > 5*time.Minute {
		t.Errorf("got the estimate %+v for a start at %s", estimate, last.started)
	}
}
