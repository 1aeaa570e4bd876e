package jobs

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/optionalwatch"
	"muster.sh/muster/notebooks-api/history"
)

// kinds are the kinds that /v1/jobs serves.
var kinds = jobview.Jobs

// Watcher keeps an Index in sync with the cluster.
type Watcher struct {
	index   *Index
	objects dynamic.Interface
	cluster kubernetes.Interface
	log     *slog.Logger
	// pods is an optional second store that also receives all pods.
	pods cache.ReflectorStore
	// past is nil if there is no database.
	past *history.Store
	// pending is the number of watches that have not completed their initial list.
	pending atomic.Int32
}

// NewWatcher returns a Watcher that uses the server's own permissions. The server must be allowed to list and watch
// pods and all job kinds.
func NewWatcher(index *Index, objects dynamic.Interface, cluster kubernetes.Interface, log *slog.Logger) *Watcher {
	w := &Watcher{index: index, objects: objects, cluster: cluster, log: log}
	w.pending.Store(int32(len(kinds)) + 1)
	return w
}

// AlsoFill adds a store that also receives all pods.
func (w *Watcher) AlsoFill(pods cache.ReflectorStore) { w.pods = pods }

// Run keeps the index in sync until ctx is done.
func (w *Watcher) Run(ctx context.Context) {
	if w.past != nil {
		limited, cancel := context.WithTimeout(ctx, restoreTimeout)
		err := w.index.restoreStarts(limited, w.past)
		if cancel(); err != nil {
			w.log.Warn("cannot read the history; jobs whose pods were deleted have no start time", "error", err)
		}
	}
	var running sync.WaitGroup
	for _, kind := range kinds {
		running.Go(func() { w.follow(ctx, kind) })
	}
	x := w.index
	var pods cache.ReflectorStore = store[corev1.Pod]{x, x.setPod, x.dropPod, x.clearPods, w.once()}
	if w.pods != nil {
		pods = teeStore{w.pods, pods}
	}
	running.Go(func() { w.followCore(ctx, "pods", "", &corev1.Pod{}, pods) })
	// The next two watches only add detail to a job's status, so server readiness does not depend on them.
	events := store[corev1.Event]{x, x.setEvent, x.warnings.Forget, func() { clear(x.warnings) }, nil}
	running.Go(func() { w.followCore(ctx, "events", "type="+corev1.EventTypeWarning, &corev1.Event{}, events) })
	namespaces := store[corev1.Namespace]{x, x.setNamespace, func(n *corev1.Namespace) { delete(x.queues, n.Name) }, func() {}, nil}
	running.Go(func() { w.followCore(ctx, "namespaces", "", &corev1.Namespace{}, namespaces) })
	running.Go(func() { x.keepFresh(ctx) })
	running.Wait()
}

// Ready reports whether the initial lists are complete.
func (w *Watcher) Ready() bool { return w.pending.Load() == 0 }

// once returns a function that marks one watch as synced. Only its first call has an effect.
func (w *Watcher) once() func() {
	return sync.OnceFunc(func() { w.pending.Add(-1) })
}

// follow watches the jobs of one kind. If the kind's CRD is missing, it waits until the CRD is installed.
func (w *Watcher) follow(ctx context.Context, kind *jobview.Kind) {
	ready := w.once()
	source := optionalwatch.Of(w.objects.Resource(kind.Resource()), kind.Selector().String(), "")
	source.Fill(ctx, kind.API, kindStore{w.index, kind, ready}, func(err error, attempt int) {
		if attempt == 0 {
			w.log.Info("jobs of a kind are not served until they can be listed", "kind", kind.API, "error", err)
		}
		if kind.External || apierrors.IsNotFound(err) { // Without the permission for one of Muster's own kinds, the server is not ready.
			ready()
		}
	})
}

// followCore fills a store with the objects of a core resource that match a field selector.
func (w *Watcher) followCore(ctx context.Context, resource, selector string, object runtime.Object, into cache.ReflectorStore) {
	source := cache.NewListWatchFromClient(w.cluster.CoreV1().RESTClient(), resource, metav1.NamespaceAll, fields.ParseSelectorOrDie(selector))
	options := cache.ReflectorOptions{Name: resource}
	cache.NewReflectorWithOptions(&optionalwatch.Source{ListWatch: *source}, object, into, options).RunWithContext(ctx)
}

// teeStore passes the events of one watch to two stores.
type teeStore struct{ first, second cache.ReflectorStore }

var _ cache.ReflectorStore = teeStore{}

// Add adds an object to both stores.
func (b teeStore) Add(object any) error {
	return errors.Join(b.first.Add(object), b.second.Add(object))
}

// Update updates an object in both stores.
func (b teeStore) Update(object any) error {
	return errors.Join(b.first.Update(object), b.second.Update(object))
}

// Delete removes an object from both stores.
func (b teeStore) Delete(object any) error {
	return errors.Join(b.first.Delete(object), b.second.Delete(object))
}

// Replace replaces the objects of both stores.
func (b teeStore) Replace(objects []any, version string) error {
	return errors.Join(b.first.Replace(objects, version), b.second.Replace(objects, version))
}

// Resync does nothing.
func (b teeStore) Resync() error { return nil }
