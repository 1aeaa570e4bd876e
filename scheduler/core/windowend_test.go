package core_test

import (
	"fmt"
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

// The first gang starts when its windows end, whatever arrives later, and whether it lacks their nodes or only the quota that
// they add beside an unused guarantee.
func TestGuaranteeOfAStartAtTheEndOfAWindow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := &site{steady: newSteady(t.Fatalf)}
		minutes := func(what string, low, high int) time.Duration {
			return time.Duration(rapid.IntRange(low, high).Draw(t, what)) * time.Minute
		}
		c.nodes(4, 32, 8)
		c.queues(queue.Spec{Name: "team", Backfill: true}, queue.Spec{Name: "course", Backfill: true},
			queue.Spec{Name: "idle", Backfill: true, Guarantee: resource.Vector{}.With(gpu, rapid.Int64Range(0, 8).Draw(t, "guarantee"))})
		var owners []string
		pool := []string{"n0", "n1", "n2"}[:rapid.IntRange(2, 3).Draw(t, "pods")]
		closed := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"n1", "n2", "n3"}), 1, 3, rapid.ID).Draw(t, "closed")
		if rapid.Bool().Draw(t, "reservation") {
			owners = []string{"course"}
		}
		var end time.Time
		for _, node := range closed {
			if w := c.addWindow(minutes("start", 0, 20), minutes("length", 25, 60), owners, node); w.End.After(end) {
				end = w.End
			}
		}
		c.run(minutes("arrival", 0, 22))
		large := c.submit(workload{
			name: "large", queue: "team", minimum: len(pool), replicas: len(pool), shape: onNodes(withGPUs(1, 8), pool...), runtime: time.Hour,
		})
		for ; large.started.IsZero(); c.run(5 * time.Minute) {
			if c.Now.After(end.Add(time.Minute)) {
				c.fail("the first gang is late\n%s", c.describe())
			}
			c.submit(onePod(fmt.Sprint("small", len(c.workloads)), "team", rapid.Int64Range(1, 8).Draw(t, "GPUs"), minutes("runtime", 2, 120)))
		}
	})
}

func TestAJobWithANoticeIsToldOfTheWindowThatItsNodesAreNotFreeBefore(t *testing.T) {
	for _, hasEnd := range []bool{true, false} {
		c := newWindowSite(t, 1)
		c.submit(onePod("running", "team", 8, time.Hour))
		waiter := c.submit(onePod("waiter", "saves", 8, time.Hour))
		w := window.Window{Name: "all", Start: c.Now.Add(30 * time.Minute)}
		if hasEnd {
			w.End = w.Start.Add(time.Hour)
		}
		c.SetWindows(w)
		c.run(time.Minute)
		explained := core.DescribeOutlook(c.Machine, waiter.id(), c.Machine.Later(waiter.id()))
		predicted := c.predict(new(onePod("", "saves", 8, time.Hour))).Verdict
		if !strings.Contains(fmt.Sprint(explained), w.String()) || !strings.Contains(predicted.String(), w.String()) {
			t.Errorf("got %q and %q", explained, predicted.String())
		}
		if e := estimates(c.World)[waiter.id()]; hasEnd && e.Earliest.Before(w.End) {
			t.Errorf("the estimate %+v begins before %s", e, w.End)
		}
	}
}

func TestAGangReclaimsAsSoonAsAReservationEnds(t *testing.T) {
	for length := 10 * time.Minute; length < 11*time.Minute; length += 20 * time.Second {
		c := newWindowSite(t, 2)
		c.queues(queue.Spec{Name: "owed", Backfill: true, Deserved: gpusOf(16)})
		c.submit(onePod("own", "owed", 8, 0, "n0"))
		w := c.addWindow(0, length, []string{"team"}, "n1")
		c.submit(onePod("borrower", "team", 8, 0, "n1"))
		c.submit(onePod("waiter", "owed", 8, 0))
		for c.Now.Before(w.End) { // In a busy cluster, the pauses between vain searches grow.
			c.SendNodes()
			c.run(5 * time.Second)
		}
		if c.run(10 * time.Second); c.Bound["waiter-001"] == "" {
			t.Errorf("after %s, the gang still waits\n%s", length, c.describe())
		}
	}
}

