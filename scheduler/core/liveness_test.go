package core_test

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
)

// These tests check liveness: properties that hold once events stop. The other histories check safety.

// tenancy is a random steady world in which one resource is scarce.
type tenancy struct {
	*steady
	t        *rapid.T
	resource string
	specs    []queue.Spec
	leaves   []string
	// changes counts the submissions and the changes of nodes.
	changes int
}

func newTenancy(t *rapid.T) *tenancy {
	c := &tenancy{steady: newSteady(t.Fatalf), t: t, resource: rapid.SampledFrom([]string{resource.CPU, gpu}).Draw(t, "resource")}
	if nodes, size := c.number("nodes", 2, 4), int64(c.number("size", 2, 6)); c.resource == gpu {
		c.nodes(nodes, 3*size, size)
	} else {
		c.nodes(nodes, size, 0)
	}
	c.specs, c.leaves = []queue.Spec{{Name: queue.Default, Weight: 1, Backfill: true}}, []string{queue.Default}
	for i := range c.number("queues", 1, 4) {
		top := c.declare(fmt.Sprintf("q%d", i), "")
		if c.number("children", 0, 3) < 3 {
			c.leaves = append(c.leaves, top)
			continue
		}
		c.leaves = append(c.leaves, c.declare(top+"a", top), c.declare(top+"b", top))
	}
	for _, q := range c.Machine.QueueRecords() {
		if q.Problem != "" {
			t.Skip(q.Problem)
		}
	}
	return c
}

func (c *tenancy) number(label string, low, high int) int {
	return rapid.IntRange(low, high).Draw(c.t, label)
}

// amount returns an amount of the scarce resource.
func (c *tenancy) amount(units int) map[string]int64 {
	if c.resource == gpu {
		return map[string]int64{gpu: int64(units)}
	}
	return map[string]int64{resource.CPU: int64(units) * 1000}
}

// declare adds a queue. Its deserved, guarantee and capability name only the scarce resource.
func (c *tenancy) declare(name, parent string) string {
	spec := queue.Spec{Name: name, Parent: parent, Weight: int64(c.number("weight", 1, 3)), Backfill: true}
	switch c.number("settings", 0, 6) {
	case 3, 4:
		spec.Deserved = queue.LimitsOf(c.amount(c.number("deserved", 1, 6)))
	case 5:
		spec.Guarantee = resource.Of(c.amount(1))
	case 6:
		spec.Capability = queue.LimitsOf(c.amount(c.number("capability", 2, 8)))
	}
	c.specs = append(c.specs, spec)
	c.SetQueue(spec)
	return name
}

// closeNode cordons or taints a node other than the first. Its pods stay.
func (c *tenancy) closeNode() {
	n := c.Nodes[fmt.Sprintf("n%d", c.number("closed", 1, len(c.Nodes)-1))]
	if n.Unschedulable = c.number("cordon", 0, 1) == 1; !n.Unschedulable {
		n.Taints = []gang.Taint{{Key: "dedicated", Effect: gang.NoSchedule}}
	}
	c.SetNode(n)
	c.changes++
}

// play submits workloads, closes some nodes in between, and runs until the world is stable.
func (c *tenancy) play(next func(name, queue string) workload) {
	for i := range c.number("workloads", 2, 5) {
		if c.number("close a node", 0, 5) == 5 {
			c.closeNode()
		}
		c.submit(next(fmt.Sprintf("w%d", i), rapid.SampledFrom(c.leaves).Draw(c.t, "queue")))
		c.changes++
	}
	c.run(4 * time.Minute)
	settled, pods := len(c.evictions), 0
	for _, w := range c.workloads {
		pods += w.replicas
	}
	if c.run(3 * time.Minute); len(c.evictions) > settled || settled > pods*c.changes {
		c.t.Fatalf("evictions do not end: %d of %d pods after 4 minutes, %d after 7\n%s", settled, pods, len(c.evictions), c.describe())
	}
}

// free returns the free capacity of the open nodes.
func (c *tenancy) free() map[string]resource.Vector {
	free := map[string]resource.Vector{}
	for name, n := range c.Nodes {
		if cluster.Takes(&n, &gang.Shape{}) {
			free[name], _ = c.Free(name, "")
		}
	}
	return free
}

// TestHistoriesOfShares checks the allocation against referenceShares. Every pod takes one unit.
func TestHistoriesOfShares(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newTenancy(rt)
		c.play(func(name, queue string) workload {
			w := workload{name: name, queue: queue, minimum: c.number("elastic", 0, 1), replicas: c.number("replicas", 1, 16), shape: one}
			if c.resource == gpu {
				// Nodes have three CPUs for each GPU. Pods that took all three would make CPUs scarce too.
				w.shape = withGPUs(int64(c.number("cores", 1, 2)), 1)
			}
			return w
		})
		c.checkShares()
	})
}

