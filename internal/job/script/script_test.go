package script

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/jobview"
)

func build(t *testing.T, fields, musterImage string) (*corev1.PodTemplateSpec, error) {
	t.Helper()
	s := &Script{Image: "python", Command: []string{"echo", "$(HOME) $$"}}
	if err := yaml.UnmarshalStrict([]byte(fields), s); err != nil {
		t.Fatal(err)
	}
	built, err := s.Build(musterImage)
	if err != nil {
		return nil, err
	}
	o := &unstructured.Unstructured{Object: built.Manifest}
	job := jobview.Named(o.GetKind()).Stored(o)
	return &job.PodSets()[0].Template, nil
}

func TestInvalidScriptsNameTheirField(t *testing.T) {
	for fields, want := range map[string]string{
		"name: My_Job": "name", "image: ' '": "image", "folder: /etc": "folder", "framework: jax": "framework", "nodes: -1": "nodes",
		"cpus: 4 cores": "cpus", "memory: lots": "memory", "runtime: 1M": "runtime", "queue: a b": "queue", "env: {A-B: c}": "env",
		"env: {MUSTER_RANK: '0'}": "env", "envFrom: [tokens]": "envFrom", "volumes: ['./data:/data']": "volumes",
		"volumes: ['pvc/a:/dev/shm']": "volumes", "{array: 2, nodes: 2}": "array", "{array: 2, rows: [{a: b}]}": "array",
		"parallelism: 2": "parallelism", "{interactive: true, nodes: 2}": "interactive", "rows: [{learning rate: '1'}]": "rows",
		"rows: [{a: " + strings.Repeat("x", maxRowBytes) + "}]": "rows",
	} {
		if _, err := build(t, fields, "muster"); fault.Of(err) == nil || fault.Of(err).Field != want {
			t.Errorf("%.40s: got %v, want an error for %s", fields, err, want)
		}
	}
}

func TestOnlyJobsThatNeedMustersImageUseIt(t *testing.T) {
	for fields, needs := range map[string]bool{
		"{}": false, "array: 3": false, "retries: 2": false, "framework: tensorflow": false, "{framework: tensorflow, retries: 1}": true,
		"nodes: 2": true, "folder: http://api/a.tar.gz": true, "rows: [{a: b}]": true,
	} {
		if _, err := build(t, fields, ""); (err != nil) != needs {
			t.Errorf("%s, without an image: %v", fields, err)
		}
		pod, err := build(t, fields, "muster")
		if err != nil {
			t.Fatal(err)
		}
		command := pod.Spec.Containers[0].Command
		if len(pod.Spec.InitContainers) > 0 != needs || !slices.Equal(command[len(command)-2:], []string{"echo", "$$(HOME) $$$$"}) {
			t.Errorf("%s: got %+v", fields, pod.Spec)
		}
	}
}
