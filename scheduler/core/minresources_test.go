package core_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
)

// manager submits a gang with one 2-CPU pod that will create workers. cpus is the total in its MinResources.
func (s *steady) manager(name, queue string, cpus int64) *workload {
	w := s.submit(workload{name: name, queue: queue, minimum: 1, shape: cores(2)})
	g := s.Gangs[w.id()]
	g.MinResources = resource.Vector{MilliCPU: cpus * 1000}
	s.Declare(g)
	w.replicas = 1
	s.run(time.Second)
	return w
}

func TestManagersCannotFillAQueue(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 0)
	s.queues(queue.Spec{Name: "streams", Capability: coresOf(7), Backfill: true})
	a, b := s.manager("a", "streams", 4), s.manager("b", "streams", 4)
	wantVerdict(t, s.World, a.id(), gang.Running, "Capacity is reserved for minResources")
	wantVerdict(t, s.World, b.id(), gang.OverQuota, "")
	s.Restart()
	a.replicas = 2
	s.wantEvictions(0) // the worker is above minMember, and b would get quota without it
	s.want(2, 0)
}

func TestManagersCannotFillTheCluster(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 8, 0)
	a := s.manager("a", "", 20)
	s.manager("b", "", 20)
	s.submit(workload{name: "others", minimum: 1, replicas: 32, shape: one})
	a.replicas = 10
	s.run(time.Second)
	if s.running(a) != 10 || s.running(s.workloads[1]) != 0 || len(s.evictions) > 0 {
		t.Error(s.describe())
	}
}

func TestMinResourcesAboveTheCapabilityAreRefused(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 0)
	s.queues(queue.Spec{Name: "small", Capability: coresOf(2)})
	wantVerdict(t, s.World, s.manager("a", "small", 6).id(), gang.NeverInQueue, "")
}

func TestWaitingManagerReportsMinResourcesAndHasNoAlternatives(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 8, 0)
	s.queues(queue.Spec{Name: "a", Capability: coresOf(16)})
	s.submit(workload{name: "first", queue: "a", minimum: 3, replicas: 3, shape: cores(3)})
	w := s.manager("manager", "a", 13)
	wantVerdict(t, s.World, w.id(), gang.OverQuota, "quota for all of the group's minResources: 13 CPUs")
	if got := s.Machine.Alternatives(w.id()); len(got) > 0 {
		t.Errorf("got alternatives %v, want none", got)
	}
}

func TestUnusedMinResourcesAreReleased(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.manager("a", "", 8)
	s.submit(workload{name: "next", minimum: 1, replicas: 1, shape: cores(6)})
	s.want(1, 0)
	s.run(s.Options.ExpectedTimeout)
	s.want(1, 1)
}

func TestAFailedWorkerKeepsItsPartOfMinResources(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 4, 0)
	a := s.manager("a", "", 4)
	a.replicas = 2
	s.run(time.Hour)
	s.submit(workload{name: "next", minimum: 1, replicas: 1, shape: cores(2)})
	s.end(s.pods(a, true)[1], core.Failed)
	s.run(time.Minute)
	s.want(2, 0)
}

func onFirstNode(shape gang.Shape) gang.Shape { return onNode("n0", shape) }

// managerOnFirstNode is like manager, for pods that select the node n0.
func (s *steady) managerOnFirstNode(name string, cpus int64) *workload {
	w := s.submit(workload{name: name, minimum: 1, shape: onFirstNode(cores(2))})
	g := s.Gangs[w.id()]
	g.MinResources = resource.Vector{MilliCPU: cpus * 1000}
	s.Declare(g)
	w.replicas = 1
	s.run(time.Second)
	return w
}

func TestManagersCannotFillANodePool(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 8, 0)
	a := s.managerOnFirstNode("a", 8)
	s.managerOnFirstNode("b", 8)
	a.replicas = 4
	s.run(time.Second)
	s.want(4, 0)
}

