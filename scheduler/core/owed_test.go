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
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// newBusySite returns a site whose jobs have settled. They never end, so that no start is promised.
func newBusySite(t *rapid.T) *site {
	c := newSite(t)
	for range c.number("jobs", 3, 8) {
		w := c.anyJob(1000 * time.Hour)
		w.undeclared = true
		c.create(w, c.number("copies", 1, 3))
	}
	c.settle()
	return c
}

// used returns the GPUs that the matching workloads use in a queue and its descendants.
func (c *site) used(name string, matches func(*workload) bool) (gpus int64) {
	for id := range c.Bound {
		if w := c.of[id]; strings.HasPrefix(w.queue, name) && matches(w) {
			gpus += w.shape.Request.Get(gpu)
		}
	}
	return gpus
}

// The oracle removes random gangs of other branches, each of which is above the published fair shares. It skips the jobs that
// were evicted, because they may not repeat a reclaim.
func TestGuaranteeOfAFairShare(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newBusySite(rt)
		share, passed := map[string]int64{}, map[string]bool{}
		for _, q := range c.Machine.QueueRecords() {
			share[q.Name] = q.FairShare.Get(gpu)
		}
		victims := rapid.Permutation(c.workloads).Draw(rt, "victims")
		for _, w := range c.workloads {
			var gone []*workload
			stays := func(o *workload) bool { return !slices.Contains(gone, o) }
			exceeds := func(name string, o *workload) bool { return c.used(name, stays)+o.minimumGPUs() > share[name] }
			if c.running(w) > 0 || passed[w.queue] {
				continue
			}
			if exceeds(w.queue, w) || exceeds(w.queue[:2], w) || w.created > w.replicas || !w.minResources.IsZero() {
				isLimited := len(c.Queues[w.queue].Capability)+len(c.Queues[w.queue[:2]].Capability) > 0
				passed[w.queue] = isLimited || w.minimumGPUs() <= share[w.queue] // It needs the quota or the share first.
				continue
			}
			for _, v := range victims {
				if c.running(v) == 0 || v.queue[:2] == w.queue[:2] {
					continue
				}
				gone = append(gone, v)
				if slices.ContainsFunc(gone, func(o *workload) bool { return !exceeds(o.queue, o) || !exceeds(o.queue[:2], o) }) {
					gone = gone[:len(gone)-1]
				}
			}
			if !c.fits(w, func(*workload) bool { return true }) && c.fits(w, stays) {
				c.fail("%s is within its share, and waits\n%s", w.name, c.describe())
			}
		}
	})
}

func (w *workload) minimumGPUs() int64 { return int64(w.minimum) * w.shape.Request.Get(gpu) }

// An urgent job fits in the place of the other jobs of its queue.
func TestGuaranteeOfPriority(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newBusySite(rt)
		job := c.job(3, gpusPerNode, time.Hour)
		job.priority = 1
		if job.minimumGPUs() > c.staticShare(job.queue) || !c.fits(&job, func(w *workload) bool { return w.queue != job.queue }) {
			return
		}
		// Priority gives no right to the free capacity that is booked for another queue.
		isBooked := func(other *workload) bool {
			_, booked := c.Machine.Booked()[other.id()]
			return booked && other.queue != job.queue &&
				slices.ContainsFunc(slices.Collect(maps.Keys(c.Nodes)), func(n string) bool { return c.accepts(other, n) && c.accepts(&job, n) })
		}
		submitted, used := c.Now, c.used(job.queue, func(*workload) bool { return true })
		reasons := c.recordEvictionReasons()
		w := c.create(job, 1)
		c.run(20 * time.Minute)
		needsFreeNodes := c.fits(w, func(*workload) bool { return true }) && !c.fitsInOwnPods(w)
		// Nor does it protect borrowed capacity. Another queue can reclaim that first, and victims that restart elsewhere still count
		// toward the share of the pool.
		tookPool := func(other *workload) bool {
			return other.queue != job.queue && !other.started.Before(submitted) &&
				slices.ContainsFunc(c.pods(other, true), func(id gang.PodID) bool { return c.accepts(w, c.Bound[id]) })
		}
		runsElsewhere := func(own *workload) bool { return own.created > own.replicas && c.runsOutside(own, w) }
		moved, all := c.used(job.queue, runsElsewhere), c.staticShare("")
		exceedsPool := moved > 0 && (moved+job.minimumGPUs())*all > c.staticShare(job.queue)*(all-c.freeOutside(w))
		startedElsewhere := func(own *workload) bool { return !own.started.Before(submitted) && c.runsOutside(own, w) }
		borrowed := used+c.used(job.queue, startedElsewhere) > c.staticShare(job.queue)
		wasReclaimed := borrowed && reasons.Len() > 0 && !strings.Contains(reasons.String(), w.name) &&
			!c.fits(w, func(other *workload) bool { return other.queue != job.queue })
		if (exceedsPool || wasReclaimed) && slices.ContainsFunc(c.workloads, tookPool) {
			return
		}
		if w.started.IsZero() && (!needsFreeNodes || !slices.ContainsFunc(c.workloads, isBooked)) {
			c.fail("the last job waits\n%s", c.describe())
		}
	})
}

