package source

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
)

// A pod's shape (its resource requests and placement constraints) depends on two settings of its queue: the node
// groups, and the device limits.

// queueOf returns the queue that the gang of a pod is charged to.
func (c *collector) queueOf(p *pod) string {
	return c.resolveQueue(c.queueOfGang(p.gang), p.obj.Namespace)
}

// queueNamedBy returns the queue that a gang names, or "".
func (c *collector) queueNamedBy(id gang.ID) string {
	switch g, a, cl := c.groups[id], c.apps[id], c.clients[id]; {
	case g != nil:
		return g.queue
	case a != nil:
		return a.queue
	case cl != nil:
		return cl.queue
	}
	return ""
}

// resolveQueue returns the same queue as [queue.Tree.Of].
func (c *collector) resolveQueue(named, namespace string) string {
	name := cmp.Or(named, c.homes[namespace], queue.Default)
	if _, declared := c.queues[name]; !declared && strings.HasPrefix(name, queue.Root+".") {
		return name[strings.LastIndexByte(name, '.')+1:]
	}
	return name
}

// ancestry yields a queue and then its ancestors, up to the root. It also ends if the parents form a cycle.
func (c *collector) ancestry(name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for range len(c.queues) + 2 { // the default queue and the root queue may have no Queue object
			if !yield(name) || name == queue.Root {
				return
			}
			name = cmp.Or(c.queues[name].Parent, queue.Root)
		}
	}
}

// expectedShape returns the shape of a pod that does not exist yet, in the queue that its gang names.
func (c *collector) expectedShape(p *v1.Pod, named string) gang.Shape {
	name := c.resolveQueue(named, p.Namespace)
	if p = c.withAdmittedTolerations(p); c.lending {
		p = podclass.Admitted(p)
	}
	return c.withDevices(ShapeOf(c.nodeGroupsFor(name).apply(p)), c.expectedClaims(p, name))
}

// ExpectedShape returns the shape that a pod would have if it were created in a gang that names the given queue.
// Unless gpuMemory is zero, the pod claims shares of that size instead of its whole GPUs.
func (s *Source) ExpectedShape(p *v1.Pod, queue string, gpuMemory apiresource.Quantity) gang.Shape {
	s.mu.Lock()
	defer s.mu.Unlock()
	shape := s.collector.expectedShape(p, queue)
	if shape.Volumes = s.collector.volumes.of(p); gpuMemory.IsZero() {
		return shape
	}
	shares := s.collector.devices.DemandOfShares(podRequest(p).Get(resource.GPU)/resource.WholeGPU, gpuMemory)
	shape.Request = shape.Request.With(resource.GPU, 0).With(resource.GPUMemory, 0)
	return s.collector.withDevices(shape, shares)
}

// queuesChanged recomputes the shapes (requests and placement constraints) of pods after a queue, or a namespace's
// default queue, has changed. It runs before the change is emitted, so that a gang never starts in its new queue with
// an outdated shape.
func (c *collector) queuesChanged() {
	if len(c.nodeGroups)+len(c.devices.users)+len(c.devices.templates) > 0 {
		c.reshape()
	}
}

// reshape emits new events for the waiting gang members, the pods with devices, and the future Spark executors whose
// requests or placement constraints have changed.
func (c *collector) reshape() {
	c.emitAgain(func(p *pod) bool { return !p.isBound() || len(p.claims)+len(p.emitted.Pod.Request.Extra) > 0 })
	for _, id := range ordered.Keys(c.apps) {
		c.declareApp(c.apps[id])
	}
}

// emitAgain emits the matching pods that were emitted before, in a fixed order.
func (c *collector) emitAgain(matches func(*pod) bool) { c.emitAgainOf(c.pods, matches) }

// emitAgainOf is like emitAgain, for some of the pods.
func (c *collector) emitAgainOf(candidates map[types.UID]*pod, matches func(*pod) bool) {
	var pods []*pod
	for _, p := range candidates {
		if p.emitted != nil && matches(p) {
			pods = append(pods, p)
		}
	}
	slices.SortFunc(pods, func(a, b *pod) int { return cmp.Compare(a.obj.UID, b.obj.UID) })
	for _, p := range pods {
		c.emitPod(p)
	}
}

// followQueue moves a gang to the queue that its declaration names. As in package core, a running gang stays in the
// queue that admitted the gang.
func (c *collector) followQueue(g *group) {
	switch d := g.declared; {
	case d.broken != nil: // the queue name may be missing from an invalid declaration
	case g.hasQueue && g.queue != d.gang.Queue && g.holdsQueue():
		c.deferQueue(g)
	default:
		g.deferredQueue = ""
		c.setGroupQueue(g, d.gang.Queue)
	}
}

// holdsQueue reports whether the gang must stay in its current queue because one of its pods is bound to a node. If the
// PodGroup was recreated, terminating pods are ignored, because they belong to an earlier run.
func (g *group) holdsQueue() bool {
	for _, p := range g.members {
		if p.isBound() && (g.emitted != nil || !p.deletion || keptQueue(p.obj) != "") {
			return true
		}
	}
	return false
}

// setGroupQueue sets the named queue of a group, and updates the shapes of its members.
func (c *collector) setGroupQueue(g *group, named string) {
	if g.hasQueue = true; g.queue == named {
		return
	}
	g.queue = named
	for _, uid := range ordered.Keys(g.members) {
		if p := g.members[uid]; p.emitted != nil && p.emitted.Member != nil {
			c.emitPod(p)
		}
	}
}
