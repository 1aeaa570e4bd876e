package explain

import (
	"context"
	"maps"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/job/jobview"
)

func TestWorkersInPlaceOfAJobKeepItsNodes(t *testing.T) {
	const nodes = "{nodeSelector: {pool: a, zone: east}, tolerations: [{key: gpu}]}"
	for kind, spec := range map[*jobview.Kind]string{
		jobview.BatchJob: "{template: {spec: " + nodes + "}}",
		jobview.Spark: "{type: Python, mainApplicationFile: 'local:///a.py', image: spark, sparkVersion: 4.0.0, " +
			"sparkConf: {spark.kubernetes.node.selector.pool: a}, executor: {tolerations: [{key: gpu}]}}",
		jobview.TensorFlow: "{tfReplicaSpecs: {PS: {replicas: 1}, Worker: {replicas: 4, template: {spec: " + nodes + "}}}}",
	} {
		o := kind.Object()
		if err := yaml.Unmarshal([]byte("{kind: "+kind.API+", metadata: {name: a, namespace: b}, spec: "+spec+"}"), o); err != nil {
			t.Fatal(err)
		}
		pod := corev1.PodSpec{NodeSelector: map[string]string{"pool": "b"}}
		err := keepNodes(t.Context(), &pod, new(kind.Stored(o)), func(context.Context, types.NamespacedName) (*corev1.ConfigMap, error) {
			return &corev1.ConfigMap{Data: map[string]string{"spark-defaults.conf": "spark.kubernetes.node.selector.zone=east"}}, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if !maps.Equal(pod.NodeSelector, map[string]string{"pool": "b", "zone": "east"}) || len(pod.Tolerations) != 1 {
			t.Errorf("%s: got the selector %v and the tolerations %v", kind.API, pod.NodeSelector, pod.Tolerations)
		}
	}
}