func TestMinResourcesBeyondTheManagersPoolAreReservedElsewhere(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 8, 0)
	s.managerOnFirstNode("a", 20)
	s.want(1)
}

// A manager whose MinResources are within its queue's share reclaims all of them, from any kind of borrower.
func TestMinResourcesAreReclaimed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSteady(t.Fatalf)
		nodes := 2 * rapid.IntRange(1, 3).Draw(t, "node pairs")
		s.nodes(nodes, 8, 8)
		s.queues(queue.Spec{Name: "a"}, queue.Spec{Name: "b"})
		if large := rapid.Int64Range(0, 8).Draw(t, "large member"); large > 0 {
			s.submit(workload{name: "large", queue: "a", minimum: 1, replicas: 1, shape: withGPUs(large, large)})
		}
		s.submit(workload{name: "small", queue: "a", minimum: rapid.IntRange(0, 1).Draw(t, "minimum"), replicas: 8 * nodes, shape: withGPUs(1, 1)})

		workers := rapid.IntRange(1, 4*nodes-4).Draw(t, "workers")
		manager := s.submit(workload{name: "manager", queue: "b", minimum: 1, shape: cores(rapid.Int64Range(1, 4).Draw(t, "manager CPUs"))})
		worker := withGPUs(1, rapid.Int64Range(0, 1).Draw(t, "worker GPUs"))
		g := s.Gangs[manager.id()]
		g.MinResources = manager.shape.Request.Add(worker.Request.Scale(int64(workers)))
		s.Declare(g)
		manager.replicas = 1
		s.run(20 * time.Second)
		if s.running(manager) != 1 {
			t.Fatalf("the manager has not started\n%s", s.describe())
		}
		manager.shape, manager.replicas = worker, 1+workers
		s.run(time.Second)
		if s.running(manager) != manager.replicas {
			t.Fatalf("the workers have not started\n%s", s.describe())
		}
		s.wantEvictions(len(s.evictions))
	})
}

// Workers that fit no piece of the reservation reclaim long before it expires, and leave the other queue its share.
func TestWorkersReclaimDespiteAFragmentedReservation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSteady(t.Fatalf)
		s.nodes(4, 8, 0)
		b := queue.Spec{Name: "b"}
		if rapid.Bool().Draw(t, "capability") {
			b.Capability = coresOf(13)
		}
		s.queues(queue.Spec{Name: "a"}, b)
		other := s.submit(workload{name: "other", queue: "a", minimum: rapid.IntRange(0, 1).Draw(t, "minimum"), replicas: 16, shape: cores(2)})
		// Free 14 CPUs on random nodes.
		pods := rapid.Permutation(s.pods(other, true)).Draw(t, "pods")
		other.replicas = 9
		for _, id := range pods[:7] {
			s.end(id, core.Deleted)
		}
		manager := s.submit(workload{name: "manager", queue: "b", minimum: 1, shape: cores(1)})
		g := s.Gangs[manager.id()]
		g.MinResources = resource.Vector{MilliCPU: 13000}
		s.Declare(g)
		manager.replicas = 1
		s.run(time.Second)
		other.replicas = 16
		s.run(time.Second)

		manager.shape, manager.replicas = cores(4), 4
		s.run(time.Minute)
		if s.running(manager) != 4 || s.running(other) != 9 || len(s.evictions) > 3 {
			t.Fatalf("want 4 and 9 running pods after at most 3 evictions\n%s", s.describe())
		}
		s.wantEvictions(len(s.evictions))
	})
}

func TestReservedCapacityCountsInTheCostOfAVictim(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 15, 0)
	s.queues(queue.Spec{Name: "a"}, queue.Spec{Name: "b"})
	s.submit(workload{name: "plain", queue: "a", minimum: 1, replicas: 1, shape: cores(3)})
	s.manager("manager", "a", 12)
	s.submit(workload{name: "next", queue: "b", minimum: 1, replicas: 1, shape: cores(3)})
	s.want(0, 1, 1)
}

