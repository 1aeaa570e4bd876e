package core_test

import (
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

func gpusOf(n int64) queue.Limits { return queue.LimitsOf(map[string]int64{gpu: n}) }

func cores(n int64) gang.Shape { return gangtest.Shape(n, 1) }

func named(names ...string) (specs []queue.Spec) {
	for _, name := range names {
		specs = append(specs, queue.Spec{Name: name})
	}
	return specs
}

func closeNode(name string, taint bool) func(*steady) {
	return func(s *steady) {
		n := s.Nodes[name]
		if n.Unschedulable = !taint; taint {
			n.Taints = []gang.Taint{{Key: "dedicated", Effect: gang.NoSchedule}}
		}
		s.SetNode(n)
	}
}

// Each case runs on two nodes with 8 CPUs and 4 GPUs. The workloads are submitted one after the other.
func TestQueuesReachTheirShares(t *testing.T) {
	tolerant := one
	tolerant.Tolerations = []gang.Toleration{{Key: "dedicated", AnyValue: true}}
	onFirstNode := cores(2)
	onFirstNode.Affinity = []gang.Term{{{Key: "metadata.name", Field: true, Operator: gang.In, Values: []string{"n0"}}}}
	tolerantOnSecondNode := tolerant
	tolerantOnSecondNode.Affinity = []gang.Term{{{Key: "metadata.name", Field: true, Operator: gang.In, Values: []string{"n1"}}}}
	guaranteed := queue.Spec{Name: "c", Guarantee: resource.Vector{MilliCPU: 4000}}
	elastic := func(queue string, replicas int, shape gang.Shape) workload {
		return workload{queue: queue, minimum: 1, replicas: replicas, shape: shape}
	}
	whole := func(queue string, replicas int, shape gang.Shape) workload {
		return workload{queue: queue, minimum: replicas, replicas: replicas, shape: shape}
	}
	singles := func(queue string, replicas int, shape gang.Shape) workload {
		return workload{queue: queue, replicas: replicas, shape: shape}
	}
	for name, c := range map[string]struct {
		queues    []queue.Spec
		before    func(*steady)
		workloads []workload
		running   []int
		evictions int
	}{
		"a running gang grows at the cost of elastic members": {
			queues:    []queue.Spec{{Name: "a", Deserved: coresOf(8)}, {Name: "b", Deserved: coresOf(8)}},
			workloads: []workload{elastic("a", 16, one), elastic("b", 16, one)}, running: []int{8, 8}, evictions: 8,
		},
		"a running gang grows at the cost of single pods": {
			queues: named("a", "b"), workloads: []workload{singles("a", 16, one), elastic("b", 16, one)}, running: []int{8, 8}, evictions: 8,
		},
		"a gang whose minimum is within its share is not evicted whole": {
			queues: named("a", "b"), running: []int{4, 0},
			workloads: []workload{{queue: "a", minimum: 3, replicas: 4, shape: cores(3)}, whole("b", 1, cores(7))},
		},
		"a running gang evicts no whole gang": {
			queues: named("a", "b"), workloads: []workload{whole("a", 14, one), elastic("b", 16, one)}, running: []int{14, 2},
		},
		"a running gang takes the part of its share that it can": {
			queues: named("a", "b"), workloads: []workload{whole("a", 11, one), elastic("a", 5, one), elastic("b", 16, one)},
			running: []int{11, 1, 4}, evictions: 4,
		},
		"a running gang takes nothing from its own queue": {
			queues: named("a", "b"), workloads: []workload{elastic("a", 15, one), elastic("a", 8, one)}, running: []int{15, 1},
		},
		"a queue that is not reclaimable keeps its pods": {
			queues:    []queue.Spec{{Name: "a", NotReclaimable: true}, {Name: "b"}},
			workloads: []workload{elastic("a", 15, one), elastic("b", 8, one)}, running: []int{15, 1},
		},
		"an odd pod is not passed back and forth": {
			queues:    named("a", "b", "c"),
			workloads: []workload{elastic("a", 16, one), elastic("b", 16, one), elastic("c", 16, one)}, running: []int{6, 5, 5}, evictions: 13,
		},
		"idle queues leave their weight to the busy ones": {
			queues: named("a", "b", "c", "d"), workloads: []workload{elastic("a", 2, cores(8)), whole("b", 1, cores(8))}, running: []int{1, 1}, evictions: 1,
		},
		"a queue with little demand leaves the rest": {
			queues:    named("a", "b", "c"),
			workloads: []workload{elastic("a", 16, one), elastic("b", 2, one), elastic("c", 16, one)}, running: []int{7, 2, 7}, evictions: 9,
		},
		"weights divide the capacity": {
			queues:    []queue.Spec{{Name: "a"}, {Name: "b", Weight: 3}},
			workloads: []workload{elastic("a", 16, one), elastic("b", 16, one)}, running: []int{4, 12}, evictions: 12,
		},
		"an unused deserved amount is shared by weight": {
			queues:    []queue.Spec{{Name: "a", Deserved: coresOf(2)}, {Name: "b", Deserved: coresOf(6)}, {Name: "idle", Deserved: coresOf(8)}},
			workloads: []workload{elastic("a", 16, one), elastic("b", 16, one)}, running: []int{6, 10}, evictions: 10,
		},
		"a capability limits the share": {
			queues:    []queue.Spec{{Name: "a"}, {Name: "b", Capability: coresOf(3)}},
			workloads: []workload{elastic("a", 16, one), elastic("b", 16, one)}, running: []int{13, 3}, evictions: 3,
		},
		"a gang that can never start adds no demand": {
			queues:    named("a", "b", "c"),
			workloads: []workload{whole("c", 1, cores(9)), elastic("a", 16, one), elastic("b", 16, one)}, running: []int{0, 8, 8}, evictions: 8,
		},
		"a sibling gives back quota under a shared capability": {
			queues:    []queue.Spec{{Name: "p", Capability: coresOf(6)}, {Name: "a", Parent: "p"}, {Name: "b", Parent: "p"}},
			workloads: []workload{elastic("a", 16, one), elastic("b", 16, one)}, running: []int{3, 3}, evictions: 3,
		},
		"a branch keeps its share while its queues divide it": {
			queues:    []queue.Spec{{Name: "p"}, {Name: "a", Parent: "p"}, {Name: "b", Parent: "p"}, {Name: "c"}},
			workloads: []workload{elastic("c", 16, one), elastic("a", 16, one), elastic("b", 16, one)}, running: []int{8, 4, 4}, evictions: 12,
		},
		"a queue within its share loses nothing to a cousin": {
			queues:    []queue.Spec{{Name: "p"}, {Name: "a", Parent: "p"}, {Name: "b", Parent: "p"}, {Name: "c"}},
			workloads: []workload{elastic("a", 2, one), elastic("b", 14, one), elastic("c", 16, one)}, running: []int{2, 6, 8}, evictions: 8,
		},
		"deserved names only GPUs": {
			queues:    []queue.Spec{{Name: "a", Deserved: gpusOf(4)}, {Name: "b", Deserved: gpusOf(4)}},
			workloads: []workload{elastic("a", 2, withGPUs(1, 4)), whole("b", 1, withGPUs(7, 4))}, running: []int{1, 1}, evictions: 1,
		},
		"deserved GPUs bring their CPUs": {
			queues:    []queue.Spec{{Name: "a", Deserved: gpusOf(2)}, {Name: "b", Deserved: gpusOf(6)}},
			workloads: []workload{elastic("a", 20, withGPUs(2, 1)), elastic("b", 20, withGPUs(2, 1))}, running: []int{2, 6}, evictions: 6,
		},
		"guaranteed GPUs keep their CPUs": {
			queues:    []queue.Spec{{Name: "a", Guarantee: resource.Of(map[string]int64{gpu: 8})}, {Name: "b"}},
			workloads: []workload{whole("a", 8, withGPUs(2, 1)), whole("b", 1, one)}, running: []int{8, 0},
		},
		"only borrowed GPUs lose their CPUs": {
			queues:    []queue.Spec{{Name: "a", Deserved: gpusOf(6)}, {Name: "b"}},
			workloads: []workload{elastic("a", 8, withGPUs(2, 1)), elastic("b", 16, one)}, running: []int{6, 4}, evictions: 2,
		},
		"deserved GPUs protect only their part of the CPUs": {
			queues:    []queue.Spec{{Name: "a", Deserved: gpusOf(8)}, {Name: "b"}},
			workloads: []workload{elastic("a", 2, withGPUs(8, 1)), whole("b", 1, cores(8))}, running: []int{1, 1}, evictions: 1,
		},
		"deserved CPUs are reclaimed from deserved GPUs": {
			queues:    []queue.Spec{{Name: "a", Deserved: gpusOf(8)}, {Name: "b", Deserved: coresOf(4)}},
			workloads: []workload{elastic("a", 8, withGPUs(2, 1)), whole("b", 1, cores(4))}, running: []int{6, 1}, evictions: 2,
		},
		"a sibling deserves all CPUs": {
			queues:    []queue.Spec{{Name: "a"}, {Name: "b"}, {Name: "cpus", Deserved: coresOf(16)}},
			workloads: []workload{elastic("a", 8, withGPUs(1, 1)), whole("b", 1, withGPUs(1, 1))}, running: []int{7, 1}, evictions: 1,
		},
		"a backlog that GPUs hold up does not make CPUs scarce": {
			queues: named("a", "b"), workloads: []workload{elastic("a", 30, withGPUs(1, 4)), whole("b", 1, withGPUs(7, 4)), whole("b", 1, cores(2))},
			running: []int{1, 1, 1}, evictions: 1,
		},
		"a queue loses no pod that frees nothing scarce": {
			queues:    named("a", "b"),
			workloads: []workload{elastic("a", 4, one), elastic("a", 8, withGPUs(1, 1)), elastic("b", 8, withGPUs(1, 1))}, running: []int{4, 4, 4}, evictions: 4,
		},
		"the static share decides in a full pool of a cluster with free capacity": {
			queues: named("a", "b"), workloads: []workload{elastic("a", 4, onFirstNode), whole("b", 1, onFirstNode)}, running: []int{3, 1}, evictions: 1,
		},
		"the queue that is furthest above its share gives back": {
			queues:    named("a", "b", "c"),
			workloads: []workload{singles("a", 9, one), singles("b", 7, one), singles("c", 2, one)}, running: []int{7, 7, 2}, evictions: 2,
		},
		"a large gang takes from several queues": {
			queues:    named("a", "b", "c"),
			workloads: []workload{singles("a", 8, one), singles("b", 8, one), whole("c", 4, one)}, running: []int{6, 6, 4}, evictions: 4,
		},
		"an imbalance is not reversed": {
			queues: named("a", "b"), workloads: []workload{whole("a", 10, one), whole("b", 10, one)}, running: []int{10, 0},
		},
		"a large gang gives way to a small one": {
			queues: named("a", "b"), workloads: []workload{whole("a", 16, one), whole("b", 2, one)}, running: []int{0, 2}, evictions: 16,
		},
		"nothing is evicted if the borrowed part is too little": {
			queues:    []queue.Spec{{Name: "a"}, {Name: "b"}, {Name: "kept", NotReclaimable: true}},
			workloads: []workload{singles("kept", 10, one), singles("a", 6, one), whole("b", 5, one)}, running: []int{10, 6, 0},
		},
		"a queue above its share still preempts its own lower priority": {
			queues: named("a", "b"),
			workloads: []workload{
				singles("a", 12, one), singles("b", 4, one), {queue: "a", minimum: 3, replicas: 3, shape: one, priority: 10},
			},
			running: []int{9, 4, 3}, evictions: 3,
		},
		"a priority does not reach into another queue": {
			queues:    named("a", "b"),
			workloads: []workload{singles("a", 8, one), {queue: "b", replicas: 16, shape: one, priority: 10}}, running: []int{8, 8},
		},
		"a priority does not protect borrowed capacity": {
			queues:    named("a", "b"),
			workloads: []workload{{queue: "a", replicas: 16, shape: one, priority: 10}, singles("b", 4, one)}, running: []int{12, 4}, evictions: 4,
		},
		"a queue that deserves nothing gets only unused capacity": {
			queues:    []queue.Spec{{Name: "a", Deserved: coresOf(0)}, {Name: "b"}},
			workloads: []workload{singles("a", 16, one), elastic("b", 13, one)}, running: []int{3, 13}, evictions: 13,
		},
		"deserved amounts beyond the cluster are scaled down": {
			queues:    []queue.Spec{{Name: "a", Deserved: coresOf(48)}, {Name: "b", Deserved: coresOf(16)}},
			workloads: []workload{elastic("a", 16, one), elastic("b", 16, one)}, running: []int{12, 4}, evictions: 4,
		},
		"a queue above its share of GPUs reclaims CPUs": {
			queues:    named("a", "b"),
			workloads: []workload{singles("a", 8, withGPUs(0, 1)), singles("b", 16, one), singles("a", 4, one)}, running: []int{8, 12, 4}, evictions: 4,
		},
		"a guarantee that is not used is not reclaimed by others": {
			queues:    []queue.Spec{{Name: "a"}, {Name: "b"}, {Name: "idle", Guarantee: resource.Vector{MilliCPU: 4000}}},
			workloads: []workload{elastic("a", 16, one), elastic("b", 16, one)}, running: []int{6, 6}, evictions: 6,
		},
		"a cordoned node does not hold a guarantee": {
			queues: []queue.Spec{{Name: "b", Guarantee: resource.Vector{MilliCPU: 4000}}}, before: closeNode("n1", false),
			workloads: []workload{elastic("", 4, cores(2)), whole("b", 1, cores(4))}, running: []int{2, 1},
		},
		"a tainted node does not count": {
			queues: named("a", "b"), before: closeNode("n1", true),
			workloads: []workload{elastic("a", 16, one), elastic("b", 16, one)}, running: []int{4, 4}, evictions: 4,
		},
		"a tainted node counts if a workload tolerates it": {
			queues: named("a", "b"), before: closeNode("n1", true),
			workloads: []workload{elastic("a", 16, tolerant), elastic("b", 16, tolerant)}, running: []int{8, 8}, evictions: 8,
		},
		"a tainted node does not count between gangs that do not tolerate it": {
			queues: named("a", "b", "c"), before: closeNode("n1", true),
			workloads: []workload{whole("c", 1, tolerantOnSecondNode), elastic("a", 16, one), elastic("b", 16, one)},
			running:   []int{1, 4, 4}, evictions: 4,
		},
		"a guarantee holds although another queue tolerates a taint": {
			queues: append(named("a", "b"), guaranteed), before: closeNode("n1", true),
			workloads: []workload{whole("b", 1, tolerantOnSecondNode), elastic("a", 16, one), whole("c", 4, one)},
			running:   []int{1, 4, 4}, evictions: 4,
		},
		"a guarantee holds in a node pool although the borrower is in another": {
			queues: append(named("a", "b"), guaranteed), before: closeNode("n1", true),
			workloads: []workload{elastic("b", 8, tolerantOnSecondNode), elastic("a", 8, one), whole("c", 4, one)},
			running:   []int{8, 4, 4}, evictions: 4,
		},
		"two queues share the node that both select": {
			queues:    named("a", "b"),
			workloads: []workload{elastic("a", 8, onFirstNode), elastic("b", 8, onFirstNode)}, running: []int{2, 2}, evictions: 2,
		},
		"selecting a node does not evict a gang within its share that could run elsewhere": {
			queues:    named("a", "b"),
			workloads: []workload{whole("a", 1, cores(5)), whole("b", 2, onFirstNode)}, running: []int{1, 0},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(2, 8, 4)
			for _, q := range c.queues {
				q.Backfill = true
				s.SetQueue(q)
			}
			if c.before != nil {
				c.before(s)
			}
			for i, w := range c.workloads {
				w.name = string(rune('v' + i))
				s.submit(w)
			}
			s.want(c.running...)
			s.wantEvictions(c.evictions)
		})
	}
}

