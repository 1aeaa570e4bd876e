package run

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	v1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/klog/v2"
	kubescheduler "k8s.io/kubernetes/pkg/scheduler"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/dryrun"
	"muster.sh/muster/scheduler/explain"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/hold"
	"muster.sh/muster/scheduler/journal"
	"muster.sh/muster/scheduler/plugin"
)

// feed delivers cluster events to the loop. source.Source implements it.
type feed interface {
	// Watch starts watching the cluster until ctx is canceled. It returns once the caches are synced.
	Watch(ctx context.Context) error
	// Start posts the existing state, and then posts changes until ctx is canceled. It returns once the existing state
	// is posted.
	Start(ctx context.Context, post func(core.Event)) error
}

// writes carries out the decisions that change API objects. effects.Effects implements it.
type writes interface {
	Do(d core.Decision)
	// Run sends the writes that Do has queued, until ctx is canceled.
	Run(ctx context.Context)
}

// engine combines kube-scheduler with Muster's components.
type engine struct {
	kube       *kubescheduler.Scheduler
	broadcast  events.EventBroadcaster
	loop       *core.Loop
	queue      *hold.Queue
	latch      *plugin.Latch
	contention *plugin.Contention
	checker    *dryrun.Checker
	feed       feed
	writes     writes
	metrics    *metrics
	estimates  *explain.Estimates
	recording  recording
	// userOf returns the user of the gangs that a caller submits.
	userOf func(*http.Request) string
	// journal records the current leadership term.
	journal *journal.Writer
	// recovered is closed when the loop has processed the state that existed at startup.
	recovered chan struct{}
	// leader is the last observed holder of the lease.
	leader atomic.Pointer[string]
	// podsOf returns the pods that belong to an object, such as a Deployment.
	podsOf func(namespace, kind, name string) ([]gang.PodID, []gang.ID)
	// imagePullStatus returns the progress of a gang's image pre-pull, or nil.
	imagePullStatus func(gang.ID) *v1alpha1.ImagePullStatus
	// quarantine returns why a node is quarantined, or "".
	quarantine func(node string) string
	// uncharged counts pods that are charged to no queue, by namespace.
	uncharged func() map[string]core.Singles
	// pod returns a pod in the form that kube-scheduler's plugins would receive, or nil if the pod is unknown.
	pod func(gang.PodID) *v1.Pod
	// withNodeGroups adds the node groups of a member's queue to its node affinity.
	withNodeGroups func(*v1.Pod) *v1.Pod
	// expectedShape returns the requests and placement constraints that a future pod would have in a gang that names
	// the given queue.
	expectedShape func(pod *v1.Pod, queue string, gpuMemory apiresource.Quantity) gang.Shape
	// priority describes a PriorityClass.
	priority func(class string) (value int64, neverPreempts, exists bool)
}

// dispatch passes each decision to the component that carries it out, in order. It runs in the decision loop's
// goroutine. When dispatch calls kube-scheduler's queue, the only Muster lock that is held is the lock of the hold
// queue.
func (e *engine) dispatch(ctx context.Context, decisions []core.Decision) {
	logger := klog.FromContext(ctx)
	for _, d := range decisions {
		logDecision(logger, d)
		switch d := d.(type) {
		case core.Release:
			e.queue.Release(ctx, d)
		case core.OpenPreBind:
			e.latch.OpenPreBind(d.Gang, d.Epoch)
		case core.OpenLatch:
			e.latch.Open(d.Gang, d.Epoch)
		case core.ShutLatch:
			e.latch.Shut(d.Gang, d.Epoch, d.Reason)
		case core.CallBack:
			e.callBack(d)
		case core.CheckPlan:
			e.checker.Check(d)
		default:
			e.writes.Do(d)
		}
	}
}

// callBack cancels a member's binding cycle while its PreBind plugins are running. All profiles share the set of pods
// in PreBind.
func (e *engine) callBack(d core.CallBack) {
	for _, profile := range e.kube.Profiles {
		if cycle := profile.GetPodInPreBind(types.UID(d.Pod)); cycle != nil {
			cycle.CancelPod(d.Reason)
			return
		}
	}
}

