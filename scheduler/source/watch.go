package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	nodelisters "k8s.io/client-go/listers/node/v1"
	schedulinglisters "k8s.io/client-go/listers/scheduling/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	"k8s.io/klog/v2"
	"k8s.io/utils/clock"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// Config holds the settings and dependencies of a Source. Zero durations use their defaults.
type Config struct {
	// Client reads LimitRanges, RuntimeClasses, Kubernetes PodGroups and individual ConfigMaps.
	Client kubernetes.Interface
	// Dynamic reads Reservations, and PodGroups of other APIs.
	Dynamic dynamic.Interface
	// Informers is kube-scheduler's informer factory, which provides nodes and namespaces. It must be started after New
	// and before Watch.
	Informers informers.SharedInformerFactory
	// Pods is an informer for all pods, including ended pods. It must have been started.
	Pods cache.SharedIndexInformer
	// SchedulerNames lists the scheduler names of the pods that this scheduler places.
	SchedulerNames []string
	// ConfigMapTimeout is how long a Spark application's ConfigMap may take to appear before the application is
	// refused. Defaults to 30s.
	ConfigMapTimeout time.Duration
	// MinExecutorsFloor is the minimum number of executors that start with the driver of an application with dynamic
	// allocation. Defaults to 1.
	MinExecutorsFloor int
	// ExtendedResourceToleration states whether the API server has that admission plugin. If it is nil, the plugin is detected.
	ExtendedResourceToleration *bool
	// SettleTime is how long to wait for another executor before the gang of a client-mode Spark application is
	// considered complete. Defaults to 2s. The total wait is at most 15 times this value.
	SettleTime time.Duration
	// EmptyPodGroups makes this scheduler handle Volcano PodGroups that no pod refers to yet.
	EmptyPodGroups bool
	// LearnedIn names the ConfigMap in which previous leaders stored the run times of past gangs. If the name is empty,
	// no ConfigMap is read. The GPU hours of the queues are in the same namespace.
	LearnedIn types.NamespacedName
	// Budgets enables watching the PodDisruptionBudgets of members.
	Budgets bool
	// BindNamespaces is true if the scheduler enforces the binding of namespaces to queues.
	BindNamespaces bool
	// IdentifyUsers is true if admission checks the submitters of workloads.
	IdentifyUsers bool
	// Devices enables watching the objects of dynamic resource allocation (DRA) and counting devices as resources.
	Devices bool
	// Classes enables BoundMembers, and Lending enables watching the capacity that nodes lend.
	Classes, Lending bool
	// Recorder creates events on objects whose settings have no effect. It may be nil.
	Recorder events.EventRecorder
	// Clock defaults to the real clock.
	Clock clock.WithDelayedExecution
}

// Source watches the cluster and converts changes to Kubernetes objects into events for the scheduler's decision loop.
type Source struct {
	cfg Config
	// ctx cancels all watches.
	ctx context.Context

	// mu makes each collector step and the posting of its output atomic.
	mu sync.Mutex
	// leading is the context that was passed to Start. It is nil before Start.
	leading   context.Context
	post      func(core.Event)
	collector *collector
	reading   map[types.UID]context.CancelFunc

	owners     *owners
	limits     corelisters.LimitRangeLister
	classes    nodelisters.RuntimeClassLister
	priorities schedulinglisters.PriorityClassLister
	reads      chan struct{} // semaphore that limits concurrent ConfigMap reads
	routines   sync.WaitGroup
	// watchWorkloadsOnce calls watchWorkloads.
	watchWorkloadsOnce func() error
}