// The estimate is the oracle for the effect of a window.
func TestAWindowThatDelaysAGangIsNamed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := &site{steady: newSteady(t.Fatalf)}
		minutes := func(what string, low, high int) time.Duration {
			return time.Duration(rapid.IntRange(low, high).Draw(t, what)) * time.Minute
		}
		c.nodes(3, 32, 8)
		team := queue.Spec{Name: "team", Backfill: true, MaxRunning: rapid.Int64Range(0, 2).Draw(t, "running")}
		if rapid.Bool().Draw(t, "notice") {
			team.Notice = new(time.Minute)
		}
		if rapid.Bool().Draw(t, "capability") {
			team.Capability = gpusOf(8)
		}
		c.queues(team, queue.Spec{Name: "idle", Guarantee: resource.Vector{}.With(gpu, rapid.Int64Range(0, 8).Draw(t, "guarantee"))})
		var waiter *workload
		for i := range rapid.IntRange(2, 3).Draw(t, "jobs") {
			waiter = c.submit(onePod(fmt.Sprint("job", i), "team", 8, minutes("runtime", 20, 60), "n0"))
		}
		before := estimates(c.World)[waiter.id()]
		w := window.Window{Name: "planned", Start: c.Now.Add(minutes("start", 0, 90)), Lead: time.Hour}
		w.Nodes = onNodes(gang.Shape{}, rapid.SampledFrom([][]string{{"n0"}, {"n1", "n2"}}).Draw(t, "nodes")...).Affinity[0]
		if rapid.Bool().Draw(t, "ends") {
			w.End = w.Start.Add(minutes("length", 30, 600))
		}
		c.SetWindows(w)
		c.run(5 * time.Second)
		after, isWaiting := estimates(c.World)[waiter.id()]
		r, _ := c.Machine.Record(waiter.id())
		text := fmt.Sprint(r.Verdict, core.DescribeOutlook(c.Machine, waiter.id(), c.Machine.Later(waiter.id())))
		if isWaiting && (after.Missing != "" || after.At.Sub(before.At) > 5*time.Minute) && !strings.Contains(text, w.Name) {
			t.Fatalf("the start moves from %+v to %+v, but the explanation is: %s", before, after, text)
		}
	})
}

func TestThePublishedVerdictFollowsAMovedWindowAtOnce(t *testing.T) {
	c := newWindowSite(t, 1)
	w := c.addWindow(time.Minute, time.Hour, nil)
	published, _ := publishedVerdicts(c.World, c.submit(onePod("waiter", "team", 8, time.Hour)).id())
	for range 3 {
		w.End = w.End.Add(time.Hour)
		c.SetWindows(w)
		c.run(time.Second)
		wantLastSummary(t, *published, w.String())
	}
}

func TestTheSummaryNamesAWindowBesideAnotherObstacle(t *testing.T) {
	for _, test := range []struct {
		spec  queue.Spec
		nodes []string
		want  string
	}{
		{queue.Spec{MaxPerUser: gpusOf(8)}, []string{"n1"}, "at most 8 GPUs; also waiting for the window window-0"},
		{queue.Spec{Capability: gpusOf(8)}, []string{"n1"}, "in queue team; also waiting for the window window-0"},
		{queue.Spec{}, []string{"n0", "n1"}, "with 8 GPUs, outside the window window-0"},
	} {
		s := newSteady(t.Fatalf)
		s.nodes(3, 8, 8)
		test.spec.Name, test.spec.Weight = "team", 1
		s.queues(test.spec)
		s.submit(onePod("first", "team", 8, 0, "n0"))
		s.addWindow(0, time.Hour, []string{"other"}, "n1")
		waiter := s.submit(onePod("waiter", "team", 8, 0, test.nodes...))
		s.want(1, 0)
		r, _ := s.Machine.Record(waiter.id())
		if got := r.Verdict.Describe().Summary; !strings.HasSuffix(got, test.want) {
			t.Errorf("got %q, want the ending %q", got, test.want)
		}
		s.run(2 * time.Hour)
		if r, _ := s.Machine.Record(waiter.id()); strings.Contains(r.Verdict.String(), "window") {
			t.Errorf("after the window, got %s", r.Verdict)
		}
	}
}
