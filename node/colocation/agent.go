// Package colocation is the node agent that lets batch work run beside services. It applies workload classes, disk quotas
// and sysctls when a container starts, repairs them every second, and carries out the decisions of package guard.
package colocation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/procfs"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	informers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/record"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/node/colocation/cgroup"
	"muster.sh/muster/node/colocation/diskquota"
	"muster.sh/muster/node/colocation/guard"
)

// interval is the time between two samples, and between two repairs.
const interval = time.Second

type agent struct {
	*options
	runtime plugin
	objects cache.Indexer
	node    atomic.Pointer[corev1.Node]
	events  record.EventRecorder
	report  *report
	sampler sampler
	guard   *guard.Guard

	classMu  sync.Mutex
	cgroups  *cgroup.Writer
	decision guard.Decision
	// sysctls holds the annotation that was last applied to each sandbox.
	sysctls map[string]string

	quotaMu sync.Mutex
	quotas  *diskquota.Manager
}

// run runs the agent until ctx ends, and then restores the kubelet's settings.
func (o *options) run(ctx context.Context, client kubernetes.Interface, custom dynamic.Interface) error {
	a := &agent{options: o, guard: guard.New(o.thresholds), sampler: sampler{fs: cgroup.Open(o.root)}}
	a.report = &report{states: custom.Resource(v1alpha1.ColocationStateResource), log: o.log, problems: map[string]map[string]string{}}
	var errs [3]error
	a.cgroups, errs[0] = cgroup.NewWriter(filepath.Join(o.stateDir, "cgroups.json"))
	a.quotas, errs[1] = diskquota.New(o.root, filepath.Join(o.stateDir, "quotas.json"))
	a.sampler.proc, errs[2] = procfs.NewDefaultFS()
	if err := errors.Join(errs[:]...); err != nil {
		return err
	}
	a.report.setProblems("cgroups", a.cgroups.Apply(nil)) // After a crash, pods must not stay throttled until the API server responds.
	if err := a.watch(ctx, client); err != nil {
		return errors.Join(err, a.restore())
	}
	a.runtime.starting = a.prepare
	go a.runtime.serve(ctx, o.socket, func(err error) { a.report.setProblem("nri", err) })
	go wait.Until(a.applyQuotas, interval, ctx.Done())
	go wait.NonSlidingUntil(a.step, interval, ctx.Done())
	o.log.Info("applying workload classes", "cgroupV2", a.sampler.fs.V2, "lending", o.lending)
	wait.UntilWithContext(ctx, func(ctx context.Context) { a.report.write(ctx, a.node.Load()) }, interval/2)
	return a.restore()
}

// watch starts to follow the node and its pods, and returns when it has read them.
func (a *agent) watch(ctx context.Context, client kubernetes.Interface) error {
	readNode := func(ctx context.Context) {
		if node, err := client.CoreV1().Nodes().Get(ctx, a.nodeName, metav1.GetOptions{ResourceVersion: "0"}); err == nil {
			a.node.Store(node)
		} else {
			a.log.Error("cannot read the Node", "error", err)
		}
	}
	pods := informers.NewFilteredPodInformer(client, "", 0, cache.Indexers{byUID: uidOf}, func(o *metav1.ListOptions) {
		o.FieldSelector = "status.phase!=Succeeded,status.phase!=Failed,spec.nodeName=" + a.nodeName
	})
	a.objects = pods.GetIndexer()
	go pods.RunWithContext(ctx)
	cache.WaitForCacheSync(ctx.Done(), pods.HasSynced)
	go wait.UntilWithContext(ctx, readNode, time.Minute)
	cache.WaitForCacheSync(ctx.Done(), func() bool { return a.node.Load() != nil })
	events := record.NewBroadcaster(record.WithContext(ctx))
	events.StartRecordingToSink(&typed.EventSinkImpl{Interface: client.CoreV1().Events("")})
	a.events = events.NewRecorder(scheme.Scheme, corev1.EventSource{Component: "muster-node", Host: a.nodeName})
	return ctx.Err()
}

// prepare applies the settings of a starting container. The kubelet can learn of a pod before the agent does.
func (a *agent) prepare(ctx context.Context, uid types.UID) {
	cache.WaitForCacheSync(ctx.Done(), func() bool { return a.object(uid) != nil })
	a.applyClasses(nil)
	a.applyQuotas()
}

// step samples the node, and applies the guard's decision.
func (a *agent) step() {
	pods := a.pods()
	sample, err := a.sampler.sample(pods, a.node.Load().Status.Allocatable)
	a.report.setProblem("psi", err)
	decision := a.guard.Step(sample)
	a.applyClasses(&decision)
	a.report.update(pods, decision, a.lending)
}

// applyClasses applies the cgroup settings and the sysctls of all pods. If next is nil, the last decision stays in effect.
func (a *agent) applyClasses(next *guard.Decision) {
	a.classMu.Lock()
	defer a.classMu.Unlock()
	pods := a.pods()
	if next != nil {
		a.announce(pods, next)
		a.decision = *next
	}
	p := newPlan(a.sampler.fs, pods, a.decision)
	p.discountBatch(pods, a.objects.List())
	p.divideDisks(pods, disks(a.root, p.FS), a.batchIO)
	maps.Copy(p.problems, a.cgroups.Apply(p.settings))
	a.report.setProblems("cgroups", p.problems)
	a.applySysctls(pods)
}

// announce creates an event for each pod that the next decision starts to throttle.
func (a *agent) announce(pods []*pod, next *guard.Decision) {
	for _, p := range pods {
		if next.CPU[p.UID] > 0 && a.decision.CPU[p.UID] == 0 {
			a.events.Event(p.Pod, corev1.EventTypeNormal, "Throttled", "The pod gets less CPU time while a service on its node waits for CPUs")
		}
		if next.Memory[p.UID] > 0 && a.decision.Memory[p.UID] == 0 && a.sampler.fs.V2 {
			a.events.Event(p.Pod, corev1.EventTypeNormal, "Throttled", "The pod gets no more memory while a service on its node waits for memory")
		}
	}
}

// restore undoes all settings and withdraws the report. It keeps the locks, so that nothing is applied afterward.
func (a *agent) restore() error {
	a.classMu.Lock()
	errs := slices.Collect(maps.Values(a.cgroups.Apply(nil)))
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	if err := a.report.states.Delete(ctx, a.nodeName, metav1.DeleteOptions{}); err != nil {
		a.log.Warn("cannot delete the ColocationState, which expires within a minute", "error", err)
	}
	a.quotaMu.Lock()
	if err := errors.Join(append(errs, a.quotas.Apply(nil))...); err != nil {
		return fmt.Errorf("restore the default settings: %w", err)
	}
	return nil
}
