package run

import (
	"context"
	"fmt"
	"slices"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	"k8s.io/klog/v2"
	kubescheduler "k8s.io/kubernetes/pkg/scheduler"
	schedulerconfig "k8s.io/kubernetes/pkg/scheduler/apis/config"
	frameworkruntime "k8s.io/kubernetes/pkg/scheduler/framework/runtime"
	"k8s.io/kubernetes/pkg/scheduler/profile"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/dryrun"
	"muster.sh/muster/scheduler/effects"
	"muster.sh/muster/scheduler/explain"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/hold"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/plugin"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/source"
)

// cluster holds the clients and informers that an engine uses.
type cluster struct {
	Clients
	// rest is the connection configuration of the clients, or nil if the clients were built without a configuration.
	rest      *rest.Config
	informers informers.SharedInformerFactory
	pods      cache.SharedIndexInformer // watches all pods
}

// assemble builds an engine without starting it. The order matters: kube-scheduler's scheduling queue must be wrapped
// in Muster's hold queue before the informers start. At that point only kube-scheduler's pod nominator and pod
// activator refer to the original queue, and both are meant to use the original queue.
func assemble(ctx context.Context, c *config.SchedulerConfiguration, on cluster) (*engine, error) {
	kube, err := kubeSchedulerConfig(c)
	if err != nil {
		return nil, err
	}
	board := &core.Board{}
	member := members(c.GangSchedulerNames())
	options := machineOptions(c)
	e := &engine{recovered: make(chan struct{}), contention: plugin.NewContention(board), recording: newRecording(c, options)}
	e.userOf = callerAsUser(c.Queues.IdentifyUsers)
	machine := core.NewMachine(options)
	e.metrics = newMetrics(e, machine)
	e.loop = core.NewLoop(machine, core.LoopOptions{
		Board: board, Now: steadyClock(),
		Handle: func(decisions []core.Decision) { e.dispatch(ctx, decisions) },
		Observe: func(event core.Stamped, decisions []core.Decision, took time.Duration) {
			e.observe(ctx, event, decisions, took)
		},
	})
	e.estimates = &explain.Estimates{
		Querier: e.loop, Now: time.Now, Patience: estimatePatience,
		Failed: func(err error) { klog.FromContext(ctx).Error(err, "Cannot estimate start times") },
	}
	e.latch = plugin.NewLatch(board.Placement, e.loop.Post)

	e.broadcast = events.NewBroadcaster(&events.EventSinkImpl{Interface: on.Kubernetes.EventsV1()})
	e.kube, err = newKubeScheduler(ctx, kube, on, recorders(e.broadcast, c, member), plugin.Options{
		Board: board, Member: member, Aligned: source.Demand, Post: e.loop.Post, Latch: e.latch, Contention: e.contention,
	})
	if err != nil {
		return nil, err
	}
	if err := plugin.Guard(e.kube.Profiles, e.latch, board); err != nil {
		return nil, err
	}
	pod := func(id gang.PodID) *v1.Pod { return e.pod(id) } // set by connect
	if e.checker, err = dryrun.New(ctx, e.kube, &kube.Profiles[0], on.informers, pod, e.loop.Post); err != nil {
		return nil, err
	}
	e.queue = hold.Wrap(e.kube.SchedulingQueue, hold.Options{
		Member: member, Placement: board.Placement, Post: e.loop.Post, Gone: e.latch.Gone,
		Constrain: func(pod *v1.Pod) *v1.Pod { return e.withNodeGroups(pod) }, // set by connect
	})
	e.kube.SchedulingQueue = e.queue
	e.kube.NextEntity = e.queue.Pop
	handler := &failures{
		stock: e.kube.FailureHandler, member: member, queue: e.queue, placement: board.Placement,
		post: e.loop.Post, vetoed: e.metrics.vetoed, after: time.AfterFunc, pod: pod, running: ctx,
	}
	e.kube.FailureHandler = handler.handle
	return e, nil
}

// newKubeScheduler returns a kube-scheduler with Muster's plugins. It passes no dynamic informer factory: no plugin
// watches a custom resource, and kube-scheduler accepts Muster's synthetic cluster event only without that factory.
func newKubeScheduler(
	ctx context.Context, kube *schedulerconfig.KubeSchedulerConfiguration, on cluster, recorder profile.RecorderFactory, o plugin.Options,
) (*kubescheduler.Scheduler, error) {
	s, err := kubescheduler.New(ctx, on.Kubernetes, on.informers, nil, recorder,
		kubescheduler.WithComponentConfigVersion(kube.APIVersion),
		kubescheduler.WithKubeConfig(on.rest),
		kubescheduler.WithProfiles(kube.Profiles...),
		kubescheduler.WithPercentageOfNodesToScore(kube.PercentageOfNodesToScore),
		kubescheduler.WithFrameworkOutOfTreeRegistry(frameworkruntime.Registry{
			plugin.Name:           plugin.Factory(o),
			plugin.PreemptionName: plugin.PreemptionFactory(o.Member),
		}),
		kubescheduler.WithPodMaxBackoffSeconds(kube.PodMaxBackoffSeconds),
		kubescheduler.WithPodInitialBackoffSeconds(kube.PodInitialBackoffSeconds),
		kubescheduler.WithExtenders(kube.Extenders...),
		kubescheduler.WithParallelism(kube.Parallelism),
	)
	if err != nil {
		return nil, fmt.Errorf("set up kube-scheduler: %w", err)
	}
	return s, nil
}

