package core_test

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

// newSiteWithPolicies is like newSite, with limits, turns, past usage and budgets. It fails as soon as a limit is exceeded.
func newSiteWithPolicies(t *rapid.T) *site {
	c, spent := newSite(t), map[string]float64{}
	for _, name := range slices.Sorted(maps.Keys(c.Queues)) {
		spec := c.Queues[name]
		if c.chance("max running", 1) {
			spec.MaxRunning = int64(c.number("running", 1, 4))
		}
		if c.chance("max per user", 1) {
			spec.MaxPerUser = gpusOf(int64(c.number("per user", 2, 10)))
		}
		if c.chance("half-life", 2) {
			spec.UsageHalfLife = time.Hour
		}
		spec.UserTurns, spec.Budget, spent[name] = new(c.chance("turns", 1)), 100, float64(c.number("spent", 0, 2)*50)
		t.Logf("queue %s: max running %d, per user %v, turns %t, half-life %s, spent %g",
			name, spec.MaxRunning, spec.MaxPerUser, *spec.UserTurns, spec.UsageHalfLife, spent[name])
		c.SetQueue(spec)
	}
	c.SetHours(spent)
	c.constrain = func(w *workload) {
		w.user = rapid.SampledFrom([]string{"ann", "ann", "bob", ""}).Draw(t, "user")
		t.Logf("user %q", w.user)
	}
	observe := c.Observe
	c.Observe = func(e core.Stamped, out []core.Decision) {
		observe(e, out)
		for name, spec := range c.Queues {
			gangs, gpus := c.usageUnder(name, func(*workload) bool { return true })
			limit, isLimited := spec.MaxPerUser.Get(gpu)
			if spec.MaxRunning > 0 && gangs > spec.MaxRunning || isLimited && max(gpus["ann"], gpus["bob"], gpus[""]) > limit {
				c.fail("queue %s runs %d gangs, with the GPUs %v\n%s", name, gangs, gpus, c.describe())
			}
		}
	}
	return c
}

// usageUnder counts the gangs of a queue and its descendants that have bound pods, and the GPUs of each user.
func (c *site) usageUnder(name string, counts func(*workload) bool) (gangs int64, gpus map[string]int64) {
	seen, gpus := map[gang.ID]bool{}, map[string]int64{}
	for id := range c.Bound {
		if w := c.of[id]; strings.HasPrefix(w.queue, name) && counts(w) && !c.Dying[id] {
			seen[c.Members[id].Gang] = true
			gpus[w.user] += w.shape.Request.Get(gpu)
		}
	}
	return int64(len(seen)), gpus
}

// fitsCaps reports whether a gang is within all limits on jobs and users, beside the workloads that stay. A gang of one
// minute ends before all bookings.
func (c *site) fitsCaps(w *workload, stays func(*workload) bool) bool {
	for name, spec := range c.Queues {
		if !strings.HasPrefix(w.queue, name) {
			continue
		}
		gangs, gpus := c.usageUnder(name, stays)
		for id := range c.Machine.Booked() {
			if i := slices.IndexFunc(c.workloads, func(o *workload) bool { return o.id() == id }); i >= 0 && c.workloads[i] != w {
				if other := c.workloads[i]; strings.HasPrefix(other.queue, name) && stays(other) && w.runtime > time.Minute {
					gangs++
					gpus[other.user] += other.minimumGPUs()
				}
			}
		}
		limit, isLimited := spec.MaxPerUser.Get(gpu)
		if spec.MaxRunning > 0 && gangs >= spec.MaxRunning || isLimited && gpus[w.user]+w.minimumGPUs() > limit {
			return false
		}
	}
	return true
}

func TestGuaranteeOfBackfillWithPolicies(t *testing.T) { checkBackfill(t, newSiteWithPolicies) }
func TestGuaranteeOfAStartWithPolicies(t *testing.T)   { checkStart(t, newSiteWithPolicies) }
func TestGuaranteeThatEvictionsEndWithPolicies(t *testing.T) {
	checkThatEvictionsEnd(t, newSiteWithPolicies)
}
func TestGuaranteeOfPromisesWithPolicies(t *testing.T) { checkPromises(t, newSiteWithPolicies) }
func TestWhatIfAgreesWithASubmissionWithPolicies(t *testing.T) {
	checkWhatIf(t, newSiteWithPolicies)
}

func jobOfUser(user string, gpus int64, runtime time.Duration) workload {
	w := onePod("", "team", gpus, runtime)
	w.user = user
	return w
}

