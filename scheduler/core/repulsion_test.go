package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/gang"
)

// A long job has anti-affinity, and arrives before or after a gang. The filters of the simulated kube-scheduler are the oracle.
func TestAPromiseHoldsBesideAntiAffinity(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		c.nodes(4, 32, 8)
		key := rapid.SampledFrom([]string{"host", "zone"}).Draw(rt, "topology")
		domain := func(node string) string { return c.Nodes[node].Labels[key] }
		for i := range 4 {
			n := c.Nodes[fmt.Sprint("n", i)]
			n.Labels = map[string]string{"host": n.Name, "zone": fmt.Sprint(i / 3)}
			c.SetNode(n)
		}
		selects, isFirst := rapid.Bool().Draw(rt, "selects the gang"), rapid.Bool().Draw(rt, "arrives first")
		nodes := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"n1", "n2", "n3"}), 1, 3, rapid.ID).Draw(rt, "nodes")
		repeller := onePod("repeller", "", 1, 72*time.Hour, nodes...)
		repeller.shape.NeedsFullCycle, repeller.shape.HasPodAffinity = true, true
		repeller.shape.Repels = []gang.Repulsion{{TopologyKey: key, Selector: gang.Term{{Key: fmt.Sprint(selects), Operator: gang.Exists}}}}
		if selects {
			c.keepApart("repeller", "gang", domain)
		}
		c.submit(onePod("blocker", "", 8, 10*time.Minute, "n0"))
		var late *workload
		if isFirst {
			late = c.submit(repeller)
		}
		w := c.submit(workload{
			name: "gang", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 6), "n0", "n1"), runtime: time.Hour,
			labels: map[string]string{"true": ""},
		})
		promise := c.Machine.Booked()[w.id()]
		if !isFirst {
			late = c.submit(repeller)
		}
		mayRunOn := func(node string) bool { return !selects || domain(node) != domain("n1") }
		if slices.ContainsFunc(nodes, mayRunOn) && c.running(late) == 0 {
			c.fail("the long job waits needlessly\n%s", c.describe())
		}
		if promise.At.IsZero() && (!selects || !isFirst) {
			c.fail("the gang got no promise: %+v", promise)
		}
		if c.run(20 * time.Minute); !promise.At.IsZero() && (w.started.IsZero() || w.started.After(promise.At)) {
			c.fail("the promise of %s is broken\n%s", promise.At, c.describe())
		}
	})
}
