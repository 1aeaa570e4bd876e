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
	"muster.sh/muster/scheduler/window"
)

func (s *steady) addWindow(in, length time.Duration, queues []string, nodes ...string) window.Window {
	w := window.Window{Name: fmt.Sprint("window-", len(s.Windows)), Start: s.Now.Add(in), End: s.Now.Add(in + length), Queues: queues, Lead: time.Hour}
	if len(nodes) > 0 {
		w.Nodes = onNodes(gang.Shape{}, nodes...).Affinity[0]
	}
	s.SetWindows(append(s.Windows, w)...)
	return w
}

func admits(w *window.Window, queue string) bool {
	return slices.ContainsFunc(w.Queues, func(name string) bool { return strings.HasPrefix(queue, name) })
}

// newSiteWithWindows is like newSite, with windows that can overlap. It fails as soon as a pod of another queue is on the nodes of
// an active window, or a window evicts a gang twice.
func newSiteWithWindows(t *rapid.T) *site {
	c := newSite(t)
	for range c.number("windows", 1, 3) {
		var queues []string
		if c.chance("reservation", 1) {
			queues = []string{rapid.SampledFrom(c.leaves).Draw(t, "owner")[:2]}
		}
		in, length := time.Duration(c.number("start", 7, 90))*time.Minute, time.Duration(c.number("length", 5, 60))*time.Minute
		t.Logf("%+v", c.addWindow(in, length, queues, rapid.SampledFrom(c.pools).Draw(t, "nodes")...))
	}
	observe, evicted := c.Observe, map[string]time.Time{}
	c.Observe = func(e core.Stamped, out []core.Decision) {
		observe(e, out)
		for id, node := range c.Bound {
			for i := range c.Windows {
				if w := &c.Windows[i]; !c.Now.Before(w.Start) && c.Now.Before(w.End) && w.Selects(node, nil) && !admits(w, c.of[id].queue) {
					c.fail("%s runs on %s during %s\n%s", id, node, w, c.describe())
				}
			}
		}
		for _, d := range out {
			if set, is := d.(core.SetNotice); is && set.Notice.Whole && strings.Contains(set.Notice.Reason, "window-") {
				key := string(set.Gang) + set.Notice.Reason
				if at, was := evicted[key]; was && at.Before(c.Members[set.Pod].Created) {
					c.fail("evicted twice: %s\n%s", key, c.describe())
				}
				evicted[key] = c.Now
			}
		}
	}
	return c
}

// isOpen reports whether the windows let a workload start on a node within the next minute.
func (c *site) isOpen(w *workload, node string) bool {
	needs := w.runtime + 2*time.Minute
	for name, spec := range c.Queues {
		if spec.Notice != nil && strings.HasPrefix(w.queue, name) {
			needs = w.runtime + 2*time.Minute + *spec.Notice
		}
	}
	return !slices.ContainsFunc(c.Windows, func(in window.Window) bool {
		return in.Applies() && in.Selects(node, nil) && !admits(&in, w.queue) && c.Now.Add(needs).After(in.Start)
	})
}

func TestGuaranteeOfBackfillWithWindows(t *testing.T) { checkBackfill(t, newSiteWithWindows) }
func TestGuaranteeOfAStartWithWindows(t *testing.T)   { checkStart(t, newSiteWithWindows) }
func TestGuaranteeOfPromisesWithWindows(t *testing.T) { checkPromises(t, newSiteWithWindows) }
func TestGuaranteeThatEvictionsEndWithWindows(t *testing.T) {
	checkThatEvictionsEnd(t, newSiteWithWindows)
}

func newWindowSite(t *testing.T, nodes int) *site {
	c := &site{steady: newSteady(t.Fatalf)}
	c.nodes(nodes, 32, 8)
	c.queues(queue.Spec{Name: "team", Backfill: true}, queue.Spec{Name: "saves", Backfill: true, Notice: new(5 * time.Minute)})
	return c
}

