package explain

import (
	"maps"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/job/jobview"
)

func TestWorkersInPlaceOfAJobKeepItsNodes(t *testing.T) {
	const nodes = "{nodeSelector: {pool: a, zone: east}, tolerations: [{key: gpu}]}"
	for kind, spec := range map[*jobview.Kind]string{
		jobview.BatchJob:   "{template: {spec: " + nodes + "}}",
		jobview.Spark:      "{executor: " + nodes + "}",
		jobview.TensorFlow: "{tfReplicaSpecs: {PS: {replicas: 1}, Worker: {replicas: 4, template: {spec: " + nodes + "}}}}",
	} {
		o := kind.Object()
		if err := yaml.Unmarshal([]byte("{kind: "+kind.API+", spec: "+spec+"}"), o); err != nil {
			t.Fatal(err)
		}
		pod := corev1.PodSpec{NodeSelector: map[string]string{"pool": "b"}}
		keepNodes(&pod, new(kind.Stored(o)))
		if !maps.Equal(pod.NodeSelector, map[string]string{"pool": "b", "zone": "east"}) || len(pod.Tolerations) != 1 {
			t.Errorf("%s: got the selector %v and the tolerations %v", kind.API, pod.NodeSelector, pod.Tolerations)
		}
	}
}
