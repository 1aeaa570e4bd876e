package source

import (
	"context"
	"fmt"
	"slices"
	"sync"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"
)

var crdResource = apiextensions.SchemeGroupVersion.WithResource("customresourcedefinitions")

// customAPI describes an API that a CRD provides, and the handlers for its objects.
type customAPI struct {
	resource  schema.GroupVersionResource
	set, gone func(*collector, *unstructured.Unstructured)
	// none is called when the API is no longer served.
	none func(*collector)
	// transform, if set, replaces trimMeta for the objects.
	transform cache.TransformFunc
}

// crdName returns the name of the CRD.
func (a customAPI) crdName() string { return a.resource.GroupResource().String() }

// customWatch watches the objects of a custom resource while the cluster serves that resource. The CRD can be installed
// or removed at any time, so customWatch also watches the CRD instead of polling.
type customWatch struct {
	customAPI
	source *Source

	mu sync.Mutex
	// stop cancels the running watch, and synced signals when that watch has delivered the existing objects. Both
	// fields are nil while the API is not served.
	stop   context.CancelFunc
	synced cache.DoneChecker
}

// start starts watching the CRD.
func (w *customWatch) start() (cache.DoneChecker, error) {
	return w.source.watch(watched{
		informer: w.informer(crdResource, func(o *metav1.ListOptions) {
			o.FieldSelector = fields.OneTermEqualSelector(metav1.ObjectNameField, w.crdName()).String()
		}),
		handler: handle(
			func(u *unstructured.Unstructured) { w.setServed(u, serves(u, w.resource.Version)) },
			func(u *unstructured.Unstructured) { w.setServed(u, false) },
		),
		ours: true,
	})
}

// wait blocks until the existing objects have been processed, if the API is served. It returns false if ctx is canceled
// first.
func (w *customWatch) wait(ctx context.Context) bool {
	w.mu.Lock()
	synced := w.synced
	w.mu.Unlock()
	return synced == nil || cache.WaitFor(ctx, w.crdName(), synced)
}

// awaitAll waits for each watch.
func awaitAll(ctx context.Context, all []*customWatch) error {
	for _, w := range all {
		if !w.wait(ctx) {
			return fmt.Errorf("wait for %s: %w", w.crdName(), context.Cause(ctx))
		}
	}
	return nil
}

func (w *customWatch) informer(of schema.GroupVersionResource, tweak func(*metav1.ListOptions)) cache.SharedIndexInformer {
	i := dynamicinformer.NewFilteredDynamicInformer(w.source.cfg.Dynamic, of, metav1.NamespaceAll, 0, cache.Indexers{}, tweak).Informer()
	must(i.SetTransform(trimMeta))
	return i
}

// serves reports whether a CRD is established and serves the given version.
func serves(u *unstructured.Unstructured, version string) bool {
	var crd apiextensions.CustomResourceDefinition
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &crd); err != nil {
		return false
	}
	established := slices.ContainsFunc(crd.Status.Conditions, func(c apiextensions.CustomResourceDefinitionCondition) bool {
		return c.Type == apiextensions.Established && c.Status == apiextensions.ConditionTrue
	})
	return established && slices.ContainsFunc(crd.Spec.Versions, func(v apiextensions.CustomResourceDefinitionVersion) bool {
		return v.Name == version && v.Served
	})
}

// setServed starts or stops the watch when the API's availability changes.
func (w *customWatch) setServed(u *unstructured.Unstructured, served bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if u.GetName() != w.crdName() || served == (w.stop != nil) {
		return
	}
	log := klog.FromContext(w.source.ctx)
	if !served {
		log.Info("An API is not served any more", "resource", w.resource)
		w.stop()
		w.stop, w.synced = nil, nil
		w.source.step(w.none)
		return
	}
	log.Info("An API is served", "resource", w.resource)
	if err := w.begin(); err != nil {
		log.Error(err, "An API can't be watched", "resource", w.resource)
	}
}

func (w *customWatch) begin() error {
	ctx, stop := context.WithCancel(w.source.ctx)
	informer := w.informer(w.resource, nil)
	if w.transform != nil {
		must(informer.SetTransform(w.transform))
	}
	// A stopped watch may still deliver events for objects that no longer exist.
	step := func(change func(*collector)) {
		w.source.step(func(c *collector) {
			if ctx.Err() == nil {
				change(c)
			}
		})
	}
	reg, err := informer.AddEventHandler(handle(
		func(u *unstructured.Unstructured) { step(func(c *collector) { w.set(c, u) }) },
		func(u *unstructured.Unstructured) { step(func(c *collector) { w.gone(c, u) }) },
	))
	if err != nil {
		stop()
		return fmt.Errorf("watch %s: %w", w.crdName(), err)
	}
	w.stop, w.synced = stop, reg.HasSyncedChecker()
	w.source.routines.Go(func() { informer.RunWithContext(ctx) })
	return nil
}