// fitsInOwnPods reports whether a gang fits one flavor with only the GPUs that its queue uses on suitable nodes.
func (c *site) fitsInOwnPods(w *workload) bool {
	onNode := map[string]int64{}
	for id, node := range c.Bound {
		if other := c.of[id]; other.queue == w.queue {
			onNode[node] += other.shape.Request.Get(gpu)
		}
	}
	return c.fitsOneFlavor(w, func(node string) int64 { return onNode[node] })
}

// The team's own jobs use its share, in any pool. Another queue has borrowed the free GPUs.
func TestGuaranteeThatAnUrgentJobGetsTheShareOfItsQueue(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		idle := c.number("nodes in another pool", 0, 2)
		c.nodes(2+idle, 32, gpusPerNode)
		for _, name := range []string{"team", "other"} {
			spec := queue.Spec{Name: name, Backfill: true, Deserved: gpusOf(gpusPerNode)}
			if name == "team" && c.chance("limited", 1) {
				spec.Capability = spec.Deserved
			}
			if c.chance("notice", 1) {
				spec.Notice = new(5 * time.Minute)
			}
			c.queues(spec)
		}
		node := c.number("node of the own jobs", 1, 1+idle)
		c.create(onePod("", "team", 1, 0, fmt.Sprint("n", node)), c.number("own jobs", 1, gpusPerNode))
		c.create(onePod("", "other", 1, 0, "n0", "n1"), 2*gpusPerNode)
		c.settle()
		urgent := onePod("", "team", int64(c.number("gpus", 1, gpusPerNode)), 0, "n0", "n1")
		urgent.priority = 1
		w := c.create(urgent, 1)
		if node > 1 && c.Queues["team"].Capability == nil { // The own jobs would restart at once.
			if c.settle(); slices.ContainsFunc(c.workloads, func(o *workload) bool { return o.queue == "team" && o.created > 1 }) {
				c.fail("a job of the team was evicted\n%s", c.describe())
			}
			return
		}
		if c.run(6 * time.Minute); c.running(w) == 0 {
			c.fail("the urgent job waits\n%s", c.describe())
		}
		if c.settle(); w.created > 1 || c.used("other", func(*workload) bool { return true }) < gpusPerNode {
			c.fail("a queue has lost its share\n%s", c.describe())
		}
	})
}

