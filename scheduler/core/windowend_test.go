package core_test

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/queue"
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
