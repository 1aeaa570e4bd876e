// Package effects carries out the core's decisions. It stores Reservations, evicts pods, publishes why a gang is
// waiting in events, conditions and statuses, requests capacity from cluster autoscalers, and updates Queue statuses.
// Each kind of write has its own file.
//
// Writes are asynchronous to the decision loop. The writes for one gang stay in order. A write that is superseded by a
// newer write of the same kind is never sent. Transient failures are retried with exponential backoff. No further
// writes are sent after the context is canceled, for example when leadership is lost.
package effects

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/klog/v2"
	"k8s.io/utils/clock"

	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// Config holds the dependencies of Effects. Client, Dynamic, SchedulerName, Post and Pod are required.
type Config struct {
	Client kubernetes.Interface
	// Dynamic writes Reservations, PodGroup and Queue statuses, and capacity requests for cluster autoscalers.
	Dynamic dynamic.Interface
	// SchedulerName is the reporting controller of events.
	SchedulerName string
	// Instance is the reporting instance of events. Defaults to the scheduler name followed by the host name.
	Instance string
	// Post sends the results of writes back to the decision loop. It must not block.
	Post func(core.Event)
	// Pod returns the last observed state of a pod, or nil.
	Pod func(gang.PodID) *v1.Pod
	// Ended returns how many members of a PodGroup have succeeded and failed.
	Ended func(gang.ID) (succeeded, failed int)
	// Queues returns the queue records once they are available. If it is nil, Queue statuses are not written.
	Queues func(context.Context) ([]core.QueueRecord, error)
	// Windows returns the records of the windows once they are available. If it is nil, their statuses are not written.
	Windows func(context.Context) ([]core.WindowRecord, error)
	// Unbound returns how queues would be affected if namespace bindings were enforced. If it is nil, this is not
	// reported.
	Unbound func(context.Context) ([]core.Unbound, error)
	// Learned returns the run times of past gangs and the number of recorded runs. It omits the run times if the number
	// of runs equals the argument "but". The result is stored in the ConfigMap that LearnedIn names. If Learned is nil,
	// nothing is stored.
	Learned   func(ctx context.Context, but uint64) (core.RunsLearned, uint64, error)
	LearnedIn types.NamespacedName
	// ImageNeeds returns the nodes that will need the images of gangs, once they are available. If it is nil, no
	// ImagePulls are written. ExpectedPod returns a sample of a role's pods that do not exist yet, or nil.
	ImageNeeds  func(context.Context) ([]core.ImageNeed, error)
	ExpectedPod func(id gang.ID, role string) *v1.Pod
	// Unpublished returns the charged pods whose queue is not published. It can be nil.
	Unpublished func() []*v1.Pod
	// Grants returns the queue and the class of each pod, once they are available. Unpublished and Colocation need it.
	Grants func(context.Context, []gang.PodID) ([]core.ClassGrant, error)
	// Colocation is nil unless workload classes are enabled.
	Colocation *Colocation
	// NodeEvictions returns the pods that node daemons ask to evict. It can be nil.
	NodeEvictions func() map[gang.PodID]nodeeviction.Reason
	// Dependents returns the pods that cannot continue without a pod that NodeEvictions returns.
	Dependents func(gang.PodID) []*v1.Pod
	// Autoscaling configures how cluster autoscalers are notified of gangs that lack capacity.
	Autoscaling Autoscaling
	Clock       clock.WithTicker
}

// Effects sends the API writes that decisions require.
type Effects struct {
	cfg        Config
	queue      queue[gang.ID]
	evictions  *evictions
	capacity   *capacityRequests
	imagePulls *imagePulls

	mu    sync.Mutex
	works map[gang.ID]*work
}

// work holds the pending writes for one gang. A nil field has nothing to write.
type work struct {
	reservation *reservationWrite
	explain     *explainWrite
	status      *statusWrite
}

func (w work) empty() bool { return w.reservation == nil && w.explain == nil && w.status == nil }