func TestNodesRunWorkThatEndsInTimeUntilTheirWindow(t *testing.T) {
	c := newWindowSite(t, 1)
	in := c.addWindow(50*time.Minute, time.Hour, nil)
	long := c.submit(onePod("long", "team", 8, time.Hour))
	unknown := c.submit(onePod("unknown", "team", 1, 0))
	c.submit(onePod("short", "team", 4, 40*time.Minute))
	saves := c.submit(onePod("saves", "saves", 2, 2*time.Hour))
	c.want(0, 0, 1, 1)
	c.wantMessage(long, "waiting for nodes that are reserved by the window window-0")
	c.wantMessage(long, "Its runtime of 1h, plus 1m to start and stop, does not end before the window")
	c.wantMessage(unknown, "Its runtime is unknown")
	r, _ := c.Machine.Record(long.id())
	if f := c.predict(new(onePod("", "team", 8, time.Hour))); r.Verdict.Code != gang.InWindow || f.Verdict.String() != r.Verdict.String() ||
		!strings.Contains(r.Start.Unknown, window.FormatTime(in.End)) {
		t.Errorf("got %+v and the prediction %+v", r, f)
	}
	c.run(in.Start.Sub(c.Now) - 5*time.Minute)
	c.Restart()
	c.wantMessage(saves, "the maintenance window "+in.String()+" needs the nodes")
	c.run(4 * time.Minute)
	c.want(0, 0, 0, 1)
	c.run(time.Minute)
	c.want(0, 0, 0, 0)
	c.wantEvictions(1)
	c.run(3 * time.Hour)
	if long.started.IsZero() || unknown.created != 1 {
		t.Errorf("jobs are left after the window\n%s", c.describe())
	}
}

func TestAWindowEvictsWholeGangsAndOptionalMembersAlone(t *testing.T) {
	c := newWindowSite(t, 4)
	c.submit(workload{name: "gang", queue: "team", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 8), "n0", "n1")})
	elastic := c.submit(workload{name: "elastic", queue: "team", minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, 8), "n2", "n3")})
	elastic.replicas++
	c.run(time.Minute)
	c.addWindow(time.Minute, 2*time.Hour, nil, "n0", c.Bound["elastic-002"])
	c.wantEvictions(3)
	c.want(0, 1)
	c.run(2 * time.Hour)
	c.want(2, 2)
}

func TestDeletingAWindowWithdrawsItsNotices(t *testing.T) {
	c := newWindowSite(t, 1)
	c.submit(onePod("job", "saves", 8, 0))
	c.addWindow(0, time.Hour, nil)
	if c.run(time.Minute); c.notices != 1 {
		t.Errorf("got %d notices", c.notices)
	}
	c.SetWindows()
	c.wantEvictions(0)
}

func TestAReservationAdmitsItsQueueWhichPrefersIt(t *testing.T) {
	c := newWindowSite(t, 2)
	c.addWindow(0, time.Hour, []string{"team"}, "n1")
	c.submit(onePod("owner", "team", 8, 0))
	c.submit(onePod("other", "saves", 8, 0))
	if c.want(1, 1); c.Bound["owner-001"] != "n1" {
		t.Errorf("got %v", c.Bound)
	}
}

func TestQueuesShareTheNodesOutsideAMaintenanceWindow(t *testing.T) {
	c := newWindowSite(t, 2)
	c.queues(queue.Spec{Name: "other", Backfill: true})
	c.addWindow(0, 24*time.Hour, nil, "n1")
	c.submit(workload{name: "first", queue: "team", replicas: 16, shape: withGPUs(1, 1)})
	c.submit(workload{name: "second", queue: "other", replicas: 16, shape: withGPUs(1, 1)})
	c.run(time.Hour)
	c.want(4, 4)
}