// A job arrives within its static share, apart from lower priorities on its nodes. If pods are evicted for it, it keeps their capacity.
func TestGuaranteeThatNoEvictionIsInVain(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newBusySite(rt)
		job := c.job(3, gpusPerNode, 0)
		job.priority = int64(c.number("priority", 0, 1))
		counts := func(w *workload) bool {
			return w.queue != job.queue || job.priority == 0 || c.runsOutside(w, &job)
		}
		all, needs := c.staticShare(""), map[string]int64{}
		for _, name := range []string{job.queue, job.queue[:2]} {
			needs[name] = c.used(name, counts) + job.minimumGPUs()
		}
		isWithinShareOf := func(gpus int64) bool {
			return needs[job.queue]*all <= c.staticShare(job.queue)*gpus && needs[job.queue[:2]]*all <= c.staticShare(job.queue[:2])*gpus
		}
		if !isWithinShareOf(all) {
			return
		}
		w, reasons, before := c.addCopy(job), c.recordEvictionReasons(), c.describe()
		c.settle()
		// After the job has started, its queue can borrow the rest of the victims' capacity, which makes the job a possible victim.
		if w.created > w.replicas && c.used(job.queue, counts)+job.minimumGPUs() > c.staticShare(job.queue) {
			return
		}
		// The evictions can free nodes outside the pool of the job, which lowers the shares of that pool.
		if strings.Contains(reasons.String(), w.name) && c.running(w) == 0 && isWithinShareOf(all-c.freeOutside(w)) {
			c.fail("pods were evicted in vain for %+v\nbefore:\n%safter:\n%s", *w, before, c.describe())
		}
	})
}

// recordEvictionReasons collects the reasons of all later evictions, which name the preemptors.
func (c *site) recordEvictionReasons() *strings.Builder {
	reasons, observe := &strings.Builder{}, c.Observe
	c.Observe = func(e core.Stamped, out []core.Decision) {
		observe(e, out)
		for _, d := range out {
			if evict, is := d.(core.Evict); is {
				c.t.Logf("%s: %s", evict.Pod, evict.Reason)
				fmt.Fprintln(reasons, evict.Reason)
			}
		}
	}
	return reasons
}

// runsOutside reports whether a workload runs on a node that a job cannot use.
func (c *site) runsOutside(w, job *workload) bool {
	return slices.ContainsFunc(c.pods(w, true), func(id gang.PodID) bool { return !c.accepts(job, c.Bound[id]) })
}

// freeOutside returns the free GPUs of the nodes that a workload cannot use.
func (c *site) freeOutside(w *workload) (gpus int64) {
	for node := range c.Nodes {
		if !c.accepts(w, node) {
			gpus += gpusPerNode
		}
	}
	for id, node := range c.Bound {
		if !c.accepts(w, node) {
			gpus -= c.of[id].shape.Request.Get(gpu)
		}
	}
	return gpus
}

// The queue that deserves the cluster arrives while a borrower preempts its own job.
func TestGuaranteeThatABetterClaimAwaitsOnlyOneNotice(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		nodes, notice := c.number("nodes", 1, 3), 5*time.Minute
		c.nodes(nodes, 32, gpusPerNode)
		all := nodes * gpusPerNode
		c.queues(queue.Spec{Name: queue.Root, Notice: &notice}, queue.Spec{Name: "borrower", Backfill: true},
			queue.Spec{Name: "owner", Backfill: true, Deserved: gpusOf(int64(all))})
		submit := func(of string, pods int, priority int64) *workload {
			return c.create(workload{queue: of, minimum: pods, replicas: pods, shape: withGPUs(1, 1), priority: priority}, 1)
		}
		submit("borrower", all, 0)
		submit("borrower", c.number("preemptor", 1, all), 1)
		owner := submit("owner", c.number("owner", 1, all), 0)
		if c.run(notice); c.running(owner) == 0 {
			c.fail("the owner waits\n%s", c.describe())
		}
		c.wantEvictions(all)
	})
}

// The victim alone frees enough for the preemptor, so the other GPUs of its node stay available.
func TestGuaranteeThatANoticeBlocksNoFreeCapacity(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		c.nodes(1, 32, 8)
		c.queues(queue.Spec{Name: "owner", Backfill: true, Deserved: gpusOf(8)}, queue.Spec{Name: "borrower", Notice: new(5 * time.Minute)})
		victim := c.number("victim", 5, 7)
		c.create(onePod("", "borrower", int64(victim), 0), 1)
		c.create(onePod("", "owner", int64(c.number("preemptor", 9-victim, victim)), 0), 1)
		c.create(onePod("", "owner", int64(c.number("small", 1, 8-victim)), 0), 1)
		c.want(1, 0, 1)
		c.run(5 * time.Minute)
		c.want(0, 1, 1)
	})
}

