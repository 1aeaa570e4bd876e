package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// These properties are the guarantees of docs/concepts/guarantees.md.

func TestGuaranteeOfBackfill(t *testing.T) { checkBackfill(t, newSite) }

// All other jobs run for days, so a job of one minute cannot delay any of them.
func checkBackfill(t *testing.T, draw func(*rapid.T) *site) {
	rapid.Check(t, func(rt *rapid.T) {
		c := draw(rt).withFlavorShares()
		for range c.number("jobs", 2, 6) {
			c.create(c.anyJob(48*time.Hour), c.backlog())
		}
		for range 3 {
			c.settle()
			short := c.job(2, 2, time.Minute)
			if short.user = "newcomer"; !c.fits(&short, func(*workload) bool { return true }) {
				continue
			}
			w := c.addCopy(short)
			if c.run(20 * time.Second); w.started.IsZero() {
				c.fail("%+v fits, delays no other job, and waits\n%s", *w, c.describe())
			}
		}
	})
}

// A gang is booked on all nodes, and leaves CPUs on each of them. Long jobs of any queue arrive one by one.
func TestGuaranteeThatSpareCapacityIsUsed(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		nodes, cores, size := c.number("nodes", 2, 5), c.number("CPUs of the gang", 4, 24), c.number("CPUs of a job", 1, 8)
		c.nodes(nodes, 32, 8)
		c.queues(queue.Spec{Name: "team", Backfill: true, Deserved: gpusOf(int64(8 * nodes))}, queue.Spec{Name: "other", Backfill: true})
		c.submit(onePod("blocker", "team", 8, 10*time.Minute, "n0"))
		w := c.submit(workload{name: "gang", queue: "team", minimum: nodes, replicas: nodes, shape: withGPUs(int64(cores), 8), runtime: time.Hour})
		job := workload{queue: rapid.SampledFrom([]string{"team", "other"}).Draw(rt, "queue"), shape: withGPUs(int64(size), 0), runtime: 72 * time.Hour}
		for left := nodes * ((32 - cores) / size); left > 0; left -= job.replicas {
			job.replicas = c.number("pods", 1, min(left, 6))
			job.minimum = job.replicas * c.number("is a gang", 0, 1)
			last := c.addCopy(job)
			if c.run(2 * time.Second); c.running(last) < job.replicas {
				c.fail("%s fits beside the booking, and waits\n%s", last.name, c.describe())
			}
		}
		if c.run(11 * time.Minute); w.started.IsZero() {
			c.fail("the gang is delayed needlessly\n%s", c.describe())
		}
	})
}

// More pods than reclaim.atOnce wait for notices in one pool. Then an urgent job needs the other pool, whose pods have no notice.
func TestGuaranteeThatNoticesBlockNoOtherPreemption(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf, func(o *core.Options) { o.Reclaim.AtOnce = 3 }), t: rt}
		c.nodes(2, 32, 8)
		c.queues(queue.Spec{Name: "team", Backfill: true, Deserved: gpusOf(16)}, queue.Spec{Name: "other", Backfill: true, Deserved: gpusOf(0)},
			queue.Spec{Name: "borrower", Backfill: true, Deserved: gpusOf(0), Notice: new(5 * time.Minute)})
		c.submit(workload{name: "lent", queue: "borrower", replicas: 8, shape: onNodes(withGPUs(1, 1), "n0")})
		urgent := onePod("urgent", rapid.SampledFrom([]string{"team", "other"}).Draw(rt, "queue"), 8, time.Hour, "n1")
		c.submit(onePod("low", urgent.queue, 8, 0, "n1"))
		sweep := c.submit(workload{name: "sweep", queue: "team", replicas: c.number("pods", 3, 6), shape: onNodes(withGPUs(1, 1), "n0")})
		c.run(10 * time.Second)
		if urgent.priority = 1; c.notices != 3 {
			c.fail("%d pods have a notice, although atOnce is 3\n%s", c.notices, c.describe())
		}
		w := c.submit(urgent)
		if c.run(time.Minute); w.started.IsZero() || c.running(sweep) > 0 {
			c.fail("the urgent job waits for unrelated notices\n%s", c.describe())
		}
	})
}

