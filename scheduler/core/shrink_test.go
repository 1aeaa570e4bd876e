package core_test

import (
	"fmt"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

// A RayCluster scales from four workers to two: its PodGroup lowers the minimum and two pods are deleted, in either
// order. The pods are not replaced.
func TestShrinkingGangFreesSurplusSlots(t *testing.T) {
	lower := func(w *coretest.World, g gang.Gang) { g.MinMember = 3; w.Declare(g) }
	remove := func(names ...string) func(*coretest.World, gang.Gang) {
		return func(w *coretest.World, _ gang.Gang) {
			for _, name := range names {
				w.End(name, core.Deleted)
			}
		}
	}
	for name, steps := range map[string][]func(*coretest.World, gang.Gang){
		"the minimum falls, the youngest go":     {lower, remove("g-3", "g-4")},
		"the minimum falls, the oldest go":       {lower, remove("g-0", "g-1")},
		"the youngest go, then the minimum fall": {remove("g-3", "g-4"), lower},
		"the oldest go, then the minimum falls":  {remove("g-0", "g-1"), lower},
	} {
		t.Run(name, func(t *testing.T) {
			w := coretest.Cluster(1, 5)
			g := gangtest.Group("g", 5)
			w.Declare(g)
			for i := range 5 {
				w.Pod(g.ID, "", fmt.Sprintf("g-%d", i), one)
			}
			next := w.Group("next", 2, one)
			for _, step := range steps {
				step(w, g)
			}
			wantBound(t, w, g.ID, 3)
			wantBound(t, w, next, 2)
		})
	}
}

func TestVerdictNamesTheHolderOfHeldQuota(t *testing.T) {
	w := coretest.Cluster(1, 4)
	w.SetQueue(queue.Spec{Name: "q", Capability: queue.LimitsOf(map[string]int64{resource.CPU: 2000})})
	for _, name := range []string{"train", "next"} {
		g := gangtest.Group(name, 2)
		g.Queue = "q"
		w.Declare(g)
		for i := range 2 {
			w.Pod(g.ID, "", fmt.Sprintf("%s-%d", name, i), one)
		}
	}
	w.End("train-0", core.Failed)
	wantBound(t, w, gangtest.Group("train", 2).ID, 1)
	wantVerdict(t, w, gangtest.Group("next", 2).ID, gang.OverQuota, "such as the pods of train: 1 CPU")
}

func TestAGangDoesNotWaitForPodsThatItsOwnerWillNotCreate(t *testing.T) {
	needs := func(w *coretest.World, id gang.ID, n int) {
		g := w.Gangs[id]
		g.MaxNeeded = &n
		w.Declare(g)
	}
	w := world(1, 4)
	g := gangtest.Group("last-wave", 4)
	w.Declare(g)
	w.Pod(g.ID, "", "a", one)
	w.Pod(g.ID, "", "b", one)
	wantBound(t, w, g.ID, 0)
	needs(w, g.ID, 2)
	wantBound(t, w, g.ID, 2)

	w.End("a", core.Failed)
	next := w.Group("next", 3, one)
	wantBound(t, w, next, 0)
	needs(w, g.ID, 1) // its index has failed permanently
	wantBound(t, w, next, 3)
}

func TestReplacementsOfSucceededMembersJoinTheMinimum(t *testing.T) {
	s := newSteady(t.Fatalf) // With preemption, a waiting gang would evict elastic members.
	s.nodes(1, 4, 0)
	w := s.World
	g := gangtest.Group("array", 4)
	g.Refills = true
	w.Declare(g)
	for i := range 4 {
		w.Pod(g.ID, "", fmt.Sprintf("array-%d", i), one)
	}
	for i := range 6 {
		w.End(fmt.Sprintf("array-%d", i), core.Succeeded)
		w.Pod(g.ID, "", fmt.Sprintf("array-%d", i+4), one)
	}
	next := w.Group("next", 2, one)
	w.Pass(time.Minute)
	wantBound(t, w, g.ID, 4)
	wantBound(t, w, next, 0)
	if len(w.Dying) > 0 {
		t.Fatalf("evicted %v", w.Dying)
	}

	w.End("array-6", core.Succeeded)
	w.End("array-7", core.Succeeded)
	wantBound(t, w, next, 2)
}

func TestAReplacementUnderACapTakesThePlaceOfAnotherRole(t *testing.T) {
	w := world(1, 4)
	g := gangtest.Group("mixed", 2)
	g.Refills, g.Roles = true, []gang.Role{{Name: "ps", Min: 1, Max: -1}}
	w.Declare(g)
	w.Pod(g.ID, "ps", "ps-0", one)
	w.Pod(g.ID, "", "worker-0", one)
	w.End("ps-0", core.Succeeded)
	g.MaxNeeded = new(1)
	w.Declare(g)
	w.Pod(g.ID, "ps", "ps-1", one)
	w.Pod(g.ID, "", "too-large", cores(8)) // Its arrival lets the gang refill its minimum.
	if r, _ := w.Machine.Record(g.ID); len(r.Slots) != 2 || !r.Slots[0].Elastic || r.Slots[1].Elastic {
		t.Errorf("the slots are %+v, want only the slot of ps-1 in the minimum", r.Slots)
	}
}

func TestAlternativesOfALastWaveNeedAllOfItsQuota(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.queues(queue.Spec{Name: "a", Capability: coresOf(4)})
	s.submit(workload{name: "first", queue: "a", minimum: 1, replicas: 1, shape: cores(3)})
	w := s.submit(workload{name: "wave", queue: "a", minimum: 4, replicas: 2, shape: one})
	g := s.Gangs[w.id()]
	g.MaxNeeded = new(2)
	s.Declare(g)
	s.run(time.Second)
	half := one
	half.Request.MilliCPU /= 2
	f, _ := s.Machine.WhatIfInstead(w.id(), "", []gang.Role{{Min: 4, Max: 4, Expected: true, Shape: half}})
	if f.Verdict.Code != gang.OverQuota {
		t.Errorf("4 pods of half the size get the verdict %s", f.Verdict.Code)
	}
}
