package core_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/queue"
)

// A large borrower needs all of one pool. Its queue keeps submitting small jobs there, and another queue has a backlog for the other
// pool. An idle guarantee makes the pools compete for quota, but the large job fits beside the other queue's fair share.
func TestGuaranteeOfAStartBesideAnotherPool(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		c.NoLog = true
		size, guarantee := c.number("nodes in a pool", 2, 4), int64(c.number("guarantee", 0, 3))
		c.nodes(2*size, 32, gpusPerNode)
		nodes, share := []string{"n0", "n1", "n2", "n3", "n4", "n5", "n6", "n7"}, gpusOf(int64(2*size))
		c.queues(queue.Spec{Name: "x", Backfill: true, Deserved: share}, queue.Spec{Name: "y", Backfill: true, Deserved: share},
			queue.Spec{Name: "idle", Deserved: gpusOf(int64(4 * size)), Guarantee: resource.Vector{}.With(gpu, guarantee)})
		job := func(of string, pods int, gpus int64, pool []string) workload {
			runtime := time.Duration(c.number("minutes", 2, 9)) * time.Minute
			return workload{queue: of, minimum: pods, replicas: pods, shape: onNodes(withGPUs(1, gpus), pool...), runtime: runtime}
		}
		small := job("x", 1, 1, nodes[:size])
		c.create(small, 1)
		for range size {
			c.create(job("y", 1, gpusPerNode, nodes[size:2*size]), 1)
		}
		large := c.create(job("x", size, gpusPerNode, nodes[:size]), 1)
		c.create(job("y", 1, gpusPerNode, nodes[size:2*size]), 60)
		for deadline := c.Now.Add(25 * time.Minute); large.started.IsZero(); c.run(time.Minute) {
			if c.addCopy(small); c.Now.After(deadline) {
				c.fail("%s starves\n%s", large.name, c.describe())
			}
		}
	})
}

// Jobs end while an urgent job of their queue waits for a notice.
func TestGuaranteeThatAPreemptorGetsFreedCapacityFirst(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newSiteWithoutQueues(rt)
		c.leaves = []string{"q"}
		c.queues(queue.Spec{Name: "q", Backfill: true, Notice: new(5 * time.Minute)},
			queue.Spec{Name: "idle", Guarantee: resource.Vector{}.With(gpu, int64(c.number("guarantee", 0, 2)))})
		c.valid()
		for range c.number("jobs", 3, 8) {
			w := c.job(3, gpusPerNode, time.Duration(c.number("minutes", 3, 9))*time.Minute)
			w.undeclared = c.chance("undeclared", 1)
			c.create(w, c.number("copies", 1, 2))
		}
		job := c.job(2, gpusPerNode, time.Hour)
		job.priority = 1
		urgent, observe, waits := c.addCopy(job), c.Observe, true
		isRevocable := func() bool {
			return slices.ContainsFunc(slices.Collect(maps.Values(c.Members)), func(m *core.Member) bool { return m.Notice.Until.After(c.Now) })
		}
		c.Observe = func(e core.Stamped, out []core.Decision) {
			observe(e, out)
			for _, d := range out { // A driver is released after its capacity is stored.
				if store, is := d.(core.StoreReservation); is && store.Gang == urgent.id() && len(store.Slots) > 0 {
					waits = false
				}
			}
			first := slices.IndexFunc(out, func(d core.Decision) bool { _, starts := d.(core.Release); return starts })
			isPartlyBound := func(w *workload) bool { return w != urgent && w.spark && c.running(w) > 0 && c.running(w) < w.minimum }
			if first < 0 || !waits || c.running(urgent) > 0 || slices.ContainsFunc(c.workloads, isPartlyBound) { // fits does not see the slots of executors.
				return
			}
			if waits = out[first].(core.Release).Gang != urgent.id(); waits && isRevocable() && c.fits(urgent, func(*workload) bool { return true }) {
				c.fail("%+v passes the urgent job, which fits\n%s", out[first], c.describe())
			}
		}
		c.run(6 * time.Minute)
	})
}