func TestRunningGangsReclaimCanBeTurnedOff(t *testing.T) {
	s := newSteady(t.Fatalf, func(o *core.Options) { o.RunningGangsReclaim = false })
	s.nodes(2, 8, 0)
	s.queues(named("a", "b")...)
	s.submit(workload{name: "early", queue: "a", minimum: 1, replicas: 16, shape: one})
	s.submit(workload{name: "late", queue: "b", minimum: 2, replicas: 16, shape: one})
	s.wantEvictions(2)
	s.want(14, 2)
}

func TestFreedCapacityGoesToTheQueueBelowItsShare(t *testing.T) {
	for name, minimum := range map[string]int{"elastic members": 1, "single pods": 0} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(2, 8, 0)
			s.queues(named("a", "b")...)
			s.submit(workload{name: "early", queue: "a", minimum: minimum, replicas: 16, shape: one})
			late := s.submit(workload{name: "late", queue: "b", minimum: 1, replicas: 16, shape: one})
			for range 5 {
				s.end(s.pods(late, true)[7], core.Succeeded)
				s.run(10 * time.Second)
			}
			s.want(8, 8)
			s.wantEvictions(8)
		})
	}
}

func TestALostMemberPreemptsLikeAWaitingGang(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 4, 0)
	urgent := s.submit(workload{name: "urgent", minimum: 2, replicas: 2, shape: cores(4), priority: 10})
	s.submit(workload{name: "low", minimum: 2, replicas: 2, shape: cores(2)})
	lost := s.pods(urgent, true)[0]
	closeNode(s.Bound[lost], false)(s)
	s.Terminate(string(lost))
	s.wantEvictions(2)
	s.want(2, 0)
}

