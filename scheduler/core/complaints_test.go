package core_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

// These tests check that common complaints about other gang schedulers do not apply to Muster. No gang declares a
// runtime.

// threeQueueCluster returns four nodes of four cores, and three queues with equal weights and backfill enabled.
func threeQueueCluster(o core.Options) *coretest.World {
	w := coretest.NewWith(o)
	for i := range 4 {
		w.Node(fmt.Sprintf("n%d", i), 4, 64)
	}
	w.Send(core.Synced{})
	for _, name := range []string{"red", "green", "blue"} {
		w.SetQueue(queue.Spec{Name: name, Weight: 1, Backfill: true})
	}
	return w
}

// finish ends a gang and all of its pods.
func finish(w *coretest.World, id gang.ID) {
	for _, pod := range slices.Sorted(maps.Keys(w.Members)) {
		if w.Members[pod].Gang == id {
			w.End(string(pod), core.Succeeded)
		}
	}
	w.Remove(id)
}

// A gang that needs whole nodes waits in the queue that is served first. Other gangs start on the nodes that are not
// reserved for it.
func TestAGangThatWaitsInOneQueueBlocksNoOther(t *testing.T) {
	w := threeQueueCluster(core.DefaultOptions())
	w.SetQueue(queue.Spec{Name: "red", Weight: 1, Priority: 1, Backfill: true})
	for i := range 4 {
		ofPods(w, fmt.Sprintf("runs%d", i), "blue", 1, 3)
	}
	whole := ofPods(w, "whole", "red", 2, 4)
	var others []gang.ID
	for i := range 4 {
		others = append(others, inQueue(w, fmt.Sprintf("other%d", i), "green", 1, 1))
	}
	w.Pass(2 * time.Second)
	n := 0
	for _, id := range others {
		n += w.BoundOf(id)
	}
	if s := start(t, w, whole); n != 2 || s.Nodes != 2 {
		t.Errorf("%d of 2 pods that fit elsewhere run, and the start is %+v", n, s)
	}
}

// ofPods declares a gang with the given number of pods and cores per pod.
func ofPods(w *coretest.World, name, q string, pods int, cores int64) gang.ID {
	g := gangtest.Group(name, pods)
	g.Queue, g.Created = q, w.Now
	w.Declare(g)
	for i := range pods {
		w.Pod(g.ID, "", fmt.Sprintf("%s-%d", name, i), gangtest.Shape(cores, 1))
	}
	return g.ID
}

// The first gang cannot reclaim, because it would itself borrow. A later gang can reclaim.
func TestGangBehindAnotherQueueStillReclaimsItsShare(t *testing.T) {
	s := newShared(reclaims)
	for i := range 4 {
		inQueue(s.World, fmt.Sprintf("lent%d", i), "theirs", 3, 3)
	}
	s.SetQueue(queue.Spec{Name: "urgent", Weight: 1, Priority: 1})
	greedy := inQueue(s.World, "greedy", "urgent", 12, 12)
	owner := inQueue(s.World, "owner", "ours", 6, 6)
	s.Pass(reclaims.After)
	s.Pass(reclaims.After)
	s.goAll()
	if s.BoundOf(owner) != 6 || s.BoundOf(greedy) != 0 || len(s.evicted) != 6 {
		t.Errorf("%d of 6 run, and %d of the gang that would borrow; %v are evicted", s.BoundOf(owner), s.BoundOf(greedy), s.evicted)
	}
}

// A node is lost, and there is no capacity to replace its member. Only the node planned for the replacement is
// reserved.
func TestAGangThatHasLostAMemberBlocksNoOther(t *testing.T) {
	w := threeQueueCluster(core.DefaultOptions())
	wide := ofPods(w, "wide", "red", 2, 4)
	for i := range 2 {
		ofPods(w, fmt.Sprintf("runs%d", i), "blue", 1, 3)
	}
	lost := gang.PodID("wide-0")
	w.RemoveNode(w.Bound[lost])
	w.End(string(lost), core.Failed)
	w.Pod(wide, "", "wide-again", gangtest.Shape(4, 1))
	w.Pass(2 * time.Second)
	one, two := inQueue(w, "one", "green", 1, 1), inQueue(w, "two", "green", 1, 1)
	w.Pass(2 * time.Second)
	if w.BoundOf(one) != 1 || w.BoundOf(two) != 0 || code(w, wide) != gang.Short {
		t.Errorf("%d and %d start beside one that is %s", w.BoundOf(one), w.BoundOf(two), code(w, wide))
	}
}