func TestAWindowIsCheckedAgainstTheWorkloadsOnItsNodes(t *testing.T) {
	c := newWindowSite(t, 2)
	c.submit(onePod("declared", "team", 1, time.Hour, "n0"))
	c.submit(onePod("unknown", "saves", 1, 0, "n0"))
	service := c.submit(onePod("service", "team", 1, 0, "n1"))
	g := c.Gangs[service.id()]
	g.RunsForever = true
	c.Declare(g)
	g = c.Gangs[c.submit(onePod("vm", "team", 1, 0, "n1")).id()]
	g.IsVM = true
	c.Declare(g)
	c.addWindow(30*time.Minute, time.Hour, []string{"team", "saves"}, "n1")
	describe := func(nodes ...string) (text string) {
		r := core.CheckWindow(c.Machine, window.Window{State: window.Upcoming, Nodes: onNodes(gang.Shape{}, nodes...).Affinity[0]})
		for _, o := range r.Occupants {
			text += fmt.Sprint(o.Fate, " ")
		}
		return fmt.Sprint(text, r.Start.Sub(c.Now).Round(time.Minute), " ", r.EmptyAt.Equal(r.Start), " ", len(r.Conflicts))
	}
	if got, want := describe("n0")+", "+describe("n1", "missing"), "Ends Evicted 59m0s true 0, Stays Stays 1m0s false 2"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	c.addWindow(time.Minute, time.Hour, nil, "n1")
	c.wantEvictions(0)
}

func TestAReplaceableMemberLeavesAWindowAlone(t *testing.T) {
	for _, in := range []string{"team", "saves"} {
		c := newWindowSite(t, 3)
		c.submit(workload{name: "spark", queue: in, minimum: 2, replicas: 2, shape: withGPUs(1, 8), replaceable: true})
		w := c.addWindow(10*time.Minute, time.Hour, nil, c.Bound["spark-002"])
		if r := core.CheckWindow(c.Machine, c.Windows[0]); len(r.Occupants) != 1 || r.Occupants[0].Fate != core.Shrinks {
			t.Errorf("got %+v", r)
		}
		c.run(11 * time.Minute)
		c.wantEvictions(1)
		if c.want(2); c.Bound["spark-001"] == "" || slices.ContainsFunc(slices.Collect(maps.Values(c.Bound)), func(node string) bool {
			return w.Selects(node, nil)
		}) {
			t.Errorf("queue %s: got %v", in, c.Bound)
		}
	}
}

func TestAWindowReportsTheBookingsThatItEndsAndNoticesThatOutlastIt(t *testing.T) {
	c := newWindowSite(t, 1)
	c.submit(onePod("running", "saves", 8, 10*time.Minute))
	c.submit(onePod("booked", "team", 8, 2*time.Hour))
	for in, want := range map[time.Duration]string{0: "before its nodes are free", time.Hour: "booking on the nodes: default/booked", 3 * time.Hour: "[]"} {
		r := core.CheckWindow(c.Machine, window.Window{State: window.Upcoming, Start: c.Now.Add(in), End: c.Now.Add(in + time.Minute)})
		if got := fmt.Sprint(r.Conflicts); !strings.Contains(got, want) {
			t.Errorf("in %s: got %s, want %q", in, got, want)
		}
	}
}