const (
	workers        = 8
	initialBackoff = 50 * time.Millisecond
	maxBackoff     = 10 * time.Second
	// batchDelay is how long an update to a gang's status or verdict (the explanation of its state) is delayed, so that
	// related updates are sent in one write.
	batchDelay = 100 * time.Millisecond
	// transientDelay is how long a normally short-lived state must last before it is published.
	transientDelay = 2 * time.Second
	// collectingDelay is how long a gang must wait for missing pods before the scheduler publishes that state. A Spark
	// driver that is shutting down deletes its executors first, and meanwhile appears to wait for new executors.
	collectingDelay = 10 * time.Second
)

// New validates cfg and returns an Effects. It accepts decisions immediately, and carries them out while Run is
// running.
func New(cfg Config) (*Effects, error) {
	if cfg.Client == nil || cfg.Dynamic == nil || cfg.SchedulerName == "" || cfg.Post == nil || cfg.Pod == nil {
		return nil, errors.New("effects: Client, Dynamic, SchedulerName, Post and Pod are needed")
	}
	if cfg.Instance == "" {
		host, err := os.Hostname()
		if err != nil {
			host = "unknown"
		}
		cfg.Instance = shorten(cfg.SchedulerName+"-"+host, 128)
	}
	if cfg.Ended == nil {
		cfg.Ended = func(gang.ID) (succeeded, failed int) { return 0, 0 }
	}
	if cfg.Clock == nil {
		cfg.Clock = clock.RealClock{}
	}
	e := &Effects{
		cfg: cfg, works: map[gang.ID]*work{},
		queue: newQueue[gang.ID](cfg.Clock, initialBackoff, maxBackoff),
	}
	e.evictions = newEvictions(&e.cfg)
	e.capacity = newCapacityRequests(&e.cfg)
	e.imagePulls = &imagePulls{Config: &e.cfg}
	return e, nil
}

// Do queues a decision to be carried out. It never blocks. It ignores Release decisions and decisions about the latch
// (where the pods of a starting gang wait for each other), because other packages handle them.
func (e *Effects) Do(d core.Decision) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch d := d.(type) {
	case core.StoreReservation:
		w := e.work(d.Gang)
		w.reservation = store(d).after(w.reservation)
		e.queue.Add(d.Gang)
	case core.DropReservation:
		e.work(d.Gang).reservation = &reservationWrite{gang: d.Gang}
		e.queue.Add(d.Gang)
	case core.Evict:
		e.evictions.want(&eviction{Evict: d})
	case core.SetNotice:
		e.evictions.want(&eviction{Evict: core.Evict{Gang: d.Gang, Pod: d.Pod}, notice: &d.Notice})
	case core.CancelEviction:
		e.evictions.cancel(d.Pod)
	case core.RequestCapacity:
		e.capacity.setDesired(d.Gang, &d)
	case core.WithdrawCapacityRequest:
		e.capacity.setDesired(d.Gang, nil)
	case core.Explain:
		if d.Verdict.Code == gang.Collecting && len(d.Waiting) == 0 && !d.Gated {
			// The gang has ended, so there is no pod to notify.
			if w := e.works[d.Gang]; w != nil {
				w.explain = nil
			}
			return
		}
		write := &explainWrite{Explain: d, decided: e.cfg.Clock.Now()}
		w := e.work(d.Gang)
		w.explain = write.after(w.explain)
		e.queue.AddAfter(d.Gang, write.due().Sub(write.decided))
	case core.ExplainExtra:
		// Use a separate key, so that this write does not replace the gang's own verdict.
		id := "extra/" + d.Gang
		write := &explainWrite{Explain: core.Explain{Gang: d.Gang, Verdict: d.Verdict, Waiting: []gang.PodID{d.Pod}}, decided: e.cfg.Clock.Now()}
		e.work(id).explain = write
		e.queue.AddAfter(id, write.due().Sub(write.decided))
	case core.Status:
		if !isPodGroup(d.Owner) {
			return
		}
		write := &statusWrite{Status: d, decided: e.cfg.Clock.Now()}
		e.work(d.Gang).status = write
		e.queue.AddAfter(d.Gang, write.due().Sub(write.decided))
	}
}

func (e *Effects) work(id gang.ID) *work {
	w := e.works[id]
	if w == nil {
		w = &work{}
		e.works[id] = w
	}
	return w
}

