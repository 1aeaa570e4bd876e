package microservice

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
)

// manager is the field manager for server-side apply.
const manager = client.FieldOwner("muster-microservice")

// apply applies an object, unless neither the desired nor the stored object has changed since the last apply.
func (r *Reconciler) apply(ctx context.Context, ms *v1alpha1.Microservice, o client.Object, observed *observation) error {
	kind, err := r.Client.GroupVersionKindFor(o)
	if err != nil {
		return err
	}
	text, err := json.Marshal(o)
	if err != nil {
		return err
	}
	key, digest := object{kind.Kind, o.GetName()}, sha256.Sum256(text)
	if existing := observed.objects[key]; existing != nil &&
		r.applied.matches(client.ObjectKeyFromObject(ms), key, applyRecord{digest, stateOf(existing)}) {
		return nil
	}
	stored, err := r.serverSideApply(ctx, o)
	if err != nil {
		return err
	}
	if kind.Kind == "HTTPRoute" && observed.Route != nil {
		// The status of the observed route does not acknowledge this write.
		observed.Route.Generation = max(observed.Route.Generation, stored.GetGeneration())
	}
	r.applied.put(client.ObjectKeyFromObject(ms), key, applyRecord{digest, stateOf(stored)})
	return nil
}

// serverSideApply applies an object on the API server. Fields that the object omits are left to other field managers.
func (r *Reconciler) serverSideApply(ctx context.Context, o client.Object, options ...client.ApplyOption) (client.Object, error) {
	kind, err := r.Client.GroupVersionKindFor(o)
	if err != nil {
		return nil, err
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil, err
	}
	// These fields are only zero values of the Go type, and must not be applied.
	delete(fields, "status")
	unstructured.RemoveNestedField(fields, "metadata", "creationTimestamp")
	unstructured.RemoveNestedField(fields, "spec", "template", "metadata", "creationTimestamp")
	u := &unstructured.Unstructured{Object: fields}
	u.SetGroupVersionKind(kind)
	return u, r.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(u), append(options, manager, client.ForceOwnership)...)
}

// applyRecord holds the digest of an applied object and the state that resulted.
type applyRecord struct {
	digest [sha256.Size]byte
	state  state
}

// state identifies one revision of a stored object, and changes whenever the object is modified. It uses
// metadata.generation if the kind has that field, so that status updates do not count as changes.
type state struct {
	uid        types.UID
	generation int64
	version    string
}

func stateOf(o client.Object) state {
	if o.GetGeneration() > 0 {
		return state{uid: o.GetUID(), generation: o.GetGeneration()}
	}
	return state{uid: o.GetUID(), version: o.GetResourceVersion()}
}

// applyCache records the last apply of each object. If a record is lost, the object is applied again, which is
// harmless.
type applyCache struct {
	mu   sync.Mutex
	last map[types.NamespacedName]map[object]applyRecord
}

func (m *applyCache) matches(ms types.NamespacedName, o object, record applyRecord) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	last, known := m.last[ms][o]
	return known && last == record
}

func (m *applyCache) put(ms types.NamespacedName, o object, record applyRecord) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last == nil {
		m.last = map[types.NamespacedName]map[object]applyRecord{}
	}
	if m.last[ms] == nil {
		m.last[ms] = map[object]applyRecord{}
	}
	m.last[ms][o] = record
}

func (m *applyCache) forget(ms types.NamespacedName) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.last, ms)
}

func (m *applyCache) forgetObject(ms types.NamespacedName, o object) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.last[ms], o)
}