// observe is called after every step of the decision loop, once the Board (the state that the loop shares with the
// scheduler plugin) is up to date.
func (e *engine) observe(ctx context.Context, event core.Stamped, decisions []core.Decision, took time.Duration) {
	if logger := klog.FromContext(ctx).V(4); logger.Enabled() {
		logger.Info("Event", "kind", fmt.Sprintf("%T", event.Event), "event", fmt.Sprintf("%+v", event.Event), "took", took)
	}
	e.journal.Record(event, decisions)
	e.metrics.step(event, decisions, took)
	e.contention.Changed()
	if _, ok := event.Event.(core.Synced); ok {
		close(e.recovered)
	}
}

// act schedules pods until ctx is canceled. It is called once, when the replica becomes the leader. The scheduler
// writes nothing before act is called.
func (e *engine) act(ctx context.Context) error {
	context.AfterFunc(ctx, e.latch.Close)
	if err := e.broadcast.StartRecordingToSinkWithContext(ctx); err != nil {
		return fmt.Errorf("start to record events: %w", err)
	}
	var routines sync.WaitGroup
	defer routines.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var record func()
	e.journal, record = e.recording.begin(ctx)
	routines.Go(record)
	routines.Go(func() { e.loop.Run(ctx); e.journal.Close() })
	routines.Go(func() { e.writes.Run(ctx) })
	routines.Go(func() { e.checker.Run(ctx) })
	routines.Go(func() { e.estimates.Run(ctx) })
	routines.Go(func() { e.contention.Run(ctx, func() { e.wake(ctx) }) })

	if err := e.feed.Start(ctx, e.loop.Post); err != nil {
		return fmt.Errorf("load the existing state: %w", err)
	}
	// Delay scheduling until the capacity that the previous leader reserved is visible to the scheduler plugin again.
	select {
	case <-e.recovered:
	case <-ctx.Done():
		return nil
	}
	klog.FromContext(ctx).Info("Scheduling")
	e.kube.Run(ctx)
	return nil
}

// awaitRecovery waits until the state that existed at startup is loaded.
func (e *engine) awaitRecovery(ctx context.Context) error {
	select {
	case <-e.recovered:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// queryRecovered calls list in the scheduling loop, after the state that existed at startup is loaded.
func queryRecovered[T any](ctx context.Context, e *engine, list func(*core.Machine) []T) ([]T, error) {
	if err := e.awaitRecovery(ctx); err != nil {
		return nil, err
	}
	var items []T
	if err := e.loop.Query(ctx, func(m *core.Machine) { items = list(m) }); err != nil {
		return nil, err
	}
	return items, nil
}

// queueRecords returns the current queue records. It waits until the existing state is loaded.
func (e *engine) queueRecords(ctx context.Context) ([]core.QueueRecord, error) {
	return queryRecovered(ctx, e, (*core.Machine).QueueRecords)
}

// windowRecords is like queueRecords, for the windows.
func (e *engine) windowRecords(ctx context.Context) ([]core.WindowRecord, error) {
	return queryRecovered(ctx, e, core.WindowRecords)
}

// unbound returns how queues would be affected if the scheduler enforced the binding of namespaces to queues.
func (e *engine) unbound(ctx context.Context) ([]core.Unbound, error) {
	if err := e.awaitRecovery(ctx); err != nil {
		return nil, err
	}
	singles, queues := e.uncharged(), []core.Unbound(nil)
	if err := e.loop.Query(ctx, func(m *core.Machine) { queues = m.Unbound(singles) }); err != nil {
		return nil, err
	}
	return queues, nil
}

// learned returns the run times of past gangs and the number of recorded runs. It omits the run times if the number of
// runs equals the argument "but".
func (e *engine) learned(ctx context.Context, but uint64) (found core.RunsLearned, runs uint64, err error) {
	err = e.loop.Query(ctx, func(m *core.Machine) { found, runs = m.Learned(but) })
	return found, runs, err
}

// wake requeues the pods that were rejected because of reserved capacity.
func (e *engine) wake(ctx context.Context) {
	e.queue.MoveAllToActiveOrBackoffQueue(klog.FromContext(ctx), plugin.RoomFreed, nil, nil, nil)
}

// steadyClock returns a clock that is unaffected by later changes to the wall clock. A wall clock jump would make all
// deadlines expire at once, or delay them. The times are in UTC and have no monotonic reading, so the journal records
// exactly the times that decisions used.
func steadyClock() func() time.Time {
	start := time.Now()
	return func() time.Time { return start.Add(time.Since(start)).Round(0).UTC() }
}
