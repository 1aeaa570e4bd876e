package core_test

import (
	"maps"
	"slices"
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
			first := slices.IndexFunc(out, func(d core.Decision) bool { _, starts := d.(core.Release); return starts })
			if first < 0 || !waits {
				return
			}
			if waits = out[first].(core.Release).Gang != urgent.id(); waits && isRevocable() && c.fits(urgent, func(*workload) bool { return true }) {
				c.fail("%+v passes the urgent job, which fits\n%s", out[first], c.describe())
			}
		}
		c.run(6 * time.Minute)
	})
}