func TestGuaranteeOfAStartWithARecurringWindow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := &site{steady: newSteady(t.Fatalf)}
		minutes := func(what string, low, high int) time.Duration {
			return time.Duration(rapid.IntRange(low, high).Draw(t, what)) * time.Minute
		}
		c.nodes(4, 32, 8)
		c.queues(queue.Spec{Name: "team", Backfill: true})
		length, gap, longest := minutes("length", 1, 20), minutes("gap", 10, 30), minutes("longest", 5, 90)
		w := window.Window{Name: "daily", Start: c.Now.Add(minutes("start", 1, 30)), Period: length + gap, Lead: gap / 2}
		w.End, w.Nodes = w.Start.Add(length), onNodes(gang.Shape{}, "n3").Affinity[0]
		c.SetWindows(w)
		submitSmall := func() {
			small := onePod(fmt.Sprint("small", len(c.workloads)), "team", 8, minutes("runtime", 4, int(longest.Minutes())))
			small.undeclared = rapid.IntRange(0, 3).Draw(t, "undeclared") == 0
			c.submit(small)
		}
		for range 4 {
			submitSmall()
		}
		runtime := minutes("large", 1, int(gap.Minutes())-2)
		large := c.submit(workload{name: "large", queue: "team", minimum: 4, replicas: 4, shape: withGPUs(1, 8), runtime: runtime})
		for limit := c.Now.Add(30*time.Minute + 4*w.Period + 3*longest); large.started.IsZero(); c.run(3 * time.Minute) {
			if c.Now.After(limit) {
				c.fail("the large gang starves\n%s", c.describe())
			}
			submitSmall()
		}
	})
}

func TestARecurringWindowConflictsWithLaterWindowsAndWithLongJobs(t *testing.T) {
	const day = 24 * time.Hour
	c := newWindowSite(t, 1)
	start := c.Now.Truncate(day).Add(9 * time.Hour) // a Tuesday
	c.SetWindows(window.Window{Name: "course", Start: start, End: start.Add(time.Hour), Schedule: "TZ=UTC 0 9 * * TUE,WED", Period: day})
	for days, want := range map[time.Duration]int{0: 1, 2: 0, 15: 1, 16: 0} {
		at := start.Add(days*day + time.Minute)
		if r := core.CheckWindow(c.Machine, window.Window{State: window.Upcoming, Start: at, End: at.Add(time.Hour)}); len(r.Conflicts) != want {
			t.Errorf("after %d days: got %q", days, r.Conflicts)
		}
	}
	c.wantMessage(c.submit(onePod("long", "team", 1, 2*day)), "The window course recurs after 23h, which is too short for the job.")
}

func TestAJobWithoutARuntimeAvoidsTheNodesOfADistantWindow(t *testing.T) {
	for _, node := range []string{"n0", "n1"} {
		c := newWindowSite(t, 2)
		c.addWindow(48*time.Hour, time.Hour, nil, node)
		c.submit(onePod("job", "team", 1, 0))
		if c.want(1); c.Bound["job-001"] == node {
			t.Errorf("the job runs on %s", node)
		}
	}
}

func TestAGangThatAlsoNeedsOpenNodesBooksTheEndOfAWindow(t *testing.T) {
	for _, length := range []time.Duration{5 * time.Hour, 30 * time.Hour} {
		c := newWindowSite(t, 2)
		w := c.addWindow(time.Hour, length, nil, "n1")
		large := c.submit(workload{name: "large", queue: "team", minimum: 2, replicas: 2, shape: withGPUs(1, 8), runtime: 2 * time.Hour})
		c.run(max(w.End.Sub(c.Now)-window.Horizon, 0) + time.Minute)
		c.submit(onePod("long", "team", 8, 40*time.Hour))
		c.submit(onePod("short", "team", 8, 3*time.Hour))
		c.want(0, 0, 1)
		c.wantMessage(large, "reserved by the window window-0")
		if r, _ := c.Machine.Record(large.id()); r.Start.Estimate.Sub(w.End).Abs() > time.Minute {
			t.Errorf("got the start %+v, want %s", r.Start, w.End)
		}
		c.run(w.End.Sub(c.Now) + time.Minute)
		c.want(2, 0, 0)
	}
}

