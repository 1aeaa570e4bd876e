package usage

import (
	"context"
	"log/slog"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/internal/kube/optionalwatch"
)

// mirror passes all changes of a resource to two functions. Unlike an informer, it keeps only the names of the objects.
type mirror struct {
	resource schema.GroupVersionResource
	set      func(*unstructured.Unstructured)
	remove   func(types.NamespacedName)
	// listed is called with true after each complete list, and with false while the resource is unavailable.
	listed func(available bool)
	// labelsOnly reduces each object to its name and labels. A list of complete nodes would need too much memory.
	labelsOnly bool

	names map[types.NamespacedName]bool
}

var _ cache.ReflectorStore = (*mirror)(nil)

// run watches the resource until the context ends.
func (m *mirror) run(ctx context.Context, client dynamic.Interface, metadataClient metadata.Interface, log *slog.Logger) {
	source, name := optionalwatch.Of(client.Resource(m.resource), "", ""), m.resource.GroupResource().String()
	if m.labelsOnly {
		source = optionalwatch.Of(metadataClient.Resource(m.resource), "", "")
	}
	source.Fill(ctx, "usage "+name, m, func(err error, attempt int) {
		if m.listed(false); attempt == 0 && apierrors.IsForbidden(err) {
			log.Warn("cannot list a resource that usage depends on", "resource", name, "error", err)
		}
	})
}

func nameOf(o metav1.Object) types.NamespacedName {
	return types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}
}

// Add passes on a new object.
func (m *mirror) Add(object any) error {
	if partial, ok := object.(*metav1.PartialObjectMetadata); ok {
		o := &unstructured.Unstructured{}
		o.SetNamespace(partial.Namespace)
		o.SetName(partial.Name)
		o.SetLabels(partial.Labels)
		object = o
	}
	if o, ok := object.(*unstructured.Unstructured); ok {
		m.names[nameOf(o)] = true
		m.set(o)
	}
	return nil
}

// Update passes on a changed object.
func (m *mirror) Update(object any) error { return m.Add(object) }

// Delete passes on a deletion.
func (m *mirror) Delete(object any) error {
	if o, ok := object.(metav1.Object); ok {
		delete(m.names, nameOf(o))
		m.remove(nameOf(o))
	}
	return nil
}

// Replace passes on all objects, and then the deletions that the watch missed.
func (m *mirror) Replace(objects []any, _ string) error {
	previous := m.names
	m.names = make(map[types.NamespacedName]bool, len(objects))
	for _, object := range objects {
		if err := m.Add(object); err != nil {
			return err
		}
	}
	for name := range previous {
		if !m.names[name] {
			m.remove(name)
		}
	}
	m.listed(true)
	return nil
}

// Resync does nothing.
func (m *mirror) Resync() error { return nil }
