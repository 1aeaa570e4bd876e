// Package hold keeps the pods of a gang out of kube-scheduler's queue until the gang can start. Thousands of waiting
// pods in that queue would slow down the binding of every pod, because each cluster event iterates over all waiting
// pods under the queue's lock. A pod that this package holds costs one map entry, and is not processed on cluster
// events.
package hold

import (
	"context"
	"sync"

	v1 "k8s.io/api/core/v1"
	"k8s.io/klog/v2"
	backend "k8s.io/kubernetes/pkg/scheduler/backend/queue"
	"k8s.io/kubernetes/pkg/scheduler/framework"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// Options holds the callbacks that a Queue needs.
type Options struct {
	// Member reports whether a pod belongs to a gang. Pods outside gangs go directly to kube-scheduler's queue.
	Member func(*v1.Pod) bool
	// Placement returns where a gang member may run after its release to kube-scheduler. Set this field to
	// Board.Placement.
	Placement func(gang.PodID) (core.Placement, bool)
	// Post sends an event to the scheduler's event loop. It must not block.
	Post func(core.Event)
	// Gone is called for each member that was deleted or bound. It must not call the Queue.
	Gone func(gang.PodID)
	// Constrain returns a gang member's pod with the placement constraints of the gang's queue added. The function may
	// be nil, and must not block.
	Constrain func(*v1.Pod) *v1.Pod
}

// Queue wraps kube-scheduler's queue. It replaces Scheduler.SchedulingQueue, and its Pop method replaces
// Scheduler.NextEntity. Install the Queue after scheduler.New and before the informers start.
//
// Each gang member is in one of three states: held, queued or running. A member is held (kept out of kube-scheduler's
// queue) from its arrival until Release is called, and again after Park is called. A queued member is in
// kube-scheduler's queue. A running member is in its scheduling or binding cycle and in no queue; Queue stores updates
// to such a pod without passing them on.
//
// Lock order: mu is acquired before the wrapped queue's lock. Code that holds the wrapped queue's lock never calls back
// into Queue.
type Queue struct {
	backend.SchedulingQueue
	opts Options

	mu      sync.Mutex
	members map[gang.PodID]*member
	// early holds Release decisions for pods that kube-scheduler's informer has not delivered yet. Package core
	// receives pods through a separate path, so core can release a pod before this Queue has seen the pod.
	early map[gang.PodID]core.Epoch
	// sweepAt is the number of entries in the early map that triggers the removal of obsolete entries.
	sweepAt int
}

type member struct {
	pod   *v1.Pod
	state state
	// epoch is the sequence number of the gang placement that most recently released this pod to kube-scheduler.
	epoch core.Epoch
}

type state int

const (
	held state = iota
	queued
	running
)

// Wrap returns a Queue that wraps inner.
func Wrap(inner backend.SchedulingQueue, opts Options) *Queue {
	return &Queue{
		SchedulingQueue: inner, opts: opts,
		members: map[gang.PodID]*member{}, early: map[gang.PodID]core.Epoch{},
	}
}

// Len returns the number of gang pods that are currently kept out of kube-scheduler's queue.
func (q *Queue) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := 0
	for _, m := range q.members {
		if m.state == held {
			n++
		}
	}
	return n
}