// members returns a function that reports whether a pod is a gang member: it uses one of the given scheduler names and
// belongs to a gang. Other pods are scheduled individually, regardless of their labels.
func members(schedulerNames []string) func(*v1.Pod) bool {
	return func(pod *v1.Pod) bool {
		if !slices.Contains(schedulerNames, pod.Spec.SchedulerName) {
			return false
		}
		_, _, ok := source.GangOf(pod)
		return ok
	}
}

func machineOptions(c *config.SchedulerConfiguration) core.Options {
	o := core.DefaultOptions()
	o.ExpectedTimeout = c.Gangs.ExpectedMemberTimeout.Duration
	o.BackOff = c.Gangs.ExpectedMemberBackOff.Duration
	o.BelowMinimum = gang.BelowMinimum{Policy: policies[c.Gangs.BelowMinimum.Policy], Timeout: c.Gangs.BelowMinimum.Timeout.Duration}
	o.MaxAttempts = int(c.Gangs.MaxAttempts)
	o.RetryAfter = c.Gangs.RetryAfter.Duration
	o.Backfill, o.ForecastGrace = int(*c.Backfill.Depth), c.Backfill.ForecastGrace.Duration
	o.Strategy = strategies[c.Placement.Strategy]
	o.BindNamespaces = c.Queues.BindNamespaces
	if c.Autoscaling.Asks() {
		o.AskAfter = c.Autoscaling.After.Duration
	}
	if moves := &c.Consolidation; moves.Enabled {
		o.Consolidation = preemption.Limits{
			MaxPods: int(moves.MaxMoves), MaxTries: int(*moves.MaxTries), After: moves.After.Duration,
			MinRuntime: moves.Cooldown.Duration, Cooldown: moves.Cooldown.Duration, Timeout: moves.Timeout.Duration,
		}
	}
	if takes := &c.Reclaim; *takes.Enabled {
		o.Reclaim = preemption.Limits{
			MaxPods: int(takes.MaxEvictions), MaxTries: int(*takes.MaxTries), After: takes.After.Duration,
			MinRuntime: takes.MinRuntime.Duration, Cooldown: takes.Cooldown.Duration, Timeout: takes.Timeout.Duration,
			AtOnce: int(takes.AtOnce), MaxDelay: takes.MaxDelay.Duration,
		}
	}
	o.CheckPlans, o.RunningGangsReclaim = true, *c.Reclaim.ForRunningGangs
	o.Reclaim.BudgetsFor = c.Reclaim.BudgetsFor.Duration // also applies to evicting gangs that have too few pods left
	return o
}

// policies maps configuration values to the policies for gangs that run fewer than their minimum number of pods.
var policies = map[config.BelowMinimumPolicy]gang.Policy{
	config.ContinueBelowMinimum: gang.Continue, config.WaitBelowMinimum: gang.EvictAfterTimeout, config.GoBelowMinimum: gang.Evict,
}

// strategies maps configuration values to placement strategies.
var strategies = map[config.Strategy]func([]planner.Sample) planner.Strategy{
	config.Pack:   func([]planner.Sample) planner.Strategy { return planner.Pack{} },
	config.Spread: func([]planner.Sample) planner.Strategy { return planner.Spread{} },
	config.Fragmentation: func(usual []planner.Sample) planner.Strategy {
		return planner.Fragmentation{Workload: usual}
	},
}

// requestKinds maps configuration values to the kinds of capacity requests.
var requestKinds = map[config.AutoscalingRequest]effects.RequestKind{
	config.RequestProvisioning: effects.ProvisioningRequest,
	config.RequestBuffers:      effects.CapacityBuffer,
}

func autoscaling(c *config.Autoscaling) effects.Autoscaling {
	return effects.Autoscaling{Request: requestKinds[c.Request], Class: c.ProvisioningClassName, MarkPods: c.MarkPods}
}

// estimatePatience is how long a request waits for new start estimates.
const estimatePatience = 700 * time.Millisecond