func TestOneUsersBacklogDoesNotBlockAColleague(t *testing.T) {
	for name, spec := range map[string]queue.Spec{
		"turns": {UserTurns: new(true)}, "a limit": {MaxPerUser: gpusOf(6)}, "turns under a limit": {UserTurns: new(true), MaxRunning: 3},
	} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, restarts), func(t *testing.T) {
				c := &site{steady: newSteady(t.Fatalf)}
				c.NoLog, spec.Name, spec.Backfill = true, "team", !restarts
				c.nodes(1, 32, 8)
				c.queues(spec)
				for range 500 {
					c.addCopy(jobOfUser("ann", 2, 10*time.Minute))
				}
				c.run(time.Minute)
				w := c.addCopy(jobOfUser("bob", 2, 10*time.Minute))
				if c.run(time.Second); restarts {
					c.Restart()
				}
				if c.run(10 * time.Minute); w.started.IsZero() {
					t.Errorf("the colleague waits\n%s", c.describe())
				}
			})
		}
	}
}

func TestUsersWithBacklogsGetEqualNumbersOfStarts(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		c.NoLog = true
		c.nodes(1, 32, int64(c.number("GPUs", 1, 8)))
		c.queues(queue.Spec{Name: "team", Backfill: c.chance("backfill", 1), UserTurns: new(true)})
		c.submit(jobOfUser("", c.Nodes["n0"].Allocatable.Get(gpu), 10*time.Minute))
		starts := map[string]int{}
		for i := range c.number("users", 2, 4) {
			starts[fmt.Sprint("user ", i)] = 0
			c.create(jobOfUser(fmt.Sprint("user ", i), 1, 10*time.Minute), 20)
		}
		c.run(45 * time.Minute)
		for _, w := range c.workloads[1:] {
			if !w.started.IsZero() {
				starts[w.user]++
			}
		}
		if counts := slices.Collect(maps.Values(starts)); slices.Max(counts) == 0 || slices.Max(counts)-slices.Min(counts) > 1 {
			c.fail("got the starts %v", starts)
		}
	})
}

func TestLimitsAreExplained(t *testing.T) {
	c := &site{steady: newSteady(t.Fatalf)}
	c.nodes(2, 32, 8)
	c.queues(queue.Spec{Name: "team", Backfill: true, MaxRunning: 2, MaxPerUser: gpusOf(4)})
	submit := func(user string, gpus int64) *workload {
		w := c.addCopy(jobOfUser(user, gpus, time.Hour))
		c.run(time.Minute)
		return w
	}
	submit("ann", 3)
	c.wantMessage(submit("ann", 5), "each user of queue team may have at most 4")
	second := submit("ann", 2)
	c.wantMessage(second, "ann has 3 GPUs")
	c.wantMessage(submit("ann", 1), "An earlier job of the user waits")
	if share := c.Machine.QueueRecords()[1].FairShare.Get(gpu); share != 4 {
		t.Errorf("a user at the limit has raised the fair share to %d", share)
	}
	running := submit("bob", 1)
	for gpus, want := range map[int64]gang.Code{3: gang.Reserved, 4: gang.AtLimit} {
		growth := gang.Gang{ID: "supposed/default/", Owner: gang.Object{Namespace: "default"}, Queue: "team", Created: c.Now, AddsTo: running.id()}
		growth.Roles = []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: withGPUs(1, gpus)}}
		if got := c.Machine.WhatIf(growth, 0).Verdict; got.Code != want {
			t.Errorf("a running job grows by %d GPUs: got %s", gpus, got)
		}
	}
	c.wantMessage(submit("eve", 1), "runs at most 2 jobs at once")
	c.wantMessage(second, "runs at most 2 jobs at once")
	c.wantMessage(second, "It is also waiting for a limit: each user of queue team may have at most 4 GPUs")
	c.want(1, 0, 0, 0, 1, 0)
	c.run(time.Hour)
	c.wantMessage(second, "running")
}

// Each gang needs the whole cluster, so no share decides, and only the past usage orders the queues.
func TestQueuesGetGPUHoursByWeightOverAMonth(t *testing.T) {
	for _, c := range []struct {
		weights  [2]int64
		runtimes [2]time.Duration
	}{
		{[2]int64{3, 1}, [2]time.Duration{4 * time.Hour, 4 * time.Hour}},
		{[2]int64{1, 1}, [2]time.Duration{8 * time.Hour, time.Hour}},
		{[2]int64{1, 2}, [2]time.Duration{6 * time.Hour, 2 * time.Hour}},
	} {
		s := &site{steady: newSteady(t.Fatalf)}
		s.NoLog = true
		s.nodes(2, 32, 8)
		for i, weight := range c.weights {
			s.queues(queue.Spec{Name: fmt.Sprint("q", i), Weight: weight, Backfill: true, UsageHalfLife: 7 * 24 * time.Hour})
		}
		var hours [2]float64
		for hour := range 30 * 24 {
			s.workloads = slices.DeleteFunc(s.workloads, func(w *workload) bool { return w.replicas == 0 })
			for i, runtime := range c.runtimes {
				w := workload{name: fmt.Sprint("w", i, "-", hour), queue: fmt.Sprint("q", i), minimum: 2, replicas: 2, shape: withGPUs(1, 8), runtime: runtime}
				if waiting := slices.DeleteFunc(slices.Clone(s.workloads), func(o *workload) bool { return o.queue != w.queue }); len(waiting) < 3 {
					s.add(w)
				}
			}
			if s.run(30 * time.Minute); hour%100 == 99 {
				s.Restart()
			}
			for _, w := range s.workloads {
				hours[w.queue[1]-'0'] += float64(s.running(w))
			}
			s.run(30 * time.Minute)
		}
		got, want := hours[0]/(hours[0]+hours[1]), float64(c.weights[0])/float64(c.weights[0]+c.weights[1])
		if t.Logf("%+v: the first queue gets %.3f", c, got); math.Abs(got-want) > 0.05*min(want, 1-want) || len(s.evictions) > 0 {
			t.Errorf("%+v: got %.3f and %d evictions, want %.3f", c, got, len(s.evictions), want)
		}
	}
}