func TestAnUnusedGuaranteeDoesNotBlockADeservedFlavor(t *testing.T) {
	for deservedInB, want := range map[int64][]int{0: {3, 0, 2}, 3: {3, 0, 2}, 4: {4, 7, 0}} {
		s := newFleet(t, "a", "a", "b")
		s.queues(queue.Spec{Name: "owner", Deserved: gpusIn("a", 8)}, queue.Spec{Name: "other", Backfill: true},
			queue.Spec{Name: "idle", Guarantee: resource.Vector{}.With(gpu, 1)})
		if deservedInB > 0 {
			s.queues(queue.Spec{Name: "other", Backfill: true, Deserved: gpusIn("b", deservedInB)})
		}
		s.submit(workload{name: "in-b", queue: "other", replicas: 4, shape: onNodes(withGPUs(1, 1), "n2")})
		s.submit(workload{name: "in-a", queue: "other", replicas: 7, shape: onNodes(withGPUs(1, 1), "n0", "n1")})
		s.submit(workload{name: "owed", queue: "owner", minimum: 2, replicas: 2, shape: withGPUs(1, 4), flavors: []string{"a"}})
		s.run(time.Hour)
		s.want(want...)
	}
}

// The victim leaves its queue's guarantee unused, so a job on another node must end too.
func TestAReclaimMakesUpForTheGuaranteeOfItsVictim(t *testing.T) {
	for _, flavors := range [][]string{{"a", "a"}, {"a", "b"}} {
		s := newFleet(t, flavors...)
		s.queues(queue.Spec{Name: "guaranteed", Guarantee: resource.Vector{}.With(gpu, 1)}, queue.Spec{Name: "other"},
			queue.Spec{Name: "team", Deserved: gpusOf(4)})
		s.submit(onePod("victim", "guaranteed", 4, 0, "n0"))
		s.submit(onePod("elsewhere", "other", 4, 0, "n1"))
		s.submit(onePod("owed", "team", 4, 0, "n0"))
		s.want(0, 0, 1)
	}
}

func TestAGangThatANewNodeCanTakeGoesBeforeElasticPods(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 2)
	s.queues(queue.Spec{Name: "elastic"}, queue.Spec{Name: "owner", Deserved: gpusOf(4)})
	s.submit(workload{name: "grows", queue: "elastic", minimum: 1, replicas: 6, shape: withGPUs(1, 1)})
	s.submit(onePod("no-gpus", "owner", 0, 0))
	s.submit(onePod("large", "owner", 4, 0))
	s.nodes(1, 16, 4)
	s.wantEvictions(0)
	s.want(2, 1, 1)
}

func TestAGangLearnsThatAPromiseBarsItsVictims(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(2, 16, 4)
	s.submit(workload{name: "elastic", minimum: 1, replicas: 2, shape: withGPUs(1, 4), runtime: time.Hour})
	s.submit(workload{name: "promised", minimum: 2, replicas: 2, shape: withGPUs(1, 4)})
	w := s.submit(onePod("later", "", 4, 48*time.Hour, "n1"))
	s.want(2, 0, 0)
	s.wantMessage(w, "a job that goes first needs the nodes")
}

func TestANewShareIsReclaimedWithoutAPause(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 4)
	s.queues(queue.Spec{Name: "borrower", NotReclaimable: true}, queue.Spec{Name: "owner", Deserved: gpusOf(4)})
	s.submit(onePod("victim", "borrower", 4, 0))
	s.submit(onePod("owed", "owner", 4, 0))
	s.run(5 * time.Second)
	s.queues(queue.Spec{Name: "borrower"})
	s.run(5 * time.Second)
	s.want(0, 1)
}

