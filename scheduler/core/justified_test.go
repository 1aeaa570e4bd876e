package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// The rule of docs/concepts/preemption.md must hold when a job is evicted, and not only when it gets its notice.
func TestGuaranteeThatOnlyBorrowersAreEvicted(t *testing.T) {
	evictions := 0
	rapid.Check(t, func(rt *rapid.T) {
		c := newSiteWithoutQueues(rt)
		all := gpusPerNode * len(c.Nodes)
		first := c.number("deserved", 2, all-2)
		for i, deserved := range []int{first, all - first} {
			c.leaves = append(c.leaves, fmt.Sprint("q", i))
			c.SetQueue(queue.Spec{Name: c.leaves[i], Backfill: true, Deserved: gpusOf(int64(deserved)), Notice: new(5 * time.Minute)})
		}
		var losing []*workload
		observe := c.Observe
		c.Observe = func(e core.Stamped, out []core.Decision) {
			observe(e, out)
			losing = slices.DeleteFunc(losing, func(w *workload) bool { return c.running(w) == 0 || c.running(w) >= w.minimum && len(c.Dying) == 0 })
			for _, d := range out {
				if evict, is := d.(core.Evict); is && strings.Contains(evict.Reason, "reclaiming") && !slices.Contains(losing, c.of[evict.Pod]) {
					w := c.of[evict.Pod]
					if losing, evictions = append(losing, w), evictions+1; c.chargedGPUs(w.queue) <= c.staticShare(w.queue) {
						c.fail("%s: %s is evicted, and its queue does not borrow: %s\n%s", c.Now, w.name, evict.Reason, c.describe())
					}
				}
			}
		}
		for range c.number("jobs", 6, 14) {
			w := c.job(2, gpusPerNode, time.Duration(c.number("minutes", 2, 30))*time.Minute)
			if w.priority = int64(c.number("priority", 0, 1)); c.chance("elastic", 3) {
				w.replicas += c.number("more pods", 1, 3)
			}
			c.create(w, c.number("copies", 1, 2))
			c.run(time.Duration(c.number("pause", 0, 3)) * time.Minute)
		}
		c.run(time.Hour)
	})
	if t.Logf("%d evictions", evictions); enough() && evictions == 0 {
		t.Error("no job was evicted")
	}
}

// chargedGPUs returns the GPUs of a queue's pods on nodes, and of its jobs that wait for preempted pods.
func (c *site) chargedGPUs(name string) (gpus int64) {
	for _, w := range c.workloads {
		if r, _ := c.Machine.Record(w.id()); w.queue == name && r.Verdict.Code == gang.MakingRoom {
			gpus += w.minimumGPUs()
		}
	}
	return gpus + c.used(name, func(w *workload) bool { return w.queue == name })
}

// A promise is worthless if the jobs that waited behind it take the capacity right after the start.
func TestGuaranteeThatAPromisedStartLasts(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newSiteWithoutQueues(rt)
		c.leaves = []string{"q0", "q1"}
		for _, name := range c.leaves {
			c.SetQueue(queue.Spec{Name: name, Backfill: true, Weight: int64(c.number("weight", 5, 10))})
		}
		promised := map[gang.ID]bool{}
		for range c.number("jobs", 5, 10) {
			c.create(c.job(2, gpusPerNode, time.Duration(c.number("minutes", 10, 90))*time.Minute), 1)
		}
		c.run(3 * time.Minute)
		for _, r := range c.Machine.Records() {
			promised[r.Gang] = r.Start != nil && !r.Start.At.IsZero()
		}
		c.Observe = func(_ core.Stamped, out []core.Decision) {
			for _, d := range out {
				if evict, is := d.(core.Evict); is {
					if promised[evict.Gang] {
						c.fail("%s: %s is evicted after its promised start: %s\n%s", c.Now, evict.Gang, evict.Reason, c.describe())
					}
					clear(promised) // The victim returns as a new arrival.
				}
			}
		}
		c.run(3 * time.Hour)
	})
}

// The first preemptor is deleted during the notice, and a job of the victim's own queue inherits the victim.
func TestAnInheritedVictimGetsTheReasonOfItsHeir(t *testing.T) {
	s, notice := newSteady(t.Fatalf), new(5*time.Minute)
	s.nodes(1, 16, 4)
	s.queues(queue.Spec{Name: "q0", Backfill: true, Notice: notice}, queue.Spec{Name: "q1", Backfill: true})
	s.submit(workload{name: "victim", queue: "q0", minimum: 1, replicas: 2, shape: withGPUs(1, 2)})
	first := s.submit(onePod("first", "q1", 1, 0))
	s.submit(onePod("heir", "q0", 1, 0))
	first.replicas = 0
	s.end(s.pods(first, false)[0], core.Deleted)
	s.Observe = func(_ core.Stamped, out []core.Decision) {
		for _, d := range out {
			if evict, is := d.(core.Evict); is && !strings.Contains(evict.Reason, "preempted by heir") {
				t.Errorf("the reason is %q", evict.Reason)
			}
		}
	}
	s.run(*notice - 30*time.Second)
	s.want(1, 0, 1)
}

// One preemptor evicts an optional pod, and another one the whole gang. A third one needs the gang too, and loses its rights with
// the second.
func TestTheEvictionOfAnOptionalPodDoesNotJustifyThatOfItsGang(t *testing.T) {
	s, notice := newSteady(t.Fatalf), new(5*time.Minute)
	s.nodes(3, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(4)}, queue.Spec{Name: "y", Weight: 100, Deserved: gpusOf(4), Notice: notice})
	s.submit(workload{name: "victim", queue: "y", minimum: 1, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n1")})
	s.submit(onePod("own", "y", 4, 0, "n0", "n1"))
	s.submit(onePod("second", "x", 2, 0, "n0"))
	s.submit(onePod("third", "x", 2, 0, "n0"))
	s.submit(workload{name: "urgent", queue: "x", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 4), "n2"), priority: 1})
	s.wantEvictions(1)
}

func TestAPromisedGangStaysProtectedInAnotherFlavor(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	for i, name := range []string{"n0", "n1", "n2", "n3"} {
		n := s.Nodes[name]
		n.Flavor = []string{"a", "b"}[i%2]
		s.SetNode(n)
	}
	s.queues(queue.Spec{Name: "x", Backfill: true, Weight: 5}, queue.Spec{Name: "y", Backfill: true, Weight: 5})
	submit := func(of string, pods int, gpus int64, minutes int, flavors []string, nodes ...string) {
		w := onePod(fmt.Sprint("w", len(s.workloads)), of, gpus, time.Duration(minutes)*time.Minute, nodes...)
		w.minimum, w.replicas, w.flavors = pods, pods, flavors
		s.submit(w)
	}
	submit("x", 2, 2, 11, []string{"b", "a"}, "n2", "n3")
	submit("y", 1, 2, 89, []string{"b"})
	submit("y", 1, 4, 54, []string{"a"}, "n2")
	submit("x", 2, 2, 23, []string{"b", "a"}, "n2", "n3")
	submit("x", 2, 1, 44, nil)
	submit("y", 1, 1, 39, nil, "n2", "n3")
	s.wantEvictions(0)
}