func TestAQueueThatIsCreatedAgainHasNoPast(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 32, 8)
	spec := queue.Spec{Name: "team", Backfill: true, UsageHalfLife: time.Hour}
	s.queues(spec, queue.Spec{Name: "other", UsageHalfLife: time.Hour})
	s.submit(onePod("job", "team", 8, time.Hour))
	s.run(time.Hour)
	past := func() int64 { return s.Machine.QueueRecords()[2].PastUsage.Get(gpu) }
	if s.Restart(); past() != 4 {
		t.Errorf("after one half-life with 8 GPUs, the past usage is %d", past())
	}
	s.RemoveQueue("team")
	if s.queues(spec); past() != 0 {
		t.Errorf("the new queue has the past usage %d", past())
	}
}

func TestAQueueOverItsBudgetGoesLastAndKeepsItsJobs(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 32, 8)
	s.queues(queue.Spec{Name: "spent", Backfill: true, Budget: 100, Priority: 1}, queue.Spec{Name: "other", Backfill: true})
	s.submit(onePod("running", "spent", 8, time.Hour))
	next := s.submit(onePod("next", "spent", 8, time.Hour))
	s.SetHours(map[string]float64{"spent": 100})
	s.submit(onePod("later", "other", 8, time.Hour))
	s.Restart()
	s.wantMessage(next, "has used its 100 GPU hours")
	s.want(1, 0, 0)
	s.wantEvictions(0)
	s.want(0, 0, 1)
	s.wantEvictions(0)
	s.want(0, 1, 0)
}

func TestAQueueOverItsBudgetDoesNotGoFirstWithTheShareOfItsParent(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 32, 8)
	s.queues(queue.Spec{Name: "research", Deserved: gpusOf(16)}, queue.Spec{Name: "other", Backfill: true, Deserved: gpusOf(8)},
		queue.Spec{Name: "spent", Parent: "research", Backfill: true, Deserved: gpusOf(8), Budget: 100},
		queue.Spec{Name: "idle", Parent: "research", Backfill: true, Deserved: gpusOf(8)})
	s.submit(onePod("own", "spent", 8, 9*time.Hour))
	s.submit(onePod("borrowed", "spent", 8, time.Hour))
	s.submit(onePod("others", "other", 8, 9*time.Hour))
	s.SetHours(map[string]float64{"spent": 100})
	next, later := s.submit(onePod("next", "spent", 8, time.Hour)), s.submit(onePod("later", "other", 8, time.Hour))
	s.run(4 * time.Hour)
	if s.wantEvictions(0); later.started.IsZero() || !next.started.After(later.started) {
		t.Errorf("the queue over its budget starts at %s, and the other queue at %s", next.started, later.started)
	}
}

func TestPastUsageFollowsTheWeightsUnderACapability(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(8, 32, 8)
	s.SetQueue(queue.Spec{Name: "team", Weight: 9, Backfill: true, Capability: gpusOf(8)})
	jobs := map[string][]*workload{}
	for name, weight := range map[string]int64{"a": 3, "b": 1} {
		s.SetQueue(queue.Spec{Name: name, Parent: "team", Weight: weight, Backfill: true, UsageHalfLife: 7 * 24 * time.Hour})
	}
	for i := range 80 {
		name := []string{"a", "b"}[i%2]
		jobs[name] = append(jobs[name], s.submit(onePod(fmt.Sprint(name, i), name, 8, time.Hour)))
	}
	s.run(40 * time.Hour)
	started := len(slices.DeleteFunc(jobs["a"], func(w *workload) bool { return w.started.IsZero() }))
	if started < 28 || started > 32 {
		t.Errorf("the queue with three quarters of the weight has started %d of 40 jobs", started)
	}
}

