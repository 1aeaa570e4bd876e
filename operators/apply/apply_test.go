package apply

import (
	"encoding/json"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/yaml"
)

func TestOnlyTheOwnersUnlistedObjectsAreDeleted(t *testing.T) {
	var existing []runtime.Object
	for _, text := range []string{
		`{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: setup, uid: ours}}`,
		`{apiVersion: metallb.io/v1beta2, kind: BGPPeer, metadata: {namespace: lb, name: listed, ownerReferences: [{uid: ours}]}}`,
		`{apiVersion: metallb.io/v1beta2, kind: BGPPeer, metadata: {namespace: lb, name: removed, ownerReferences: [{uid: ours}]}}`,
		`{apiVersion: metallb.io/v1beta2, kind: BGPPeer, metadata: {namespace: lb, name: manual}}`,
	} {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(text), object); err != nil {
			t.Fatal(err)
		}
		existing = append(existing, object)
	}
	var changes []string
	client := fake.NewSimpleDynamicClient(runtime.NewScheme(), existing...)
	client.PrependReactor("patch", "*", func(a clienttesting.Action) (bool, runtime.Object, error) {
		applied := &unstructured.Unstructured{}
		err := json.Unmarshal(a.(clienttesting.PatchAction).GetPatch(), applied)
		changes = append(changes, "apply "+applied.GetName()+" for "+string(applied.GetOwnerReferences()[0].UID))
		return true, applied, err
	})
	client.PrependReactor("delete", "*", func(a clienttesting.Action) (bool, runtime.Object, error) {
		changes = append(changes, "delete "+a.(clienttesting.DeleteAction).GetName())
		return true, nil, nil
	})
	var s set
	if err := json.Unmarshal([]byte(`{"owner": "setup", "resources": [{"group": "metallb.io", "version": "v1beta2", "resource": "bgppeers",
		"namespace": "lb", "objects": [{"apiVersion": "metallb.io/v1beta2", "kind": "BGPPeer", "metadata": {"name": "listed"}}]}]}`), &s); err != nil {
		t.Fatal(err)
	}
	if err := s.apply(t.Context(), client); err != nil {
		t.Fatal(err)
	}
	if want := []string{"apply listed for ours", "delete removed"}; !slices.Equal(changes, want) {
		t.Errorf("changes = %q, want %q", changes, want)
	}
}
