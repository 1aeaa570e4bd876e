package spark

import (
	"context"
	"strconv"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"muster.sh/muster/internal/spark/sparkspec"
)

// Airflow's SparkKubernetesOperator finds the application of an earlier try only by its driver pod. If that application
// has no driver, the next try creates a second application, and both would run.

// byAirflowTask is the index of applications by task instance.
const byAirflowTask = "airflow-task"

func airflowTask(o client.Object) []string {
	spec := &o.(*v1beta2.SparkApplication).Spec
	if !sparkspec.IsAirflowTask(spec) {
		return nil
	}
	labels := spec.Driver.Labels
	return []string{strings.Join([]string{labels["dag_id"], labels["task_id"], labels["run_id"], labels["map_index"]}, "/")}
}

func airflowTry(app *v1beta2.SparkApplication) int {
	try, _ := strconv.Atoi(app.Spec.Driver.Labels["try_number"])
	return try
}

// tries returns the applications of the Airflow task instance that has created app.
func (r *Reconciler) tries(ctx context.Context, app *v1beta2.SparkApplication) ([]v1beta2.SparkApplication, error) {
	task := airflowTask(app)
	if task == nil {
		return nil, nil
	}
	var list v1beta2.SparkApplicationList
	err := r.Client.List(ctx, &list, client.InNamespace(app.Namespace), client.MatchingFields{byAirflowTask: task[0]})
	return list.Items, err
}

// laterTry returns the name of an application that supersedes app, or "".
func (r *Reconciler) laterTry(ctx context.Context, app *v1beta2.SparkApplication) (string, error) {
	tries, err := r.tries(ctx, app)
	for i := range tries {
		if other := &tries[i]; airflowTry(other) > airflowTry(app) && !other.CreationTimestamp.Before(&app.CreationTimestamp) {
			return other.Name, nil
		}
	}
	return "", err
}

// withEarlierTries maps an application to itself and to the applications that it supersedes.
func (r *Reconciler) withEarlierTries(ctx context.Context, app *v1beta2.SparkApplication) (requests []reconcile.Request) {
	tries, _ := r.tries(ctx, app) // Waiting applications are also reconciled periodically.
	for i := range tries {
		if airflowTry(&tries[i]) < airflowTry(app) {
			requests = append(requests, requestFor(app.Namespace, tries[i].Name)...)
		}
	}
	return append(requests, requestFor(app.Namespace, app.Name)...)
}