// Run carries out decisions until ctx is canceled. It returns when no write is in flight.
func (e *Effects) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { e.evictions.run(ctx) })
	running.Go(func() { e.capacity.run(ctx) })
	if e.cfg.Queues != nil {
		running.Go(func() { newQueueStatuses(&e.cfg).run(ctx) })
	}
	if e.cfg.Windows != nil {
		running.Go(func() { (&windowStatuses{Config: &e.cfg}).run(ctx) })
	}
	if e.cfg.Unbound != nil {
		running.Go(func() { newUnbound(&e.cfg).run(ctx) })
	}
	if e.cfg.Learned != nil {
		running.Go(func() { (&learnedWriter{Config: &e.cfg}).run(ctx) })
	}
	if e.cfg.ImageNeeds != nil {
		running.Go(func() { e.imagePulls.run(ctx) })
	}
	if e.cfg.Unpublished != nil {
		running.Go(func() { wait.UntilWithContext(ctx, e.cfg.publishCharges, chargeInterval) })
	}
	if e.cfg.Colocation != nil {
		running.Go(func() { e.runColocation(ctx) })
	}
	if e.cfg.NodeEvictions != nil {
		running.Go(func() { wait.UntilWithContext(ctx, e.evictReportedPods, nodeEvictionInterval) })
	}
	drain(ctx, e.queue, workers, e.next)
	running.Wait()
}

// next sends the due writes for one gang. It returns false when the worker should stop.
func (e *Effects) next(ctx context.Context) bool {
	id, end := e.queue.Get()
	if end {
		return false
	}
	defer e.queue.Done(id)
	due, later := e.take(id)
	left := e.send(ctx, due)
	if ctx.Err() != nil {
		return false
	}
	if left.empty() {
		e.queue.Forget(id)
	} else {
		e.putBack(id, left)
		e.queue.AddRateLimited(id)
	}
	if later > 0 {
		e.queue.AddAfter(id, later)
	}
	return true
}

// take removes and returns a gang's due writes, and returns the delay until the remaining writes are due.
func (e *Effects) take(id gang.ID) (due work, later time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	w := e.works[id]
	if w == nil {
		return work{}, 0
	}
	now := e.cfg.Clock.Now()
	due.reservation, w.reservation = w.reservation, nil
	if w.explain != nil {
		if wait := w.explain.due().Sub(now); wait > 0 {
			later = wait
		} else {
			due.explain, w.explain = w.explain, nil
		}
	}
	if w.status != nil {
		// For a PodGroup, send the explanation of the gang's state (the verdict) and the status in one write.
		along := due.explain != nil && isPodGroup(due.explain.Owner)
		if wait := w.status.due().Sub(now); wait > 0 && !along {
			later = max(later, wait)
		} else {
			due.status, w.status = w.status, nil
		}
	}
	if w.empty() {
		delete(e.works, id)
	}
	return due, later
}

// putBack requeues each failed write, unless a newer write has replaced that write.
func (e *Effects) putBack(id gang.ID, failed work) {
	e.mu.Lock()
	defer e.mu.Unlock()
	w := e.work(id)
	if failed.reservation != nil {
		w.reservation = w.reservation.after(failed.reservation)
	}
	w.explain = w.explain.after(failed.explain)
	if w.status == nil {
		w.status = failed.status
	}
}

// send sends the writes of one gang and returns the writes to retry.
func (e *Effects) send(ctx context.Context, w work) (left work) {
	if r := w.reservation; r != nil && !e.settle(ctx, r) {
		left.reservation = r
	}
	if x := w.explain; x != nil {
		err := e.publishVerdict(ctx, x)
		logFailure(ctx, err, "A verdict could not be shown", x.Gang)
		if isTransient(err) {
			left.explain = x
		}
	}
	if id, owner, ok := w.podGroup(); ok {
		err := e.updatePodGroup(ctx, id, owner, groupUpdate{verdict: w.explain, status: w.status})
		logFailure(ctx, err, "The status of a PodGroup could not be written", id)
		if isTransient(err) {
			left.explain, left.status = w.explain, w.status
		}
	}
	return left
}

// logFailure logs err if it is permanent and will not be retried.
func logFailure(ctx context.Context, err error, msg string, id gang.ID) {
	if err != nil && !isTransient(err) {
		klog.FromContext(ctx).Error(err, msg, "gang", id)
	}
}

func shorten(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return s[:limit]
}
