package spark

import (
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/test/testcluster"
)

// lastWords runs a program that fails before Spark starts, and checks that the kubelet reports its last output.
// Simulated nodes do not do that.
func lastWords(s *scenario) {
	a := application{name: "misspelt-program", executors: 1}
	s.prepare(a)
	apps, app := s.SparkClient(s.T), s.sparkApplication(a)
	app.Spec.MainApplicationFile = new("local://" + s.inPods("misspelt.py"))
	s.must(apps.Create(s.ctx, app))
	failed := testcluster.AwaitSparkApplication(s.ctx, s.T, apps, client.ObjectKeyFromObject(app), v1beta2.ApplicationStateFailed)
	const words = "misspelt.py': [Errno 2] No such file"
	if why := failed.Status.AppState.ErrorMessage; !strings.Contains(why, words) {
		s.Errorf("the failure message %q does not contain %q", why, words)
	}
	s.requireOutput(words, "status", a.name)
	s.must(apps.Delete(s.ctx, app))
}
