package core_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// site is a random cluster that combines overlapping node pools, flavors, a queue tree, guarantees, limits and notices. Its
// oracles read the submitted objects, the bound pods and the published start times, but no state of the scheduler.
type site struct {
	*steady
	t       *rapid.T
	leaves  []string
	pools   [][]string
	flavors [][]string
	// constrain, if set, changes each workload that create submits.
	constrain func(*workload)
}

const gpusPerNode = 4

// newSiteWithoutQueues draws the nodes, flavors and pools of a site.
func newSiteWithoutQueues(t *rapid.T) *site {
	c := &site{t: t, pools: [][]string{nil}, flavors: [][]string{nil}}
	c.steady = newSteady(t.Fatalf, func(o *core.Options) { o.Backfill = 20 })
	c.NoLog = true
	if c.chance("flavors", 2) {
		c.flavors = append(c.flavors, []string{"a"}, []string{"b"}, []string{"b", "a"})
	}
	for i := range c.number("nodes", 2, 5) {
		n := coretest.NodeEvent(fmt.Sprint("n", i), 16, 256).Node
		if n.Allocatable = n.Allocatable.With(gpu, gpusPerNode); len(c.flavors) > 1 {
			n.Flavor = []string{"a", "b"}[i%2]
		}
		c.SetNode(n)
	}
	nodes := slices.Sorted(maps.Keys(c.Nodes))
	for range c.number("pools", 0, 3) {
		first := c.number("first node", 0, len(nodes)-1)
		c.pools = append(c.pools, nodes[first:c.number("last node", first, len(nodes)-1)+1])
	}
	return c
}

func newSite(t *rapid.T) *site {
	c := newSiteWithoutQueues(t)
	for i := range c.number("queues", 1, 3) {
		if top := c.declare(fmt.Sprint("q", i), ""); c.chance("children", 3) {
			c.leaves = append(c.leaves, c.declare(top+"a", top), c.declare(top+"b", top))
		} else {
			c.leaves = append(c.leaves, top)
		}
	}
	return c.valid()
}

func (c *site) valid() *site {
	for _, q := range c.Machine.QueueRecords() {
		if q.Problem != "" {
			c.t.Skip(q.Problem)
		}
	}
	return c
}

// withFlavorShares sometimes lets the top queues deserve GPUs of particular flavors. staticShare does not model that.
func (c *site) withFlavorShares() *site {
	if len(c.flavors) == 1 || c.chance("plain shares", 2) {
		return c
	}
	for _, name := range slices.Sorted(maps.Keys(c.Queues)) {
		if spec := c.Queues[name]; spec.Parent == "" && len(spec.Deserved) == 0 {
			spec.Deserved = slices.Concat(gpusIn("a", int64(c.number("in a", 0, 3))), gpusIn("b", int64(c.number("in b", 1, 3))))
			c.t.Logf("queue %s: deserved %v", name, spec.Deserved)
			c.SetQueue(spec)
		}
	}
	return c.valid()
}

func (c *site) number(label string, low, high int) int {
	return rapid.IntRange(low, high).Draw(c.t, label)
}

func (c *site) chance(label string, of int) bool { return c.number(label, 0, of) == of }

func (c *site) declare(name, parent string) string {
	spec := queue.Spec{Name: name, Parent: parent, Weight: int64(c.number("weight", 1, 3)), Backfill: true}
	if c.chance("deserves", 2) {
		spec.Deserved = gpusOf(int64(c.number("deserved", 2, 6)))
	}
	if c.chance("guaranteed", 4) {
		spec.Guarantee = resource.Vector{}.With(gpu, 1)
	}
	if c.chance("limited", 3) {
		spec.Capability = gpusOf(int64(c.number("capability", 6, 10)))
	}
	if c.chance("notice", 2) {
		spec.Notice = new(5 * time.Minute)
	}
	c.t.Logf("queue %s: weight %d, deserved %v, guarantee %s, capability %v, notice %v",
		name, spec.Weight, spec.Deserved, spec.Guarantee, spec.Capability, spec.Notice)
	c.SetQueue(spec)
	return name
}

func sized(cores, gib, gpus int64) gang.Shape {
	s := gangtest.Shape(cores, gib)
	s.Request = s.Request.With(gpu, gpus)
	return s
}

// onNodes confines a shape to the given nodes, if there are any.
func onNodes(s gang.Shape, nodes ...string) gang.Shape {
	if len(nodes) > 0 {
		s.Affinity = []gang.Term{{{Key: "metadata.name", Field: true, Operator: gang.In, Values: nodes}}}
	}
	return s
}

// job draws a gang whose pods are all required.
func (c *site) job(maxPods, maxGPUs int, runtime time.Duration) workload {
	pods := c.number("pods", 1, maxPods)
	w := workload{
		queue: rapid.SampledFrom(c.leaves).Draw(c.t, "queue"), minimum: pods, replicas: pods, runtime: runtime,
		shape:   onNodes(withGPUs(1, int64(c.number("gpus", 1, maxGPUs))), rapid.SampledFrom(c.pools).Draw(c.t, "pool")...),
		flavors: rapid.SampledFrom(c.flavors).Draw(c.t, "accepted flavors"),
	}
	w.shape.NeedsFullCycle = c.chance("volumes", 2)
	w.spark = c.chance("spark", 2) && (len(c.flavors) == 1 || len(w.flavors) == 1) // The oracles assume one flavor for all roles.
	return w
}

