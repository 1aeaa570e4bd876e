package effects

import (
	"context"
	"fmt"
	"sync"
	"time"

	v1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"

	"muster.sh/muster/internal/kube/eventnote"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

const (
	// evictors is the number of concurrent eviction requests. The API server needs several storage operations for each.
	evictors = 32
	// Eviction backoff is long because a disruption budget rejects evictions until other pods are healthy again.
	initialEvictionBackoff = 500 * time.Millisecond
	maxEvictionBackoff     = 30 * time.Second
)

// evictions holds the pending pod evictions. Each is retried independently of all other writes, because a disruption
// budget can block an eviction for hours.
type evictions struct {
	cfg   *Config
	queue queue[gang.PodID]

	mu     sync.Mutex
	wanted map[gang.PodID]*eviction
}

// eviction is a pending eviction.
type eviction struct {
	core.Evict
	// notice is set if the eviction is only announced, or an announcement is withdrawn.
	notice *core.Notice
	// refused is true once the decision loop has been notified that the first attempt to evict the pod failed.
	refused bool
}

func newEvictions(cfg *Config) *evictions {
	return &evictions{
		cfg: cfg, wanted: map[gang.PodID]*eviction{},
		queue: newQueue[gang.PodID](cfg.Clock, initialEvictionBackoff, maxEvictionBackoff),
	}
}

func (e *evictions) want(d *eviction) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.wanted[d.Pod] = d
	e.queue.Add(d.Pod)
}

// cancel withdraws an eviction. A request that is already in flight may still succeed.
func (e *evictions) cancel(id gang.PodID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.wanted, id)
}

func (e *evictions) get(id gang.PodID) *eviction {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.wanted[id]
}

// done removes an eviction, unless it was canceled or requested again in the meantime.
func (e *evictions) done(w *eviction) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.wanted[w.Pod] == w {
		delete(e.wanted, w.Pod)
	}
}

// run sends evictions until ctx is canceled. It returns when no request is in flight.
func (e *evictions) run(ctx context.Context) { drain(ctx, e.queue, evictors, e.next) }

// next attempts one eviction. It returns false when the worker should stop.
func (e *evictions) next(ctx context.Context) bool {
	id, end := e.queue.Get()
	if end {
		return false
	}
	defer e.queue.Done(id)
	w := e.get(id)
	if w == nil {
		e.queue.Forget(id)
		return true
	}
	err := e.send(ctx, w)
	if ctx.Err() != nil {
		return false
	}
	e.reportResult(ctx, w, err)
	return true
}

// reportResult reports the result of an attempt to the core, and schedules a retry if the error is transient. Only the
// first transient failure is reported.
func (e *evictions) reportResult(ctx context.Context, w *eviction, err error) {
	a := core.Evicted{ID: w.Pod, Again: isTransient(err)}
	if err != nil {
		a.Err = refusal(err)
	}
	if a.Again {
		e.queue.AddRateLimited(w.Pod)
		if w.refused {
			return
		}
		w.refused = true
	} else {
		e.queue.Forget(w.Pod)
		e.done(w)
	}
	if w.notice != nil {
		logFailure(ctx, err, "Cannot store a preemption notice", w.Gang)
		return
	}
	if err != nil {
		klog.FromContext(ctx).Info("A pod can't be evicted", "gang", w.Gang, "uid", w.Pod, "triedAgain", a.Again, "err", err, "why", a.Err)
	}
	e.cfg.Post(a)
}

// refusal returns the reason why a pod cannot be evicted. The API server names the disruption budget only in the
// error's causes.
func refusal(err error) string {
	if cause, ok := apierrors.StatusCause(err, policyv1.DisruptionBudgetCause); ok {
		return cause.Message
	}
	return err.Error()
}

// send evicts a pod through the Eviction API, which respects disruption budgets, or deletes it if the decision requires
// that. It skips pods that have ended, because evicting them would delete their status and logs. A
// conflict is retried: the next attempt shows whether the pod was replaced by another with the same name.
func (e *evictions) send(ctx context.Context, w *eviction) error {
	p := e.cfg.Pod(w.Pod)
	if p == nil || p.Status.Phase == v1.PodSucceeded || p.Status.Phase == v1.PodFailed {
		return nil
	}
	if p.DeletionTimestamp != nil {
		return nil // The kubelet ignores a shorter grace period once it has begun to stop the containers.
	}
	if w.notice != nil {
		return e.cfg.storeNotice(ctx, p, w.notice)
	}
	options := metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(string(p.UID)), GracePeriodSeconds: gracePeriod(p, &w.Evict)}
	var err error
	if w.Delete {
		err = e.remove(ctx, p, w.Reason, options)
	} else {
		err = e.cfg.Client.CoreV1().Pods(p.Namespace).EvictV1(ctx, &policyv1.Eviction{
			ObjectMeta: metav1.ObjectMeta{Namespace: p.Namespace, Name: p.Name}, DeleteOptions: &options,
		})
	}
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("evict pod %s/%s: %w", p.Namespace, p.Name, err)
	}
	e.recordEviction(ctx, p, w.Reason)
	return nil
}

// remove deletes a pod regardless of disruption budgets, as kube-scheduler does during preemption. It first sets the
// DisruptionTarget condition, so that a Job can exclude the pod from its failure count.
func (e *evictions) remove(ctx context.Context, p *v1.Pod, reason string, options metav1.DeleteOptions) error {
	if err := e.markDisrupted(ctx, p, reason); err != nil {
		return err
	}
	return e.cfg.Client.CoreV1().Pods(p.Namespace).Delete(ctx, p.Name, options)
}

func (e *evictions) markDisrupted(ctx context.Context, p *v1.Pod, reason string, more ...v1.PodCondition) error {
	return e.cfg.setCondition(ctx, p, v1.PodCondition{
		Type: v1.DisruptionTarget, Status: v1.ConditionTrue, Reason: v1.PodReasonPreemptionByScheduler, Message: eventnote.Fit(reason),
		LastTransitionTime: metav1.NewTime(e.cfg.Clock.Now()),
	}, more...)
}

// recordEviction creates an event that explains why a pod was evicted. It does not retry, because the pod is gone
// either way.
func (e *evictions) recordEviction(ctx context.Context, p *v1.Pod, reason string) {
	now := e.cfg.Clock.Now()
	_, err := e.cfg.Client.EventsV1().Events(p.Namespace).Create(ctx, &eventsv1.Event{
		ObjectMeta:          metav1.ObjectMeta{Name: fmt.Sprintf("%s.%x", shorten(p.Name, 200), now.UnixNano()), Namespace: p.Namespace},
		EventTime:           metav1.NewMicroTime(now),
		ReportingController: e.cfg.SchedulerName,
		ReportingInstance:   e.cfg.Instance,
		Action:              "Evicting",
		Reason:              "Evicted",
		Regarding:           v1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: p.Namespace, Name: p.Name, UID: p.UID},
		Note:                eventnote.Fit(reason),
		Type:                v1.EventTypeNormal,
	}, metav1.CreateOptions{})
	if err != nil {
		klog.FromContext(ctx).Error(err, "Cannot create the event for an eviction", "pod", klog.KObj(p))
	}
}
