// Package idlegpus suspends a job or stops a notebook whose GPUs are all idle while another gang waits for them.
//
// The scheduler reads the queue's settings, and decides whether a gang waits. The metrics store has the past, so only the warning
// is state, which is stored on the workload. Whatever is unknown counts as busy.
package idlegpus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/resource"
)

const (
	// longestWarning is the time from the warning to the suspension, unless the timeout is shorter.
	longestWarning = 15 * time.Minute
	// warningLife is how long a warning stays valid after its deadline. A report has no deadline, and is repeated at this interval.
	warningLife = time.Hour
)

// scheduler answers the queries of this package.
type scheduler interface {
	AllQueues(ctx context.Context) ([]explainv1.Queue, error)
	GPUsOf(ctx context.Context, namespace, pod string, alsoIdle []string) (*explainv1.HeldGPUs, error)
}

type releaser struct {
	// client reads from the API server.
	client    client.Client
	events    events.EventRecorder
	store     store
	scheduler scheduler
	// namespaces is empty if the operators watch all namespaces.
	namespaces []string
	// warned holds the warnings of the last round. They outrank the annotations, which tenants can edit.
	warned map[candidate]jobview.IdleGPUs
	// storeFailedAt is the time of the last round in which the metrics store was unavailable. Earlier warnings start again.
	storeFailedAt time.Time
}

// holder is a workload whose GPUs are all idle while a gang waits for them.
type holder struct {
	candidate
	object *unstructured.Unstructured
	job    jobview.Job
	// pod is the name of one of its pods with GPUs.
	pod  string
	held *explainv1.HeldGPUs
}

func (h *holder) isSuspendable() bool { return !h.held.Idle.OnlyReports && canSuspend(&h.job) }

// round warns and suspends workloads. It suspends at most one, because that may be enough for the waiting gangs.
func (r *releaser) round(ctx context.Context, isEnabled bool, now time.Time) error {
	holders, err := r.findHolders(ctx, isEnabled, now)
	slices.SortStableFunc(holders, bySuspensionOrder)
	var idle []string
	for _, h := range holders {
		if h.isSuspendable() && len(idle) < explainv1.MaxAlsoIdle {
			idle = append(idle, h.namespace+"/"+h.pod)
		}
	}
	maySuspend := true
	for _, h := range holders {
		suspended, failure := r.review(ctx, h, idle, maySuspend, now)
		maySuspend, err = maySuspend && !suspended, errors.Join(err, h.wrap(failure))
	}
	return err
}

// bySuspensionOrder keeps the suspensions few and small. The smallest workload that is enough for a waiting gang goes first. If no
// workload is enough, the largest goes first.
func bySuspensionOrder(a, b *holder) int {
	switch isEnough := a.held.WouldStartAtOnce; {
	case isEnough && b.held.WouldStartAtOnce:
		return cmp.Compare(a.held.Whole, b.held.Whole)
	case isEnough:
		return -1
	case b.held.WouldStartAtOnce:
		return 1
	}
	return cmp.Compare(b.held.Whole, a.held.Whole)
}

// wrap adds the name of a workload to an error, which can be nil.
func (c candidate) wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s/%s: %w", c.kind, c.namespace, c.name, err)
}

// findHolders returns the holders in the order of their warnings, and withdraws the warnings of all other workloads.
func (r *releaser) findHolders(ctx context.Context, isEnabled bool, now time.Time) (holders []*holder, err error) {
	var all []candidate
	if isEnabled {
		if all, err = findCandidates(ctx, r.store, now); err != nil {
			r.storeFailedAt = now
			return nil, errors.Join(err, r.withdrawAll(ctx))
		}
	}
	for c := range r.warned {
		if !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(r.warned[a].At.Compare(r.warned[b].At), cmp.Compare(a.uid, b.uid))
	})
	for _, c := range all {
		if len(r.namespaces) > 0 && !slices.Contains(r.namespaces, c.namespace) {
			continue
		}
		h, failure := r.examine(ctx, c, now)
		if err = errors.Join(err, c.wrap(failure)); h != nil {
			holders = append(holders, h)
		}
	}
	return holders, err
}

