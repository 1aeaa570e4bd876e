package jobview

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
)

func TestOnlyWorkersAndExecutorsRequestLentCapacity(t *testing.T) {
	const template = "template: {spec: {containers: [{name: tensorflow, resources: {limits: {cpu: 1}}}]}}"
	for kind, spec := range map[*Kind]string{
		TensorFlow: "tfReplicaSpecs: {PS: {" + template + "}, Worker: {replicas: 2, " + template + "}}",
		Spark: "type: Python, mode: cluster, image: spark, sparkVersion: 4.0.0, mainApplicationFile: 'local:///pi.py', " +
			"driver: {cores: 1}, executor: {cores: 1, instances: 2}",
	} {
		o := &unstructured.Unstructured{}
		text := "{kind: " + kind.API + ", metadata: {name: a, namespace: a, labels: {muster.sh/lent-capacity: 'true'}}, spec: {" + spec + "}}"
		if err := yaml.Unmarshal([]byte(text), o); err != nil {
			t.Fatal(err)
		}
		job := kind.Stored(o)
		requests := job.Status(Observed{}).Requests
		if lent := requests[v1alpha1.ResourceLentMilliCPU]; lent.Value() != 2000 || requests.Cpu().Value() != 1 {
			t.Errorf("%s: got %s CPUs and %s lent millicores, want 1 and 2000", kind.API, requests.Cpu(), &lent)
		}
	}
}

func TestAPodStatusOmitsTheStandardClass(t *testing.T) {
	for label, want := range map[string]v1alpha1.WorkloadClass{"standard": "", "batch": v1alpha1.ClassBatch} {
		pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "main"}}}}
		pod.Labels = map[string]string{v1alpha1.ClassLabel: label}
		if got := BatchJob.Inspect(pod).Class; got != want {
			t.Errorf("label %s: got the class %q, want %q", label, got, want)
		}
	}
}
