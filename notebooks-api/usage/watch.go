package usage

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/metadata"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"
)

var (
	namespaceResource = corev1.SchemeGroupVersion.WithResource("namespaces")
	queueResource     = volcano.SchemeGroupVersion.WithResource("queues")
)

// maxStartDelay is the longest time that the recording of pods waits for the initial lists of other resources. One
// resource that cannot be listed must not stop all billing.
const maxStartDelay = time.Minute

// Run watches the objects that decide a pod's queue, user, flavor and GPUs, until the context ends. Pods are
// recorded only after these objects are listed and jobsListed returns true, because a pod's first record is final.
func (p *Pods) Run(ctx context.Context, client dynamic.Interface, metadataClient metadata.Interface, jobsListed func() bool,
	log *slog.Logger) {
	var running sync.WaitGroup
	defer running.Wait()
	p.locked(func() { p.queuesUnknown = true })
	var unlisted atomic.Int32
	for _, m := range p.mirrors() {
		unlisted.Add(1)
		done := sync.OnceFunc(func() { unlisted.Add(-1) })
		m.listed = func(available bool) {
			if m.resource == queueResource {
				p.locked(func() { p.queuesUnknown = !available })
			}
			done()
		}
		running.Go(func() { m.run(ctx, client, metadataClient, log) })
	}
	deadline := time.Now().Add(maxStartDelay)
	listed := func(context.Context) (bool, error) {
		p.locked(func() {
			if len(p.early) == 0 {
				deadline = time.Now().Add(maxStartDelay)
			}
		})
		return unlisted.Load() == 0 && jobsListed() || time.Now().After(deadline), nil
	}
	if wait.PollUntilContextCancel(ctx, 10*time.Millisecond, true, listed) == nil {
		p.start()
	}
}

func (p *Pods) locked(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
}

// newMirror returns a mirror whose functions run under the lock.
func (p *Pods) newMirror(resource schema.GroupVersionResource, set func(*unstructured.Unstructured),
	remove func(types.NamespacedName)) *mirror {
	return &mirror{
		resource: resource, names: map[types.NamespacedName]bool{},
		set:    func(o *unstructured.Unstructured) { p.locked(func() { set(o) }) },
		remove: func(name types.NamespacedName) { p.locked(func() { remove(name) }) },
	}
}

func (p *Pods) mirrors() []*mirror {
	all := []*mirror{
		p.newMirror(namespaceResource,
			func(o *unstructured.Unstructured) { p.rules.homes[o.GetName()] = queueNamed(o) },
			func(n types.NamespacedName) { delete(p.rules.homes, n.Name) }),
		p.newMirror(queueResource,
			func(o *unstructured.Unstructured) { p.rules.queues[o.GetName()] = accessOf(o) },
			func(n types.NamespacedName) { delete(p.rules.queues, n.Name) }),
	}
	for _, groups := range []schema.GroupVersionResource{volcanoGroups, kubernetesGroups, coschedulingGroups} {
		all = append(all, p.newMirror(groups,
			func(o *unstructured.Unstructured) {
				p.gangs[gangKey{groups.Group, o.GetNamespace(), o.GetName()}] = queueOfGroup(o)
			},
			func(n types.NamespacedName) { delete(p.gangs, gangKey{groups.Group, n.Namespace, n.Name}) }))
	}
	return slices.Concat(all, p.deviceMirrors(), p.creatorMirrors(), p.flavorMirrors())
}