func TestOnlyAJobThatExceedsEveryGapNeedsAction(t *testing.T) {
	const day = 24 * time.Hour
	c := newWindowSite(t, 1)
	start := c.Now.Add(time.Hour)
	c.SetWindows(window.Window{Name: "weekdays", Start: start, End: start.Add(time.Hour), Period: day, LongestPeriod: 3 * day})
	for runtime, want := range map[time.Duration]bool{2 * day: false, 4 * day: true} {
		if v := c.predict(new(onePod("", "team", 1, runtime))).Verdict; v.Code != gang.InWindow || v.Cause().NeedsAction() != want {
			t.Errorf("%s: got %s", runtime, v.String())
		}
	}
}

func TestQueuesShareTheNodesOutsideAnIdleReservation(t *testing.T) {
	c := newWindowSite(t, 8)
	c.queues(queue.Spec{Name: "other", Backfill: true})
	c.addWindow(0, 24*time.Hour, []string{"saves"}, "n0", "n1")
	for _, name := range []string{"team", "other"} {
		for i := range 14 {
			c.submit(onePod(fmt.Sprint(name, i), name, 4, 0))
		}
	}
	c.run(time.Hour)
	all := func(*workload) bool { return true }
	if team, other := c.used("team", all), c.used("other", all); team != 24 || other != 24 {
		t.Errorf("the queues use %d and %d GPUs\n%s", team, other, c.describe())
	}
	c.wantEvictions(6)
	for _, q := range c.Machine.QueueRecords() {
		if share := q.FairShare.Get(gpu); share != q.Used.Get(gpu) {
			t.Errorf("queue %s has a fair share of %d GPUs", q.Name, share)
		}
	}
}

func TestAWaitingJobNamesTheNextOccurrence(t *testing.T) {
	c := newWindowSite(t, 1)
	start := c.Now.Add(time.Hour)
	c.SetWindows(window.Window{Name: "daily", Start: start, End: start.Add(time.Hour), Period: 24 * time.Hour})
	var last string
	observe := c.Observe
	c.Observe = func(e core.Stamped, out []core.Decision) {
		observe(e, out)
		for _, d := range out {
			if published, is := d.(core.Explain); is {
				last = published.Verdict.String()
			}
		}
	}
	c.submit(onePod("long", "team", 1, 48*time.Hour))
	if c.run(51 * time.Hour); !strings.Contains(last, c.Windows[0].String()) {
		t.Errorf("got %q during %s", last, &c.Windows[0])
	}
}

func TestAWindowThatDelaysALaterStartIsNamed(t *testing.T) {
	c := newWindowSite(t, 2)
	c.submit(onePod("short", "team", 8, 2*time.Hour, "n0"))
	c.submit(onePod("long", "team", 8, 3*time.Hour, "n1"))
	waiter := c.submit(onePod("waiter", "team", 8, time.Hour))
	w := c.addWindow(125*time.Minute, time.Hour, nil, "n0")
	c.run(time.Minute)
	explained := core.DescribeOutlook(c.Machine, waiter.id(), c.Machine.Later(waiter.id()))
	predicted := c.predict(new(onePod("", "team", 8, time.Hour))).Verdict
	if !strings.Contains(fmt.Sprint(explained), w.String()) || !strings.Contains(predicted.String(), w.String()) {
		t.Errorf("got %q and %q", explained, predicted.String())
	}
	own := c.addWindow(time.Hour, time.Hour, []string{"team"}, "n1")
	if got := fmt.Sprint(core.DescribeOutlook(c.Machine, waiter.id(), core.Estimate{})); !strings.Contains(got, "reservation "+own.String()) {
		t.Errorf("got %q", got)
	}
}

func TestAJobWithATimeLimitRunsBeforeAWindow(t *testing.T) {
	c := newWindowSite(t, 1)
	c.addWindow(50*time.Minute, time.Hour, nil)
	for _, limit := range []time.Duration{30 * time.Minute, time.Hour} {
		g := c.Gangs[c.submit(onePod(limit.String(), "team", 1, 0)).id()]
		g.TimeLimit = limit
		c.Declare(g)
	}
	c.run(time.Minute)
	c.want(1, 0)
	if r := core.CheckWindow(c.Machine, c.Windows[0]); len(r.Occupants) != 1 || r.Occupants[0].Fate != core.EndsInTime {
		t.Errorf("got %+v", r)
	}
}

