package jobview

import (
	"testing"

	"sigs.k8s.io/yaml"
)

func TestARayGroupHasThePodsThatKubeRayCreates(t *testing.T) {
	for group, workers := range map[string]int{"minReplicas: 8": 8, "replicas: 9, maxReplicas: 4": 4, "replicas: 3, suspend: true": 0} {
		o := Ray.Object()
		if err := yaml.Unmarshal([]byte("{kind: RayJob, spec: {rayClusterSpec: {workerGroupSpecs: [{"+group+"}]}}}"), o); err != nil {
			t.Fatal(err)
		}
		if got := Ray.Stored(o).Wanted; got != 1+workers {
			t.Errorf("%s: got %d pods", group, got)
		}
	}
}