func (c *tenancy) checkShares() {
	demand, used, minimums, capacity := map[string]float64{}, map[string]float64{}, map[string]float64{}, 0.0
	for _, free := range c.free() {
		capacity += inUnits(c.resource, free.Get(c.resource))
	}
	open := c.free()
	for _, w := range c.workloads {
		demand[w.queue] += float64(w.replicas)
		used[w.queue] += float64(c.running(w))
		capacity += float64(c.running(w))
		// Minimums are not reclaimed for growth, and pods on closed nodes free no usable capacity.
		kept := slices.DeleteFunc(c.pods(w, true), func(id gang.PodID) bool { _, is := open[c.Bound[id]]; return is })
		minimums[w.queue] += float64(min(len(kept)+w.minimum, c.running(w)))
	}
	want := referenceShares(c.specs, "", c.resource, capacity, demand)
	slack := 0.0
	for _, name := range c.leaves {
		slack += max(minimums[name]-want[name], 0)
	}
	for _, q := range c.Machine.QueueRecords() {
		tolerance := map[string]float64{resource.CPU: 0.05, gpu: 1.05}[c.resource] // devices are rounded down
		if share := inUnits(c.resource, q.FairShare.Get(c.resource)); math.Abs(share-want[q.Name]) > tolerance {
			c.t.Fatalf("queue %s has a fair share of %g, want %g\n%+v\n%s", q.Name, share, want[q.Name], c.specs, c.describe())
		}
	}
	for _, name := range c.leaves {
		if short := min(want[name], demand[name]) - used[name]; short > 1.05+slack {
			c.t.Fatalf("queue %s runs %g pods, and its share is %g\n%+v\n%s", name, used[name], want[name], c.specs, c.describe())
		}
	}
}

// TestHistoriesOfConvergence mixes gangs of all sizes, shapes and priorities with constraints that the
// planner does not model. Evictions end, each one serves its gang, and every gang that fits has started.
func TestHistoriesOfConvergence(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newTenancy(rt)
		volume, alone := map[string]string{}, map[string]bool{} // by workload
		c.Veto = func(m *core.Member, node string) string {
			if at := volume[c.of[m.ID].name]; at != "" && at != node {
				return "the volume is on another node"
			}
			return ""
		}
		c.Conflict = func(a, b *core.Member, nodeOfA, nodeOfB string) bool {
			return nodeOfA == nodeOfB && alone[c.of[a.ID].name] && alone[c.of[b.ID].name]
		}
		c.forbidFutileEvictions()
		c.play(func(name, queue string) workload {
			w := workload{name: name, queue: queue, minimum: c.number("minimum", 0, 3), priority: int64(c.number("priority", 0, 1))}
			w.replicas = max(w.minimum, 1) + c.number("more", 0, 6)
			w.shape = gangtest.Shape(int64(c.number("cores", 1, 3)), int64(c.number("gib", 1, 160)))
			if c.resource == gpu {
				w.shape.Request = w.shape.Request.With(gpu, int64(c.number("gpus", 0, 2)))
			}
			switch c.number("constraint", 0, 4) {
			case 3:
				volume[name], w.shape.NeedsFullCycle = fmt.Sprintf("n%d", c.number("volume", 0, 4)), true // n4 never exists
			case 4:
				alone[name], w.shape.NeedsFullCycle, w.shape.HasPodAffinity = true, true, true
			}
			return w
		})
		c.checkStarted()
	})
}

// TestHistoriesOfPools confines workloads to some nodes. Evictions end although the gangs compute different shares.
func TestHistoriesOfPools(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newTenancy(rt)
		c.play(func(name, queue string) workload {
			w := workload{name: name, queue: queue, minimum: c.number("minimum", 0, 2), shape: cores(int64(c.number("cores", 1, 2)))}
			if w.replicas = max(w.minimum, 1) + c.number("more", 0, 12); c.resource == gpu {
				w.shape = withGPUs(int64(c.number("cores", 1, 3)), 1)
			}
			if pool := rapid.SliceOfN(rapid.SampledFrom(slices.Sorted(maps.Keys(c.Nodes))), 0, 2).Draw(rt, "pool"); len(pool) > 0 {
				w.shape.Affinity = []gang.Term{{{Key: "metadata.name", Field: true, Operator: gang.In, Values: pool}}}
			}
			if c.number("tolerant", 0, 2) == 2 {
				w.shape.Tolerations = []gang.Toleration{{Key: "dedicated", AnyValue: true}}
			}
			return w
		})
	})
}

// checkStarted looks for a gang without constraints that waits although it fits, and no gang is booked
// before it.
func (c *tenancy) checkStarted() {
	for _, r := range c.Machine.Records() {
		pods := slices.DeleteFunc(slices.Sorted(maps.Keys(c.Members)), func(id gang.PodID) bool { return c.Members[id].Gang != r.Gang })
		if r.Phase != core.Waiting || c.of[pods[0]].shape.NeedsFullCycle {
			continue
		}
		w, fit := c.of[pods[0]], int64(0)
		for _, free := range c.free() {
			fit += w.shape.Request.Times(&free, int64(r.Min))
		}
		first, _, booked := c.Machine.FirstBooked()
		quota := r.Verdict.Code == gang.OverQuota || r.Verdict.Code == gang.NeverInQueue
		if fit >= int64(r.Min) && !quota && (!booked || first == r.Gang) {
			c.t.Fatalf("%s waits, and it fits: %s\n%s", r.Gang, r.Verdict, c.describe())
		}
	}
}