func TestARaisedMinimumCountsTowardTheLimitOfItsUser(t *testing.T) {
	c := &site{steady: newSteady(t.Fatalf)}
	c.nodes(2, 32, 4)
	c.queues(queue.Spec{Name: "team", Backfill: true, MaxPerUser: gpusOf(3)})
	w := c.submit(workload{name: "ray", queue: "team", user: "ann", minimum: 3, replicas: 3, shape: withGPUs(1, 1)})
	c.submit(workload{name: "elastic", queue: "team", user: "bob", minimum: 1, replicas: 2, shape: withGPUs(1, 1)})
	c.raise(w, 1)
	c.run(time.Minute)
	c.want(3, 2)
}

func TestAUsersWaitingJobGoesBeforeTheirOptionalMembers(t *testing.T) {
	for gpus, want := range map[int64][]int{2: {1, 1}, 3: {3, 0}} {
		c := newWindowSite(t, 1)
		c.queues(queue.Spec{Name: "team", Backfill: true, MaxPerUser: gpusOf(3)})
		c.submit(workload{name: "array", queue: "team", minimum: 1, replicas: 3, shape: withGPUs(1, 1)})
		c.submit(onePod("waiter", "team", gpus, 0))
		for _, pod := range []string{"array-003", "array-002"} {
			c.End(pod, core.Succeeded)
			c.run(time.Minute)
		}
		c.want(want...)
	}
}

func TestALimitNamesTheWorkloadsWithoutAUser(t *testing.T) {
	c := &site{steady: newSteady(t.Fatalf)}
	c.nodes(1, 32, 8)
	c.queues(queue.Spec{Name: "team", MaxPerUser: gpusOf(4)})
	c.submit(onePod("first", "team", 3, 0))
	c.wantMessage(c.submit(onePod("second", "team", 3, 0)), "and unrecorded users have 3 GPUs")
}

func TestAUsersLaterJobsInAnyQueueUnderTheLimitLeaveRoomForTheFirst(t *testing.T) {
	for _, stream := range []string{"a", "b", "nested"} {
		for _, backfill := range []bool{false, true} {
			c := &site{steady: newSteady(t.Fatalf)}
			c.nodes(4, 32, 8)
			c.queues(queue.Spec{Name: "lab", MaxPerUser: gpusOf(6)}, queue.Spec{Name: "a", Parent: "lab", Backfill: backfill},
				queue.Spec{Name: "b", Parent: "lab", Backfill: backfill}, queue.Spec{Name: "c", Parent: "lab"},
				queue.Spec{Name: "nested", Parent: "c", Backfill: backfill})
			submit := func(user, name string, gpus int64, minutes time.Duration) *workload {
				w := jobOfUser(user, gpus, minutes*time.Minute)
				w.queue = name
				added := c.addCopy(w)
				c.run(time.Second)
				return added
			}
			for _, minutes := range []time.Duration{6, 8, 10} {
				submit("ann", stream, 2, minutes)
			}
			big := submit("ann", "a", 6, 5)
			for range 20 {
				submit("ann", stream, 2, 7)
			}
			colleague := submit("bob", stream, 2, 7)
			if c.run(11 * time.Minute); big.started.IsZero() || colleague.started.IsZero() {
				t.Errorf("with later jobs in queue %s, the large job or the colleague waits\n%s", stream, c.describe())
			}
		}
	}
}

func TestDeletingAUsersFirstJobReleasesTheirJobsInOtherQueues(t *testing.T) {
	c := &site{steady: newSteady(t.Fatalf)}
	c.nodes(4, 32, 8)
	c.queues(queue.Spec{Name: "lab", MaxPerUser: gpusOf(6)}, queue.Spec{Name: "a", Parent: "lab"}, queue.Spec{Name: "b", Parent: "lab"})
	c.submit(onePod("running", "b", 2, 0))
	big := c.submit(onePod("big", "a", 6, 0))
	later := c.submit(onePod("later", "b", 2, 0))
	c.wantMessage(later, "An earlier job of the user waits")
	c.finish(big)
	c.wantMessage(later, "running")
}

func TestARunningJobReportsThatItsQueueBorrows(t *testing.T) {
	c := &site{steady: newSteady(t.Fatalf)}
	c.nodes(1, 32, 8)
	c.queues(queue.Spec{Name: "day", Deserved: gpusOf(4)}, queue.Spec{Name: "night", Deserved: gpusOf(4)})
	first := c.submit(onePod("first", "night", 4, 0))
	c.run(time.Minute)
	if r, _ := c.Machine.Record(first.id()); len(r.Verdict.Describe().Evidence) > 0 {
		t.Errorf("within the share, got %s", r.Verdict)
	}
	c.submit(onePod("second", "night", 2, 0))
	c.run(time.Minute)
	c.wantMessage(first, "Queue night uses 6 GPUs and has a static share of 4 GPUs, so this job can be evicted")
}
