package pullpod

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"
)

func TestACheckPodMountsEveryExistingInput(t *testing.T) {
	var planned corev1.Pod
	if err := yaml.UnmarshalStrict([]byte(`
spec:
  volumes:
    - {name: a, secret: {secretName: a}}
    - {name: b, configMap: {name: b, optional: true}}
    - {name: c, projected: {sources: [{configMap: {name: c}}, {serviceAccountToken: {path: token}}]}}
    - {name: later, configMap: {name: later}}
  initContainers:
    - {name: init, image: init, envFrom: [{secretRef: {name: d}}, {configMapRef: {name: e}}]}
  containers:
    - name: main
      image: main
      env:
        - {name: F, valueFrom: {secretKeyRef: {name: f, key: key}}}
        - {name: G, valueFrom: {configMapKeyRef: {name: g, key: key}}}
        - {name: H, value: text}
`), &planned); err != nil {
		t.Fatal(err)
	}
	var got []string
	add := func(input string, items []corev1.KeyToPath, optional *bool) {
		for _, item := range items {
			input += "/" + item.Key
		}
		if ptr.Deref(optional, false) {
			input += "?"
		}
		got = append(got, input)
	}
	spec := Check(&planned, "node", []string{"later"}).Spec
	for _, v := range spec.Volumes {
		if s := v.Projected.Sources[0]; s.Secret != nil {
			add("secret "+s.Secret.Name, s.Secret.Items, s.Secret.Optional)
		} else {
			add("map "+s.ConfigMap.Name, s.ConfigMap.Items, s.ConfigMap.Optional)
		}
	}
	if want := []string{"secret a", "map b?", "map c", "secret d", "map e", "secret f/key", "map g/key"}; !slices.Equal(got, want) {
		t.Errorf("got the inputs %q, want %q", got, want)
	}
	if len(spec.Containers) != 2 || len(spec.Containers[0].VolumeMounts) != len(got) { // The kubelet ignores unmounted volumes.
		t.Errorf("got the containers %+v", spec.Containers)
	}
}