func TestAGuaranteeIsReclaimedAfterACordon(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 0)
	s.queues(queue.Spec{Name: "b", Guarantee: resource.Vector{MilliCPU: 6000}})
	borrower := s.submit(workload{name: "borrower", minimum: 1, replicas: 8, shape: one})
	closeNode(map[string]string{"n0": "n1", "n1": "n0"}[s.Bound[s.pods(borrower, true)[0]]], false)(s)
	s.submit(workload{name: "owner", queue: "b", minimum: 1, replicas: 1, shape: cores(6)})
	s.want(2, 1)
}

func TestTheStaticShareIgnoresDemand(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 6, 0)
	s.queues(queue.Spec{Name: "a", MaxNonPreemptible: coresOf(12)}, queue.Spec{Name: "idle"})
	id := claiming(s.World, "g", "a", 5)
	wantVerdict(t, s.World, id, gang.NeverInQueue, "")
	s.submit(workload{name: "busy", queue: "a", minimum: 1, replicas: 20, shape: one})
	if q := s.Machine.QueueRecords()[0]; q.Entitled.MilliCPU != 4000 || q.FairShare.MilliCPU != 12000 {
		t.Errorf("queue %s has the static share %s and the fair share %s", q.Name, q.Entitled, q.FairShare)
	}
}

