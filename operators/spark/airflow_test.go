package spark

import (
	"errors"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"

	"muster.sh/muster/internal/job/cause"
)

func airflowApp(name, task, try string) *v1beta2.SparkApplication {
	app := pi()
	app.Name = name
	app.Spec.Driver.Labels = map[string]string{"spark_kubernetes_operator": "True", "dag_id": "d", "task_id": task, "run_id": "r", "try_number": try}
	return app
}

func TestAWaitingTryYieldsToALaterTryOfItsTask(t *testing.T) {
	w := newWorld(t, airflowApp("pi", "load", "1"))
	w.quota = true
	for _, other := range []*v1beta2.SparkApplication{airflowApp("unrelated", "clean", "2"), airflowApp("retry", "load", "2")} {
		if err := errors.Join(w.reconcile(), w.client.Create(t.Context(), other)); err != nil {
			t.Fatal(err)
		}
		w.requireState(v1beta2.ApplicationStateSubmitted)
	}
	w.quota = false
	w.settle()
	w.requireState(v1beta2.ApplicationStateFailed)
	w.requireCause(cause.Superseded)
}