func TestMinResourcesAreReclaimedOutsideTheManagersPool(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 0)
	s.nodes(2, 8, 4)
	s.queues(queue.Spec{Name: "a"}, queue.Spec{Name: "b"})
	s.submit(workload{name: "borrower", queue: "b", replicas: 4, shape: withGPUs(1, 2)})
	manager := s.submit(workload{name: "manager", queue: "a", minimum: 1, shape: onFirstNode(cores(1))})
	g := s.Gangs[manager.id()]
	g.MinResources = resource.Vector{MilliCPU: 3000}.With(gpu, 2)
	s.Declare(g)
	manager.replicas = 1
	s.run(time.Minute)
	manager.shape, manager.replicas = withGPUs(1, 1), 3
	s.wantEvictions(1)
	s.want(3, 3)
}

func TestADeletedManagerKeepsItsPartOfMinResources(t *testing.T) {
	for _, replacedFirst := range []bool{false, true} {
		s := newSteady(t.Fatalf)
		s.nodes(2, 8, 0)
		s.queues(queue.Spec{Name: "streams", Capability: coresOf(8)})
		a := s.manager("a", "streams", 6)
		a.replicas = 3
		s.submit(workload{name: "backlog", queue: "streams", replicas: 8, shape: one})
		manager := s.pods(a, true)[0]
		if replacedFirst {
			a.replicas++
			s.run(time.Second)
			a.replicas--
		}
		s.end(manager, core.Deleted)
		s.run(time.Second)
		s.want(3, 2)
	}
}

func TestAReservationStaysInAPoolThatOthersWaitFor(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Reclaim.MaxPods = 0 })
	s.nodes(3, 8, 0)
	s.queues(queue.Spec{Name: "others"})
	a := s.managerOnFirstNode("a", 8)
	s.submit(workload{name: "others", queue: "others", replicas: 4, shape: onFirstNode(cores(2))})
	for a.replicas < 4 {
		a.replicas++
		s.run(time.Second)
	}
	s.want(4, 0)
}

func onNode(name string, shape gang.Shape) gang.Shape {
	shape.Affinity = []gang.Term{{{Key: "metadata.name", Field: true, Operator: gang.In, Values: []string{name}}}}
	return shape
}

func TestAReservationMovesForAGangThatNeedsItsNode(t *testing.T) {
	for _, node := range []string{"n0", "n1", "n2"} {
		s := newSteady(t.Fatalf)
		s.nodes(3, 8, 0)
		manager := s.manager("manager", "", 8)
		s.submit(workload{name: "pinned", minimum: 1, replicas: 1, shape: onNode(node, cores(6))})
		s.want(1, 1)
		manager.replicas = 4
		s.wantEvictions(0)
		s.want(4, 1)
	}
}

// Each manager is in its own queue, and has two workers that need a whole node together. No queue borrows, so nothing is
// evicted. Two workers run on every node that workers select, wherever the reservations were placed at first.
func TestManagersWithEqualDemandDoNotEvictEachOther(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSteady(t.Fatalf)
		count := rapid.IntRange(2, 4).Draw(t, "managers")
		nodes := count + rapid.IntRange(0, 1).Draw(t, "spare nodes")
		s.nodes(nodes, 12, 0)
		spec := rapid.SampledFrom([]queue.Spec{{}, {Guarantee: resource.Vector{MilliCPU: 9000}}, {Deserved: coresOf(9)}}).Draw(t, "queue")
		var managers []*workload
		for _, spec.Name = range []string{"a", "b", "c", "d"}[:count] {
			s.queues(spec)
			w := s.submit(workload{name: spec.Name, queue: spec.Name, minimum: 1, shape: one})
			g := s.Gangs[w.id()]
			g.MinResources = resource.Vector{MilliCPU: 9000}
			s.Declare(g)
			w.replicas, managers = 1, append(managers, w)
			s.run(time.Second)
		}
		selected := map[string]bool{}
		for _, w := range rapid.Permutation(managers).Draw(t, "order")[:rapid.IntRange(1, count).Draw(t, "with workers")] {
			node := fmt.Sprintf("n%d", rapid.IntRange(0, nodes-1).Draw(t, "node"))
			w.shape, w.replicas, selected[node] = onNode(node, cores(4)), 3, true
			s.run(rapid.SampledFrom([]time.Duration{0, 10 * time.Second}).Draw(t, "pause"))
		}
		s.run(30 * time.Second)
		workers := -count
		for _, w := range managers {
			workers += s.running(w)
		}
		if workers < 2*len(selected) {
			t.Fatalf("%d workers run on %d selected nodes\n%s", workers, len(selected), s.describe())
		}
		s.wantEvictions(0)
	})
}