// A training job that runs for weeks blocks a gang that needs the whole cluster. Other gangs keep starting, and yield
// only after the training job has ended.
func TestAGangAsLargeAsTheClusterDoesNotEmptyIt(t *testing.T) {
	w := threeQueueCluster(core.DefaultOptions())
	w.SetQueue(queue.Spec{Name: "red", Weight: 1, Priority: 1, Backfill: true})
	trains := inQueue(w, "trains", "blue", 1, 1)
	w.Pass(30 * 24 * time.Hour)
	all := ofPods(w, "all", "red", 4, 4)
	w.Pass(2 * time.Second)
	round := func(i int) int {
		id := inQueue(w, fmt.Sprintf("small%d", i), "green", 2, 2)
		w.Pass(2 * time.Second)
		n := w.BoundOf(id)
		w.Pass(time.Minute)
		if n > 0 {
			finish(w, id)
		}
		return n
	}
	for i := range 10 {
		if n := round(i); n != 2 {
			t.Fatalf("%d of 2 run beside the training job", n)
		}
	}
	late := inQueue(w, "late", "green", 2, 2)
	w.Pass(2 * time.Second)
	finish(w, trains)
	w.Pass(2 * time.Second)
	if n := round(10); n != 0 || w.BoundOf(late) != 2 {
		t.Errorf("%d started although the last blocking gang will end soon", n)
	}
	finish(w, late)
	if n := w.BoundOf(all); n != 4 {
		t.Errorf("%d of 4 run", n)
	}
}

func TestLargeGangStartsDespiteStreamOfSmallGangs(t *testing.T) {
	for name, c := range map[string]struct {
		queue string
		pods  int
		cores int64
	}{
		"whole nodes, in a queue that has none":  {"red", 2, 4},
		"whole nodes, in a queue that is busy":   {"green", 3, 4},
		"single cores, in a queue that has none": {"red", 8, 1},
		"single cores, in a queue that is busy":  {"green", 8, 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := threeQueueCluster(core.DefaultOptions())
			const runs = 20 * time.Second
			ends, made := map[gang.ID]time.Time{}, 0
			var large gang.ID
			for second := range 600 {
				for _, id := range slices.Sorted(maps.Keys(ends)) {
					if !ends[id].After(w.Now) {
						finish(w, id)
						delete(ends, id)
					}
				}
				for waiting := w.Machine.Figures().Gangs[core.Waiting]; waiting < 6; waiting++ {
					made++
					inQueue(w, fmt.Sprintf("small%d", made), []string{"green", "blue"}[made%2], 2, 2)
				}
				for id := range w.Gangs {
					if _, known := ends[id]; !known && id != large && w.BoundOf(id) > 0 {
						ends[id] = w.Now.Add(runs)
					}
				}
				if second == 60 {
					large = ofPods(w, "large", c.queue, c.pods, c.cores)
				}
				if large != "" && w.BoundOf(large) == c.pods {
					t.Logf("after %d seconds, beside %d others", second-60, made)
					return
				}
				w.Pass(time.Second)
			}
			t.Errorf("the gang never starts: %s", code(w, large))
		})
	}
}

func TestRecreatedGangsDoNotKeepEvictingEachOther(t *testing.T) {
	o := core.DefaultOptions()
	o.Reclaim = reclaims
	w := threeQueueCluster(o)
	evictions := 0
	onEvict(w, func(core.Evict) { evictions++ })
	names := []string{"red", "green", "blue"}
	for i, name := range names {
		w.SetQueue(queue.Spec{Name: name, Weight: 1, Priority: int64(i), Backfill: true})
		for k := range 4 { // more than the queue's fair share, and in total more than the cluster has
			inQueue(w, fmt.Sprintf("%s%d", name, k), name, 2, 2)
		}
		w.Pass(time.Minute)
	}
	for minute := range 6 * 60 {
		for _, pod := range slices.Sorted(maps.Keys(w.Dying)) {
			of := w.Members[pod].Gang
			w.End(string(pod), core.Failed)
			w.Pod(of, "", fmt.Sprintf("%s-again%d", strings.Split(string(pod), "-again")[0], minute), gangtest.Shape(1, 1))
		}
		w.Pass(time.Minute)
	}
	if evictions > 16 {
		t.Errorf("%d pods are evicted in six hours, of 16 that run", evictions)
	}
	t.Log(evictions, "evictions")
}

func TestAGangWhosePodsNeverComeHoldsNothing(t *testing.T) {
	for _, strict := range []bool{false, true} {
		w := threeQueueCluster(core.DefaultOptions())
		w.SetQueue(queue.Spec{Name: "red", Weight: 1, Backfill: !strict, Capability: coresOf(4)})
		inQueue(w, "never", "red", 4, 3)
		second := inQueue(w, "second", "red", 4, 4)
		if n := w.BoundOf(second); n != 4 {
			t.Errorf("behind it %d of 4 run, in a strict queue: %t", n, strict)
		}
	}
}

func TestAGangWithEnoughPodsNamesTheRolesThatLackSome(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	w := s.submit(workload{name: "tasks", minimum: 2, shape: one})
	g := s.Gangs[w.id()]
	g.Roles = append(g.Roles, gang.Role{Name: "ps", Min: 1, Max: -1})
	s.Declare(g)
	w.replicas = 3
	s.run(time.Minute)
	wantVerdict(t, s.World, w.id(), gang.Collecting, "These roles have too few pods: ps.")
}
