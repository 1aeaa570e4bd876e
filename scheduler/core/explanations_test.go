package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

func TestAWaitForTerminatingPodsIsNoFailedPreemption(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 4)
	s.SetQueue(queue.Spec{Name: queue.Default, AllowsLent: new(true)})
	lend := func(milliCPU int64) {
		n := s.Nodes["n0"]
		n.Allocatable = n.Allocatable.With(resource.LentCPU, milliCPU)
		s.SetNode(n)
	}
	lend(1000)
	job := workload{name: "old", minimum: 1, replicas: 1, shape: gang.Shape{Request: resource.Vector{Pods: 1}.With(resource.LentCPU, 1000)}}
	old := s.submit(job)
	pod := s.pods(old, true)[0]
	old.replicas, s.stuck, s.Dying[pod], job.name = 0, map[gang.PodID]bool{pod: true}, true, "new"
	s.Remove(old.id())
	s.SendPod(pod)
	w := s.submit(job)
	s.wantMessage(w, "already ending")
	lend(500)
	s.run(10 * time.Second)
	if text := s.describe(); strings.Contains(text, "Preemption failed") || !strings.Contains(text, "latency-sensitive") {
		t.Error(text)
	}
}

func TestWhatIfReportsMissingNodesBesideMissingQuota(t *testing.T) {
	for nodes := 1; nodes <= 2; nodes++ {
		s := newSteady(t.Fatalf)
		s.nodes(nodes, 16, 4)
		s.queues(queue.Spec{Name: "x", Capability: gpusOf(4), Backfill: true})
		s.submit(onePod("runs", "x", 4, 0))
		if got := s.whatIf("x", 4).Verdict.String(); strings.Contains(got, "must still reclaim nodes") != (nodes == 1) {
			t.Errorf("with %d nodes: %s", nodes, got)
		}
	}
}

func TestAGangLearnsThatItCanReclaimFromAPreemptorLater(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Reclaim.MinRuntime = time.Second })
	s.nodes(1, 16, 4)
	s.queues(queue.Spec{Name: "borrower", Notice: new(5 * time.Minute)}, queue.Spec{Name: "owner", Deserved: gpusOf(4)})
	s.submit(onePod("victim", "borrower", 4, 0))
	s.submit(workload{name: "first", queue: "borrower", minimum: 1, replicas: 1, shape: withGPUs(1, 4), priority: 1})
	s.wantMessage(s.submit(onePod("owed", "owner", 4, 0)), "once its victims have ended")
}

func TestWhatIfKnowsTheBackfillDepth(t *testing.T) {
	for backlog := 1; backlog < 9; backlog++ {
		s := newSteady(t.Fatalf, func(o *core.Options) { o.Backfill = 3 })
		s.nodes(1, 16, 4)
		s.submit(onePod("runs", "", 3, time.Hour))
		for i := range backlog {
			s.submit(workload{name: fmt.Sprint("waits", i), minimum: 1, replicas: 1, shape: withGPUs(int64(1+i), 2)})
		}
		predicted := s.whatIf("", 1).Verdict
		w := s.submit(onePod("small", "", 1, 0))
		if starts := s.running(w) == 1; starts != (predicted.Code == gang.Reserved) {
			t.Errorf("behind %d jobs: starts = %v, but the prediction is: %s", backlog, starts, predicted)
		} else if !starts {
			s.wantMessage(w, "backfill.depth")
		}
	}
}

func TestAJobThatNeverFitsIsNotNamedAsFirst(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 4)
	s.queues(queue.Spec{Name: "fifo"})
	s.submit(onePod("runs", "fifo", 3, 0))
	s.submit(onePod("never", "fifo", 5, 0))
	s.submit(onePod("large", "fifo", 4, 0))
	s.wantMessage(s.submit(onePod("small", "fifo", 1, 0)), "large is first")
}

func TestANonPreemptibleBlockerIsNamed(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "x", Deserved: gpusOf(4)}, queue.Spec{Name: "y", Deserved: gpusOf(4), MaxNonPreemptible: gpusOf(4)})
	decl := s.Gangs[s.add(onePod("protected", "y", 4, 0, "n0")).id()]
	decl.NonPreemptible = true
	s.Declare(decl)
	s.submit(onePod("borrows", "y", 2, 0, "n1"))
	urgent := onePod("urgent", "y", 4, 0, "n0")
	urgent.priority = 1
	s.wantMessage(s.submit(urgent), "a non-preemptible job uses")
}

func TestFullNodesAreNamedBesideAnIdleGuarantee(t *testing.T) {
	s := newLender(t, 1)
	s.submit(onePod("runs", "x", 4, 0))
	s.wantMessage(s.submit(onePod("waits", "x", 4, 0)), "even without the guarantees. Checked 2 nodes: 2 not enough GPU")
}

func TestTheFirstJobOfAQueueNamesTheJobThatGoesFirst(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 8)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(8)}, queue.Spec{Name: "y", Backfill: true})
	s.submit(onePod("blocker", "x", 4, time.Hour))
	s.submit(onePod("booked", "x", 8, time.Hour))
	s.wantMessage(s.submit(onePod("other", "y", 2, 0)), "First in line, but booked goes first")
}

func TestABudgetIsNamedBeforeANonPreemptibleJob(t *testing.T) {
	for _, names := range [][]string{{"fixed", "guarded"}, {"guarded", "fixed"}} {
		s := newSteady(t.Fatalf)
		s.nodes(2, 16, 4)
		s.queues(queue.Spec{Name: "owner", Deserved: gpusOf(4)}, queue.Spec{Name: "borrower", Deserved: gpusOf(4), MaxNonPreemptible: gpusOf(4)})
		s.SetBudget("default/all", 0)
		for _, name := range names {
			w := s.add(onePod(name, "borrower", 4, 0))
			decl := s.Gangs[w.id()]
			decl.NonPreemptible = name == "fixed"
			s.Declare(decl)
			s.run(time.Second)
			if pod := s.pods(w, true)[0]; !decl.NonPreemptible {
				s.Members[pod].Budgets = []string{"default/all"}
				s.SendPod(pod)
			}
		}
		s.wantMessage(s.submit(onePod("owed", "owner", 4, 0)), "Disruption budget all")
	}
}

func TestAFIFOQueueIsNamed(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "x"})
	s.submit(onePod("running", "x", 4, time.Hour, "n0"))
	s.submit(onePod("head", "x", 4, time.Hour, "n0"))
	s.wantMessage(s.submit(onePod("next", "x", 4, time.Hour, "n1")), "fifo")
}

func TestWhatIfIgnoresTerminatingPodsThatAJobDoesNotNeed(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true}, queue.Spec{Name: "y", Backfill: true})
	s.submit(onePod("running", "y", 1, 2*time.Hour, "n0"))
	s.submit(onePod("borrower", "y", 3, 2*time.Hour, "n0"))
	elastic := onePod("elastic", "y", 1, 2*time.Hour, "n1")
	elastic.replicas = 2
	shrinks := s.submit(elastic)
	leaving := s.pods(shrinks, true)[1]
	s.submit(workload{name: "large", queue: "x", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
	s.stuck, shrinks.replicas = map[gang.PodID]bool{leaving: true}, 1
	s.Terminate(string(leaving))
	s.run(time.Second)
	small := onePod("small", "x", 1, 0)
	predicted := s.predict(&small).Verdict
	if starts := s.running(s.submit(small)) > 0; starts != (predicted.Code == gang.Reserved) || strings.Contains(predicted.String(), "would replace") {
		t.Errorf("the job starts: %t, and the prediction was: %s", starts, predicted)
	}
}
