package permissions

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/metadata"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/usage"
)

const (
	// directoryTTL is how long the namespaces and queues are cached.
	directoryTTL = 5 * time.Second
	// schedulerTimeout limits the wait for the scheduler's list of invalid queues.
	schedulerTimeout = time.Second
)

var schedulerQueues = schema.GroupVersionResource{Group: "visibility.muster.sh", Version: "v1alpha1", Resource: "queues"}

// Directory caches the namespaces and queues of the cluster, which it lists with the server's own permissions.
type Directory struct {
	Objects dynamic.Interface
	Names   metadata.Interface
	// BindNamespaces is the scheduler's setting queues.bindNamespaces.
	BindNamespaces bool

	mu      sync.Mutex
	cached  *snapshot
	expires time.Time
}

// snapshot is the content of a Directory at one time. It is never modified.
type snapshot struct {
	namespaces map[string]*metav1.ObjectMeta
	queues     []unstructured.Unstructured
	invalid    []string
}

func (d *Directory) namespaceNames(ctx context.Context) ([]string, error) {
	s, err := d.current(ctx)
	if err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(s.namespaces)), nil
}

// queuesOf returns the queues that a namespace may use, and its default queue.
func (d *Directory) queuesOf(ctx context.Context, name string) (usable []string, fallback string, err error) {
	s, err := d.current(ctx)
	if err != nil {
		return nil, "", err
	}
	namespace := s.namespaces[name]
	if namespace == nil { // The namespace may be newer than the snapshot.
		namespace = &metav1.ObjectMeta{Name: name}
	}
	usable, fallback = usage.UsableQueues(s.queues, namespace, d.BindNamespaces)
	usable = slices.DeleteFunc(append([]string{}, usable...), func(queue string) bool { return slices.Contains(s.invalid, queue) })
	return usable, fallback, nil
}

func (d *Directory) current(ctx context.Context) (*snapshot, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Now().Before(d.expires) {
		return d.cached, nil
	}
	recent := metav1.ListOptions{ResourceVersion: "0"} // The API server's cache is recent enough.
	namespaces, err := d.Names.Resource(corev1.SchemeGroupVersion.WithResource("namespaces")).List(ctx, recent)
	if err != nil {
		return nil, problem.Of(err)
	}
	s := &snapshot{namespaces: map[string]*metav1.ObjectMeta{}, invalid: d.invalidQueues(ctx)}
	for i := range namespaces.Items {
		s.namespaces[namespaces.Items[i].Name] = &namespaces.Items[i].ObjectMeta
	}
	switch queues, err := d.Objects.Resource(volcano.SchemeGroupVersion.WithResource("queues")).List(ctx, recent); {
	case err == nil:
		s.queues = queues.Items
	case !apierrors.IsNotFound(err): // A cluster without the CRD has only the default queue.
		return nil, problem.Of(err)
	}
	d.cached, d.expires = s, time.Now().Add(directoryTTL)
	return s, nil
}

// invalidQueues returns the queues that the scheduler refuses. It returns nil if the scheduler is unavailable, because
// users must still be able to manage their workloads.
func (d *Directory) invalidQueues(ctx context.Context) (names []string) {
	ctx, cancel := context.WithTimeout(ctx, schedulerTimeout)
	defer cancel()
	list, err := d.Objects.Resource(schedulerQueues).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil
	}
	for i := range list.Items {
		if text, _, _ := unstructured.NestedString(list.Items[i].Object, "status", "problem"); text != "" {
			names = append(names, list.Items[i].GetName())
		}
	}
	return names
}
