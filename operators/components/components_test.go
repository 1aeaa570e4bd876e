package components

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/dev/metricsdoc"
)

func example() prometheus.CollectorFunc {
	stopped := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Name: "stopped"}, Spec: appsv1.DeploymentSpec{Replicas: new(int32)}}
	stopped.Spec.Template.Spec.Volumes = make([]corev1.Volume, 2)
	stopped.Spec.Template.Spec.Volumes[0].PersistentVolumeClaim = &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}
	return func(out chan<- prometheus.Metric) {
		collect([]any{stopped, &appsv1.DaemonSet{ObjectMeta: metav1.ObjectMeta{Name: "without-nodes"}}}, out)
	}
}

func TestADaemonSetWithoutNodesIsNotDown(t *testing.T) {
	const want = `# HELP muster_component_ready_pods Ready pods of a workload of the chart.
# TYPE muster_component_ready_pods gauge
muster_component_ready_pods{component="stopped"} 0
`
	if err := testutil.CollectAndCompare(example(), strings.NewReader(want), "muster_component_ready_pods"); err != nil {
		t.Error(err)
	}
}

func TestTheReferenceHasAllMetrics(t *testing.T) {
	metricsdoc.Require(t, "../../docs/reference/metrics.md", "metrics of components", metricsdoc.Complete{Collector: example()})
}