// withdrawAll withdraws the warnings of the last round, whose deadlines do not hold without metrics.
func (r *releaser) withdrawAll(ctx context.Context) (err error) {
	for c := range r.warned {
		o := jobview.Named(c.kind).Object()
		failure := r.client.Get(ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name}, o)
		if failure == nil {
			failure = r.withdraw(ctx, c, o, "the metrics store is unavailable")
		}
		if failure = client.IgnoreNotFound(failure); failure == nil {
			delete(r.warned, c)
		}
		err = errors.Join(err, c.wrap(failure))
	}
	return err
}

// withdraw removes the warning of a workload, if it has one.
func (r *releaser) withdraw(ctx context.Context, c candidate, o *unstructured.Unstructured, why string) error {
	if err := r.record(ctx, o, nil, map[string]any{}); err != nil {
		return err
	}
	if !r.warned[c].Deadline.IsZero() {
		r.events.Eventf(o, nil, corev1.EventTypeNormal, "IdleWarningWithdrawn", "Reconcile", "the deadline for its GPUs is withdrawn: %s", why)
	}
	delete(r.warned, c)
	return nil
}

// examine returns a workload as a holder. If it is none, examine withdraws its warning and returns nil.
func (r *releaser) examine(ctx context.Context, c candidate, now time.Time) (*holder, error) {
	k := jobview.Named(c.kind)
	if k == nil || k.Class != jobview.JobClass && k != jobview.Notebook {
		return nil, nil
	}
	o := k.Object()
	err := r.client.Get(ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name}, o)
	if client.IgnoreNotFound(err) != nil {
		return nil, err
	}
	h := &holder{candidate: c, object: o, job: k.Stored(o)}
	if err != nil || string(o.GetUID()) != c.uid || h.job.Paused || h.job.IsFinished() {
		delete(r.warned, c)
		return nil, nil
	}
	if h.pod, h.held, err = r.idleGPUsOf(ctx, &h.job, now); err != nil {
		return nil, err
	}
	if h.held == nil {
		return nil, r.withdraw(ctx, c, o, "they are no longer known to be idle, or no job waits for them")
	}
	return h, nil
}

// review warns or suspends a holder, and reports whether it has suspended it. idle lists a pod of each holder that can be suspended.
func (r *releaser) review(ctx context.Context, h *holder, idle []string, maySuspend bool, now time.Time) (bool, error) {
	if h.isSuspendable() && !h.held.WouldSuffice && len(idle) > 1 {
		together, err := r.scheduler.GPUsOf(ctx, h.namespace, h.pod, idle)
		if err != nil || together == nil {
			return false, err
		}
		h.held.WouldSuffice = together.WouldSuffice
	}
	next := warningFor(&h.job, h.held, now)
	if !next.Deadline.IsZero() {
		next.Pod = h.pod
	}
	warning := cmp.Or(r.warned[h.candidate], jobview.IdleGPUsOf(h.object))
	hasChanged := warning.Deadline.Sub(warning.At) != next.Deadline.Sub(next.At)
	if areReports := warning.Deadline.IsZero() && next.Deadline.IsZero(); areReports {
		hasChanged = warning.Message != next.Message
	}
	isCurrent := warning.Generation == 0 && !warning.At.After(now) && warning.Until.After(now) && !warning.At.Before(r.storeFailedAt)
	if hasChanged || !isCurrent {
		warning = next
		r.events.Eventf(h.object, nil, corev1.EventTypeWarning, "GPUsIdle", "Reconcile", "%s", warning.Message)
	}
	if r.warned[h.candidate] = warning; !maySuspend || warning.Deadline.IsZero() || warning.Deadline.After(now) {
		return false, r.record(ctx, h.object, &warning, map[string]any{})
	}
	return true, r.suspend(ctx, h)
}