// A queue that deserves no GPUs has borrowed the cluster. A team's first jobs exceed the team's share.
func TestGuaranteeOfReclaim(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newSite(rt)
		small := c.job(2, 1, time.Hour)
		all := gpusPerNode * len(c.Nodes)
		share := c.number("share", 2, all/2)
		c.queues(queue.Spec{Name: "team", Backfill: true, Deserved: gpusOf(int64(share))},
			queue.Spec{Name: "borrower", Backfill: true, Deserved: gpusOf(int64(all - share)), Notice: c.Queues["q0"].Notice})
		minimum := 0
		if len(c.flavors) == 1 { // A gang cannot fill several flavors.
			minimum = c.number("minimum", 0, all/2)
		}
		c.create(workload{
			queue: "borrower", minimum: minimum, replicas: all, shape: withGPUs(1, 1), priority: int64(c.number("priority", 0, 1)),
		}, 1)
		for range c.number("large jobs", 1, 3) {
			large := c.job(1, 1, time.Hour)
			large.queue, large.minimum = "team", c.number("large", share+1, all)
			large.replicas = large.minimum
			c.create(large, c.backlog())
		}
		small.queue = "team"
		unguaranteed := int64(all) - c.committed("", nil)
		if !c.fits(&small, func(*workload) bool { return false }) || int64(small.minimum*all) > unguaranteed*int64(share) {
			return
		}
		w := c.create(small, 1)
		if c.run(10 * time.Minute); w.started.IsZero() {
			c.fail("the last job is within its share, and waits\n%s", c.describe())
		}
	})
}

// Each of two queues deserves half of both flavors, and fills one. The team's earlier jobs wait for the flavor that it fills.
func TestGuaranteeOfReclaimInAnyFlavor(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newFleet(t, "a", "a", "b", "b"), t: rt}
		c.fail, c.NoLog = rt.Fatalf, true
		half := slices.Concat(gpusIn("a", 4), gpusIn("b", 4))
		c.queues(queue.Spec{Name: "team", Backfill: true, Deserved: half}, queue.Spec{Name: "other", Backfill: true, Deserved: half})
		submit := func(name string, gpus, copies int, flavors ...string) *workload {
			w := train("", name, gpus, flavors...)
			w.runtime = 48 * time.Hour
			return c.create(w, copies)
		}
		submit("team", 8, 1, "a")
		submit("other", 1, 8, "b")
		accepted := rapid.SampledFrom([][]string{nil, {"a", "b"}, {"b", "a"}, {"b"}})
		for range c.number("earlier jobs", 1, 3) {
			if c.chance("too large", 1) {
				submit("team", c.number("gpus", 5, 8), c.number("copies", 1, 3), accepted.Draw(rt, "flavors")...)
			} else {
				submit("team", c.number("gpus", 1, 8), c.number("copies", 1, 3), "a")
			}
		}
		w := submit("team", c.number("gpus", 1, 4), 1, accepted.Draw(rt, "flavors")...)
		if c.run(time.Minute); w.started.IsZero() {
			c.fail("the last job is within its share of a flavor, and waits\n%s", c.describe())
		}
	})
}

// One flavor is busy for days, and small jobs keep arriving in the other one.
func TestGuaranteeOfAStartInAnyFlavor(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newFleet(t, "a", "a", "b", "b"), t: rt}
		c.fail, c.NoLog = rt.Fatalf, true
		team := queue.Spec{Name: "team", Backfill: true, Deserved: gpusOf(10)}
		if c.chance("limited", 1) {
			team.Capability = gpusOf(10)
		}
		c.queues(team)
		owner := "team"
		if c.chance("two queues", 1) {
			owner = "other"
			c.queues(queue.Spec{Name: owner, Backfill: true, Deserved: gpusOf(4)})
		}
		job := func(queue string, gpus int, runtime time.Duration, flavors ...string) workload {
			w := train("", queue, gpus, flavors...)
			w.runtime = runtime
			return w
		}
		c.create(job(owner, 1, 48*time.Hour, "a"), 1)
		var earlier, longer *workload
		if c.chance("an earlier gang waits", 1) {
			earlier = c.create(job(owner, 8, time.Hour, "a"), 1)
		}
		if c.chance("the other flavor is busy at first", 2) {
			longer = c.create(job("team", 1, 96*time.Hour, "b"), 1)
		}
		small := job("team", 1, 5*time.Minute, "b")
		small.undeclared = c.chance("undeclared", 3)
		arrive := func(minutes int) {
			for range minutes {
				c.addCopy(small)
				c.run(time.Minute)
			}
		}
		arrive(6)
		w := c.create(job("team", 8, time.Hour, rapid.SampledFrom([][]string{nil, {"a", "b"}, {"b", "a"}}).Draw(rt, "flavors")...), 1)
		if arrive(2); earlier != nil && c.chance("the earlier gang is deleted", 1) {
			earlier.ends = c.Now
		}
		if arrive(2); longer != nil {
			longer.ends = c.Now
		}
		if isPromised := !c.Machine.Booked()[w.id()].At.IsZero(); isPromised && small.undeclared {
			return // Only a promise can replace a promise.
		}
		if arrive(30); w.started.IsZero() {
			c.fail("the gang starves\n%s", c.describe())
		}
	})
}