// Both a sibling queue and a queue outside the parent have borrowed the team's share.
func TestGuaranteeOfReclaimInATree(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		c.NoLog = true
		c.nodes(6, 32, gpusPerNode)
		nodes, own, sibling := []string{"n0", "n1", "n2", "n3", "n4", "n5"}, int64(c.number("share", 4, 8)), int64(c.number("sibling", 2, 6))
		outside, notice := int64(c.number("outside", 2, 4)), new(time.Duration(c.number("notice", 0, 1))*time.Minute)
		c.queues(queue.Spec{Name: "parent", Backfill: true, Deserved: gpusOf(own + sibling), Notice: notice},
			queue.Spec{Name: "team", Parent: "parent", Backfill: true, Deserved: gpusOf(own)},
			queue.Spec{Name: "sibling", Parent: "parent", Backfill: true, Deserved: gpusOf(sibling)},
			queue.Spec{Name: "outside", Backfill: true, Deserved: gpusOf(outside), Notice: notice})
		c.create(workload{queue: "outside", minimum: 1, replicas: 12, shape: onNodes(withGPUs(1, 1), nodes[:3]...)}, 1)
		c.create(workload{queue: "sibling", minimum: 1, replicas: 12, shape: onNodes(withGPUs(1, 1), nodes[3:]...)}, 1)
		pods, pool := c.number("pods", 1, int(own)), rapid.SampledFrom([][]string{nil, nodes[:3]}).Draw(rt, "pool")
		w := c.create(workload{queue: "team", minimum: pods, replicas: pods, shape: onNodes(withGPUs(1, 1), pool...)}, 1)
		if c.settle(); c.running(w) != pods {
			c.fail("the last job is within its share, and waits\n%s", c.describe())
		}
	})
}

func TestALaterGangDoesNotReclaimTheShareOfAPromisedGang(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "a", Backfill: true}, queue.Spec{Name: "b", Backfill: true}, queue.Spec{Name: "c", Backfill: true})
	submit := func(name, of string, runtime time.Duration, nodes ...string) {
		w := onePod(name, of, 4, runtime)
		w.shape = onNodes(w.shape, nodes...)
		s.submit(w)
	}
	submit("ends", "b", 20*time.Minute, "n0")
	submit("stays", "c", 9*time.Hour, "n1")
	submit("first", queue.Default, 9*time.Hour, "n2")
	submit("second", queue.Default, 9*time.Hour, "n3")
	submit("promised", "a", 9*time.Hour, "n0", "n1")
	submit("long", "a", 9*time.Hour)
	s.want(1, 1, 1, 1, 0, 0)
	submit("short", "a", 5*time.Minute)
	s.wantEvictions(1)
}

func TestShortJobsInAnotherPoolDoNotMakeAGangABorrower(t *testing.T) {
	t.Run("declared", func(t *testing.T) { streamInAnotherPool(t, false) })
	t.Run("undeclared", func(t *testing.T) { streamInAnotherPool(t, true) })
}

func streamInAnotherPool(t *testing.T, undeclared bool) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(8)}, queue.Spec{Name: "y", Backfill: true, Deserved: gpusOf(8)})
	add := func(of string, pods int, gpus int64, runtime time.Duration, nodes ...string) *workload {
		name := fmt.Sprint("w", len(s.workloads))
		shape := onNodes(withGPUs(1, gpus), nodes...)
		return s.add(workload{name: name, queue: of, minimum: pods, replicas: pods, shape: shape, runtime: runtime, undeclared: undeclared})
	}
	add("y", 1, 3, 5*time.Minute, "n0", "n1")
	add("y", 1, 3, 10*time.Minute, "n0", "n1")
	s.run(time.Second)
	large := add("x", 2, 4, time.Hour, "n0", "n1")
	for minute := range 15 {
		if s.run(time.Minute); undeclared && minute == 2 {
			s.wantMessage(large, "2 later jobs of this queue use the share")
		}
		add("x", 1, 1, 3*time.Minute, "n2", "n3")
		add("y", 1, 1, 3*time.Minute, "n0", "n1")
	}
	if large.started.IsZero() {
		t.Errorf("the large job starves\n%s", s.describe())
	}
}

