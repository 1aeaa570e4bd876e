package apply

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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

func TestOnlyUnknownObjectCountsStartAtZero(t *testing.T) {
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(`{apiVersion: v1, kind: ResourceQuota, metadata: {namespace: nlp, name: team},
  spec: {hard: {pods: "9", count/jobs.batch: "9", count/tfjobs.kubeflow.org: "9"}}, status: {used: {count/jobs.batch: "3"}}}`), object); err != nil {
		t.Fatal(err)
	}
	client := fake.NewSimpleDynamicClient(runtime.NewScheme(), object)
	if err := (quota{"nlp", "team"}).startCounts(t.Context(), client); err != nil {
		t.Fatal(err)
	}
	object, err := client.Resource(corev1.SchemeGroupVersion.WithResource("resourcequotas")).Namespace("nlp").Get(t.Context(), "team", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	used, _, _ := unstructured.NestedStringMap(object.Object, "status", "used")
	if want := map[string]string{"count/jobs.batch": "3", "count/tfjobs.kubeflow.org": "0"}; !maps.Equal(used, want) {
		t.Errorf("used = %v, want %v", used, want)
	}
}