// The first gang fits only the large rack, which is busy for days. Small jobs keep arriving in the other rack.
func TestAGangIsBookedInARackThatAnEarlierGangCannotUse(t *testing.T) {
	c := &site{steady: newSteady(t.Fatalf)}
	c.zones("zone", 3)
	inOneRack := func(name string, pods int, gpus int64) *workload {
		w := workload{name: name, minimum: pods, replicas: pods, shape: withGPUs(1, gpus), runtime: time.Hour}
		w.topology = gang.Topology{Levels: []string{"zone"}, Required: true}
		return c.submit(w)
	}
	arrive := func(minutes int) {
		for range minutes {
			c.addCopy(onePod("", "", 1, 5*time.Minute, "n3"))
			c.run(time.Minute)
		}
	}
	c.submit(workload{name: "long", minimum: 3, replicas: 3, shape: onNodes(withGPUs(1, 8), "n0", "n1", "n2"), runtime: 48 * time.Hour})
	inOneRack("first", 3, 8)
	arrive(5)
	w := inOneRack("second", 2, 4)
	if arrive(10); w.started.IsZero() {
		t.Errorf("the gang starves\n%s", c.describe())
	}
}

func TestGuaranteeOfAStart(t *testing.T) { checkStart(t, newSite) }

// Streams of small jobs never end, and jobs for other nodes wait for days.
func checkStart(t *testing.T, draw func(*rapid.T) *site) {
	rapid.Check(t, func(rt *rapid.T) {
		c := draw(rt)
		large := c.job(3, gpusPerNode, time.Hour)
		size := int64(large.minimum) * large.shape.Request.Get(gpu)
		if spec := c.Queues[large.queue]; c.chance("needs the whole capability", 4) {
			spec.Capability = gpusOf(size)
			c.t.Logf("queue %s: capability %v", spec.Name, spec.Capability)
			c.SetQueue(spec)
			c.valid()
		}
		isBorrower := size > c.staticShare(large.queue)
		isRelated := func(w *workload) bool { return strings.HasPrefix(w.queue, large.queue[:2]) }
		for range c.number("unrelated jobs", 0, 3) {
			w := c.anyJob(48 * time.Hour)
			competes := isRelated(&w) || !w.minResources.IsZero()
			for node := range c.Nodes {
				competes = competes || c.accepts(&w, node) && c.accepts(&large, node)
			}
			if !competes {
				c.create(w, 1+c.backlog())
			}
		}
		// Other queues may keep claiming their guarantees from any queue, and their shares from a borrower. A queue can also borrow
		// in a flavor that the large job does not wait for.
		var jobs []workload
		for range c.number("streams", 1, 3) {
			small := c.job(1, 1, time.Duration(c.number("minutes", 5, 11))*time.Minute)
			if small.undeclared = c.chance("undeclared", 2); isRelated(&small) || c.committed(small.queue[:2], nil) > 0 {
				small.queue = large.queue
				for node := range c.Nodes {
					isBorrower = isBorrower || c.accepts(&small, node) && len(c.flavors) > 1 && len(large.flavors) != 1
				}
			}
			jobs = append(jobs, small)
		}
		var streams []*workload
		for _, small := range jobs {
			if isBorrower {
				small.queue = large.queue
			}
			streams = append(streams, c.create(small, 1))
		}
		flow := func() {
			for i, last := range streams {
				if !last.started.IsZero() {
					next := workload{queue: last.queue, minimum: 1, replicas: 1, shape: last.shape, flavors: last.flavors}
					next.runtime, next.undeclared, next.user = last.runtime, last.undeclared, last.user
					c.addCopy(next)
					streams[i] = c.addCopy(next)
				}
			}
			c.run(70 * time.Second)
		}
		for range 6 {
			flow()
		}
		w := c.create(large, 1)
		for deadline := c.Now.Add(3 * time.Hour); w.started.IsZero() && c.fits(w, func(o *workload) bool { return o.runtime > time.Hour }); flow() {
			if c.Now.After(deadline) {
				// A queue can have no share of a small pool. Its earlier jobs there are evicted again and again, so they never end.
				if slices.ContainsFunc(c.workloads, func(o *workload) bool {
					return o.queue == w.queue && o.name < w.name && o.replicas > 0 && o.created > 5*o.replicas && len(o.shape.Affinity)+len(o.flavors) > 0
				}) {
					return
				}
				c.fail("%s starves\n%s", w.name, c.describe())
			}
		}
	})
}

func TestGuaranteeThatEvictionsEnd(t *testing.T) { checkThatEvictionsEnd(t, newSite) }