func TestWhatIfCountsTheNodesThatItsGangTolerates(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 0)
	s.queues(queue.Spec{Name: "b", Guarantee: resource.Vector{MilliCPU: 6000}})
	closeNode("n1", true)(s)
	shape := cores(8)
	shape.Tolerations = []gang.Toleration{{Key: "dedicated", AnyValue: true}}
	g := gangtest.Group("g", 0)
	g.Roles = []gang.Role{{Name: "worker", Min: 1, Max: 1, Expected: true, Shape: shape}}
	if f := s.Machine.WhatIf(g, 0); f.Verdict.Code != gang.Reserved {
		t.Errorf("the gang would be %s", f.Verdict)
	}
}

func TestARunningGangCannotLeaveOrExceedItsQueue(t *testing.T) {
	setUp := func(t *testing.T) *steady {
		s := newSteady(t.Fatalf)
		s.nodes(2, 8, 0)
		s.queues(
			queue.Spec{Name: "ours", Capability: coresOf(4)}, queue.Spec{Name: "open"},
			queue.Spec{Name: "theirs", Namespaces: []string{"other"}, Listed: true},
		)
		s.SetHome("default", "ours")
		return s
	}
	wantUsed := func(t *testing.T, s *steady, cores int64) {
		t.Helper()
		for _, q := range s.Machine.QueueRecords() {
			if want := map[string]int64{"ours": cores * 1000}[q.Name]; q.Used.MilliCPU != want {
				t.Errorf("queue %s is charged for %s", q.Name, q.Used)
			}
		}
	}
	for _, name := range []string{"theirs", "open", "missing"} {
		t.Run("it names queue "+name+" while it runs", func(t *testing.T) {
			s := setUp(t)
			w := s.submit(workload{name: "w", minimum: 1, replicas: 8, shape: one})
			g := s.Gangs[w.id()]
			g.Queue = name
			s.Declare(g)
			if wantUsed(t, s, 4); name != "open" {
				s.Restart()
				wantUsed(t, s, 4)
			}
		})
	}
	for _, name := range []string{"theirs", "missing", queue.Root} {
		t.Run("it binds a pod itself and names queue "+name, func(t *testing.T) {
			s := setUp(t)
			w := s.submit(workload{name: "w", queue: name, minimum: 8, replicas: 8, shape: one})
			s.BindOutside(s.pods(w, false)[0], "n0")
			wantUsed(t, s, 4)
		})
	}
	t.Run("it names a PodGroup that does not exist", func(t *testing.T) {
		s := setUp(t)
		s.Pod(gangtest.Group("missing", 1).ID, "", "pod", cores(3))
		s.BindOutside("pod", "n0")
		wantUsed(t, s, 3)
	})
	t.Run("it raises its minimum", func(t *testing.T) {
		s := setUp(t)
		w := s.submit(workload{name: "w", minimum: 1, replicas: 8, shape: one})
		editMin(s.World, w.id(), 8)
		wantUsed(t, s, 4)
		if r, _ := s.Machine.Record(w.id()); r.Verdict.Code != gang.Short || !strings.Contains(r.Verdict.String(), "waiting for quota") {
			t.Errorf("the gang is %s", r.Verdict)
		}
		s.submit(workload{name: "other", queue: "open", minimum: 12, replicas: 12, shape: one})
		s.want(4, 12)
	})
}