func TestAGangBeyondTheLimitOfBookingsIsToldSo(t *testing.T) {
	const bookings = 32
	s := newSteady(t.Fatalf)
	s.nodes(bookings+1, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true})
	for i := range 2 * (bookings + 1) {
		w := onePod(fmt.Sprint("w", i), "x", 3, time.Hour)
		w.shape = onNodes(w.shape, fmt.Sprint("n", i%(bookings+1)))
		r, _ := s.Machine.Record(s.submit(w).id())
		if isTold := r.Start != nil && strings.Contains(r.Start.Unknown, "as many reserved times"); isTold != (i > 2*bookings) {
			t.Errorf("job %d has the start %+v", i, r.Start)
		}
	}
}

func TestAPreemptorThatLacksQuotaDoesNotAwaitAnUnrelatedNotice(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.queues(queue.Spec{Name: "long", Backfill: true, Deserved: gpusOf(4), Notice: new(time.Hour)},
		queue.Spec{Name: "short", Backfill: true, Deserved: gpusOf(4), Capability: gpusOf(4), Notice: new(2 * time.Minute)})
	var last *workload
	for priority := range int64(2) {
		for i, of := range []string{"long", "short"} {
			w := onePod(fmt.Sprint(of, priority), of, 4, 9*time.Hour)
			w.shape, w.priority = onNodes(w.shape, fmt.Sprint("n", i)), priority
			last = s.submit(w)
		}
	}
	r, _ := s.Machine.Record(last.id())
	if s.run(5 * time.Minute); r.Start.Estimate.Sub(last.started).Abs() > time.Minute {
		t.Errorf("the estimate was %s, and the job started at %s", r.Start.Estimate, last.started)
	}
}

func TestAPreemptorLeavesTheQuotaThatIsFreedForAnother(t *testing.T) {
	for _, notices := range [][2]time.Duration{{time.Hour, 5 * time.Minute}, {5 * time.Minute, time.Hour}} {
		s := newSteady(t.Fatalf)
		s.nodes(4, 16, 4)
		s.queues(queue.Spec{Name: "p", Backfill: true, Capability: gpusOf(8)},
			queue.Spec{Name: "owner", Parent: "p", Backfill: true, Deserved: gpusOf(8)},
			queue.Spec{Name: "a", Parent: "p", Notice: &notices[0]}, queue.Spec{Name: "b", Parent: "p", Notice: &notices[1]})
		s.forbidFutileEvictions()
		for i, of := range []string{"a", "b", "owner", "owner"} {
			w := onePod(fmt.Sprint(of, i), of, 4, 9*time.Hour)
			w.shape = onNodes(w.shape, fmt.Sprint("n", i))
			w.shape.NeedsFullCycle, w.shape.HasPodAffinity = i == 2, i == 2 // It waits for the filters after its victim has ended.
			s.submit(w)
		}
		s.run(70 * time.Minute)
		s.want(0, 0, 1, 1)
	}
}

// The borrower starts after the booking was computed. The small job fits only on capacity that is booked.
func TestAJobWithinItsShareStartsBesideABackfilledBorrower(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 16, 4)
	s.queues(queue.Spec{Name: "x", Backfill: true, Deserved: gpusOf(4)}, queue.Spec{Name: "y", Backfill: true, Deserved: gpusOf(4)},
		queue.Spec{Name: "z", Backfill: true, Deserved: gpusOf(4)})
	s.submit(onePod("running", "z", 2, 72*time.Hour, "n0"))
	s.submit(workload{name: "large", queue: "x", minimum: 3, replicas: 3, shape: withGPUs(1, 3), runtime: 24 * time.Hour})
	s.run(time.Minute)
	s.submit(onePod("small", "x", 2, 96*time.Hour))
	s.submit(onePod("owed", "y", 4, 24*time.Hour))
	s.submit(onePod("borrower", "y", 4, 24*time.Hour))
	s.run(2 * time.Minute)
	s.want(1, 0, 1, 1, 1)
}