// The booking needs free capacity in both flavors, so it waits for a job that the urgent job could preempt.
func TestAnUrgentJobPassesABookingForMinResources(t *testing.T) {
	s := newFleet(t, "a", "b")
	s.queues(queue.Spec{Name: "x", Backfill: true}, queue.Spec{Name: "y", Backfill: true, Deserved: gpusOf(2)})
	s.submit(train("runs", "x", 4, "a"))
	booked, urgent := train("booked", "y", 4, "b", "a"), train("urgent", "x", 4, "b")
	booked.minResources, urgent.priority = booked.shape.Request.Scale(6).With(resource.Pods, 0), 1
	s.submit(booked)
	s.submit(urgent)
	s.want(4, 0, 4)
}

// The free quota of the department is booked for a sibling queue.
func TestAnUrgentJobReplacesOwnJobsBesideHeldQuota(t *testing.T) {
	for _, notice := range []time.Duration{0, 5 * time.Minute} {
		s := newSteady(t.Fatalf)
		s.nodes(3, 16, 4)
		s.queues(queue.Spec{Name: "department", Capability: gpusOf(8), Deserved: gpusOf(8)}, queue.Spec{Name: "other", Deserved: gpusOf(4)},
			queue.Spec{Name: "team", Parent: "department", Backfill: true, Notice: &notice},
			queue.Spec{Name: "sibling", Parent: "department", Backfill: true, Deserved: gpusOf(4)})
		s.submit(onePod("blocker", "other", 2, 0, "n2"))
		for i := range 3 {
			s.submit(onePod(fmt.Sprint("own", i), "team", 1, 0, "n0"))
		}
		s.submit(onePod("booked", "sibling", 4, 0, "n2"))
		urgent := onePod("urgent", "team", 3, 0)
		urgent.priority = 1
		w := s.submit(urgent)
		if s.run(10 * time.Minute); s.running(w) == 0 {
			t.Errorf("the urgent job waits\n%s", s.describe())
		}
		s.wantEvictions(2)
	}
}

func TestAnOvertakenGangLearnsThatTheFreeCapacityIsReserved(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 4)
	urgent := func(w workload) { w.priority = 1; s.submit(w) }
	urgent(onePod("short", "", 2, 10*time.Minute))
	urgent(onePod("long", "", 2, 10*time.Hour))
	w := s.submit(onePod("overtaken", "", 2, 0))
	urgent(onePod("large", "", 4, 0))
	s.run(time.Hour)
	s.want(0, 1, 0, 0)
	s.wantMessage(w, "The free capacity is reserved")
}

func TestAnElasticGangReclaimsAllThatItCanInOneNoticePeriod(t *testing.T) {
	for evictable := 1; evictable < 14; evictable++ {
		s := newSteady(t.Fatalf)
		s.nodes(1, 64, 16)
		s.queues(queue.Spec{Name: "borrower", Notice: new(5 * time.Minute)}, queue.Spec{Name: "owner", Deserved: gpusOf(16)})
		s.submit(workload{name: "victim", queue: "borrower", minimum: 15 - evictable, replicas: 15, shape: withGPUs(1, 1)})
		s.submit(workload{name: "grows", queue: "owner", minimum: 1, replicas: 16, shape: withGPUs(1, 1)})
		s.run(6 * time.Minute)
		s.want(15-evictable, 1+evictable)
	}
}

func TestARestartKeepsTheNoticesForAGrowingGang(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 16, 8)
	s.queues(queue.Spec{Name: "borrower", Notice: new(5 * time.Minute)}, queue.Spec{Name: "owner"})
	s.submit(workload{name: "victim", queue: "borrower", minimum: 1, replicas: 7, shape: withGPUs(1, 1)})
	s.submit(workload{name: "grows", queue: "owner", minimum: 1, replicas: 8, shape: withGPUs(1, 1)})
	for range 3 {
		s.Restart()
		s.run(100 * time.Second)
	}
	if s.want(4, 4); s.notices != 3 {
		t.Errorf("got %d notices, want 3", s.notices)
	}
}
