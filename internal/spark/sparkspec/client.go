package sparkspec

import (
	"cmp"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
)

// HasWaitingClient reports whether an application is a Livy batch, a Livy session or a Spark Connect session. Their
// clients show why the application cannot start only after it has failed.
func HasWaitingClient(app *v1beta2.SparkApplication) bool {
	return cmp.Or(app.Labels[v1alpha1.LivyBatchLabel], app.Labels[v1alpha1.LivySessionLabel], app.Labels[v1alpha1.SparkSessionLabel]) != ""
}

// NodeWaitKey is the Spark setting for [NodeWait].
const NodeWaitKey = "spark.muster.nodeWait"

// NodeWait returns how long an application with a waiting client waits for new nodes if it can never start on the
// existing nodes. The default leaves time for a cluster autoscaler. Zero means no limit.
func NodeWait(app *v1beta2.SparkApplication) (time.Duration, error) {
	return timespan.ParseOrZero(cmp.Or(app.Spec.SparkConf[NodeWaitKey], "10m"))
}

// IsAirflowTask reports whether Airflow's SparkKubernetesOperator has created an application for a task instance.
func IsAirflowTask(spec *v1beta2.SparkApplicationSpec) bool {
	return spec.Driver.Labels["spark_kubernetes_operator"] != "" && spec.Driver.Labels["run_id"] != ""
}
