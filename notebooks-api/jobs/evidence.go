package jobs

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/jobview"
)

// evidence holds the data, other than the job's own object, from which a job's status is computed. It is guarded by the
// lock of the Index.
type evidence struct {
	pods     map[jobview.PodGroup]map[types.UID]jobview.PodStatus
	groupsOf map[types.UID][]jobview.PodGroup
	warnings jobview.Warnings
	// queues maps each namespace to its queue.
	queues map[string]string
	// stale holds the IDs of the jobs whose status must be recomputed, because its inputs have changed.
	stale map[string]bool
}

func newEvidence() evidence {
	return evidence{
		pods: map[jobview.PodGroup]map[types.UID]jobview.PodStatus{}, groupsOf: map[types.UID][]jobview.PodGroup{},
		warnings: jobview.Warnings{}, queues: map[string]string{}, stale: map[string]bool{},
	}
}

// observed returns the data from which a job's status is computed. The result is valid only while the lock of the Index
// is held.
func (x *Index) observed(r *record) jobview.Observed {
	seen := jobview.Observed{Warnings: x.warnings, NamespaceQueue: x.queues[r.job.Namespace], Now: time.Now()}
	for _, g := range r.groups {
		for _, pod := range x.pods[g] {
			seen.Pods = append(seen.Pods, pod)
		}
	}
	return seen
}

// JobOf returns the job that a pod belongs to, if it is known.
func (x *Index) JobOf(pod *corev1.Pod) (job Job, known bool) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	for _, g := range jobview.GroupsOf(pod, jobview.Jobs) {
		if r := x.byPods[g]; r != nil {
			return r.job, true
		}
	}
	return Job{}, false
}

func (x *Index) setPod(pod *corev1.Pod) {
	x.dropPod(pod)
	groups := jobview.GroupsOf(pod, jobview.Jobs)
	for _, g := range groups {
		if x.pods[g] == nil {
			x.pods[g] = map[types.UID]jobview.PodStatus{}
		}
		status := g.Kind.Inspect(pod)
		x.pods[g][pod.UID], x.groupsOf[pod.UID] = status, groups
		if r := x.byPods[g]; r != nil && (r.job.isNewOOMKill(&status) || r.job.Started.IsZero() && r.job.isEarlierStart(&status)) {
			x.recompute(r) // The pod can be deleted before the next refresh.
		}
	}
	x.touchJobsOf(pod.UID)
}

func (x *Index) dropPod(pod *corev1.Pod) {
	x.touchJobsOf(pod.UID)
	for _, g := range x.groupsOf[pod.UID] {
		if delete(x.pods[g], pod.UID); len(x.pods[g]) == 0 {
			delete(x.pods, g)
		}
	}
	delete(x.groupsOf, pod.UID)
}

func (x *Index) clearPods() {
	for uid := range x.groupsOf {
		x.touchJobsOf(uid)
	}
	clear(x.pods)
	clear(x.groupsOf)
}

func (x *Index) touchJobsOf(pod types.UID) {
	for _, g := range x.groupsOf[pod] {
		if r := x.byPods[g]; r != nil {
			x.stale[r.job.ID] = true
		}
	}
}

func (x *Index) setEvent(e *corev1.Event) {
	if !x.warnings.Note(e) {
		return
	}
	if x.touchJobsOf(e.InvolvedObject.UID); x.byID[string(e.InvolvedObject.UID)] != nil {
		x.stale[string(e.InvolvedObject.UID)] = true
	}
}

func (x *Index) setNamespace(n *corev1.Namespace) {
	queue := jobview.QueueOf(n)
	if x.queues[n.Name] == queue {
		return
	}
	x.queues[n.Name] = queue
	for _, r := range x.ordered {
		if r.job.Namespace == n.Name {
			x.stale[r.job.ID] = true
		}
	}
}

// refreshInterval is how often stale statuses are recomputed. Recomputing a status for every pod change would take
// quadratic time.
const refreshInterval = 100 * time.Millisecond

// keepFresh recomputes the stale statuses until the context ends.
func (x *Index) keepFresh(ctx context.Context) {
	tick := time.NewTicker(refreshInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			x.refresh()
		}
	}
}

func (x *Index) refresh() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for id := range x.stale {
		if old := x.byID[id]; old != nil {
			x.recompute(old)
		}
	}
	clear(x.stale)
}

// recompute replaces a record with a copy that has the current status, and returns the copy.
func (x *Index) recompute(old *record) *record {
	r := *old
	x.set(&r)
	return &r
}

// store is a cache.ReflectorStore that passes objects of one type to the index, under its lock.
type store[T any] struct {
	index     *Index
	set, drop func(*T)
	// clear removes all objects. synced, which may be nil, is called after each complete list.
	clear, synced func()
}

// Add implements cache.ReflectorStore.
func (s store[T]) Add(object any) error { return s.apply(s.set, object) }

// Update implements cache.ReflectorStore.
func (s store[T]) Update(object any) error { return s.apply(s.set, object) }

// Delete implements cache.ReflectorStore.
func (s store[T]) Delete(object any) error { return s.apply(s.drop, object) }

// Resync implements cache.ReflectorStore.
func (s store[T]) Resync() error { return nil }

// Replace implements cache.ReflectorStore.
func (s store[T]) Replace(objects []any, _ string) error {
	s.index.mu.Lock()
	s.clear()
	for _, object := range objects {
		if o, ok := object.(*T); ok {
			s.set(o)
		}
	}
	s.index.mu.Unlock()
	if s.synced != nil {
		s.index.refresh()
		s.synced()
	}
	return nil
}

func (s store[T]) apply(change func(*T), object any) error {
	if o, ok := object.(*T); ok {
		s.index.mu.Lock()
		defer s.index.mu.Unlock()
		change(o)
	}
	return nil
}
