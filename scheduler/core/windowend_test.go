package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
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
