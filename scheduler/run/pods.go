package run

import (
	"context"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	coreinformers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/scheduler/source"
)

// newInformers returns kube-scheduler's informer factory, and an informer for all pods.
//
// kube-scheduler's own pod informer omits ended pods, but the source must see pods end. Two informers would watch every
// pod twice, which doubles the cost for the API server and the scheduler. So there is one informer, and kube-scheduler
// gets a filtered view of it.
//
// Pods are annotated as they are read: see [source.PodTransform].
func newInformers(
	client kubernetes.Interface, options source.TransformOptions,
) (informers.SharedInformerFactory, cache.SharedIndexInformer) {
	factory := informers.NewSharedInformerFactory(client, 0)
	all := coreinformers.NewPodInformer(client, metav1.NamespaceAll, 0, cache.Indexers{})
	transform, caches := source.PodTransform(factory, client, options)
	shown := unendedPods{SharedIndexInformer: all, after: caches}
	_ = all.SetTransform(transform) // fails only if the informer has started
	factory.InformerFor(&v1.Pod{}, func(kubernetes.Interface, time.Duration) cache.SharedIndexInformer { return shown })
	return factory, all
}

// unendedPods filters an informer of all pods to the pods that have not ended. A pod that ends appears to be deleted.
type unendedPods struct {
	cache.SharedIndexInformer
	// after lists the caches that must be synced before this informer starts reading pods.
	after []cache.DoneChecker
}

// RunWithContext watches all pods until ctx is canceled.
func (i unendedPods) RunWithContext(ctx context.Context) {
	if cache.WaitFor(ctx, "controllers and namespaces of pods", i.after...) {
		i.SharedIndexInformer.RunWithContext(ctx)
	}
}

func unended(object any) bool {
	if last, ok := object.(cache.DeletedFinalStateUnknown); ok {
		object = last.Obj
	}
	pod, ok := object.(*v1.Pod)
	return ok && !source.HasEnded(pod)
}

func filtered(handler cache.ResourceEventHandler) cache.ResourceEventHandler {
	return cache.FilteringResourceEventHandler{FilterFunc: unended, Handler: handler}
}

// AddEventHandler adds a handler that receives only pods that have not ended.
func (i unendedPods) AddEventHandler(handler cache.ResourceEventHandler) (cache.ResourceEventHandlerRegistration, error) {
	return i.SharedIndexInformer.AddEventHandler(filtered(handler))
}

// AddEventHandlerWithResyncPeriod is like AddEventHandler, with a resync period.
func (i unendedPods) AddEventHandlerWithResyncPeriod(
	handler cache.ResourceEventHandler, period time.Duration,
) (cache.ResourceEventHandlerRegistration, error) {
	return i.SharedIndexInformer.AddEventHandlerWithResyncPeriod(filtered(handler), period)
}

// AddEventHandlerWithOptions is like AddEventHandler, with options.
func (i unendedPods) AddEventHandlerWithOptions(
	handler cache.ResourceEventHandler, options cache.HandlerOptions,
) (cache.ResourceEventHandlerRegistration, error) {
	return i.SharedIndexInformer.AddEventHandlerWithOptions(filtered(handler), options)
}

// GetStore returns the pods that have not ended.
func (i unendedPods) GetStore() cache.Store { return i.GetIndexer() }

// GetIndexer returns the pods that have not ended.
func (i unendedPods) GetIndexer() cache.Indexer {
	return unendedIndexer{i.SharedIndexInformer.GetIndexer()}
}

// unendedIndexer hides ended pods from listers.
type unendedIndexer struct{ cache.Indexer }

// List lists the pods that have not ended.
func (i unendedIndexer) List() []any { return onlyUnended(i.Indexer.List()) }

// Index lists the pods that have not ended and share an index value with object.
func (i unendedIndexer) Index(name string, object any) ([]any, error) {
	found, err := i.Indexer.Index(name, object)
	return onlyUnended(found), err
}

// ByIndex lists the pods that have not ended and have the given index value.
func (i unendedIndexer) ByIndex(name, value string) ([]any, error) {
	found, err := i.Indexer.ByIndex(name, value)
	return onlyUnended(found), err
}

// Get finds a pod by its object.
func (i unendedIndexer) Get(object any) (any, bool, error) { return ifUnended(i.Indexer.Get(object)) }

// GetByKey finds a pod by its namespace and name.
func (i unendedIndexer) GetByKey(key string) (any, bool, error) {
	return ifUnended(i.Indexer.GetByKey(key))
}

func onlyUnended(objects []any) []any {
	var out []any
	for _, object := range objects {
		if unended(object) {
			out = append(out, object)
		}
	}
	return out
}

func ifUnended(object any, found bool, err error) (any, bool, error) {
	if found && !unended(object) {
		return nil, false, err
	}
	return object, found, err
}
