// Package dryrun carries out core.CheckPlan decisions. It runs kube-scheduler's filter plugins on a private copy of the
// cluster, with the victims removed and the gang's members added.
//
// The plugins are separate instances, so their assumed state is invisible to real scheduling cycles, and nothing is
// written to the API server.
package dryrun

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/informers"
	fwk "k8s.io/kube-scheduler/framework"
	kubescheduler "k8s.io/kubernetes/pkg/scheduler"
	schedulerconfig "k8s.io/kubernetes/pkg/scheduler/apis/config"
	frameworkplugins "k8s.io/kubernetes/pkg/scheduler/framework/plugins"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/names"
	frameworkruntime "k8s.io/kubernetes/pkg/scheduler/framework/runtime"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/preemption"
)

// Plugins are the filter plugins that a dry run uses, if the profile enables them. The planner models
// the other filters itself.
var Plugins = []string{
	names.NodePorts, names.VolumeRestrictions, names.NodeVolumeLimits, names.VolumeBinding, names.VolumeZone,
	names.PodTopologySpread, names.InterPodAffinity, names.DynamicResources, names.NodeDeclaredFeatures,
}

// timeout bounds one check.
const timeout = 20 * time.Second

// Checker runs one check at a time.
type Checker struct {
	cluster *cluster
	kube    *kubescheduler.Scheduler
	pod     func(gang.PodID) *v1.Pod
	post    func(core.Event)

	mu sync.Mutex
	// waiting holds the checks that have not run yet, with at most one check for each gang.
	waiting []core.CheckPlan
	wake    chan struct{}
}

// New returns a checker that uses the filter plugins of a profile. The function pod returns the Pod object for a pod
// ID, or nil if the pod was deleted. The function post receives the results. New must be called before the informers
// start.
func New(ctx context.Context, kube *kubescheduler.Scheduler, profile *schedulerconfig.KubeSchedulerProfile,
	factory informers.SharedInformerFactory, pod func(gang.PodID) *v1.Pod, post func(core.Event),
) (*Checker, error) {
	live := kube.Profiles[profile.SchedulerName]
	c := newCluster(live.SharedDRAManager(), kube.Profiles)
	handle, err := frameworkruntime.NewFramework(ctx, nil, nil,
		frameworkruntime.WithClientSet(live.ClientSet()),
		frameworkruntime.WithInformerFactory(factory),
		frameworkruntime.WithSnapshotSharedLister(c),
		frameworkruntime.WithSharedDRAManager(c.devices),
		frameworkruntime.WithSharedCSIManager(live.SharedCSIManager()),
	)
	if err != nil {
		return nil, fmt.Errorf("set up the dry run: %w", err)
	}
	registry := frameworkplugins.NewInTreeRegistry()
	for _, enabled := range profile.Plugins.MultiPoint.Enabled {
		if !slices.Contains(Plugins, enabled.Name) {
			continue
		}
		p, err := registry[enabled.Name](ctx, argsOf(profile, enabled.Name), handle)
		if err != nil {
			return nil, fmt.Errorf("set up plugin %s for the dry run: %w", enabled.Name, err)
		}
		c.plugins = append(c.plugins, p.(fwk.FilterPlugin))
	}
	return &Checker{cluster: c, kube: kube, pod: pod, post: post, wake: make(chan struct{}, 1)}, nil
}

func argsOf(profile *schedulerconfig.KubeSchedulerProfile, plugin string) runtime.Object {
	for _, c := range profile.PluginConfig {
		if c.Name == plugin {
			return c.Args
		}
	}
	return nil
}

// Check queues a check, replacing any queued check for the same gang. It does not block.
func (c *Checker) Check(d core.CheckPlan) {
	c.mu.Lock()
	c.waiting = append(slices.DeleteFunc(c.waiting, func(old core.CheckPlan) bool { return old.Gang == d.Gang }), d)
	c.mu.Unlock()
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// Run runs the queued checks until the context ends.
func (c *Checker) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
		}
		for d, ok := c.next(); ok && ctx.Err() == nil; d, ok = c.next() {
			c.post(c.run(ctx, &d))
		}
	}
}

func (c *Checker) next() (d core.CheckPlan, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.waiting) == 0 {
		return d, false
	}
	d, c.waiting = c.waiting[0], slices.Clone(c.waiting[1:])
	return d, true
}

func (c *Checker) run(ctx context.Context, d *core.CheckPlan) core.PlanChecked {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	planned := d.Members
	if d.Probe != nil {
		planned = d.Probe.Members
	}
	members := make(map[gang.PodID]*v1.Pod, len(planned))
	for _, m := range planned {
		members[m.Pod] = c.pod(m.Pod)
	}
	// Use Dump instead of UpdateSnapshot, because the cache can update only one snapshot incrementally, and
	// kube-scheduler already uses that snapshot.
	c.cluster.load(ctx, c.kube.Cache.Dump().Nodes, members)
	defer c.cluster.load(ctx, nil, nil)
	c.cluster.devices.ended = c.endedPods(&d.Check)
	result := d.Run(c.cluster)
	if d.Probe != nil && ctx.Err() != nil {
		result = preemption.Result{} // inconclusive
	}
	return core.PlanChecked{Gang: d.Gang, Epoch: d.Epoch, Result: result}
}

// endedPods returns a test for the pods whose resource claims count as free in a check. Kubernetes deallocates a claim some
// time after its pod has ended, and no pod must be evicted for that delay. A check for an immediate start waits for the
// deallocation.
func (c *Checker) endedPods(check *preemption.Check) func(gang.PodID) bool {
	if check.Alternatives == nil && check.Probe == nil && len(check.Victims)+len(check.Leaving) == 0 {
		return func(gang.PodID) bool { return false }
	}
	return func(id gang.PodID) bool {
		if p := c.pod(id); p != nil {
			return p.Status.Phase == v1.PodSucceeded || p.Status.Phase == v1.PodFailed
		}
		return c.cluster.running[id] == nil
	}
}
