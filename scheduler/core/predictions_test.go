package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

func TestWhatIfCountsOnPodsWithANotice(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 8)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(8)}, queue.Spec{Name: "y", Notice: new(5 * time.Minute)})
	s.submit(onePod("borrower", "y", 8, 0))
	first, _ := s.Machine.Record(s.submit(onePod("first", "x", 4, 0)).id())
	f := s.whatIf("x", 2)
	if f.Start.At.IsZero() || !f.Start.At.Equal(first.Start.Estimate) {
		t.Errorf("got %+v, want a start at %s", f, first.Start.Estimate)
	}
}

// whatIf predicts the start of one pod.
func (s *steady) whatIf(name string, gpus int64) core.Prediction {
	return s.predict(new(onePod("", name, gpus, 0)))
}

// predict predicts the start of a workload's minimum.
func (s *steady) predict(w *workload) core.Prediction {
	return s.Machine.WhatIf(gang.Gang{
		ID: "supposed/default/", Owner: gang.Object{Namespace: "default"}, Queue: w.queue, Created: s.Now, Runtime: w.runtime, Flavors: w.flavors,
		User:  w.user,
		Roles: []gang.Role{{Min: w.minimum, Max: w.minimum, Expected: true, Shape: w.shape}},
	}, w.priority)
}

func TestWhatIfDoesNotChargeBothAPreemptorAndItsVictim(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 8)
	s.queues(queue.Spec{Name: "x", Backfill: true, Capability: gpusOf(12), Notice: new(5 * time.Minute)})
	urgent := onePod("urgent", "x", 8, 0, "n0")
	urgent.priority = 1
	s.submit(onePod("low", "x", 8, 0, "n0"))
	s.submit(urgent)
	if f := s.whatIf("x", 4); f.Verdict.Code != gang.Reserved {
		t.Errorf("got %s, want a start", f.Verdict)
	}
	s.submit(onePod("small", "x", 4, 0))
	s.want(1, 0, 1)
}

func TestAnEstimateUsesThePoolThatIsFreeFirst(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 8)
	s.submit(onePod("a", "", 8, time.Hour, "n0"))
	s.submit(onePod("b", "", 8, 3*time.Hour, "n1"))
	s.submit(onePod("next-a", "", 8, time.Hour, "n0"))
	s.submit(onePod("next-b", "", 8, time.Hour, "n1"))
	if wait := s.whatIf("", 2).Start.At.Sub(s.Now).Round(time.Hour); wait != 2*time.Hour {
		t.Errorf("got a wait of %s, want 2h", wait)
	}
}

func TestAPendingResizeIsNamed(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 4)
	vm := s.pods(s.submit(onePod("vm", "", 4, 0)), true)[0]
	s.Members[vm].AwaitsResize = true
	s.SendPod(vm)
	s.wantMessage(s.submit(onePod("job", "", 1, 0)), "The new size of pod vm-001 on node n0")
}