// idleGPUsOf returns a pod and the GPUs of a workload if they are all idle and a gang waits for them. Otherwise the GPUs are nil.
func (r *releaser) idleGPUsOf(ctx context.Context, job *jobview.Job, now time.Time) (string, *explainv1.HeldGPUs, error) {
	namespace := job.Object.GetNamespace()
	pods, err := job.ListPods(func(selector string) ([]corev1.Pod, error) { return r.runningPods(ctx, namespace, selector) })
	pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return len(p.Spec.ResourceClaims)+requestedGPUs(&p) == 0 })
	if len(pods) == 0 {
		return "", nil, err
	}
	held, err := r.scheduler.GPUsOf(ctx, namespace, pods[0].Name, nil)
	if err != nil || held == nil || held.Idle == nil || held.HasShares || !held.AreAwaited {
		return "", nil, err
	}
	timeout, requested := time.Duration(held.Idle.TimeoutSeconds)*time.Second, 0
	for i := range pods {
		// An earlier pod may have had the same name, and a pod that has not started has no samples.
		if p := &pods[i]; p.Status.Phase != corev1.PodRunning || p.Status.StartTime == nil || now.Sub(p.Status.StartTime.Time) < timeout {
			return "", nil, nil
		}
		requested += requestedGPUs(&pods[i])
	}
	idle, err := countIdle(ctx, r.store, pods, timeout, now)
	if idle == 0 || idle < max(held.Whole, requested) {
		return "", nil, err
	}
	return pods[0].Name, held, err
}

func requestedGPUs(pod *corev1.Pod) (count int) {
	for i := range pod.Spec.Containers {
		for name, limit := range pod.Spec.Containers[i].Resources.Limits {
			if resource.IsGPU(string(name)) {
				count += int(limit.Value())
			}
		}
	}
	return count
}

// canSuspend reports whether a workload can be resumed later, and no owner would undo its suspension.
func canSuspend(job *jobview.Job) bool {
	return job.Kind == jobview.Notebook || job.CanSuspend() && job.CheckOwner() == nil && jobview.ConnectOf(job.Object) == nil
}

func describeIdle(held *explainv1.HeldGPUs, verb string) string {
	return "its GPUs " + verb + " idle for at least " + timespan.Format(time.Duration(held.Idle.TimeoutSeconds)*time.Second)
}

func warningFor(job *jobview.Job, held *explainv1.HeldGPUs, now time.Time) jobview.IdleGPUs {
	now = now.UTC().Truncate(time.Second)
	w := jobview.IdleGPUs{Job: job.Object.GetUID(), At: now, Until: now.Add(warningLife)}
	w.Message = describeIdle(held, "have been") + ", and another job waits for them. "
	if held.Idle.OnlyReports || !canSuspend(job) || !held.WouldSuffice {
		w.Message += "Stop it if you do not need them"
		return w
	}
	w.Deadline = now.Add(min(time.Duration(held.Idle.TimeoutSeconds)*time.Second, longestWarning))
	w.Until = w.Deadline.Add(warningLife)
	w.Message += "Unless it uses them, it will be " + suspensionOf(job) + " after " + w.Deadline.Format("15:04:05 UTC")
	return w
}

func suspensionOf(job *jobview.Job) string {
	if job.Kind == jobview.Notebook {
		return "stopped"
	}
	return "suspended"
}

func (r *releaser) suspend(ctx context.Context, h *holder) error {
	c, job, o := h.candidate, &h.job, h.object
	patch, command := map[string]any{"spec": map[string]any{"stopped": true}}, "muster notebook start "+c.name
	if job.Kind != jobview.Notebook {
		patch, command = job.Suspension(true, "").Patch, "muster resume "+job.Name()
	}
	record := jobview.IdleGPUs{Job: o.GetUID(), At: r.warned[c].Deadline, Generation: o.GetGeneration() + 1, Message: fmt.Sprintf(
		"%s because %s while another job waited. To continue, run: %s -n %s",
		suspensionOf(job), describeIdle(h.held, "were"), command, c.namespace)}
	if err := r.record(ctx, o, &record, patch); err != nil {
		return err
	}
	delete(r.warned, c)
	r.events.Eventf(o, nil, corev1.EventTypeWarning, "SuspendedForIdleGPUs", "Reconcile", "%s", record.Message)
	return nil
}
