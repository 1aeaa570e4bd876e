package export

import (
	"context"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/optionalwatch"
)

// watcher caches the workloads of all kinds, and their pods.
type watcher struct {
	log logr.Logger
	// deleted is called with the last state of each deleted workload.
	deleted func(*workload)

	sources []*source
}

// source caches one kind of workloads, or the pods if kind is nil, in one namespace or in all namespaces.
type source struct {
	kind     *jobview.Kind
	watch    cache.WatchFuncWithContext
	informer cache.SharedIndexInformer
	// absent reports whether the kind is not installed or not permitted, and connected whether the informer has a watch.
	absent, connected atomic.Bool
}

// newSource returns a source for the objects of a watch.
func newSource(kind *jobview.Kind, objects *optionalwatch.Source, example runtime.Object) *source {
	s := &source{kind: kind, watch: objects.WatchFuncWithContext}
	objects.WatchFuncWithContext = func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
		changes, err := s.watch(ctx, o)
		if err != nil {
			return nil, err
		}
		s.absent.Store(false)
		s.connected.Store(true)
		return connection{changes, s}, nil
	}
	s.informer = cache.NewSharedIndexInformer(objects, example, 0, nil)
	return s
}

// connection is the watch of a source's informer. The informer stops a watch that has ended.
type connection struct {
	watch.Interface
	source *source
}

// Stop stops the watch and marks the source as disconnected.
func (c connection) Stop() {
	c.source.connected.Store(false)
	c.Interface.Stop()
}

// start starts the informers, and waits until they have listed their objects. It returns false if the context ends first.
func (w *watcher) start(ctx context.Context, core kubernetes.Interface, objects dynamic.Interface, namespaces []string) bool {
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	const notEnded = "status.phase!=Succeeded,status.phase!=Failed"
	for _, namespace := range namespaces {
		w.run(ctx, newSource(nil, optionalwatch.Of(core.CoreV1().Pods(namespace), "", notEnded), &corev1.Pod{}))
		for _, kind := range jobview.All {
			if !kind.IsSchedule() {
				client := objects.Resource(kind.Resource()).Namespace(namespace)
				w.run(ctx, newSource(kind, optionalwatch.Of(client, kind.Selector().String(), ""), &unstructured.Unstructured{}))
			}
		}
	}
	return cache.WaitForCacheSync(ctx.Done(), func() bool {
		return !slices.ContainsFunc(w.sources, func(s *source) bool { return !s.informer.HasSynced() && !s.absent.Load() })
	})
}

// run starts the informer of a source. An absent kind counts as empty, and its informer keeps trying.
func (w *watcher) run(ctx context.Context, s *source) {
	// The following calls fail only after the informer has started.
	_ = s.informer.SetTransform(func(o any) (any, error) {
		switch o := o.(type) {
		case *corev1.Pod:
			return newPod(o), nil
		case *unstructured.Unstructured:
			return newWorkload(s.kind, o), nil
		}
		return o, nil
	})
	_ = s.informer.SetWatchErrorHandlerWithContext(func(ctx context.Context, r *cache.Reflector, err error) {
		if s.kind == nil || !optionalwatch.IsAbsent(err) {
			cache.DefaultWatchErrorHandler(ctx, r, err)
		} else if !s.absent.Swap(true) && apierrors.IsForbidden(err) {
			w.log.Error(err, "workloads of this kind have no metrics until they can be listed", "kind", s.kind.API)
		}
	})
	_, _ = s.informer.AddEventHandler(cache.ResourceEventHandlerFuncs{DeleteFunc: func(o any) {
		if last, ok := o.(*workload); ok {
			w.deleted(last)
		}
	}})
	w.sources = append(w.sources, s)
	go s.informer.RunWithContext(ctx)
}

// view is the content of the caches.
type view struct {
	workloads []*workload
	pods      []*pod
	// stale reports whether an informer has lost its connection to the API server.
	stale bool
	// checkpoints holds the resource version up to which the workloads of each kind were read.
	checkpoints map[*jobview.Kind]uint64
}

// list returns the content of the caches.
func (w *watcher) list() view {
	v := view{checkpoints: map[*jobview.Kind]uint64{}}
	for _, s := range w.sources {
		v.stale = v.stale || !s.connected.Load() && !s.absent.Load()
		if version, err := strconv.ParseUint(s.informer.LastSyncResourceVersion(), 10, 64); err == nil && s.kind != nil {
			if other, found := v.checkpoints[s.kind]; !found || version < other {
				v.checkpoints[s.kind] = version
			}
		}
		for _, o := range s.informer.GetStore().List() {
			switch o := o.(type) {
			case *workload:
				if o.Kind != nil {
					v.workloads = append(v.workloads, o)
				}
			case *pod:
				v.pods = append(v.pods, o)
			}
		}
	}
	return v
}
