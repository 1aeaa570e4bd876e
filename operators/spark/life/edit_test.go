package life

import (
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/bookkeeping"
)

func TestAnEditWaitsForCapacityForALimitedTime(t *testing.T) {
	app := submitted(v1beta2.ApplicationStateRunning, nil)
	app.Spec.Arguments, app.Generation = []string{"v2"}, 2
	seen := Seen{App: app, Drivers: driverOf(app, corev1.PodRunning, nil), Now: now, EditObstacle: "waiting for capacity"}
	for range 2 {
		step := Next(seen)
		if len(step.Delete) > 0 || step.After == 0 {
			t.Fatalf("at %s: %+v", seen.Now, step)
		}
		app.Annotations, seen.Now = map[string]string{bookkeeping.RunReport: step.Record.Annotation()}, seen.Now.Add(growthTimeout/2)
	}
	if step := Next(seen); len(step.Delete) != 1 || !step.KeepCapacity {
		t.Errorf("after the timeout: %+v", step)
	}
}
