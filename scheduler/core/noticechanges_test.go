package core_test

import (
	"fmt"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// newLender returns nodes that the queue x deserves and y can borrow, beside a full node with an idle guarantee.
func newLender(t *testing.T, nodes int) *steady {
	s := newSteady(t.Fatalf)
	s.nodes(nodes+1, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(int64(4 * nodes))},
		queue.Spec{Name: "y", Backfill: true, Notice: new(5 * time.Minute)},
		queue.Spec{Name: "idle", Guarantee: resource.Vector{}.With(gpu, 1)}, queue.Spec{Name: "fixed", NotReclaimable: true})
	s.submit(onePod("stays", "fixed", 3, 0, fmt.Sprint("n", nodes)))
	return s
}

func TestAPreemptorGetsANodeThatDrainsPodByPod(t *testing.T) {
	for _, minimum := range []int{0, 4} {
		s := newLender(t, 2)
		s.submit(onePod("victim", "y", 4, 0))
		ends := s.submit(workload{name: "ends", queue: "x", minimum: minimum, replicas: 4, shape: onNodes(withGPUs(1, 1), "n1")})
		s.submit(workload{name: "backlog", queue: "y", replicas: 4, shape: onNodes(withGPUs(1, 1), "n1")})
		s.submit(onePod("owner", "x", 4, 0))
		ends.replicas = 0
		for _, id := range s.pods(ends, true) {
			s.end(id, core.Succeeded)
			s.run(300 * time.Millisecond)
		}
		s.wantEvictions(0)
		s.want(1, 1, 0, 0, 1)
	}
}

func TestPodsOfADeletedNodeTakeNoQuotaFromOtherNodes(t *testing.T) {
	s := newLender(t, 3)
	s.submit(workload{name: "victims", queue: "y", replicas: 3, shape: withGPUs(1, 4)})
	w := s.submit(workload{name: "owner", queue: "x", minimum: 2, replicas: 3, shape: withGPUs(1, 4)})
	delete(s.Nodes, "n0")
	s.Send(core.NodeGone{Name: "n0"})
	if s.wantEvictions(2); s.running(w) != 2 || s.notices != 3 {
		t.Errorf("%d notices\n%s", s.notices, s.describe())
	}
}

func TestANewLeaderGivesTheFirstGangTheNoticesThatEndFirst(t *testing.T) {
	s := newLender(t, 3)
	for _, node := range []string{"n0", "n1", "n2"} {
		s.submit(onePod("on-"+node, "y", 4, 0, node))
	}
	var owners []*workload
	for i := range 3 {
		owners = append(owners, s.submit(onePod(fmt.Sprint("owner", i), "x", 4, 0)))
	}
	s.RestartWith(core.RunsLearned{}) // The previous leader has not stored its preemptions.
	s.run(3*time.Minute + 10*time.Second)
	for _, w := range owners {
		if s.run(30 * time.Second); s.running(w) == 0 {
			t.Fatalf("%s waits\n%s", w.name, s.describe())
		}
	}
}

func TestAfterARestartAVictimNamesTheGangThatGetsItsNode(t *testing.T) {
	s, urgent := newLender(t, 2), onePod("urgent", "x", 4, 0, "n1")
	victim := s.submit(onePod("victim", "y", 4, 0, "n0"))
	s.submit(workload{name: "elastic", queue: "y", replicas: 2, shape: onNodes(withGPUs(1, 2), "n1")})
	s.submit(onePod("early", "x", 4, 0, "n0"))
	urgent.priority = 1
	s.submit(urgent)
	s.Restart()
	s.run(time.Minute)
	s.wantMessage(victim, "for early")
}

func TestPodsOfADeletedNodeDoNotMakeTheirQueueABorrower(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "x", Deserved: gpusOf(4)}, queue.Spec{Name: "y", Deserved: gpusOf(8), Notice: new(5 * time.Minute)})
	s.submit(workload{name: "borrows", queue: "y", replicas: 3, shape: onNodes(withGPUs(1, 4), "n0", "n1", "n2")})
	s.wantMessage(s.submit(onePod("owner", "x", 4, 0, "n0", "n1")), "preempted pods")
	delete(s.Nodes, "n2")
	s.Send(core.NodeGone{Name: "n2"})
	s.wantEvictions(0)
}

func TestAWaitingGangTakesOverTheNoticesForOptionalPodsOfItsQueue(t *testing.T) {
	for priority := range int64(2) {
		s, job := newSteady(t.Fatalf), onePod("new", "x", 1, 0)
		s.nodes(2, 16, 4)
		s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(6)}, queue.Spec{Name: "y", Deserved: gpusOf(2), Notice: new(5 * time.Minute)})
		s.submit(workload{name: "borrows", queue: "y", minimum: 2, replicas: 6, shape: withGPUs(1, 1)})
		s.submit(workload{name: "grows", queue: "x", minimum: 2, replicas: 6, shape: withGPUs(1, 1)})
		job.priority = priority
		s.submit(job)
		s.wantEvictions(4)
		s.want(2, 5, 1)
	}
}

// A tenant can create such a pod by setting nodeName.
func TestAPodOnANodeThatDoesNotExistChangesNoShare(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.queues(named("x", "y", "z")...)
	s.submit(workload{name: "borrows", queue: "y", replicas: 8, shape: withGPUs(1, 1)})
	s.submit(onePod("ghost", "z", 1000, 0))
	s.BindOutside("ghost-001", "nowhere")
	s.Send(core.PodSet{Pod: cluster.Pod{ID: "no-gang", Node: "nowhere", Request: withGPUs(1, 4).Request}})
	s.submit(onePod("owner", "x", 2, 0))
	s.want(6, 1, 1)
	for _, q := range s.Machine.QueueRecords() {
		if q.Entitled.Get(gpu) != 2 {
			t.Errorf("the static share of queue %s is %s", q.Name, q.Entitled)
		}
	}
}