func TestAJobThatAwaitsTheEndOfAWindowShowsNoFailedPreemption(t *testing.T) {
	c := newWindowSite(t, 2)
	c.submit(workload{name: "low", queue: "team", minimum: 1, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0")})
	c.Budget = func(gang.PodID) (string, bool) { return "forbidden", false }
	large := c.submit(workload{
		name: "large", queue: "team", minimum: 2, replicas: 2, shape: withGPUs(1, 8), runtime: 2 * time.Hour, priority: 9,
	})
	c.run(5 * time.Minute)
	c.wantMessage(large, "Preemption failed")
	c.addWindow(time.Hour, time.Hour, nil, "n1")
	c.run(10 * time.Second)
	c.wantMessage(large, "reserved by the window window-0")
	if r, _ := c.Machine.Record(large.id()); strings.Contains(r.Verdict.String(), "Preemption") || r.Verdict.Code != gang.NoRoom {
		t.Errorf("got %s", r.Verdict.String())
	}
}

func TestAnEvictionNamesItsWindowAfterARestart(t *testing.T) {
	c := newWindowSite(t, 2)
	job := c.submit(workload{name: "job", queue: "team", minimum: 2, replicas: 2, shape: withGPUs(1, 8)})
	w := c.addWindow(0, time.Hour, nil, "n1")
	c.stuck = map[gang.PodID]bool{"job-001": true, "job-002": true}
	c.run(5 * time.Second)
	c.Restart()
	c.wantMessage(job, "stopping: the maintenance window "+w.String())
}

func TestTheRecordsOfWindowsFollowTheirNodes(t *testing.T) {
	c := newWindowSite(t, 3)
	c.addWindow(time.Hour, time.Hour, nil)
	c.addWindow(3*time.Hour, time.Hour, nil, "n1", "n3")
	c.nodes(1, 32, 8)
	c.Send(core.NodeGone{Name: "n1"})
	records := core.WindowRecords(c.Machine)
	if got := fmt.Sprint(records[0].Selected, records[1].Selected); got != "[n0 n2 n3] [n3]" {
		t.Errorf("got %s", got)
	}
}

func TestAReservationListsThePodsWithoutAQueue(t *testing.T) {
	c := newWindowSite(t, 2)
	c.submit(onePod("owner", "team", 1, 0, "n0"))
	c.Other("web", "n0", withGPUs(1, 1).Request)
	c.Other("elsewhere", "n1", withGPUs(1, 1).Request)
	w := c.addWindow(time.Hour, time.Hour, []string{"team"}, "n0")
	if r, _ := core.WindowNamed(c.Machine, w.Name); fmt.Sprint(r.PodsWithoutQueue) != "map[default:[web]]" {
		t.Errorf("got %v", r.PodsWithoutQueue)
	}
}

func TestAnUnusedGuaranteeStaysFreeOutsideTheReservationsOfOtherQueues(t *testing.T) {
	for _, test := range []struct {
		name, owner string
		ownerRuns   int
		borrowed    int64
	}{
		{"an idle reservation", "saves", 0, 16},
		{"a busy reservation", "saves", 1, 16},
		{"the reservation keeps its owner's guarantee", "keeps", 0, 24},
		{"the borrower's own reservation", "team", 0, 24},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newWindowSite(t, 4)
			c.queues(queue.Spec{Name: "keeps", Backfill: true, Guarantee: resource.Vector{}.With(gpu, 8)})
			c.addWindow(0, 24*time.Hour, []string{test.owner}, "n0")
			for i := range test.ownerRuns {
				c.submit(onePod(fmt.Sprint("owner", i), test.owner, 4, 0))
			}
			var last *workload
			for i := range 8 {
				last = c.submit(onePod(fmt.Sprint("borrower", i), "team", 4, 0))
			}
			c.run(10 * time.Minute)
			all := func(*workload) bool { return true }
			if got := c.used("team", all); got != test.borrowed {
				t.Fatalf("the borrower uses %d GPUs, want %d\n%s", got, test.borrowed, c.describe())
			}
			if test.owner == "saves" {
				c.wantMessage(last, "reserved by the window window-0")
				owned := 4 * test.ownerRuns
				c.wantMessage(last, fmt.Sprintf("Of the 32 GPUs in the cluster, jobs use %d, windows reserve %d for other queues, "+
					"and guarantees keep 8 free.", 16+owned, 8-owned))
			}
			c.submit(onePod("guaranteed-0", "keeps", 4, 0))
			c.submit(onePod("guaranteed-1", "keeps", 4, 0))
			c.run(10 * time.Minute)
			if c.wantEvictions(0); c.used("keeps", all) != 8 {
				t.Errorf("the guarantee was not free\n%s", c.describe())
			}
		})
	}
}

