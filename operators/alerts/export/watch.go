package export

import (
	"context"
	"sync/atomic"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	coreinformers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/internal/job/jobview"
)

// watcher caches the workloads of all kinds, and their pods.
type watcher struct {
	log logr.Logger
	// deleted is called with the last state of each deleted workload.
	deleted func(*workload)

	stores []cache.Store
	synced []cache.InformerSynced
}

// start starts the informers, and waits until they have listed their objects. It returns false if the context ends first.
func (w *watcher) start(ctx context.Context, core kubernetes.Interface, objects dynamic.Interface, namespaces []string) bool {
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	for _, namespace := range namespaces {
		w.run(ctx, nil, coreinformers.NewFilteredPodInformer(core, namespace, 0, nil, func(o *metav1.ListOptions) {
			o.FieldSelector = "status.phase!=Succeeded,status.phase!=Failed"
		}))
		for _, kind := range jobview.All {
			if !kind.IsSchedule() {
				w.run(ctx, kind, dynamicinformer.NewFilteredDynamicInformer(objects, kind.Resource(), namespace, 0, nil,
					func(o *metav1.ListOptions) { o.LabelSelector = kind.Selector().String() }).Informer())
			}
		}
	}
	return cache.WaitForCacheSync(ctx.Done(), w.synced...)
}

// run starts the informer for a kind of workloads, or for pods if the kind is nil. A kind that is not installed or not
// permitted counts as empty, and its informer keeps trying.
func (w *watcher) run(ctx context.Context, kind *jobview.Kind, informer cache.SharedIndexInformer) {
	var absent atomic.Bool
	// The following calls fail only after the informer has started.
	_ = informer.SetTransform(func(o any) (any, error) {
		switch o := o.(type) {
		case *corev1.Pod:
			return newPod(o), nil
		case *unstructured.Unstructured:
			return newWorkload(kind, o), nil
		}
		return o, nil
	})
	_ = informer.SetWatchErrorHandlerWithContext(func(ctx context.Context, r *cache.Reflector, err error) {
		if kind == nil || !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
			cache.DefaultWatchErrorHandler(ctx, r, err)
		} else if !absent.Swap(true) && apierrors.IsForbidden(err) {
			w.log.Error(err, "workloads of this kind have no metrics until they can be listed", "kind", kind.API)
		}
	})
	_, _ = informer.AddEventHandler(cache.ResourceEventHandlerFuncs{DeleteFunc: func(o any) {
		if last, ok := o.(*workload); ok {
			w.deleted(last)
		}
	}})
	w.stores = append(w.stores, informer.GetStore())
	w.synced = append(w.synced, func() bool { return informer.HasSynced() || absent.Load() })
	go informer.RunWithContext(ctx)
}

// list returns the workloads and the pods.
func (w *watcher) list() (workloads []*workload, pods []*pod) {
	for _, store := range w.stores {
		for _, o := range store.List() {
			switch o := o.(type) {
			case *workload:
				if o.Kind != nil {
					workloads = append(workloads, o)
				}
			case *pod:
				pods = append(pods, o)
			}
		}
	}
	return workloads, pods
}