func TestAGangSearchesAgainWhenItsShareGrows(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 8, 0)
	s.queues(named("a", "b", "c")...)
	s.submit(workload{name: "a", queue: "a", minimum: 1, replicas: 16, shape: one})
	s.submit(workload{name: "c", queue: "c", minimum: 1, replicas: 1, shape: cores(7)})
	late := s.submit(workload{name: "b", queue: "b", minimum: 1, replicas: 1, shape: cores(7)})
	s.run(10 * time.Minute) // the pause between searches has reached its maximum
	s.want(9, 1, 0)
	s.queues(queue.Spec{Name: "b", Weight: 3})
	s.run(10 * time.Second)
	if s.running(late) != 1 {
		t.Errorf("the gang has not started:\n%s", s.describe())
	}
}

// Queue c comes first in every turn, and waits for quota that it cannot reclaim.
func TestAGangReclaimsQuotaFromASiblingWhileItsParentIsBehind(t *testing.T) {
	for _, depth := range []int{0, 100} {
		s := newSteady(t.Fatalf, func(o *core.Options) { o.Backfill = depth })
		s.nodes(2, 8, 0)
		s.queues(queue.Spec{Name: "p", NotReclaimable: true}, queue.Spec{Name: "a", Parent: "p"}, queue.Spec{Name: "b", Parent: "p"},
			queue.Spec{Name: "c"}, queue.Spec{Name: "idle", Guarantee: resource.Vector{MilliCPU: 4000}})
		s.submit(workload{name: "a", queue: "a", replicas: 12, shape: one})
		s.submit(workload{name: "c", queue: "c", minimum: 6, replicas: 6, shape: one})
		s.submit(workload{name: "b", queue: "b", minimum: 2, replicas: 2, shape: one})
		s.want(10, 0, 2)
		s.wantEvictions(2)
	}
}