// New validates cfg and returns a Source that is not started yet.
func New(cfg Config) (*Source, error) {
	if cfg.Client == nil || cfg.Dynamic == nil || cfg.Informers == nil || cfg.Pods == nil || len(cfg.SchedulerNames) == 0 {
		return nil, errors.New("source: Client, Dynamic, Informers, Pods and SchedulerNames are needed")
	}
	if cfg.ConfigMapTimeout == 0 {
		cfg.ConfigMapTimeout = 30 * time.Second
	}
	if cfg.SettleTime == 0 {
		cfg.SettleTime = 2 * time.Second
	}
	if cfg.Clock == nil {
		cfg.Clock = clock.RealClock{}
	}
	// kube-scheduler's plugins might not watch namespaces or volumes. Request these informers now, so that the factory
	// starts them with the other informers.
	cfg.Informers.Core().V1().PersistentVolumes().Informer()
	cfg.Informers.Core().V1().PersistentVolumeClaims().Informer()
	cfg.Informers.Storage().V1().StorageClasses().Informer()
	cfg.Informers.Core().V1().Namespaces().Informer()
	// kube-scheduler does not read these kinds, so unused fields can be removed from the cached objects.
	must(cfg.Informers.Batch().V1().Jobs().Informer().SetTransform(trimOwner))
	must(cfg.Informers.Apps().V1().DaemonSets().Informer().SetTransform(trimOwner))
	return &Source{
		cfg: cfg, owners: newOwners(cfg.Informers, cfg.Client),
		collector: newCollector(settings{
			schedulerNames: cfg.SchedulerNames, configMapTimeout: cfg.ConfigMapTimeout,
			minExecutorsFloor: cfg.MinExecutorsFloor,
			addsTolerations:   cfg.ExtendedResourceToleration,
			settle:            cfg.SettleTime, settleMax: 15 * cfg.SettleTime,
			emptyGroups: cfg.EmptyPodGroups, bound: cfg.BindNamespaces, watchesDevices: cfg.Devices,
			classes: cfg.Classes, lending: cfg.Lending, identifiesUsers: cfg.IdentifyUsers,
		}),
		reading: map[types.UID]context.CancelFunc{},
		reads:   make(chan struct{}, 16),
	}, nil
}

// Start posts the existing state, and then posts changes until ctx is canceled. It must be called once, after Watch,
// when this process becomes the leader. It returns once the existing state is posted. core.Synced follows as soon as
// the settings of existing Spark applications have been read. post must not block, and is never called concurrently.
func (s *Source) Start(ctx context.Context, post func(core.Event)) error {
	found, err := s.listReservations(ctx)
	if err != nil {
		return err
	}
	learned, err := s.readLearned(ctx)
	if err != nil {
		return err
	}
	s.followHours(ctx)
	s.mu.Lock()
	s.leading, s.post = ctx, post
	s.mu.Unlock()
	s.step(func(c *collector) {
		c.pass = s.pass // lets the decision loop process events while the remaining objects are still being read
		c.start(found, learned)
	})
	return nil
}

// Watch starts watching the cluster until ctx is canceled, and returns once the existing objects have been seen. It
// posts nothing, so a standby replica can use it to stay ready to lead.
func (s *Source) Watch(ctx context.Context) error {
	s.ctx, s.watchWorkloadsOnce = ctx, sync.OnceValue(func() error { return s.watchWorkloads(ctx) })
	kubernetes, err := s.kubernetesGroups()
	if err != nil {
		return err
	}
	var checks []cache.DoneChecker
	for _, w := range slices.Concat(s.ownInformers(), kubernetes, s.sharedInformers()) {
		check, err := s.watch(w)
		if err != nil {
			return err
		}
		checks = append(checks, check)
	}
	var custom []*customWatch
	for _, api := range []customAPI{
		volcanoGroups.custom(), coschedulingGroups.custom(), nodeZones.custom(), numatopologies.custom(), hyperNodes, queues, flavorAPI,
		windowAPI,
	} {
		custom = append(custom, &customWatch{source: s, customAPI: api})
	}
	if s.cfg.Lending || s.cfg.Classes { // Pods can still run on lent capacity after lending was disabled.
		custom = append(custom, &customWatch{source: s, customAPI: colocationStates})
	}
	for _, w := range custom {
		check, err := w.start()
		if err != nil {
			return err
		}
		checks = append(checks, check)
	}
	if !cache.WaitFor(ctx, "existing objects", checks...) {
		return fmt.Errorf("wait for existing objects: %w", context.Cause(ctx))
	}
	if err := awaitAll(ctx, custom); err != nil {
		return err
	}
	s.mu.Lock()
	isNeeded := s.collector.submitters != nil
	s.mu.Unlock()
	if isNeeded { // Running gangs must have their users before any other gang starts.
		return s.watchWorkloadsOnce()
	}
	return nil
}

// Wait blocks until all goroutines of the source have exited after its context was canceled.
func (s *Source) Wait() { s.routines.Wait() }

// Pod returns the last observed state of a pod that uses this scheduler or uses capacity, or nil. The object is shared
// and trimmed. For a member, the node affinity includes the node groups of its queue.
func (s *Source) Pod(id gang.PodID) *v1.Pod {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.collector.pods[types.UID(id)]; p != nil {
		return p.nodeGroups.apply(p.obj)
	}
	return nil
}

// Ended returns how many pods of a PodGroup have ended and still exist.
func (s *Source) Ended(id gang.ID) (succeeded, failed int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.collector.ended(id)
}

