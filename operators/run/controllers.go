package run

import (
	"context"
	"errors"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	ctrl "sigs.k8s.io/controller-runtime"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/operators/alerts"
	"muster.sh/muster/operators/idlegpus"
	"muster.sh/muster/operators/lifecycle"
	"muster.sh/muster/operators/lightvm"
	"muster.sh/muster/operators/microservice"
	"muster.sh/muster/operators/notebook"
	"muster.sh/muster/operators/prepull"
	"muster.sh/muster/operators/quarantine"
	"muster.sh/muster/operators/spark"
	"muster.sh/muster/operators/tensorflow"
	"muster.sh/muster/operators/view"
)

// controllers maps each controller to the function that adds it to a manager.
var controllers = map[config.Controller]func(ctrl.Manager, *config.OperatorsConfiguration) error{
	config.SparkController: func(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
		return spark.AddToManager(mgr, spark.Options{
			Plan: plan.Options{
				SchedulerName: c.Spark.SchedulerName, User: c.Spark.User, SkipsSparkConfigMap: !c.Spark.ReadSparkConfigMaps,
				RestrictSparkConf: c.Spark.RestrictSparkConf, Ingress: plan.IngressOptions(c.Spark.Ingress),
			},
			Namespaces:   c.Namespaces,
			MaxExecutors: *c.Spark.MaxTrackedExecutors, Workers: c.Spark.Workers, MetricLabels: c.Spark.MetricLabels,
			ProgressInterval: c.Spark.Progress.Interval.Duration, Connect: *c.Spark.Connect, HistoryServer: c.Spark.HistoryServer,
		})
	},
	config.TensorFlowController: func(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
		return tensorflow.AddToManager(mgr, c.TensorFlow, c.Namespaces)
	},
	config.LifecycleController: func(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
		return errors.Join(lifecycle.AddToManager(mgr, c), idlegpus.AddToManager(mgr, c))
	},
	config.NotebookController: func(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
		return notebook.AddToManager(mgr, &c.Notebooks, c.Namespaces)
	},
	config.MicroserviceController: func(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
		return microservice.AddToManager(mgr, &c.Microservices, c.Metrics, c.Namespaces)
	},
	config.LightVMController: func(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
		return lightvm.AddToManager(mgr, &c.LightVMs, c.Namespaces)
	},
	config.AlertsController:     alerts.AddToManager,
	config.PrePullController:    prepull.AddToManager,
	config.QuarantineController: quarantine.AddToManager,
}

// requiredKinds lists the custom resources without which a controller cannot start.
var requiredKinds = map[config.Controller][]schema.GroupVersionKind{
	config.SparkController: {
		v1beta2.SchemeGroupVersion.WithKind("SparkApplication"), v1beta2.SchemeGroupVersion.WithKind("ScheduledSparkApplication"),
	},
	config.TensorFlowController: {kubeflow.GroupVersion.WithKind(kubeflow.TFJobKind)},
}

// crdTimeout is how long to wait for required CRDs at startup. It is shorter than the time that the liveness probe
// allows, because the health endpoint starts only after this wait.
const crdTimeout = 15 * time.Second

// awaitRequiredKinds waits for CRDs that were installed at the same time as the operators, and that the API server does
// not serve yet. If a CRD is still missing afterward, its controller reports the error.
func awaitRequiredKinds(ctx context.Context, mapper meta.RESTMapper, enabled []config.Controller) {
	ctx, cancel := context.WithTimeout(ctx, crdTimeout)
	defer cancel()
	for _, name := range enabled {
		for _, kind := range requiredKinds[name] {
			view.AwaitKind(ctx, mapper, kind, 250*time.Millisecond)
		}
	}
}