// The borrower has three of the four GPUs of each node. It may lose four pods, but two nodes have six.
func TestABorrowerThatIsSpreadOverAllNodesGivesWholeNodesBack(t *testing.T) {
	for name, tc := range map[string]struct {
		nodeCPUs                      int64
		evictions, borrowing, started int
	}{
		"two victims fit elsewhere": {8, 6, 8, 2},
		"no victim fits elsewhere":  {6, 0, 12, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(4, tc.nodeCPUs, 4)
			s.queues(named("a", "b")...)
			borrower := s.submit(workload{name: "borrower", queue: "b", replicas: 2 * int(tc.nodeCPUs), shape: withGPUs(2, 1)})
			onNode := map[string]int{}
			for _, id := range s.pods(borrower, true) {
				if onNode[s.Bound[id]]++; onNode[s.Bound[id]] > 3 {
					s.end(id, core.Deleted)
				}
			}
			borrower.replicas = 12
			s.submit(workload{name: "whole", queue: "a", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
			s.wantEvictions(tc.evictions)
			s.want(tc.borrowing, tc.started)
		})
	}
}

func TestAWaitingGangOfAThirdQueueDoesNotBlockReclaimInAPool(t *testing.T) {
	inPool := func(n int64, nodes ...string) gang.Shape {
		shape := cores(n)
		shape.Affinity = []gang.Term{{{Key: "metadata.name", Field: true, Operator: gang.In, Values: nodes}}}
		return shape
	}
	s := newSteady(t.Fatalf)
	s.nodes(4, 4, 0)
	s.queues(named("a", "b", "c")...)
	s.submit(workload{name: "ax", queue: "a", minimum: 1, replicas: 8, shape: inPool(1, "n0", "n1")})
	s.submit(workload{name: "bz", queue: "b", minimum: 1, replicas: 3, shape: inPool(1, "n2", "n3")})
	s.submit(workload{name: "bx", queue: "b", minimum: 3, replicas: 3, shape: inPool(2, "n0", "n1")})
	s.submit(workload{name: "cx", queue: "c", minimum: 2, replicas: 2, shape: inPool(2, "n0", "n1")})
	s.want(4, 3, 0, 2)
	s.wantEvictions(4)
}

func TestPromisedQuotaIsKeptWhileVictimsStillUseTheirGuarantee(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 12, 4)
	s.queues(queue.Spec{Name: "a", Weight: 1, Backfill: true, Guarantee: resource.Of(map[string]int64{gpu: 1})}, named("b")[0])
	s.submit(workload{name: "gang", queue: "a", minimum: 3, replicas: 6, shape: withGPUs(2, 2)})
	s.forbidFutileEvictions()
	s.submit(workload{name: "pods", queue: "b", replicas: 6, shape: withGPUs(3, 2)})
	s.want(0, 3)
}
