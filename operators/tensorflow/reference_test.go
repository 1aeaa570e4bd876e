package tensorflow

import (
	"strings"
	"testing"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	upstream "github.com/kubeflow/training-operator/pkg/common"
	"github.com/prometheus/client_golang/prometheus"
	registry "sigs.k8s.io/controller-runtime/pkg/metrics"

	"muster.sh/muster/internal/dev/metricsdoc"
)

// The metrics belong to upstream, which exposes them only through their registry.
func TestTheReferenceHasAllMetricsOfTFJobs(t *testing.T) {
	for _, count := range []func(string, string){
		upstream.CreatedJobsCounterInc, upstream.DeletedJobsCounterInc, upstream.SuccessfulJobsCounterInc,
		upstream.FailedJobsCounterInc, upstream.RestartedJobsCounterInc,
	} {
		count("any", kubeflow.TFJobFrameworkName)
	}
	families, err := registry.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var all []prometheus.Collector
	for _, f := range families {
		if !strings.HasPrefix(f.GetName(), "training_operator_") {
			continue
		}
		var labels []string
		for _, l := range f.GetMetric()[0].GetLabel() {
			labels = append(labels, l.GetName())
		}
		all = append(all, prometheus.NewCounterVec(prometheus.CounterOpts{Name: f.GetName(), Help: f.GetHelp()}, labels))
	}
	metricsdoc.Require(t, "../../docs/reference/metrics.md", "metrics of TFJobs", all...)
}