func TestReclaimPrefersVictimsThatAWindowEvictsAnyway(t *testing.T) {
	for _, reserved := range []string{"n0", "n1"} {
		c := newWindowSite(t, 2)
		c.queues(queue.Spec{Name: "owner", Backfill: true, Deserved: gpusOf(8)}, queue.Spec{Name: "other", Backfill: true, Deserved: gpusOf(8)})
		for _, name := range []string{"older", "younger"} {
			c.submit(onePod(name, "other", 8, 0))
			c.run(time.Hour)
		}
		c.addWindow(10*time.Minute, time.Hour, []string{"owner"}, reserved)
		c.submit(onePod("mine", "owner", 8, 0))
		c.run(20 * time.Minute)
		c.wantEvictions(1)
	}
}

func TestAJobWhosePodsAreTerminatingEndsBeforeAWindow(t *testing.T) {
	c := newWindowSite(t, 1)
	w := c.submit(onePod("deleted", "team", 1, 0))
	c.addWindow(time.Hour, time.Hour, nil)
	c.Terminate(string(c.pods(w, true)[0]))
	c.Pass(time.Millisecond)
	if r := core.CheckWindow(c.Machine, c.Windows[0]); len(r.Occupants) != 1 || r.Occupants[0].Fate != core.EndsInTime {
		t.Errorf("got %+v", r)
	}
}

func TestAJobWithAnEmptyReservedNodeExplainsItsVictims(t *testing.T) {
	c := newWindowSite(t, 2)
	c.queues(queue.Spec{Name: "keeps", Backfill: true, Guarantee: resource.Vector{}.With(gpu, 4)},
		queue.Spec{Name: "course", Backfill: true, Deserved: gpusOf(8)})
	for i := range 2 {
		c.submit(onePod(fmt.Sprint("borrower", i), "saves", 4, 0, "n1"))
	}
	c.run(time.Minute)
	c.addWindow(0, 24*time.Hour, []string{"course"}, "n0")
	owner := c.submit(onePod("owner", "course", 8, 0))
	c.run(time.Minute)
	c.wantMessage(owner, "because an unused guarantee must stay free")
}

func TestARunningGangNamesTheWindowThatWillEvictIt(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 8, 8)
	long := s.submit(workload{name: "long", minimum: 1, replicas: 1, shape: withGPUs(1, 1)})
	short := s.submit(workload{name: "short", minimum: 1, replicas: 1, shape: withGPUs(1, 1), runtime: time.Hour})
	s.addWindow(2*time.Hour, time.Hour, nil)
	s.wantMessage(long, "evicted because the maintenance window window-0")
	if r, _ := s.Machine.Record(long.id()); r.EvictingWindow != s.Windows[0].String() {
		t.Errorf("got the window %q", r.EvictingWindow)
	}
	if r, _ := s.Machine.Record(short.id()); len(r.Verdict.Describe().Evidence) > 0 {
		t.Errorf("a job that ends in time got %s", r.Verdict)
	}
}