// Both waiting jobs lack quota, and the later one reserves the free GPUs beside the victim of the urgent one.
func TestAPreemptorTakesTheCapacityThatIsReservedForALowerPriority(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 16, 4)
	s.queues(queue.Spec{Name: "q", Backfill: true, Capability: gpusOf(10), Notice: new(5 * time.Minute)})
	ends, urgent := onePod("ends", "q", 4, 3*time.Minute, "n0"), onePod("urgent", "q", 2, 0, "n1", "n2")
	ends.priority, ends.undeclared, urgent.priority = 1, true, 1
	s.submit(ends)
	s.submit(workload{name: "victim", queue: "q", minimum: 3, replicas: 3, shape: onNodes(withGPUs(1, 2), "n1", "n2")})
	s.submit(urgent)
	s.wantMessage(s.submit(onePod("later", "q", 4, 0, "n1", "n2")), "pods that are")
	s.wantEvictions(0)
	s.want(0, 3, 1, 0)
}

// The victim's gang loses another node, and keeps the victim's node for a replacement.
func TestAPreemptorThatFitsOnlyOnBookedNodesGivesUp(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(12)},
		queue.Spec{Name: "y", Notice: new(time.Minute)}, queue.Spec{Name: "fixed", NotReclaimable: true})
	s.submit(timed("blocker", "fixed", 16, time.Hour, "n2"))
	early := s.submit(onePod("early", "fixed", 4, time.Hour, "n0"))
	borrower := s.submit(workload{name: "borrower", queue: "y", minimum: 1, replicas: 2, shape: onNodes(withGPUs(1, 4), "n1", "n3")})
	s.submit(workload{name: "booked", queue: "x", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n2")})
	owner := s.submit(onePod("owner", "x", 4, 0, "n0", s.Bound["borrower-002"]))
	early.replicas, borrower.replicas, s.stuck = 0, 0, map[gang.PodID]bool{"borrower-002": true}
	s.run(time.Minute)
	s.Restart()
	lost := s.Bound["borrower-001"]
	s.end("borrower-001", core.Failed)
	delete(s.Nodes, lost)
	s.Send(core.NodeGone{Name: lost})
	s.end("early-001", core.Succeeded)
	s.end("borrower-002", core.Failed)
	s.DeliverAll()
	s.wantMessage(owner, "reserved for a job that goes first")
}

// The urgent job preempts in flavor a. It also needs the quota of the job in flavor b, for whose node the later job waits.
func TestAPreemptorTakesTheReservedCapacityOfAnotherFlavor(t *testing.T) {
	s := newFleet(t, "a", "b")
	s.queues(queue.Spec{Name: "q", Backfill: true, Capability: gpusOf(7), Notice: new(5 * time.Minute)})
	ends, urgent := onePod("ends", "q", 4, 3*time.Minute, "n1"), onePod("urgent", "q", 4, 0)
	ends.undeclared, urgent.priority = true, 1
	s.submit(ends)
	s.submit(onePod("victim", "q", 2, 0, "n0"))
	s.submit(urgent)
	s.wantMessage(s.submit(onePod("later", "q", 3, 0, "n1")), "pods that are")
	s.wantEvictions(0)
	s.want(0, 1, 1, 0)
}

func TestANewLeaderResumesOnlyPreemptionsThatCanSucceed(t *testing.T) {
	for name, change := range map[string]func(s *steady, borrower *workload){
		"the victim's gang is deleted": func(s *steady, borrower *workload) { delete(s.Gangs, borrower.id()) },
		"the preemptor runs, and may not reclaim": func(s *steady, _ *workload) {
			s.Options.RunningGangsReclaim, s.Bound["owner-001"] = false, "n2"
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(3, 16, 4)
			s.queues(queue.Spec{Name: "x", Deserved: gpusOf(8)}, queue.Spec{Name: "y", Notice: new(time.Hour)})
			borrower := s.submit(workload{name: "borrower", queue: "y", minimum: 1, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n1")})
			s.submit(workload{name: "owner", queue: "x", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
			before := len(s.Machine.Preemptions())
			change(s, borrower)
			s.forbidFutileEvictions()
			if s.Restart(); before != 1 || len(s.Machine.Preemptions()) > 0 {
				t.Errorf("%d preemptions before the restart, and %d after it\n%s", before, len(s.Machine.Preemptions()), s.describe())
			}
		})
	}
}

func TestATerminatingVictimDoesNotReplaceADeletedMember(t *testing.T) {
	for _, replicas := range []int{2, 3} { // With three, a newer member can join the minimum.
		s := newSteady(t.Fatalf)
		s.nodes(replicas, 16, 4)
		s.queues(queue.Spec{Name: "x", Deserved: gpusOf(4)}, queue.Spec{Name: "y"})
		s.submit(workload{name: "borrower", queue: "y", minimum: 1, replicas: replicas, shape: withGPUs(1, 4)})
		s.stuck = map[gang.PodID]bool{"borrower-002": true}
		s.submit(onePod("owner", "x", 4, 0, s.Bound["borrower-002"]))
		s.forbidFutileEvictions()
		s.end("borrower-001", core.Deleted)
		s.run(10 * time.Second)
		s.stuck = nil
		s.run(10 * time.Second)
		s.wantEvictions(1)
		s.want(replicas-1, 1)
	}
}