// anyJob is like job, but the gang can also be elastic or have minResources.
func (c *site) anyJob(runtime time.Duration) workload {
	w := c.job(3, gpusPerNode, runtime)
	if c.chance("elastic", 2) {
		if w.replicas += c.number("more pods", 1, 4); c.chance("minResources", 3) {
			w.minResources = w.shape.Request.Scale(int64(w.minimum+1)).With(resource.Pods, 0)
		}
	}
	return w
}

// create submits copies of a workload, and returns the last copy. It sometimes restarts the scheduler first.
func (c *site) create(w workload, copies int) (last *workload) {
	if c.chance("restart", 7) {
		c.t.Log("restart")
		c.Restart()
	}
	if c.constrain != nil {
		c.constrain(&w)
	}
	for range copies {
		last = c.addCopy(w)
	}
	c.t.Logf("%s: %d × %s in %s, %d to %d pods of %s, priority %d, runtime %s, nodes %v, flavors %v, minResources %s, volumes %v, spark %v",
		c.Now.Format(time.TimeOnly),
		copies, last.name, w.queue, w.minimum, w.replicas, w.shape.Request, w.priority, w.runtime, w.shape.Affinity, w.flavors, w.minResources,
		w.shape.NeedsFullCycle, last.spark)
	c.run(20 * time.Second)
	return last
}

func (c *site) addCopy(w workload) *workload {
	w.name = fmt.Sprintf("w%03d", len(c.workloads))
	return c.add(w)
}

// backlog draws a number of copies, which sometimes exceeds the backfill depth.
func (c *site) backlog() int {
	if c.chance("backlog", 7) {
		return c.Options.Backfill + 10
	}
	return 1
}

// accepts reports whether a workload may run on a node.
func (c *site) accepts(w *workload, node string) bool {
	return w.shape.Admits(node, nil) && (len(w.flavors) == 0 || slices.Contains(w.flavors, c.Nodes[node].Flavor))
}

// fits reports whether a gang fits one flavor and all limits, beside the running pods of the workloads that stay.
func (c *site) fits(w *workload, stays func(*workload) bool) bool {
	onNode, inQueue := map[string]int64{}, map[string]int64{w.queue: w.minimumGPUs()}
	for id, node := range c.Bound {
		if other := c.of[id]; stays(other) {
			onNode[node] += other.shape.Request.Get(gpu)
			inQueue[other.queue] += other.shape.Request.Get(gpu)
		}
	}
	for name, spec := range c.Queues {
		if limit, limited := spec.Capability.Get(gpu); limited && strings.HasPrefix(w.queue, name) && c.committed(name, inQueue) > limit {
			return false
		}
	}
	usable := int64(gpusPerNode * len(c.Nodes)) // The gang must leave the guarantees on nodes that are open to it.
	for node := range c.Nodes {
		if slices.ContainsFunc(c.Windows, func(in window.Window) bool {
			return in.State == window.Active && !admits(&in, w.queue) && in.Selects(node, nil)
		}) {
			usable -= gpusPerNode - onNode[node]
		}
	}
	return c.fitsCaps(w, stays) && c.committed("", inQueue) <= usable &&
		c.fitsOneFlavor(w, func(node string) int64 { return gpusPerNode - onNode[node] })
}

// fitsOneFlavor reports whether a gang's minimum fits the given GPUs of its nodes.
func (c *site) fitsOneFlavor(w *workload, gpus func(node string) int64) bool {
	pods := map[string]int{}
	for name, n := range c.Nodes {
		if c.accepts(w, name) && c.isOpen(w, name) {
			pods[n.Flavor] += int(gpus(name) / w.shape.Request.Get(gpu))
		}
	}
	return max(pods[""], pods["a"], pods["b"]) >= w.minimum
}

// committed returns the GPUs that a queue and its descendants use or are guaranteed.
func (c *site) committed(name string, used map[string]int64) int64 {
	sum := used[name]
	for child, spec := range c.Queues {
		if spec.Parent == name {
			sum += c.committed(child, used)
		}
	}
	return max(sum, c.Queues[name].Guarantee.Get(gpu))
}

// staticShare returns the GPUs to which a queue and all of its ancestors are entitled.
func (c *site) staticShare(name string) int64 {
	if name == "" {
		return int64(gpusPerNode * len(c.Nodes))
	}
	spec := c.Queues[name]
	rest, weights := c.staticShare(spec.Parent), int64(0)
	if deserved, named := spec.Deserved.Get(gpu); named {
		return min(deserved, rest)
	}
	if spec.Parent == "" {
		weights++ // the default queue
	}
	for _, sibling := range c.Queues {
		if deserved, named := sibling.Deserved.Get(gpu); sibling.Parent == spec.Parent && named {
			rest -= deserved
		} else if sibling.Parent == spec.Parent {
			weights += sibling.Weight
		}
	}
	return max(rest, 0) * spec.Weight / weights
}

// settle runs until no pod has been evicted or given notice for longer than a notice and a cooldown.
func (c *site) settle() {
	for range 30 {
		before := len(c.evictions) + c.notices
		if c.run(20 * time.Minute); len(c.evictions)+c.notices == before {
			if slices.ContainsFunc(c.Windows, func(w window.Window) bool { return c.Now.Sub(w.End).Abs() < time.Minute }) {
				continue // Jobs are starting on the nodes that return.
			}
			return
		} else if len(c.evictions) > 1000 {
			break
		}
	}
	c.fail("evictions do not end: %d so far, and %d notices\n%s", len(c.evictions), c.notices, c.describe())
}