func TestAGangThatAGuaranteeRulesOutOnlyDuringAWindowWaitsForItsEnd(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(4, 8, 8)
	s.queues(queue.Spec{Name: "nlp", Weight: 1, Guarantee: resource.Vector{}.With(gpu, 8)}, queue.Spec{Name: "vision", Weight: 1, Backfill: true})
	end := s.addWindow(time.Minute, 2*time.Hour, nil, "n0", "n1").End
	s.run(2 * time.Minute)
	w := workload{name: "w", queue: "vision", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 8), "n2", "n3"), runtime: time.Hour}
	predicted, waiting := s.predict(&w).Verdict, s.submit(w)
	r, _ := s.Machine.Record(waiting.id())
	if predicted.Code != gang.InWindow || r.Verdict.Code != gang.InWindow || estimates(s.World)[waiting.id()].At.Sub(end).Abs() > time.Minute {
		t.Errorf("got %s and %s, with the start %+v", predicted, r.Verdict, estimates(s.World)[waiting.id()])
	}
	s.wantMessage(s.submit(workload{name: "all", queue: "vision", minimum: 4, replicas: 4, shape: withGPUs(1, 8)}), "can't start")
	s.run(2 * time.Hour)
	s.want(2, 0)
}

func TestOnlyHintsThatLiftALimitAreGivenAtThatLimit(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 8, 8)
	s.queues(queue.Spec{Name: "nlp", Weight: 1, IdleGPUTimeout: new(time.Hour)},
		queue.Spec{Name: "vision", Weight: 1, MaxPerUser: gpusOf(8)})
	s.submit(workload{name: "other", queue: "nlp", minimum: 1, replicas: 1, shape: withGPUs(1, 8)})
	s.submit(workload{name: "own", queue: "vision", minimum: 1, replicas: 1, shape: withGPUs(1, 6)})
	s.addWindow(time.Hour, time.Hour, []string{"vision"}, "n2")
	v := s.predict(&workload{name: "w", queue: "vision", minimum: 1, replicas: 1, shape: withGPUs(1, 4)}).Verdict
	if v.Code != gang.AtLimit || strings.Contains(v.String(), "It can start sooner") {
		t.Errorf("got %s", v)
	}
}

func TestAGangThatAGuaranteeRulesOutOnlyBesideACordonIsToldToWait(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(3, 8, 8)
	s.queues(queue.Spec{Name: "nlp", Weight: 1, Guarantee: resource.Vector{}.With(gpu, 8)}, queue.Spec{Name: "vision", Weight: 1})
	cordoned := s.Nodes["n0"]
	cordoned.Unschedulable = true
	s.Send(core.NodeSet{Node: cordoned})
	s.wantMessage(s.submit(workload{name: "w", queue: "vision", minimum: 2, replicas: 2, shape: withGPUs(1, 8)}), "Wait for the nodes")
}

func TestAWindowNamesAnEarlierWindowThatEvictsAGang(t *testing.T) {
	c := newWindowSite(t, 2)
	c.submit(workload{name: "wide", queue: "team", minimum: 2, replicas: 2, shape: withGPUs(1, 8), runtime: 3 * time.Hour})
	first := c.addWindow(time.Hour, time.Hour, nil, "n0")
	for name, want := range map[string]string{first.Name: "", c.addWindow(5*time.Hour, time.Hour, nil, "n1").Name: first.Name} {
		r, _ := core.WindowNamed(c.Machine, name)
		if o := r.Occupants[0]; o.Fate != core.IsEvicted || o.EarlierWindow != want || o.GoneAt.After(first.Start) {
			t.Errorf("%s: got %+v", name, o)
		}
	}
}