// The victims belong to a service, so their replacements wait for the freed capacity.
func TestARestartDuringReclaimEvictsNoFurtherPods(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSteady(t.Fatalf, func(o *core.Options) { o.Reclaim.After = 5 * time.Second })
		s.nodes(3, 6, 0)
		s.queues(queue.Spec{Name: "a"}, queue.Spec{Name: "b", Deserved: coresOf(8)})
		service := s.submit(workload{name: "service", queue: "a", minimum: rapid.IntRange(0, 1).Draw(t, "minimum"), shape: one})
		if g, declared := s.Gangs[service.id()]; declared {
			g.RunsForever = true
			s.Declare(g)
		}
		service.replicas = 16
		s.run(time.Minute)
		next := s.submit(workload{name: "next", queue: "b", minimum: 7, shape: one})
		if rapid.Bool().Draw(t, "minResources") {
			g := s.Gangs[next.id()]
			g.MinMember, g.MinResources, next.minimum = 1, resource.Vector{MilliCPU: 7000}, 1
			s.Declare(g)
		}
		next.replicas = next.minimum
		s.replace()
		s.Pass(6 * time.Second)
		s.replace()
		victims := rapid.Permutation(slices.Sorted(maps.Keys(s.Dying))).Draw(t, "victims")
		// Creation times have a precision of seconds, so a victim can appear to be the oldest member after a restart.
		if rapid.Bool().Draw(t, "a victim appears oldest") {
			last := s.Members[victims[len(victims)-1]]
			last.Created = last.Created.Add(-time.Second)
		}
		restartAt := rapid.IntRange(0, 4).Draw(t, "victims that end before the restart")
		for i, id := range victims {
			if i == restartAt {
				s.Restart()
			}
			s.Pass(rapid.SampledFrom([]time.Duration{0, time.Second, 10 * time.Second}).Draw(t, "delay"))
			s.end(id, core.Failed)
		}
		s.run(2 * time.Second)
		if s.running(next) != next.minimum || len(s.evictions) != 5 {
			t.Fatalf("%d pods were evicted, want 5 and a start\n%s", len(s.evictions), s.describe())
		}
	})
}

func TestPlaceholdersMoveWithoutReclaim(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.Reclaim = preemption.Limits{} })
	s.nodes(3, 8, 4)
	s.submit(workload{name: "manager", minimum: 1, replicas: 1, shape: one, minResources: resource.Vector{}.With(gpu, 4)})
	s.submit(workload{name: "confined", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n1")})
	s.want(1, 2)
}

// A new leader holds placeholders for the unused minResources before it places the required members, which need no quota.
func TestARestartDoesNotGrantTheMinResourcesTwice(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 0)
	s.queues(queue.Spec{Name: "x", Capability: coresOf(4)})
	w := s.submit(workload{name: "partly", queue: "x", minimum: 4, replicas: 8, shape: one, minResources: resource.Vector{MilliCPU: 4000}})
	for _, id := range s.pods(w, true)[1:] {
		delete(s.Bound, id) // The leader stopped before it bound these pods.
	}
	s.Restart()
	s.run(time.Second)
	s.want(4)
}