// Add adds a new pod. A gang member is held until Release is called, and any other pod goes to kube-scheduler's queue.
func (q *Queue) Add(ctx context.Context, pod *v1.Pod) {
	if !q.opts.Member(pod) {
		q.SchedulingQueue.Add(ctx, pod)
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.hold(ctx, pod)
}

func (q *Queue) hold(ctx context.Context, pod *v1.Pod) {
	id := idOf(pod)
	if m, known := q.members[id]; known {
		m.pod = pod
		return
	}
	m := &member{pod: pod}
	q.members[id] = m
	q.releaseIfEarly(ctx, m)
}

// releaseIfEarly carries out a Release decision that arrived before the current version of its pod.
func (q *Queue) releaseIfEarly(ctx context.Context, m *member) {
	id := idOf(m.pod)
	if epoch, ok := q.early[id]; ok && m.state == held {
		delete(q.early, id)
		q.release(ctx, m, epoch)
	}
}

// Update handles a changed pod. The Update method of kube-scheduler's queue would add an unknown pod to that queue, so
// it must not be called for gang members that are held or in a scheduling or binding cycle.
func (q *Queue) Update(ctx context.Context, oldPod, newPod *v1.Pod) {
	if oldPod.UID != newPod.UID {
		// The pod was deleted and created again under the same name while the watch was interrupted.
		q.Delete(klog.FromContext(ctx), oldPod)
		q.Add(ctx, newPod)
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	m, known := q.members[idOf(newPod)]
	isMember := q.opts.Member(newPod)
	switch {
	case known && isMember:
		m.pod = newPod
		if m.state == queued {
			q.SchedulingQueue.Update(ctx, oldPod, q.forCycle(newPod))
		}
		q.releaseIfEarly(ctx, m)
	case known && m.state == running:
		m.pod = newPod // the updated pod is used after the current scheduling or binding cycle ends
	case known:
		delete(q.members, idOf(newPod))
		q.SchedulingQueue.Update(ctx, oldPod, newPod)
	case isMember:
		q.SchedulingQueue.Delete(klog.FromContext(ctx), oldPod)
		q.hold(ctx, newPod)
	default:
		q.SchedulingQueue.Update(ctx, oldPod, newPod)
	}
}

// Delete forgets a pod that was deleted or bound.
func (q *Queue) Delete(logger klog.Logger, pod *v1.Pod) {
	id := idOf(pod)
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.early, id)
	m, known := q.members[id]
	if !known || m.state != held {
		q.SchedulingQueue.Delete(logger, pod)
	}
	if known {
		delete(q.members, id)
		q.opts.Gone(id)
	}
}

// Pop blocks until a pod is ready for its scheduling cycle, and returns it.
func (q *Queue) Pop(logger klog.Logger) (framework.QueuedEntityInfo, error) {
	entity, err := q.SchedulingQueue.Pop(logger)
	if info, ok := entity.(*framework.QueuedPodInfo); ok && err == nil {
		q.mu.Lock()
		if m, known := q.members[idOf(info.Pod)]; known {
			m.state = running
		}
		q.mu.Unlock()
	}
	return entity, err
}

// Release moves a held gang member to kube-scheduler's queue. Every release has one of these outcomes:
//   - The pod's scheduling cycle runs. The pod then either waits for its gang at the latch, or is held again.
//   - The pod is held again immediately, because its placement has changed or a plugin keeps it out of the queue.
//   - The pod no longer exists.
func (q *Queue) Release(ctx context.Context, r core.Release) {
	q.mu.Lock()
	defer q.mu.Unlock()
	m, known := q.members[r.Pod]
	switch {
	case !known:
		q.releaseEarly(r)
	case m.state != held:
		klog.FromContext(ctx).Error(nil, "A member was released twice", "pod", klog.KObj(m.pod), "gang", r.Gang, "epoch", r.Epoch)
	default:
		q.release(ctx, m, r.Epoch)
	}
}

// minSweep is the minimum number of entries in Queue.early that triggers the removal of obsolete entries.
const minSweep = 64

// releaseEarly stores a Release decision for a pod that the informer has not delivered yet. Obsolete entries are
// removed whenever the map has doubled in size since the last cleanup, so the amortized cost is constant.
func (q *Queue) releaseEarly(r core.Release) {
	q.early[r.Pod] = r.Epoch
	if len(q.early) < q.sweepAt {
		return
	}
	for id, epoch := range q.early {
		if !q.placed(id, epoch) {
			delete(q.early, id)
		}
	}
	q.sweepAt = 2*len(q.early) + minSweep
}

func (q *Queue) release(ctx context.Context, m *member, epoch core.Epoch) {
	id := idOf(m.pod)
	m.epoch = epoch
	if !q.placed(id, epoch) {
		q.opts.Post(core.Parked{ID: id, Epoch: epoch, Reason: "the placement was taken back"})
		return
	}
	generated := 0
	for _, c := range m.pod.Spec.ResourceClaims {
		if c.ResourceClaimTemplateName != nil {
			generated++
		}
	}
	// A member is released only after its claims have been generated, so they can be missing only from a stale cache.
	if len(m.pod.Status.ResourceClaimStatuses) < generated {
		q.early[id] = epoch
		return
	}
	m.state = queued
	q.SchedulingQueue.Add(ctx, q.forCycle(m.pod))
	if plugin := q.gating(m.pod); plugin != "" {
		// Remove the pod from kube-scheduler's queue, where the pod would wait forever if its planned placement were
		// canceled.
		q.SchedulingQueue.Delete(klog.FromContext(ctx), m.pod)
		m.state = held
		stale := generated == len(m.pod.Spec.ResourceClaims)
		q.opts.Post(core.Parked{
			ID: id, Epoch: epoch, Veto: true, Passing: stale, ClaimChanged: stale, Plugin: plugin, Reason: "its resource claims are not there",
		})
	}
}

// gating returns the name of the plugin that keeps a pod out of kube-scheduler's active queue, or "". For a gang
// member, the only possible cause is a resource claim.
func (q *Queue) gating(pod *v1.Pod) string {
	if len(pod.Spec.ResourceClaims) == 0 {
		return ""
	}
	info, found := q.GetPod(pod.Name, pod.Namespace, pod.Spec.SchedulingGroup)
	if !found {
		return "" // already popped
	}
	return info.GatingPlugin
}

// forCycle returns the version of a gang member's pod that kube-scheduler's scheduling cycle uses.
func (q *Queue) forCycle(pod *v1.Pod) *v1.Pod {
	if q.opts.Constrain != nil {
		pod = q.opts.Constrain(pod)
	}
	return withoutNomination(pod)
}

// withoutNomination returns the pod without its nominated node. A nomination can remain from an earlier scheduling
// attempt or another scheduler. Such a nomination would reserve capacity on a node where the pod will not run, and
// prevent other pods of the gang from using that capacity.
func withoutNomination(pod *v1.Pod) *v1.Pod {
	if pod.Status.NominatedNodeName == "" {
		return pod
	}
	p := *pod
	p.Status.NominatedNodeName = ""
	return &p
}

func (q *Queue) placed(id gang.PodID, epoch core.Epoch) bool {
	p, ok := q.opts.Placement(id)
	return ok && p.Epoch == epoch
}

// Park ends a pod's failed scheduling cycle and keeps the pod out of kube-scheduler's queue until the next Release. It
// returns the epoch (placement sequence number) of the pod's last release, or false if the pod has left its gang or no
// longer exists.
func (q *Queue) Park(ctx context.Context, pod *v1.Pod) (core.Epoch, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	// The cycle may already have called Done. A second call does nothing.
	q.SchedulingQueue.Done(pod.UID)
	m, known := q.members[idOf(pod)]
	if !known || m.state != running {
		return 0, false
	}
	if !q.opts.Member(m.pod) {
		delete(q.members, idOf(pod))
		q.SchedulingQueue.Add(ctx, m.pod)
		return 0, false
	}
	m.state = held
	return m.epoch, true
}

func idOf(pod *v1.Pod) gang.PodID { return gang.PodID(pod.UID) }