// CPUs, memory and GPUs can all be scarce, and no workload ends.
func checkThatEvictionsEnd(t *testing.T, draw func(*rapid.T) *site) {
	rapid.Check(t, func(rt *rapid.T) {
		c := draw(rt).withFlavorShares()
		for i := range c.number("workloads", 4, 6) {
			w := c.anyJob(0)
			if i%2 == 0 { // Cycles need two queues that compete.
				w.queue = queue.Default
			}
			if w.priority = int64(c.number("priority", 0, 1)); w.minResources.IsZero() {
				size := rapid.SampledFrom([]gang.Shape{sized(2, 124, 1), sized(1, 62, 2), sized(2, 9, 1), sized(8, 16, 1), sized(2, 96, 0)}).Draw(rt, "size")
				w.shape.Request, w.replicas = size.Request, w.replicas+c.number("replicas", 1, 6)
				w.minimum = min(c.number("minimum", 0, 2), w.minimum)
			}
			c.create(w, 1)
		}
		c.settle()
	})
}

func TestGuaranteeOfPromises(t *testing.T) { checkPromises(t, newSite) }

// Jobs of one priority keep arriving, can raise their minimum, and end within their declared runtimes.
func checkPromises(t *testing.T, draw func(*rapid.T) *site) {
	promises := 0
	rapid.Check(t, func(rt *rapid.T) {
		c := draw(rt).withFlavorShares()
		promised, observe := map[gang.ID]time.Time{}, c.Observe
		c.Observe = func(e core.Stamped, out []core.Decision) {
			observe(e, out)
			for _, d := range out {
				if open, starts := d.(core.OpenLatch); starts {
					delete(promised, open.Gang)
				}
			}
			for id, at := range promised {
				if c.Now.After(at) {
					c.fail("%s still waits at %s, and was promised %s\n%s", id, c.Now, at, c.describe())
				}
			}
		}
		watch := func(d time.Duration) {
			for _, r := range c.Machine.Records() {
				if at, known := promised[r.Gang]; r.Start != nil && !r.Start.At.IsZero() && (!known || r.Start.At.Before(at)) {
					rt.Logf("%s: %s is promised %s", c.Now.Format(time.TimeOnly), r.Gang, r.Start.At.Format(time.TimeOnly))
					promised[r.Gang], promises = r.Start.At, promises+1
				}
			}
			c.run(d)
		}
		for range c.number("jobs", 4, 12) {
			c.create(c.anyJob(time.Duration(c.number("minutes", 2, 40))*time.Minute), c.number("copies", 1, 2))
			watch(time.Duration(c.number("pause", 0, 5)) * time.Minute)
			if w := rapid.SampledFrom(c.workloads).Draw(rt, "job"); !w.spark && c.running(w) > 0 && c.chance("raise", 3) {
				rt.Logf("%s raises its minimum", w.name)
				c.raise(w, 1)
				c.DeliverAll() // A new leader needs the stored raise to keep the promises.
			}
		}
		for i := 0; i < 10 && slices.ContainsFunc(c.workloads, func(w *workload) bool { return !w.ends.IsZero() }); i++ {
			watch(5 * time.Minute)
		}
		c.run(time.Hour)
	})
	if t.Logf("%d promises", promises); enough() && promises == 0 {
		t.Error("no start time was promised")
	}
}

func TestWhatIfAgreesWithASubmission(t *testing.T) { checkWhatIf(t, newSite) }

// The oracle is the outcome of submitting the job. The prediction need not hold if the new demand lets another job go first.
func checkWhatIf(t *testing.T, draw func(*rapid.T) *site) {
	rapid.Check(t, func(rt *rapid.T) {
		c := draw(rt).withFlavorShares()
		for range c.number("jobs", 2, 6) {
			c.create(c.anyJob(48*time.Hour), 1)
		}
		c.settle()
		job := c.job(3, gpusPerNode, time.Duration(c.number("hours", 1, 96))*time.Hour)
		job.priority = int64(c.number("priority", 0, 1))
		f, evictions := c.predict(&job), len(c.evictions)
		before, w, observe, rivals, madeRoom := c.describe(), c.addCopy(job), c.Observe, false, false
		c.Observe = func(e core.Stamped, out []core.Decision) {
			observe(e, out)
			r, _ := c.Machine.Record(w.id())
			makesRoom := r.Verdict.Code == gang.MakingRoom
			madeRoom = madeRoom || makesRoom
			rivals = rivals || w.started.IsZero() && slices.ContainsFunc(out, func(d core.Decision) bool {
				check, preempts := d.(core.CheckPlan)
				release, starts := d.(core.Release)
				if starts && release.Gang != w.id() && c.of[release.Pod].queue != w.queue && madeRoom && !makesRoom {
					return true // A better claim took over the freed capacity.
				}
				return preempts && check.Gang != w.id() || starts && release.Gang != w.id() && len(c.evictions) == evictions
			})
		}
		c.run(7 * time.Minute)
		if starts := f.Verdict.Code == gang.Reserved || f.Evicted != ""; !rivals && starts == w.started.IsZero() {
			c.fail("predicted %q for %+v\nbefore:\n%safter:\n%s", f.Verdict, *w, before, c.describe())
		}
	})
}