// step applies one change to the collector, and dispatches the resulting events and tasks. It does nothing after the
// context is canceled.
func (s *Source) step(change func(*collector)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil || s.leading != nil && s.leading.Err() != nil {
		return
	}
	s.collector.now = s.cfg.Clock.Now()
	change(s.collector)
	s.pass()
}

// pass dispatches the collector's accumulated events and tasks. s.mu must be held.
func (s *Source) pass() {
	events, tasks := s.collector.take()
	for _, e := range events {
		s.post(e)
	}
	for _, e := range tasks {
		s.run(e)
	}
}

// run performs a collector task, or starts it in the background.
func (s *Source) run(e task) {
	switch e := e.(type) {
	case readConf:
		ctx, cancel := context.WithCancel(s.leading)
		s.reading[e.driver.UID] = cancel
		s.routines.Go(func() { s.readConf(ctx, e) })
	case stopReading:
		if cancel := s.reading[e.driver]; cancel != nil {
			cancel()
			delete(s.reading, e.driver)
		}
	case wake:
		s.cfg.Clock.AfterFunc(e.at.Sub(s.collector.now), func() {
			s.step(func(c *collector) { c.woken(e.client) })
		})
	case wakeWindows:
		s.cfg.Clock.AfterFunc(e.at.Sub(s.collector.now), func() { s.step((*collector).emitWindows) })
	case wakeClaim:
		s.cfg.Clock.AfterFunc(e.at.Sub(s.collector.now), func() {
			s.step(func(c *collector) { c.chargeClaim(e.claim, nil) })
		})
	case expireLender:
		s.cfg.Clock.AfterFunc(e.after, func() {
			s.step(func(c *collector) { c.lenderExpired(e.state) })
		})
	case watchSubmitters:
		s.routines.Go(func() {
			if err := s.watchWorkloadsOnce(); err != nil && s.ctx.Err() == nil {
				klog.FromContext(s.ctx).Error(err, "Cannot watch the submitters of workloads")
			}
		})
	case keepQueue:
		ctx := s.leading
		s.routines.Go(func() { s.keepQueue(ctx, e) })
	case bypass:
		s.recordNotice(notice(e), "QuotaBypass")
	case askControllers:
		ctx := s.leading
		s.routines.Go(func() {
			makes := s.anyWantsPods(ctx, e)
			s.step(func(c *collector) { c.vacated(e.gang, makes) })
		})
	case askSchedulers:
		ctx := s.leading
		s.routines.Go(func() {
			names := s.schedulersOf(ctx, e)
			s.step(func(c *collector) { c.schedulersNamed(e.gang, names) })
		})
	case exitedOnNotice:
		s.recordNotice(e.notice, "ExitedDuringNotice")
	case notice:
		s.recordNotice(e, "SettingIgnored")
	case leftAlone:
		s.recordNotice(notice(e), "PodGroupLeftAlone")
	case complaint:
		klog.FromContext(s.ctx).Info(e.kind, "object", e.object, "err", e.err)
	case discard:
		ctx := s.leading
		s.routines.Go(func() { s.discard(ctx, e) })
	}
}

// watched is an informer with its event handler.
type watched struct {
	informer cache.SharedIndexInformer
	handler  cache.ResourceEventHandler
	// ours is true if this source runs the informer.
	ours bool
}

// watch adds an informer's handler, and starts the informer if this source owns it. The returned checker is done when
// all existing objects have been handled.
func (s *Source) watch(w watched) (cache.DoneChecker, error) {
	reg, err := w.informer.AddEventHandler(w.handler)
	if err != nil {
		return nil, fmt.Errorf("watch the cluster: %w", err)
	}
	if w.ours {
		s.routines.Go(func() { w.informer.RunWithContext(s.ctx) })
	} else {
		// The shared informer outlives the source, so remove the handler when the source stops.
		context.AfterFunc(s.ctx, func() { _ = w.informer.RemoveEventHandler(reg) })
	}
	return reg.HasSyncedChecker(), nil
}

// handle calls set for new and changed objects and gone for removed ones.
func handle[T any](set, gone func(T)) cache.ResourceEventHandlerFuncs {
	return cache.ResourceEventHandlerFuncs{
		AddFunc:    func(obj any) { set(obj.(T)) },
		UpdateFunc: func(_, obj any) { set(obj.(T)) },
		DeleteFunc: func(obj any) {
			if last, ok := obj.(cache.DeletedFinalStateUnknown); ok {
				obj = last.Obj
			}
			if o, ok := obj.(T); ok {
				gone(o)
			}
		},
	}
}
